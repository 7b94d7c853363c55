import { Deadline } from '../common/Deadline';
import { delay } from '../common/delay';
import { untilAborted } from '../common/signals';
import type { ResolvedConfig } from '../config/configTable';
import type { Context } from '../config/Context';

/**
 * A Scala connector makes its last claim 6 s after its first, and then gives up. In a group that may have one, the
 * messages and the rebalance listener each get only this long.
 */
export const SHORT_MS = 2_000;
export const SHORT_LIMIT = `${SHORT_MS} ms, the default of rebalance.drain.timeout.ms beside Scala or 1.x members`;
const CHECK_MS = 500;

/** Returns true if the drain timeout may be cut to `SHORT_MS`. A timeout that the user has set never is. */
export function givesWay(config: ResolvedConfig): boolean {
  const isInZookeeper = ['zookeeper', 'migrating'].includes(config['group.membership']);
  return isInZookeeper && !config.given.has('rebalance.drain.timeout.ms');
}

/** Decides how long a rebalance or shutdown waits for the application's messages, or for its listener. */
export class DrainTimeout {
  readonly ms: number;
  readonly #context: Context;
  readonly #hasForeignMembers: () => Promise<boolean>;

  constructor(context: Context, hasForeignMembers: () => Promise<boolean>) {
    this.ms = context.config['rebalance.drain.timeout.ms'];
    this.#context = context;
    this.#hasForeignMembers = hasForeignMembers;
  }

  /** Resolves when the time is up or the signal is aborted. The result names the limit, for a warning. */
  async over(what: string, spentMs: number, signal: AbortSignal): Promise<string> {
    const { config, logger, signal: closing } = this.#context;
    const limit = `rebalance.drain.timeout.ms (${this.ms})`;
    const deadline = new Deadline(this.ms - spentMs);
    const isDefault = !config.given.has('rebalance.drain.timeout.ms');
    let hasWarned = false;
    await delay(Math.ceil(Math.min(this.ms, isDefault ? SHORT_MS : Infinity) - spentMs), signal);
    while (isDefault && !signal.aborted && !deadline.isOver) {
      if (await untilAborted(this.#hasForeignMembers(), signal).catch(() => false)) return SHORT_LIMIT;
      if (closing.aborted && !hasWarned && !signal.aborted) {
        hasWarned = true;
        logger.warn(
          `shutdown() is still waiting for ${what}, up to ${limit}. ` +
            'If that code awaits shutdown(), each waits for the other: call it without await',
        );
      }
      await delay(Math.ceil(Math.min(CHECK_MS, deadline.leftMs)), signal);
    }
    return limit;
  }
}
