import type { OffsetsStorage } from '../../lib/admin';
import { cluster, producer, zookeeper } from './cluster/useCluster';
import type { GroupKind } from './group/Member';
import { GroupOffsets } from './GroupOffsets';
import { LocalMember, type LocalMemberOptions } from './members/LocalMember';
import { zkconsumer } from './zkconsumer';

export const HOUR_MS = 3_600_000;
const PARTITIONS = [0, 1, 2];

let made = 0;

/** A new group and a new topic on the cluster of `useCluster`. Each of three partitions has ten messages, 10 to 1 hours old. */
export class AdminScene {
  readonly topic = `topic-${++made}`;
  readonly group = `group-${made}`;
  readonly nowMs = Date.now();
  readonly kind: GroupKind;
  readonly #inKafka = new GroupOffsets(cluster.brokers, this.group);

  private constructor(kind: GroupKind) {
    this.kind = kind;
  }

  static async create(kind: GroupKind = 'zookeeper'): Promise<AdminScene> {
    const scene = new AdminScene(kind);
    await cluster.createTopic(scene.topic, { partitions: PARTITIONS.length });
    const messages = Array.from({ length: 10 }, (_, n) => ({
      value: String(n),
      timestamp: scene.nowMs - (10 - n) * HOUR_MS,
    }));
    for (const partition of PARTITIONS) await producer.send(scene.topic, partition, messages, { magic: 1 });
    return scene;
  }

  /** Where groups of this kind commit by default. */
  get store(): OffsetsStorage {
    return this.kind === 'zookeeper' ? 'zookeeper' : 'kafka';
  }

  /** The option that names the cluster. */
  get address(): string {
    return this.kind === 'zookeeper'
      ? `--zookeeper ${cluster.zookeeperConnect}`
      : `--bootstrap-server ${bootstrapServers()}`;
  }

  /** Runs a command for the group. */
  run(line: string): ReturnType<typeof zkconsumer> {
    return zkconsumer(`${line} ${this.address} --group ${this.group}`);
  }

  join(properties: LocalMemberOptions['properties'] = {}): Promise<LocalMember> {
    return LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: this.group,
      topics: { [this.topic]: 1 },
      properties: { 'group.membership': this.kind, 'bootstrap.servers': bootstrapServers(), ...properties },
    });
  }

  /** Stores the offsets of the first partitions, without the code under test. */
  async commit(offsets: readonly number[], store = this.store): Promise<void> {
    for (const [partition, offset] of offsets.entries()) {
      if (store === 'kafka') await this.#inKafka.store(this.topic, partition, offset);
      else await this.write(`offsets/${this.topic}/${partition}`, String(offset));
    }
  }

  /** Writes a persistent node below the group, and returns its path. */
  async write(name: string, data: string): Promise<string> {
    const path = `/consumers/${this.group}/${name}`;
    await zookeeper.mkdirp(path);
    await zookeeper.set(path, data);
    return path;
  }

  /** -1 where nothing is stored. */
  stored(store = this.store): Promise<number[]> {
    const reads = PARTITIONS.map(async (partition) => {
      if (store === 'kafka') return this.#inKafka.stored(this.topic, partition);
      const node = await zookeeper.get(`/consumers/${this.group}/offsets/${this.topic}/${partition}`);
      return node === null ? -1 : Number(String(node.data));
    });
    return Promise.all(reads);
  }
}

function bootstrapServers(): string {
  return cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
}
