import type { Codecs, ConnectorConfig, Message } from '../../lib';
import type { RealCluster } from './cluster/RealCluster';
import { startCluster } from './cluster/startCluster';
import type { BrokerProperties, TopicOptions } from './cluster/TestCluster';
import type { ZookeeperAdmin } from './cluster/ZookeeperAdmin';
import { JvmProducer, type JvmProducerOptions } from './jvm/JvmProducer';
import { LocalMember } from './members/LocalMember';
import { readOn, type ReadOn } from './members/readOn';
import { Producer } from './produce/Producer';
import { waitFor } from './waitFor';

const LIMIT_MS = 90_000;

export interface ReaderOptions {
  /** The group id. Default: `group-TOPIC`, so that each topic has its own group. */
  readonly group?: string;
  readonly properties?: Partial<ConnectorConfig>;
  readonly codecs?: Partial<Codecs>;
}

/** The only member of a group, with a loop that keeps reading its stream after errors. */
export interface Reader extends AsyncDisposable {
  readonly member: LocalMember;
  readonly read: ReadOn;
  /** Resolves with the messages once `count` of them have been read. Rejects if more than `count` have been read. */
  untilRead(count: number): Promise<readonly Message[]>;
  untilErrors(count: number): Promise<ReadOn['errors']>;
  /** Resolves when the member's next offset and the high watermark of its first partition both equal `end`. */
  untilAtEnd(end: number): Promise<void>;
}

/** Runs a single real broker and JVM producers of the same Kafka release, for specs that check individual messages. */
export class OneBroker implements AsyncDisposable {
  readonly cluster: RealCluster;
  /** A producer written for the specs. It looks up offsets, and can write data that no correct producer would send. */
  readonly asking: Producer;
  readonly zookeeper: ZookeeperAdmin;
  /** The JVM producers, keyed by the JSON of their options. */
  readonly #producers = new Map<string, Promise<JvmProducer>>();
  #topics = 0;

  private constructor(cluster: RealCluster, zookeeper: ZookeeperAdmin) {
    this.cluster = cluster;
    this.zookeeper = zookeeper;
    this.asking = new Producer({ brokers: cluster.brokers });
  }

  static async start(kafka: string, brokerProperties: BrokerProperties = {}): Promise<OneBroker> {
    const cluster = await startCluster({ on: 'real', kafka, brokerProperties });
    return new OneBroker(cluster, await cluster.zookeeper());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of await Promise.allSettled(this.#producers.values())) {
      if (one.status === 'fulfilled') await one.value.close();
    }
    this.asking.close();
    await this.zookeeper.close();
    await this.cluster.stop();
  }

  async newTopic(options: TopicOptions = {}): Promise<string> {
    this.#topics += 1;
    const topic = `topic-${this.#topics}`;
    await this.cluster.createTopic(topic, options);
    return topic;
  }

  /** Returns a JVM producer of the same Kafka release as the broker. Calls with the same options share one producer. */
  producer(options: Omit<JvmProducerOptions, 'kafka' | 'brokers'> = {}): Promise<JvmProducer> {
    const { kafka, brokers } = this.cluster;
    const name = JSON.stringify(options);
    const producer = this.#producers.get(name) ?? JvmProducer.start({ kafka, brokers, ...options });
    this.#producers.set(name, producer);
    return producer;
  }

  /** Starts a connector that subscribes to `topic` as the only member of its group. Nothing reads its stream yet. */
  member(topic: string, { group = `group-${topic}`, ...options }: ReaderOptions = {}): Promise<LocalMember> {
    const { zookeeperConnect } = this.cluster;
    const topics = { [topic]: 1 };
    return LocalMember.start({ zookeeperConnect, group, topics, consume: false, ...options });
  }

  async reader(topic: string, options: ReaderOptions = {}): Promise<Reader> {
    return readerOf(await this.member(topic, options));
  }

  /** Returns the offset that the group `group-TOPIC` has committed to ZooKeeper, or null if there is none. */
  async stored(topic: string, partition = 0): Promise<number | null> {
    const node = await this.zookeeper.get(`/consumers/group-${topic}/offsets/${topic}/${partition}`);
    return node?.data == null ? null : Number(node.data.toString());
  }

  /** Commits `nextOffset` for partition 0 of `topic` in ZooKeeper, so that `group` starts to read at that offset. */
  async store(topic: string, nextOffset: number, group = `group-${topic}`): Promise<void> {
    const parent = `/consumers/${group}/offsets/${topic}`;
    await this.zookeeper.mkdirp(parent);
    await this.zookeeper.create(`${parent}/0`, String(nextOffset));
  }

  /**
   * Waits until partition 0 ends at `offset`. Specs need this after committing a transaction, because the broker writes
   * the transaction marker only after it has responded.
   */
  async untilEnd(topic: string, offset: number): Promise<void> {
    await waitFor(async () => (await this.asking.offset(topic, 0)) === offset, {
      timeoutMs: LIMIT_MS,
      description: `the end of ${topic} at ${offset}`,
    });
  }
}

function readerOf(member: LocalMember): Reader {
  const read = readOn(member);
  const until = (description: string, condition: () => boolean): Promise<boolean> =>
    waitFor(condition, {
      timeoutMs: LIMIT_MS,
      description,
      details: () => `${read.messages.length} messages; ${read.errors.map(String).join('; ')}`,
    });
  return {
    member,
    read,
    async untilRead(count) {
      await until(`${count} messages`, () => read.messages.length >= count);
      if (read.messages.length > count) throw new Error(`${read.messages.length} messages, not ${count}`);
      return read.messages;
    },
    async untilErrors(count) {
      await until(`${count} errors`, () => read.errors.length >= count);
      return read.errors;
    },
    async untilAtEnd(end) {
      // Wait for the high watermark too, because a transaction marker raises it some time after the last message.
      await until(`the end at ${end}`, () => {
        const [position] = member.connector.ownedPartitions();
        return position?.highWatermark === end && position.nextOffset === end;
      });
    },
    async [Symbol.asyncDispose]() {
      await member.stop();
      await read.ended;
    },
  };
}
