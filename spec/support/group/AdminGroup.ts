import type { OffsetsStorage } from '../../../lib/admin';
import { ZookeeperAdmin } from '../cluster/ZookeeperAdmin';
import { GroupOffsets } from '../GroupOffsets';
import { Producer } from '../produce/Producer';
import { zkconsumer } from '../zkconsumer';
import { addressOf } from './everyKind';
import { TestGroup, type Cluster, type TestGroupOptions } from './TestGroup';

export const HOUR_MS = 3_600_000;

let made = 0;

/**
 * A group for specs of the admin commands. Its topic has three partitions with ten messages each. The messages'
 * timestamps are an hour apart, from ten hours ago to one hour ago.
 */
export class AdminGroup<C extends Cluster = Cluster> extends TestGroup<C> {
  readonly nowMs = Date.now();
  readonly #inKafka = new GroupOffsets(this.cluster.brokers, this.name);

  static override async on<C extends Cluster>(
    cluster: C,
    options: Pick<TestGroupOptions, 'membership'> = {},
  ): Promise<AdminGroup<C>> {
    const topics = { [`topic-${++made}`]: 3 };
    const group = await new AdminGroup(cluster, {
      ...options,
      topics,
      properties: addressOf(cluster),
    }).setUp();
    const messages = Array.from({ length: 10 }, (_, n) => ({
      value: String(n),
      timestamp: group.nowMs - (10 - n) * HOUR_MS,
    }));
    await using producer = new Producer({ brokers: cluster.brokers });
    for (const partition of group.partitions)
      await producer.send(group.topic, partition, messages, { magic: 1 });
    return group;
  }

  /** Where this group commits offsets by default: ZooKeeper if ZooKeeper manages the group, and otherwise Kafka. */
  get store(): OffsetsStorage {
    return this.membership === 'zookeeper' ? 'zookeeper' : 'kafka';
  }

  /** The command-line option that gives `zkconsumer` the cluster's address. */
  get address(): string {
    return this.membership === 'zookeeper'
      ? `--zookeeper ${this.zookeeperConnect}`
      : `--bootstrap-server ${this.bootstrapServers}`;
  }

  /** Runs a `zkconsumer` command for this group. */
  run(line: string): ReturnType<typeof zkconsumer> {
    return zkconsumer(`${line} ${this.address} --group ${this.name}`);
  }

  /** Stores `offsets[n]` as the committed offset of partition n, without using the code under test. */
  async commit(offsets: readonly number[], store = this.store): Promise<void> {
    for (const [partition, offset] of offsets.entries()) {
      if (store === 'kafka') await this.#inKafka.store(this.topic, partition, offset);
      else await this.write(`offsets/${this.topic}/${partition}`, String(offset));
    }
  }

  /** Writes `data` to the persistent ZooKeeper node `name` under the group's root node, and returns its full path. */
  async write(name: string, data: string): Promise<string> {
    const path = `${this.paths.root}/${name}`;
    await using zookeeper = await ZookeeperAdmin.connect(this.zookeeperConnect);
    await zookeeper.mkdirp(path);
    await zookeeper.set(path, data);
    return path;
  }

  /** Returns the offset committed to `store` for each partition, or -1 for a partition that has none. */
  async offsets(store = this.store): Promise<number[]> {
    const { topic, partitions } = this;
    if (store === 'kafka') return Promise.all(partitions.map((n) => this.#inKafka.stored(topic, n)));
    const stored = await this.stored();
    return partitions.map((n) => stored.get(`${topic}/${n}`) ?? -1);
  }
}
