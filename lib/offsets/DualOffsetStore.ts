import type { CommittedOffset } from '../cluster/TopicIdentity';
import type { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import {
  isCommittedOffset,
  type OffsetToCommit,
  type OffsetStore,
  type OffsetToRefresh,
  type CommittedOffsets,
  type WriteOptions,
} from './OffsetStore';

/**
 * The store for offsets in ZooKeeper. If a topic was deleted and recreated, ZooKeeper may still contain the old topic's
 * offsets. The store lists such leftovers in `ignored`, by partition key.
 */
type ZookeeperSide = OffsetStore & { readonly ignored?: ReadonlyMap<string, number> };

/**
 * Stores offsets in both Kafka and ZooKeeper (`dual.commit.enabled`), for a group that is migrating between these two
 * stores.
 */
export class DualOffsetStore implements OffsetStore {
  readonly forgets: boolean;
  readonly #kafka: OffsetStore;
  readonly #zookeeper: ZookeeperSide;
  /**
   * The offsets in ZooKeeper, as this store last read or wrote them. An unchanged offset is not written to ZooKeeper
   * again.
   */
  readonly #inZookeeper = new Map<string, number>();

  constructor(kafka: OffsetStore, zookeeper: ZookeeperSide) {
    this.#kafka = kafka;
    this.#zookeeper = zookeeper;
    this.forgets = kafka.forgets;
  }

  /**
   * Reads the offsets from both Kafka and ZooKeeper, and returns the larger one for each partition. So it does not
   * matter which of the two stores received the group's last commit.
   */
  async read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<CommittedOffsets> {
    const [inKafka, inZookeeper] = await Promise.all([
      this.#kafka.read(partitions, signal),
      this.#zookeeper.read(partitions, signal),
    ]);
    const committed = new Map<string, CommittedOffset | null | ConnectorError>();
    for (const key of partitions.map(keyOf)) {
      const there = inZookeeper.get(key) ?? null;
      if (isCommittedOffset(there)) this.#inZookeeper.set(key, there.nextOffset);
      else this.#inZookeeper.delete(key);
      committed.set(key, largerOf(inKafka.get(key) ?? null, there, this.#zookeeper.ignored?.get(key)));
    }
    return committed;
  }

  /** Writes the offsets to Kafka, and then to ZooKeeper. An offset that fails in Kafka is not written to ZooKeeper. */
  async write(
    offsets: readonly OffsetToCommit[],
    options: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>> {
    const failedInKafka = await this.#kafka.write(offsets, options);
    const changed = offsets.filter((at) => {
      const key = keyOf(at);
      return !failedInKafka.has(key) && this.#inZookeeper.get(key) !== at.nextOffset;
    });
    if (changed.length === 0) return failedInKafka;
    // Forget the cached ZooKeeper offsets of these partitions before writing. If a write fails, it is unknown which
    // offset ZooKeeper contains.
    for (const at of changed) this.#inZookeeper.delete(keyOf(at));
    const failedInZookeeper = await this.#zookeeper.write(changed, options);
    for (const at of changed) {
      const key = keyOf(at);
      if (!failedInZookeeper.has(key)) this.#inZookeeper.set(key, at.nextOffset);
    }
    return new Map([...failedInKafka, ...failedInZookeeper]);
  }

  /**
   * Writes the offsets in Kafka again, so that they do not expire. If a topic has been deleted and recreated, offsets
   * that are left over from the old topic are skipped.
   */
  async refresh(partitions: readonly OffsetToRefresh[], deadline: Deadline): Promise<void> {
    const current = partitions.map((at): OffsetToRefresh => ({
      ...at,
      isDue: (found) => found.nextOffset !== this.#zookeeper.ignored?.get(keyOf(at)) && at.isDue(found),
    }));
    await this.#kafka.refresh?.(current, deadline);
  }

  close(): void {
    this.#kafka.close();
    this.#zookeeper.close();
  }
}

/**
 * Returns the larger of a partition's committed offsets in Kafka and in ZooKeeper. If either offset could not be read,
 * returns that error.
 *
 * @param ignored - a stale offset that a deleted topic of the same name has left in ZooKeeper, if there is one
 */
export function largerOf<P extends CommittedOffset | null | ConnectorError>(
  inKafka: P,
  inZookeeper: P,
  ignored: number | undefined,
): P | null {
  // `ignored` is an offset in ZooKeeper that is left over from a deleted topic. If Kafka has the same offset, ignore it
  // there as well. Kafka can have such leftovers because brokers before 0.10.2 keep the offsets of a deleted topic.
  if (isCommittedOffset(inKafka) && inKafka.nextOffset === ignored) return null;
  if (ConnectorError.is(inKafka)) return inKafka;
  if (!isCommittedOffset(inKafka) || !isCommittedOffset(inZookeeper)) return inZookeeper ?? inKafka;
  return inZookeeper.nextOffset > inKafka.nextOffset ? inZookeeper : inKafka;
}
