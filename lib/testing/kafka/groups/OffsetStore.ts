import type { KafkaState } from '../cluster/KafkaState';

/** The offset and metadata that a group has committed for one partition. */
export interface StoredOffset {
  /** The committed offset, which by convention is the offset of the next message to consume. */
  readonly offset: number;
  /** The leader epoch that was committed with the offset, or -1 if the client did not send one. */
  readonly leaderEpoch: number;
  /** The metadata that was committed with the offset. Null metadata is stored as "", except by Kafka 0.8 and 0.9. */
  readonly metadata: string | null;
  /**
   * The commit time in milliseconds since 1970. It is the timestamp in the commit request if there was one, and
   * otherwise the time at which the broker received the request.
   */
  readonly commitTimestamp: number;
  /** The retention time that the commit request asked for, in milliseconds. Absent if the broker's default applies. */
  readonly retentionMs?: number;
}

type Partitions = Map<number, StoredOffset>;

/** Stores the offsets that groups have committed to their coordinators. It stands in for __consumer_offsets. */
export class OffsetStore {
  readonly #groups = new Map<string, Map<string, Partitions>>();

  get groupIds(): readonly string[] {
    return [...this.#groups.keys()];
  }

  has(group: string): boolean {
    return this.#groups.has(group);
  }

  set(group: string, topic: string, partition: number, stored: StoredOffset): void {
    const topics = this.#groups.get(group) ?? new Map<string, Partitions>();
    const partitions = topics.get(topic) ?? new Map<number, StoredOffset>();
    this.#groups.set(group, topics.set(topic, partitions.set(partition, stored)));
  }

  get(group: string, topic: string, partition: number): StoredOffset | undefined {
    return this.#groups.get(group)?.get(topic)?.get(partition);
  }

  /** Returns a group's committed offsets, by topic and partition. */
  topicsOf(group: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    return this.#groups.get(group) ?? new Map<string, Partitions>();
  }

  remove(group: string, topic: string, partition: number): void {
    const topics = this.#groups.get(group);
    const partitions = topics?.get(topic);
    partitions?.delete(partition);
    if (partitions?.size === 0) topics?.delete(topic);
    if (topics?.size === 0) this.removeGroup(group);
  }

  removeIf(group: string, isDue: (topic: string, stored: StoredOffset) => boolean): void {
    for (const [topic, partitions] of this.topicsOf(group)) {
      for (const [partition, stored] of partitions)
        if (isDue(topic, stored)) this.remove(group, topic, partition);
    }
    if (this.topicsOf(group).size === 0) this.removeGroup(group);
  }

  removeGroup(group: string): void {
    this.#groups.delete(group);
  }

  removeTopic(topic: string): void {
    for (const topics of this.#groups.values()) topics.delete(topic);
  }
}

/** Path segments that are not valid znode names. */
const IMPOSSIBLE = ['', '.', '..'];

/**
 * Returns the ZooKeeper path of a group's offsets for a topic. OffsetCommit and OffsetFetch requests of version 0 use
 * this path. Kafka's old Scala consumer keeps its offsets under the same path.
 */
function pathOf(group: string, topic: string): string {
  if (group.split('/').some((name) => IMPOSSIBLE.includes(name))) throw new RangeError(`no path: ${group}`);
  return `/consumers/${group}/offsets/${topic}`;
}

/**
 * Writes a committed offset to ZooKeeper.
 * @throws RangeError if the group id is not valid in a znode path, ZookeeperError if ZooKeeper rejects the write
 */
export function storeInZookeeper(
  { zookeeper }: Pick<KafkaState, 'zookeeper'>,
  group: string,
  topic: string,
  partition: number,
  offset: number,
): void {
  const parent = pathOf(group, topic);
  const path = `${parent}/${partition}`;
  if (zookeeper.get(path) !== null) {
    zookeeper.set(path, String(offset));
    return;
  }
  zookeeper.mkdirp(parent);
  zookeeper.create(path, String(offset));
}

/**
 * Reads a committed offset from ZooKeeper. Returns null if no offset is stored.
 * @throws RangeError if the znode does not contain an offset or the group id is not valid in a znode path,
 *   ZookeeperError if ZooKeeper rejects the read
 */
export function readFromZookeeper(
  { zookeeper }: Pick<KafkaState, 'zookeeper'>,
  group: string,
  topic: string,
  partition: number,
): number | null {
  const node = zookeeper.get(`${pathOf(group, topic)}/${partition}`);
  if (node === null) return null;
  const text = node.data.toString('utf8');
  if (!/^[-+]?\d+$/.test(text)) throw new RangeError(`not an offset: ${text}`);
  return Number(text);
}
