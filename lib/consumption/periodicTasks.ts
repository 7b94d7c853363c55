import { delay } from '../common/delay';
import { LogDeduplicator } from '../common/LogDeduplicator';
import type { Logger } from '../common/logger';
import type { Context } from '../config/Context';
import type { Consumption } from './Consumption';

/** A stream without a loop is logged after this time. */
const UNREAD_LIMIT_MS = 30_000;
/** How often streams are checked for this. */
const UNREAD_INTERVAL_MS = 5_000;
/** How often manual commits are corrected, for example past a transaction marker that was read after them. */
const CORRECT_INTERVAL_MS = 1_000;
/** After a shorter time, a partition would look quiet while the application is still committing its last message. */
const MIN_RENEW_INTERVAL_MS = 1_000;
/** A task notices within this time that its interval has become shorter. */
const MAX_SLEEP_MS = 5_000;

interface Member {
  /** Compares the owned partitions with the group, in addition to the notifications. */
  readonly check: () => void;
  /** Undefined while it is `auto.commit.interval.ms`. */
  readonly commitIntervalMs: () => number | undefined;
}

/** Starts the periodic tasks of a member, from its first rebalance to its shutdown. */
export function startPeriodicTasks(
  { config, logger, signal }: Context,
  consumption: Consumption,
  member: Member,
): void {
  const { automaticCommits } = consumption;
  const commitIntervalMs = (): number => member.commitIntervalMs() ?? config['auto.commit.interval.ms'];
  /** Logs a repeated problem only once, until a round succeeds without it. */
  const every = async (
    intervalMs: () => number,
    task: (log: Logger) => void | Promise<void>,
  ): Promise<void> => {
    const repeated = new LogDeduplicator(logger);
    for (;;) {
      for (let sleptMs = 0; sleptMs < intervalMs() && !signal.aborted; sleptMs += MAX_SLEEP_MS)
        await delay(Math.min(intervalMs() - sleptMs, MAX_SLEEP_MS), signal);
      if (signal.aborted) return;
      repeated.beginRound();
      try {
        await task(repeated.logger);
        repeated.endRound();
      } catch (error) {
        repeated.logger.warn('offsets could not be committed; trying again after the next interval', {
          error,
        });
      }
    }
  };
  void every(() => config['metadata.max.age.ms'], member.check);
  void every(
    () => UNREAD_INTERVAL_MS,
    (log) => warnOfUnread(consumption, log),
  );
  if (config['auto.commit.enable']) {
    void every(commitIntervalMs, () =>
      automaticCommits.storeProcessed(consumption.partitions, { retryOnFailure: false }),
    );
  } else {
    void every(
      () => CORRECT_INTERVAL_MS,
      () => automaticCommits.correctStored(consumption.partitions),
    );
    void every(
      () => Math.max(commitIntervalMs(), MIN_RENEW_INTERVAL_MS),
      () => automaticCommits.renewals.renewQuiet(),
    );
  }
}

/** No other member can own these partitions, so without a loop nobody receives their messages. */
function warnOfUnread(consumption: Consumption, log: Logger): void {
  for (const { name, queue, unreadMs } of consumption.streams) {
    if (unreadMs < UNREAD_LIMIT_MS || queue.partitions.every(({ isPaused }) => isPaused)) continue;
    log.warn(
      `nobody reads the messages of ${name}: it owns partitions, but has had no loop for ${UNREAD_LIMIT_MS / 1000} s; ` +
        'read it, or call shutdown() to release its partitions',
    );
  }
}
