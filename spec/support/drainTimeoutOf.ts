import type { Context } from '../../lib/config/Context';
import { DrainTimeout } from '../../lib/consumption/DrainTimeout';

/** Returns the drain timeout of a member whose group has no Scala or 1.x members. */
export function drainTimeoutOf(context: Context): DrainTimeout {
  return new DrainTimeout(context, () => Promise.resolve(false));
}
