import type { StoredPosition } from '../cluster/TopicIdentity';
import type { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import {
  isPosition,
  type NewPosition,
  type OffsetStore,
  type Renewal,
  type StoredPositions,
  type WriteOptions,
} from './OffsetStore';

/** Knows which offsets belong to earlier topics. */
type ZookeeperSide = OffsetStore & { readonly ignored?: ReadonlyMap<string, number> };

/**
 * Stores offsets both in Kafka and in ZooKeeper (`dual.commit.enabled`), for a group that migrates from one to the
 * other.
 */
export class DualOffsetStore implements OffsetStore {
  readonly forgets: boolean;
  readonly #kafka: OffsetStore;
  readonly #zookeeper: ZookeeperSide;
  /**
   * The positions in ZooKeeper, as far as we last read or wrote them. Unchanged positions are not written there again.
   */
  readonly #inZookeeper = new Map<string, number>();

  constructor(kafka: OffsetStore, zookeeper: ZookeeperSide) {
    this.#kafka = kafka;
    this.#zookeeper = zookeeper;
    this.forgets = kafka.forgets;
  }

  /**
   * Returns the larger position of each partition. So a group continues correctly whichever store its members last
   * wrote to.
   */
  async read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<StoredPositions> {
    const [inKafka, inZookeeper] = await Promise.all([
      this.#kafka.read(partitions, signal),
      this.#zookeeper.read(partitions, signal),
    ]);
    const positions = new Map<string, StoredPosition | null | ConnectorError>();
    for (const key of partitions.map(keyOf)) {
      const there = inZookeeper.get(key) ?? null;
      if (isPosition(there)) this.#inZookeeper.set(key, there.nextOffset);
      else this.#inZookeeper.delete(key);
      positions.set(key, largerOf(inKafka.get(key) ?? null, there, this.#zookeeper.ignored?.get(key)));
    }
    return positions;
  }

  /** Writes to Kafka first. Positions that fail there are not written to ZooKeeper. */
  async write(
    positions: readonly NewPosition[],
    options: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>> {
    const failedInKafka = await this.#kafka.write(positions, options);
    const changed = positions.filter((at) => {
      const key = keyOf(at);
      return !failedInKafka.has(key) && this.#inZookeeper.get(key) !== at.nextOffset;
    });
    if (changed.length === 0) return failedInKafka;
    // If a write fails, we do not know whether it took effect.
    for (const at of changed) this.#inZookeeper.delete(keyOf(at));
    const failedInZookeeper = await this.#zookeeper.write(changed, options);
    for (const at of changed) {
      const key = keyOf(at);
      if (!failedInZookeeper.has(key)) this.#inZookeeper.set(key, at.nextOffset);
    }
    return new Map([...failedInKafka, ...failedInZookeeper]);
  }

  /** Leaves out the offsets of earlier topics, like `read`. */
  async renew(partitions: readonly Renewal[], deadline: Deadline): Promise<void> {
    const current = partitions.map((at): Renewal => ({
      ...at,
      isDue: (found) => found.nextOffset !== this.#zookeeper.ignored?.get(keyOf(at)) && at.isDue(found),
    }));
    await this.#kafka.renew?.(current, deadline);
  }

  close(): void {
    this.#kafka.close();
    this.#zookeeper.close();
  }
}

/** @param ignored - the offset of an earlier topic with this name that ZooKeeper holds, if any */
export function largerOf<P extends StoredPosition | null | ConnectorError>(
  inKafka: P,
  inZookeeper: P,
  ignored: number | undefined,
): P | null {
  // Brokers before 0.10.2 keep the offsets of a deleted topic, too.
  if (isPosition(inKafka) && inKafka.nextOffset === ignored) return null;
  if (ConnectorError.is(inKafka)) return inKafka;
  if (!isPosition(inKafka) || !isPosition(inZookeeper)) return inZookeeper ?? inKafka;
  return inZookeeper.nextOffset > inKafka.nextOffset ? inZookeeper : inKafka;
}
