import { Deadline } from '../common/Deadline';
import type { Context } from '../config/Context';
import type { FoundOffset } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { ClaimedPartitions } from './ClaimedPartitions';
import type { OffsetCommits } from './OffsetCommits';

/** The brokers' default for `transaction.max.timeout.ms`. */
const LONGEST_TRANSACTION_MS = 15 * 60_000;
/** Any rebalance can make a renewal fail. */
const WARN_AT_FAILURES = 3;

/** What the last round has found for a partition. */
interface Seen {
  readonly nextOffset: number;
  readonly deliveredOffset: number | null;
  /** Starts again whenever the stored offset changes. */
  readonly patience: Deadline;
}

/**
 * Stores offsets again as they are, so that Kafka does not delete them. Kafka has no conditional commit, and the application
 * may commit through another client, such as a transactional producer. So this waits until no such commit is to be expected.
 */
export class Renewals {
  readonly #context: Context;
  readonly #partitions: Pick<ClaimedPartitions, 'claim' | 'owned'>;
  readonly #commits: OffsetCommits;
  readonly #seen = new WeakMap<PartitionTopicInfo, Seen>();
  #failures = 0;

  constructor(context: Context, partitions: ClaimedPartitions, commits: OffsetCommits) {
    this.#context = context;
    this.#partitions = partitions;
    this.#commits = commits;
  }

  /** Renews the offsets of the partitions in which nothing has happened since the last call. Never rejects. */
  renewQuiet(): Promise<void> {
    const isOnlooker = this.#isOnlooker;
    return this.#renew(this.#partitions.owned, (partition, found) => {
      const { nextOffset } = found;
      const { deliveredOffset } = partition.reader;
      const last = this.#seen.get(partition);
      const isUnchanged = last?.nextOffset === nextOffset;
      const patience = isUnchanged ? last.patience : new Deadline(LONGEST_TRANSACTION_MS);
      this.#seen.set(partition, { nextOffset, deliveredOffset, patience });
      const isQuiet = isUnchanged && last.deliveredOffset === deliveredOffset;
      return patience.isOver || (isQuiet && !isOnlooker && !this.#mayBePending(partition, found));
    });
  }

  /** Never rejects. */
  async renewNow(partitions: readonly PartitionTopicInfo[] = this.#partitions.owned): Promise<void> {
    if (this.#isOnlooker) return;
    await this.#renew(partitions, (partition, found) => !this.#mayBePending(partition, found));
  }

  /** A connector without a group that has committed nothing may only be looking at the messages of a group. */
  get #isOnlooker(): boolean {
    const hasGroup = this.#context.config['group.membership'] !== 'none';
    return !hasGroup && !this.#partitions.owned.some(({ commits }) => commits.isManual);
  }

  /** Only a message after the stored offset gives the application a reason to commit. */
  #mayBePending({ reader }: PartitionTopicInfo, { nextOffset, isStable }: FoundOffset): boolean {
    if (isStable || this.#context.config['auto.commit.enable']) return false;
    return (reader.deliveredOffset ?? 0) > reader.pastGap(nextOffset);
  }

  async #renew(
    partitions: readonly PartitionTopicInfo[],
    isDue: (partition: PartitionTopicInfo, found: FoundOffset) => boolean,
  ): Promise<void> {
    const { config, logger } = this.#context;
    const store = this.#partitions.claim?.store;
    if (store?.forgets !== true || partitions.length === 0) return;
    // The read and the write together take no longer than a commit.
    const deadline = new Deadline(config['offsets.channel.socket.timeout.ms'] / 2);
    try {
      await this.#commits.renew(store, partitions, isDue, deadline);
      this.#failures = 0;
    } catch (error) {
      const text =
        'stored offsets could not be renewed; Kafka may delete them after offsets.retention.minutes';
      const isLasting = !this.#isOnlooker && ++this.#failures === WARN_AT_FAILURES;
      logger[isLasting ? 'warn' : 'debug'](text, { error });
    }
  }
}
