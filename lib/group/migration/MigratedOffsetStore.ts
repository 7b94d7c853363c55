import type { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Cluster } from '../../cluster/Cluster';
import {
  isCommittedOffset,
  NotKnownYet,
  type OffsetStore,
  type OffsetToRefresh,
  type CommittedOffsets,
} from '../../offsets/OffsetStore';
import { NO_OFFSET } from '../../zookeeper/offsetText';
import type { MigrationNodes } from './MigrationNodes';
import { missingOffsets } from './missingOffsets';
import { currentOffsetsIn } from './OffsetCopies';

export interface MigratedOffsetStoreOptions {
  /**
   * The Kafka offset store. It commits each offset with phase metadata, which shows that the group
   * has moved.
   */
  readonly kafka: OffsetStore;
  readonly cluster: Cluster;
  /** Returns access to the migration's znodes, or null while ZooKeeper is not connected. */
  readonly nodes: () => MigrationNodes | null;
}

/**
 * The offset store of a migrating member that consumes through the coordinator. If Kafka has deleted an offset, the
 * store uses the copy in ZooKeeper instead, provided that ZooKeeper is connected.
 *
 * Before a partition starts, the store commits its offset once with phase metadata, which shows that the group has
 * moved to the coordinator. The extra commit is needed because the application itself may never commit. A partition
 * without an offset gets the metadata with offset -1, which clients read as none.
 */
export class MigratedOffsetStore implements OffsetStore {
  readonly forgets = true;
  readonly #options: MigratedOffsetStoreOptions;
  /**
   * The partitions for which this store has already committed the phase metadata, by
   * {@link keyOf}.
   */
  readonly #withPhase = new Set<string>();

  constructor(options: MigratedOffsetStoreOptions) {
    this.#options = options;
  }

  /**
   * Reads the offsets, and commits them again with the phase metadata. Because this method writes,
   * call it only for partitions that this member owns and has not started yet.
   */
  async read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<CommittedOffsets> {
    const { kafka, cluster } = this.#options;
    const committed = new Map(await kafka.read(partitions, signal));
    const missing = missingOffsets(partitions, committed, cluster);
    const nodes = this.#options.nodes();
    if (nodes !== null)
      for (const [key, copy] of await currentOffsetsIn(nodes, cluster).read(missing, signal))
        if (isCommittedOffset(copy) || copy instanceof NotKnownYet) committed.set(key, copy);

    const withoutPhase = partitions.flatMap(({ topic, partition }) => {
      const key = keyOf({ topic, partition });
      const stored = committed.get(key);
      if (this.#withPhase.has(key) || ConnectorError.is(stored)) return [];
      return { nextOffset: NO_OFFSET, ...stored, topic, partition };
    });
    // Tolerate errors here, because the partition's next regular commit also has the phase metadata.
    const errors = await kafka.write(withoutPhase, { retryOnFailure: false });
    for (const key of withoutPhase.map(keyOf)) if (!errors.has(key)) this.#withPhase.add(key);
    return committed;
  }

  readonly write: OffsetStore['write'] = (offsets, options) => this.#options.kafka.write(offsets, options);

  async refresh(partitions: readonly OffsetToRefresh[], deadline: Deadline): Promise<void> {
    await this.#options.kafka.refresh?.(partitions, deadline);
  }

  close(): void {
    this.#options.kafka.close();
  }
}
