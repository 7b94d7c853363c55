import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;

/** Like `waitFor`, with a timeout that is long enough for JVM members. */
export function until(
  description: string,
  condition: () => unknown,
  details?: () => string,
): Promise<unknown> {
  return waitFor(condition, {
    timeoutMs: LIMIT_MS,
    description,
    ...(details === undefined ? {} : { details }),
  });
}
