import type { KafkaState } from '../cluster/KafkaState';

/** What a group has committed for one partition. */
export interface StoredOffset {
  readonly offset: number;
  /** -1 if the client did not send it. */
  readonly leaderEpoch: number;
  readonly metadata: string | null;
  /** Milliseconds since 1970: when the broker received the commit, unless the client sent a time. */
  readonly commitTimestamp: number;
  /** Only if the client has asked for a retention of its own. */
  readonly retentionMs?: number;
}

type Partitions = Map<number, StoredOffset>;

/** The offsets that groups have committed with their coordinators, as the offsets topic keeps them. */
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

  /** By topic and partition. */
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

/** No znode can have such a name. */
const IMPOSSIBLE = ['', '.', '..'];

/** Version 0 of OffsetCommit and OffsetFetch keeps offsets in ZooKeeper, where the Scala connector does. */
function pathOf(group: string, topic: string): string {
  if (group.split('/').some((name) => IMPOSSIBLE.includes(name))) throw new RangeError(`no path: ${group}`);
  return `/consumers/${group}/offsets/${topic}`;
}

/** @throws RangeError for a group that cannot be a path, ZookeeperError if ZooKeeper refuses */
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
 * Null if nothing is stored.
 *
 * @throws RangeError for a node without an offset and for a group that cannot be a path, ZookeeperError if ZooKeeper
 * refuses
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
