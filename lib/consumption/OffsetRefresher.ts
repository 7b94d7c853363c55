import { backoff } from '../common/backoff';
import { Deadline } from '../common/Deadline';
import { delay } from '../common/delay';
import { keyOf } from '../common/partitionNames';
import type { Context } from '../config/Context';
import type { FoundOffset } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { ClaimedPartitions } from './ClaimedPartitions';
import type { OffsetCommits } from './OffsetCommits';
import type { Streams } from './Streams';

/* An offset refresh writes a committed offset again unchanged, so that Kafka does not expire it. */

/** The longest time for which a transaction can stay open: the brokers' default for `transaction.max.timeout.ms`. */
const LONGEST_TRANSACTION_MS = 15 * 60_000;
/**
 * A warning is logged only after this many refreshes in a row have failed, because any rebalance can cause a single
 * failure.
 */
const WARN_AT_FAILURES = 3;
/**
 * How long a refresh may delay the delivery of a message. Delivery is suspended while the committed offset is read and
 * written back. The limit applies separately to the read and to the write.
 */
const MAX_HOLD_MS = 1_000;
/** The backoff after a failed refresh. It grows because each attempt may delay the partition's messages. */
const ATTEMPT_BACKOFF = { firstMs: 500, maxMs: 60_000 };
/**
 * How often to check whether the application has finished its current messages of a partition. Only then can the
 * partition's committed offset be refreshed.
 */
const WORK_BACKOFF = { firstMs: 5, maxMs: 200 };

/**
 * What the periodic checks have observed for a partition since its committed offset last changed. It is used to decide
 * when to refresh that offset.
 */
interface Seen {
  readonly nextOffset: number;
  /** The partition's delivered offset at the last periodic check. */
  deliveredOffset: number | null;
  /** After this deadline, the offset is refreshed even if the partition is still delivering messages. */
  patience: Deadline;
  /** The number of failed attempts since the last successful refresh. */
  attempts: number;
  /** The end of the backoff after a failed attempt. No new attempt starts before it. */
  pause: Deadline | null;
}

type IsDue = (partition: PartitionTopicInfo, found: FoundOffset) => boolean;

/**
 * Refreshes committed offsets: writes them again unchanged, so that Kafka does not expire them.
 *
 * Kafka has no conditional commit, and the application may commit through another client, such as a transactional
 * producer. If such a commit came between the refresh's read and its write, the refresh would undo it. To prevent that,
 * no message of the partition is processed from the read until the write has ended. The exception is a slow
 * coordinator: a waiting message is then delivered anyway (see `MAX_HOLD_MS`). Such a refresh can overwrite a newer
 * commit of the other client, so that a restart repeats messages.
 */
export class OffsetRefresher {
  readonly #context: Context;
  readonly #partitions: Pick<ClaimedPartitions, 'claim' | 'owned'>;
  readonly #commits: OffsetCommits;
  readonly #streams: Pick<Streams, 'activityOf'>;
  readonly #seen = new WeakMap<PartitionTopicInfo, Seen>();
  /**
   * The partitions whose committed offsets are being refreshed right now. Delivery is suspended for these partitions,
   * but resumes early if the requests are slow.
   */
  readonly #refreshing = new Set<PartitionTopicInfo>();
  #failures = 0;

  constructor(
    context: Context,
    partitions: ClaimedPartitions,
    commits: OffsetCommits,
    streams: Pick<Streams, 'activityOf'>,
  ) {
    this.#context = context;
    this.#partitions = partitions;
    this.#commits = commits;
    this.#streams = streams;
  }

  /**
   * Refreshes a committed offset if its partition has been idle since the last call, or if the offset has not changed
   * for a long time. Never rejects.
   */
  async refreshQuiet(): Promise<void> {
    // Step 1: read the committed offsets, and find those that must be refreshed.
    // Delivery continues during this read, so an unavailable coordinator does not stop any partition.
    const isOnlooker = this.#isOnlooker;
    const due: PartitionTopicInfo[] = [];
    const running = this.#partitions.owned.filter((one) => mayRefresh(one) && !this.#refreshing.has(one));
    const hasRead = await this.#exchange(running, (partition, found) => {
      if (this.#review(partition, found, isOnlooker)) due.push(partition);
      return false;
    });
    const hasFailedWrite = running.some((one) => (this.#seen.get(one)?.attempts ?? 0) > 0);
    if (hasRead && !hasFailedWrite) this.#failures = 0;

    // Step 2: refresh the offsets that are due. For each, suspend the partition's delivery, read the offset again, and
    // write it back. Idle partitions are refreshed together. A busy partition is refreshed separately, once the
    // application has finished its current messages.
    const idle = due.filter((partition) => this.#isIdle(partition));
    for (const partition of due) if (!this.#isIdle(partition)) void this.#refreshSeen([partition]);
    await this.#refreshSeen(idle);
  }

  /**
   * Refreshes the committed offsets of these partitions at once. Skips partitions whose messages are being processed.
   * Never rejects.
   */
  async refreshNow(partitions: readonly PartitionTopicInfo[] = this.#partitions.owned): Promise<void> {
    if (this.#isOnlooker) return;
    const idle = partitions.filter((one) => this.#isIdle(one) && one.state !== 'awaitingListener');
    const isDue: IsDue = (partition, found) => !this.#mayBePending(partition, found);
    // Delivery needs to be suspended only if a partition is still running. Stopped partitions deliver no more messages.
    if (idle.some(({ isRunning }) => isRunning)) await this.#refreshHeld(idle, isDue);
    else await this.#exchange(idle, isDue);
  }

  /**
   * Waits until the committed offsets of these partitions are no longer being refreshed. Waits for at most
   * `MAX_HOLD_MS`.
   */
  async untilEnded(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    if (!partitions.some((partition) => this.#refreshing.has(partition))) return;
    await new Deadline(MAX_HOLD_MS).run(() => this.#commits.finished()).catch(() => undefined);
  }

  /**
   * True if this connector has not joined a group (`group.membership=none`), and the application has committed nothing.
   * Such a connector may only be inspecting messages while other consumers use the same group id. It should avoid
   * rewriting their offsets.
   */
  get #isOnlooker(): boolean {
    const hasGroup = this.#context.config['group.membership'] !== 'none';
    return !hasGroup && !this.#partitions.owned.some(({ commits }) => commits.isManual);
  }

  #isIdle(partition: PartitionTopicInfo): boolean {
    return this.#streams.activityOf(partition) === 'idle';
  }

  /**
   * The application may commit offsets in a transaction of its own producer. While that transaction is open, it is
   * unsafe to write the old committed offset again. Returns true if such a transaction may be open, which is assumed if
   * all of these hold:
   *
   * - The broker does not reveal whether a transaction has a pending offset.
   * - Automatic commits are off.
   * - The application has received a message that the committed offset does not cover yet.
   */
  #mayBePending({ reader }: PartitionTopicInfo, { nextOffset, isStable }: FoundOffset): boolean {
    if (isStable || this.#context.config['auto.commit.enable']) return false;
    return (reader.deliveredOffset ?? 0) > reader.pastGap(nextOffset);
  }

  /**
   * Records the committed offset that a periodic check has read. Returns true if the offset should now be refreshed.
   */
  #review(partition: PartitionTopicInfo, found: FoundOffset, isOnlooker: boolean): boolean {
    const { reader } = partition;
    const { deliveredOffset } = reader;
    const seen = this.#seen.get(partition);
    if (seen?.nextOffset !== found.nextOffset) {
      this.#startAt(partition, found.nextOffset);
      return false;
    }
    const isIdle = this.#isIdle(partition);
    const isQuiet = isIdle && seen.deliveredOffset === deliveredOffset;
    seen.deliveredOffset = deliveredOffset;
    // If the application is processing the first uncommitted message, it will probably commit soon, and the old offset
    // need not be written again. So restart the deadline after which that write is forced (`patience`).
    if (!isIdle && (reader.processedOffset ?? 0) <= reader.pastGap(found.nextOffset))
      seen.patience = seen.patience.restarted();
    if (seen.pause?.isOver === false) return false;
    return seen.patience.isOver || (isQuiet && !isOnlooker && !this.#mayBePending(partition, found));
  }

  #startAt(partition: PartitionTopicInfo, nextOffset: number): void {
    const { deliveredOffset } = partition.reader;
    const patience = new Deadline(LONGEST_TRANSACTION_MS);
    this.#seen.set(partition, { nextOffset, deliveredOffset, patience, attempts: 0, pause: null });
  }

  /**
   * Refreshes the committed offsets that the periodic check (`#review`) has found to be due. Skips any offset that
   * has changed since that check.
   */
  async #refreshSeen(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    const isUnchanged: IsDue = (partition, { nextOffset }) =>
      mayRefresh(partition) && this.#seen.get(partition)?.nextOffset === nextOffset;
    const refreshed = await this.#refreshHeld(partitions, isUnchanged);
    for (const partition of partitions) {
      const seen = this.#seen.get(partition);
      if (seen === undefined) continue;
      if (refreshed.has(partition)) {
        this.#startAt(partition, seen.nextOffset);
        continue;
      }
      seen.pause = new Deadline(backoff(seen.attempts++, ATTEMPT_BACKOFF));
      if (seen.attempts === WARN_AT_FAILURES && this.#failures === 0) this.#warnOfBusy(partition);
    }
  }

  /**
   * Refreshes committed offsets. First it suspends delivery, and waits for the application to finish its current
   * messages. Returns the partitions whose offsets were written.
   */
  async #refreshHeld(
    wanted: readonly PartitionTopicInfo[],
    isDue: IsDue,
  ): Promise<ReadonlySet<PartitionTopicInfo>> {
    const partitions = wanted.filter((partition) => !this.#refreshing.has(partition));
    const written = new Set<PartitionTopicInfo>();
    if (partitions.length === 0) return written;
    for (const partition of partitions) {
      this.#refreshing.add(partition);
      partition.setHeld(true);
    }
    let limit: NodeJS.Timeout | undefined;
    // Delivering messages matters more than refreshing offsets. So if the refresh takes longer than `MAX_HOLD_MS`,
    // resume delivery for each partition that has a message waiting. Partitions without messages lose nothing by
    // staying suspended.
    const restartLimit = (): void => {
      clearInterval(limit);
      limit = setInterval(() => {
        for (const one of partitions) if (one.isHeld && !one.reader.isEmpty) one.setHeld(false);
      }, MAX_HOLD_MS);
    };
    try {
      for (const partition of partitions) if (!(await this.#untilIdle(partition))) return written;
      restartLimit();
      const hasSucceeded = await this.#exchange(partitions, (partition, found) => {
        if (!partition.isHeld || !isDue(partition, found)) return false;
        // The offsets have been read, and the write is about to be sent. Restart the timer that resumes delivery, so
        // that a slow read does not shorten the time for the write. A write cannot be cancelled once it is sent, so
        // resuming delivery during the write is riskier than during the read.
        if (written.size === 0) restartLimit();
        written.add(partition);
        return true;
      });
      if (hasSucceeded) this.#failures = 0;
      return hasSucceeded ? written : new Set();
    } finally {
      clearInterval(limit);
      for (const partition of partitions) {
        this.#refreshing.delete(partition);
        if (partition.isHeld) partition.setHeld(false);
      }
    }
  }

  /**
   * Waits until the application has finished its current messages of the partition, and then resolves with true.
   * Resolves with false if it gives up. The caller has suspended delivery, so the time limit depends on the
   * application:
   *
   * - If it processes one message at a time, there is no limit. Its next message could not start yet anyway.
   * - If it processes messages concurrently, the suspension slows it down. The limit is then `MAX_HOLD_MS`.
   */
  async #untilIdle(partition: PartitionTopicInfo): Promise<boolean> {
    const { signal } = this.#context;
    const deadline = new Deadline(MAX_HOLD_MS);
    for (let checks = 0; ; checks += 1) {
      const activity = this.#streams.activityOf(partition);
      if (activity === 'idle') return true;
      if (signal.aborted || !partition.isRunning) return false;
      if (activity === 'concurrent' && deadline.isOver) return false;
      await delay(backoff(checks, WORK_BACKOFF), signal);
    }
  }

  /**
   * Reads the committed offsets, and writes back those for which `isDue` returns true. Returns false if that fails.
   * Also returns false without a request if the list is empty, or if there is no store that expires offsets.
   */
  async #exchange(partitions: readonly PartitionTopicInfo[], isDue: IsDue): Promise<boolean> {
    const { config, logger } = this.#context;
    const store = this.#partitions.claim?.store;
    if (store?.forgets !== true || partitions.length === 0) return false;
    // Allow half of the timeout each for the read and the write, so that together they take no longer than a commit.
    const deadline = new Deadline(config['offsets.channel.socket.timeout.ms'] / 2);
    try {
      await this.#commits.refresh(store, partitions, isDue, deadline);
      return true;
    } catch (error) {
      const text =
        'stored offsets could not be renewed; Kafka may delete them after offsets.retention.minutes';
      const isLasting = !this.#isOnlooker && ++this.#failures === WARN_AT_FAILURES;
      logger[isLasting ? 'warn' : 'debug'](text, { error });
      return false;
    }
  }

  #warnOfBusy(partition: PartitionTopicInfo): void {
    this.#context.logger.warn(
      `the stored offset of ${keyOf(partition)} could not be renewed between two messages within ${MAX_HOLD_MS} ms. ` +
        'Commit it now and then, or Kafka may delete it after offsets.retention.minutes',
    );
  }
}

/**
 * Returns true if the partition's committed offset may be refreshed periodically. That is not allowed while a rebalance
 * is assigning or revoking the partition. The application's rebalance listener may then be committing through another
 * client, and a refresh could overwrite that commit.
 */
function mayRefresh({ state }: PartitionTopicInfo): boolean {
  return state === 'reading' || state === 'listenerFailed';
}
