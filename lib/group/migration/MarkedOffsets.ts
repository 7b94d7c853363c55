import type { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Cluster } from '../../cluster/Cluster';
import { isPosition, type OffsetStore, type Renewal, type StoredPositions } from '../../offsets/OffsetStore';
import { NO_OFFSET } from '../../zookeeper/offsetText';
import type { MigrationNodes } from './MigrationNodes';
import { missingOffsets } from './missingOffsets';
import { currentOffsetsIn } from './OffsetCopies';

export interface MarkedOffsetsOptions {
  /** Stores a mark with each offset. */
  readonly kafka: OffsetStore;
  readonly cluster: Cluster;
  /** Null without a connection to ZooKeeper. */
  readonly nodes: () => MigrationNodes | null;
}

/**
 * The offsets of a migrating member at the coordinator. Where Kafka has deleted one, ZooKeeper's copy counts. Each partition
 * gets its mark before it is first read, because the application may never commit.
 */
export class MarkedOffsets implements OffsetStore {
  readonly forgets = true;
  readonly #options: MarkedOffsetsOptions;
  /** By {@link keyOf}. */
  readonly #marked = new Set<string>();

  constructor(options: MarkedOffsetsOptions) {
    this.#options = options;
  }

  /** Only for partitions that this member has claimed, and not started yet. */
  async read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<StoredPositions> {
    const { kafka, cluster } = this.#options;
    const positions = new Map(await kafka.read(partitions, signal));
    const missing = missingOffsets(partitions, positions, cluster);
    const nodes = this.#options.nodes();
    if (nodes !== null)
      for (const [key, copy] of await currentOffsetsIn(nodes).read(missing))
        if (isPosition(copy)) positions.set(key, copy);

    const unmarked = partitions.flatMap(({ topic, partition }) => {
      const key = keyOf({ topic, partition });
      const stored = positions.get(key);
      if (this.#marked.has(key) || ConnectorError.is(stored)) return [];
      return { nextOffset: NO_OFFSET, ...stored, topic, partition };
    });
    // What fails now gets its mark with the next commit.
    const errors = await kafka.write(unmarked, { retryOnFailure: false });
    for (const key of unmarked.map(keyOf)) if (!errors.has(key)) this.#marked.add(key);
    return positions;
  }

  readonly write: OffsetStore['write'] = (positions, options) =>
    this.#options.kafka.write(positions, options);

  async renew(partitions: readonly Renewal[], deadline: Deadline): Promise<void> {
    await this.#options.kafka.renew?.(partitions, deadline);
  }

  close(): void {
    this.#options.kafka.close();
  }
}
