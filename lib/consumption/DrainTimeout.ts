import { Deadline } from '../common/Deadline';
import { delay, type MonotonicMs } from '../common/delay';
import type { ResolvedConfig } from '../config/configTable';
import type { Context } from '../config/Context';

/** A drain timeout, and how a warning refers to it. */
export interface NamedTimeout {
  readonly ms: number;
  readonly name: string;
}

/**
 * A Scala connector makes its last claim 6 s after its first, and then gives up. In a group that may have one, the
 * messages and the rebalance listener each get only this long.
 */
const BESIDE_FOREIGN_MEMBERS: NamedTimeout = {
  ms: 2_000,
  name: '2000 ms, the default of rebalance.drain.timeout.ms beside Scala or 1.x members',
};
/** How often a longer wait checks whether a foreign member has joined. */
const CHECK_MS = 500;
/** A shutdown that has waited this long logs what it is waiting for. */
const WARN_AFTER_MS = 2_000;

/** Returns the shortest drain timeout that can apply with these settings, whoever joins the group. */
export function shortestDrain(config: ResolvedConfig): NamedTimeout {
  return givesWay(config) ? BESIDE_FOREIGN_MEMBERS : configuredDrain(config);
}

function configuredDrain(config: ResolvedConfig): NamedTimeout {
  const ms = config['rebalance.drain.timeout.ms'];
  return { ms, name: `rebalance.drain.timeout.ms (${ms})` };
}

/** Returns true if a foreign member shortens the drain timeout. It never shortens one that the user has set. */
function givesWay(config: ResolvedConfig): boolean {
  return (
    ['zookeeper', 'migrating'].includes(config['group.membership']) &&
    !config.given.has('rebalance.drain.timeout.ms') &&
    config['rebalance.drain.timeout.ms'] > BESIDE_FOREIGN_MEMBERS.ms
  );
}

/** Decides how long a rebalance or shutdown waits for the application's messages, or for its rebalance listener. */
export class DrainTimeout {
  /** The limit that applies unless the group has a foreign member. */
  readonly longest: NamedTimeout;
  readonly #context: Context;
  readonly #hasForeignMembers: () => Promise<boolean>;
  #runningWaits = 0;
  #lastEndedMs: MonotonicMs = -Infinity;

  /** @param hasForeignMembers - see `GroupMembership.hasForeignMembers` */
  constructor(context: Context, hasForeignMembers: () => Promise<boolean>) {
    this.longest = configuredDrain(context.config);
    this.#context = context;
    this.#hasForeignMembers = hasForeignMembers;
  }

  /** How long ago the last wait for the application ended. It is 0 during a wait. */
  get idleMs(): number {
    return this.#runningWaits > 0 ? 0 : performance.now() - this.#lastEndedMs;
  }

  /**
   * Resolves when the time is up or the signal is aborted, with the limit that has applied. Never rejects.
   *
   * @param what - the application's code that the caller waits for, as a warning names it
   * @param spentMs - the part of the timeout that has already passed
   */
  async elapse(what: string, spentMs: number, signal: AbortSignal): Promise<NamedTimeout> {
    const { config, logger, signal: closing } = this.#context;
    const { ms, name } = this.longest;
    const deadline = new Deadline(ms - spentMs, signal);
    const isOver = (): boolean => signal.aborted || deadline.isOver;
    let hasWarned = false;
    this.#runningWaits += 1;
    try {
      await delay(Math.ceil(Math.min(ms, BESIDE_FOREIGN_MEMBERS.ms) - spentMs), signal);
      if (ms <= BESIDE_FOREIGN_MEMBERS.ms) return this.longest;
      while (!isOver()) {
        if (givesWay(config) && (await this.#findsForeignMember(deadline))) return BESIDE_FOREIGN_MEMBERS;
        if (closing.aborted && !hasWarned && !isOver()) {
          hasWarned = true;
          logger.warn(
            `shutdown() is still waiting for ${what}, up to ${name}. ` +
              'If that code awaits shutdown(), each waits for the other: call it without await',
          );
        }
        await delay(Math.ceil(Math.min(CHECK_MS, deadline.leftMs)), signal);
      }
      return this.longest;
    } finally {
      this.#runningWaits -= 1;
      this.#lastEndedMs = performance.now();
    }
  }

  /** Returns false while ZooKeeper does not answer, because the partitions could not be released then anyway. */
  #findsForeignMember(deadline: Deadline): Promise<boolean> {
    return deadline.run(this.#hasForeignMembers).catch(() => false);
  }
}

/**
 * Logs a warning if a shutdown has waited for the servers for 2 s. `DrainTimeout` reports the waits for the
 * application, so their time does not count.
 *
 * @param ended - aborted when the member has left its group
 */
export async function warnOfSlowServers(
  { logger }: Context,
  timeout: DrainTimeout,
  ended: AbortSignal,
): Promise<void> {
  for (let leftMs = WARN_AFTER_MS; leftMs > 0; leftMs = WARN_AFTER_MS - timeout.idleMs) {
    await delay(Math.ceil(leftMs), ended);
    if (ended.aborted) return;
  }
  logger.warn('shutdown() is still waiting for the servers, to commit the last offsets and leave the group');
}
