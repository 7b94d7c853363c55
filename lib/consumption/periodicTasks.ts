import { delay } from '../common/delay';
import { LogDeduplicator } from '../common/LogDeduplicator';
import type { Logger } from '../common/logger';
import type { Context } from '../config/Context';
import type { Consumption } from './Consumption';

/** A warning is logged if a stream has partitions, but the application has not read it for this long. */
const UNREAD_LIMIT_MS = 30_000;
/** The interval at which to check for streams that the application does not read. */
const UNREAD_INTERVAL_MS = 5_000;
/**
 * The interval at which manually committed offsets are checked and corrected. For example, the client may find a
 * transaction marker at an offset that is already committed. The committed offset is then moved past the marker.
 */
const CORRECT_INTERVAL_MS = 1_000;
/**
 * The minimum interval of the task that recommits the offsets of idle partitions, so that the offsets do not expire. A
 * partition counts as idle if it has delivered nothing for one interval. With a shorter interval, a partition could
 * look idle while the application is still committing its last message.
 */
const MIN_REFRESH_INTERVAL_MS = 1_000;
/** A periodic task sleeps at most this long at a time, so that it notices if its interval has been shortened. */
const MAX_SLEEP_MS = 5_000;

interface Member {
  /** Checks whether the owned partitions still match the state of the group, in case a notification was missed. */
  readonly check: () => void;
  /** Returns the interval for automatic commits, or undefined to use `auto.commit.interval.ms`. */
  readonly commitIntervalMs: () => number | undefined;
}

/** Starts the periodic tasks of a member. They run from its first rebalance until its shutdown. */
export function startPeriodicTasks(
  { config, logger, signal }: Context,
  consumption: Consumption,
  member: Member,
): void {
  const { automaticCommits } = consumption;
  const commitIntervalMs = (): number => member.commitIntervalMs() ?? config['auto.commit.interval.ms'];
  /** Runs `task` at the given interval. A recurring problem is logged only once, until a run succeeds without it. */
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
      () => Math.max(commitIntervalMs(), MIN_REFRESH_INTERVAL_MS),
      () => automaticCommits.refresher.refreshQuiet(),
    );
  }
}

/**
 * Warns about streams that own partitions but are not being read. No other member can get those partitions, so nobody
 * receives their messages.
 */
function warnOfUnread(consumption: Consumption, log: Logger): void {
  for (const { name, queue, unreadMs } of consumption.streams) {
    if (unreadMs < UNREAD_LIMIT_MS || queue.partitions.every(({ isPaused }) => isPaused)) continue;
    log.warn(
      `nobody reads the messages of ${name}: it owns partitions, but has had no loop for ${UNREAD_LIMIT_MS / 1000} s; ` +
        'read it, or call shutdown() to release its partitions',
    );
  }
}
