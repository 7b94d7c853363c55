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

/** The brokers' default for `transaction.max.timeout.ms`. */
const LONGEST_TRANSACTION_MS = 15 * 60_000;
/** Any rebalance can make a renewal fail. */
const WARN_AT_FAILURES = 3;
/** How long a message may wait for the read of a renewal, and then again for its write. */
const MAX_HOLD_MS = 1_000;
/** Each attempt may hold up its partition, so the pauses between failed ones grow. */
const ATTEMPT_BACKOFF = { firstMs: 500, maxMs: 60_000 };
/** How often a held partition checks whether its work has ended. */
const WORK_BACKOFF = { firstMs: 5, maxMs: 200 };

/** What the rounds have found for a partition since its stored offset last changed. */
interface Seen {
  readonly nextOffset: number;
  /** As of the last round. */
  deliveredOffset: number | null;
  /** When this is over, the offset is renewed although the partition is not quiet. */
  patience: Deadline;
  /** Failed attempts since the last renewal. */
  attempts: number;
  /** No new attempt starts before this is over. */
  pause: Deadline | null;
}

type IsDue = (partition: PartitionTopicInfo, found: FoundOffset) => boolean;

/**
 * Stores offsets again as they are, so that Kafka does not delete them. Kafka has no conditional commit, and the application
 * may commit through another client, such as a transactional producer. A renewal would undo such a commit if it came between
 * the renewal's read and write. So no work runs on a partition from that read until the write has ended.
 */
export class Renewals {
  readonly #context: Context;
  readonly #partitions: Pick<ClaimedPartitions, 'claim' | 'owned'>;
  readonly #commits: OffsetCommits;
  readonly #streams: Pick<Streams, 'activityOf'>;
  readonly #seen = new WeakMap<PartitionTopicInfo, Seen>();
  /** The partitions whose renewal has begun and not ended. Their hold may have timed out. */
  readonly #renewing = new Set<PartitionTopicInfo>();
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
   * Renews the offsets of the partitions in which nothing has happened since the last call, and those that have not changed
   * for long. Never rejects.
   */
  async renewQuiet(): Promise<void> {
    // 1. Only read. Nothing is held yet, so an unavailable coordinator stops no partition.
    const isOnlooker = this.#isOnlooker;
    const due: PartitionTopicInfo[] = [];
    const running = this.#partitions.owned.filter((one) => mayRenew(one) && !this.#renewing.has(one));
    const hasRead = await this.#exchange(running, (partition, found) => {
      if (this.#review(partition, found, isOnlooker)) due.push(partition);
      return false;
    });
    const hasFailedWrite = running.some((one) => (this.#seen.get(one)?.attempts ?? 0) > 0);
    if (hasRead && !hasFailedWrite) this.#failures = 0;

    // 2. Hold the due partitions, read again, and write. One that has work is renewed on its own, when that has ended.
    const idle = due.filter((partition) => this.#isIdle(partition));
    for (const partition of due) if (!this.#isIdle(partition)) void this.#renewSeen([partition]);
    await this.#renewSeen(idle);
  }

  /** Leaves out the partitions that have work. Never rejects. */
  async renewNow(partitions: readonly PartitionTopicInfo[] = this.#partitions.owned): Promise<void> {
    if (this.#isOnlooker) return;
    const idle = partitions.filter((one) => this.#isIdle(one) && one.state !== 'awaitingListener');
    const isDue: IsDue = (partition, found) => !this.#mayBePending(partition, found);
    // Partitions that have stopped get no more work.
    if (idle.some(({ isRunning }) => isRunning)) await this.#renewHeld(idle, isDue);
    else await this.#exchange(idle, isDue);
  }

  /** Resolves when no renewal of these partitions is in flight, or after the time that a message would wait for it. */
  async untilEnded(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    if (!partitions.some((partition) => this.#renewing.has(partition))) return;
    await new Deadline(MAX_HOLD_MS).run(() => this.#commits.finished()).catch(() => undefined);
  }

  /** A connector without a group that has committed nothing may only be looking at the messages of a group. */
  get #isOnlooker(): boolean {
    const hasGroup = this.#context.config['group.membership'] !== 'none';
    return !hasGroup && !this.#partitions.owned.some(({ commits }) => commits.isManual);
  }

  #isIdle(partition: PartitionTopicInfo): boolean {
    return this.#streams.activityOf(partition) === 'idle';
  }

  /** Only a message after the stored offset gives the application a reason to commit. */
  #mayBePending({ reader }: PartitionTopicInfo, { nextOffset, isStable }: FoundOffset): boolean {
    if (isStable || this.#context.config['auto.commit.enable']) return false;
    return (reader.deliveredOffset ?? 0) > reader.pastGap(nextOffset);
  }

  /** Records what a round has read, and returns whether the offset is due. */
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
    // The first uncommitted message is still being processed, and will probably be committed. So start the wait again.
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

  /** Renews the offsets that `#review` has found due, unless they have changed since. */
  async #renewSeen(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    const isUnchanged: IsDue = (partition, { nextOffset }) =>
      mayRenew(partition) && this.#seen.get(partition)?.nextOffset === nextOffset;
    const renewed = await this.#renewHeld(partitions, isUnchanged);
    for (const partition of partitions) {
      const seen = this.#seen.get(partition);
      if (seen === undefined) continue;
      if (renewed.has(partition)) {
        this.#startAt(partition, seen.nextOffset);
        continue;
      }
      seen.pause = new Deadline(backoff(seen.attempts++, ATTEMPT_BACKOFF));
      if (seen.attempts === WARN_AT_FAILURES && this.#failures === 0) this.#warnOfBusy(partition);
    }
  }

  /** Holds back new work, waits for the current work, and renews. Returns the partitions whose offsets were written. */
  async #renewHeld(
    wanted: readonly PartitionTopicInfo[],
    isDue: IsDue,
  ): Promise<ReadonlySet<PartitionTopicInfo>> {
    const partitions = wanted.filter((partition) => !this.#renewing.has(partition));
    const written = new Set<PartitionTopicInfo>();
    if (partitions.length === 0) return written;
    for (const partition of partitions) {
      this.#renewing.add(partition);
      partition.setHeld(true);
    }
    let limit: NodeJS.Timeout | undefined;
    // Delivery matters more than the renewal. A partition without a waiting message can stay held.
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
        // A write cannot be taken back, so it gets the full time, however slow the read was.
        if (written.size === 0) restartLimit();
        written.add(partition);
        return true;
      });
      if (hasSucceeded) this.#failures = 0;
      return hasSucceeded ? written : new Set();
    } finally {
      clearInterval(limit);
      for (const partition of partitions) {
        this.#renewing.delete(partition);
        if (partition.isHeld) partition.setHeld(false);
      }
    }
  }

  /** If messages run one at a time, the next one must wait anyway, so this has no limit. Otherwise it gives up soon. */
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

  /** Reads the offsets, and writes those that are due. Returns false if that has failed. */
  async #exchange(partitions: readonly PartitionTopicInfo[], isDue: IsDue): Promise<boolean> {
    const { config, logger } = this.#context;
    const store = this.#partitions.claim?.store;
    if (store?.forgets !== true || partitions.length === 0) return false;
    // The read and the write together take no longer than a commit.
    const deadline = new Deadline(config['offsets.channel.socket.timeout.ms'] / 2);
    try {
      await this.#commits.renew(store, partitions, isDue, deadline);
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

/** In the other states, the rebalance listener may be committing through another client. */
function mayRenew({ state }: PartitionTopicInfo): boolean {
  return state === 'reading' || state === 'listenerFailed';
}
