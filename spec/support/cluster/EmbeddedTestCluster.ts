import { EmbeddedCluster } from '../../../lib/testing/EmbeddedCluster';
import type { Generation } from '../../../lib/testing/kafka/protocol/Generation';
import { BROKER_SIZES, HOST, type BrokerAddress, type ServerAddress } from './clusterFiles';
import { ClusterTopics } from './ClusterTopics';
import type {
  BrokerProperties,
  TestCluster,
  TestClusterOptions,
  TopicOptions,
  ZookeeperSession,
} from './TestCluster';
import { ZookeeperAdmin } from './ZookeeperAdmin';

/**
 * ZooKeeper settings that are not passed to the embedded server. Specs set them to allow more four-letter commands or
 * connections on a real server, but the embedded server restricts neither.
 */
const ONLY_FOR_REAL = ['4lw.commands.whitelist', 'maxClientCnxns'];

/** The releases that the embedded cluster can imitate. */
const GENERATIONS: ReadonlyMap<string, Generation> = new Map([
  ['0.8.2.2', '0.8'],
  ['0.9.0.1', '0.9'],
  ['0.10.2.2', '0.10.2'],
  ['1.1.1', '1.1'],
  ['3.9.1', '3.9'],
]);

/**
 * Adapts the in-process `EmbeddedCluster` to the `TestCluster` interface, so that a spec can run on it or on real
 * servers.
 */
export class EmbeddedTestCluster implements TestCluster {
  readonly kafka: string;
  readonly zookeeperConnect: string;
  readonly zookeeperServers: readonly ServerAddress[];
  readonly brokers: readonly BrokerAddress[];
  readonly #cluster: EmbeddedCluster;
  readonly #brokers: BrokerAddress[];
  readonly #stoppedBrokers = new Set<number>();
  readonly #topics = new ClusterTopics({
    cluster: this,
    runningBrokers: () => this.brokers.filter(({ id }) => !this.#stoppedBrokers.has(id)),
  });

  private constructor(kafka: string, cluster: EmbeddedCluster) {
    this.kafka = kafka;
    this.zookeeperConnect = cluster.zookeeperConnect;
    this.zookeeperServers = cluster.zookeeperServers;
    this.brokers = this.#brokers = [...cluster.brokers];
    this.#cluster = cluster;
  }

  /** Starts an embedded cluster that imitates the release `kafka`. Rejects if that release is not in `GENERATIONS`. */
  static async start({
    kafka,
    chroot = '/kafka',
    brokerProperties = {},
    zookeeperProperties = {},
    ...sizes
  }: TestClusterOptions): Promise<EmbeddedTestCluster> {
    const generation = GENERATIONS.get(kafka);
    if (generation === undefined) {
      const known = [...GENERATIONS.keys()].join(', ');
      throw new Error(`Unknown embedded Kafka release "${kafka}". Valid values: ${known}`);
    }
    const times = Object.entries(zookeeperProperties).filter(([name]) => !ONLY_FOR_REAL.includes(name));
    const cluster = await EmbeddedCluster.start({
      ...sizes,
      kafka: generation,
      chroot,
      zookeeperProperties: Object.fromEntries(times),
      brokerProperties: async (broker) => ({
        ...BROKER_SIZES,
        ...(typeof brokerProperties === 'function' ? await brokerProperties(broker) : brokerProperties),
      }),
    });
    return new EmbeddedTestCluster(kafka, cluster);
  }

  zookeeper(): Promise<ZookeeperAdmin> {
    return ZookeeperAdmin.connect(this.zookeeperConnect);
  }

  createTopic(topic: string, options: TopicOptions = {}): Promise<void> {
    return this.#topics.create(topic, options);
  }

  addPartitions(topic: string, total: number): Promise<void> {
    return this.#topics.extend(topic, total);
  }

  deleteTopic(topic: string): Promise<void> {
    return this.#topics.remove(topic);
  }

  shortenLog(topic: string, partition: number, kept: number): Promise<void> {
    return promised(() => {
      const end = this.#cluster.describeTopic(topic)[partition]?.endOffset ?? 0;
      this.#cluster.deleteRecords(topic, partition, Math.max(0, end - kept));
    });
  }

  async stopBroker(id: number): Promise<void> {
    this.#stoppedBrokers.add(id);
    await this.#cluster.stopBroker(id);
  }

  async startBroker(id: number): Promise<void> {
    await this.#cluster.startBroker(id);
    this.#stoppedBrokers.delete(id);
  }

  async startBrokerOn(port: number, id: number, properties: BrokerProperties = {}): Promise<void> {
    await this.#cluster.startBroker(id, { port, properties: { ...BROKER_SIZES, ...properties } });
    this.#brokers[id - 1] = { id, host: HOST, port };
    this.#stoppedBrokers.delete(id);
  }

  async stopZookeeper(server = 1): Promise<void> {
    await this.#cluster.stopZookeeper(server);
  }

  async startZookeeper(server = 1): Promise<void> {
    await this.#cluster.startZookeeper(server);
  }

  sessions(): Promise<ZookeeperSession[]> {
    const connected = this.#cluster.sessions().filter(({ isConnected }) => isConnected);
    return Promise.resolve(connected.map(({ id, timeoutMs, ephemerals }) => ({ id, timeoutMs, ephemerals })));
  }

  expireSession(id: string): Promise<void> {
    return promised(() => this.#cluster.expireSession(id));
  }

  dropConnection(id: string): Promise<void> {
    return promised(() => this.#cluster.dropConnection(id));
  }

  async stop(): Promise<void> {
    await this.#cluster.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/** Wraps synchronous work in a promise, which rejects if the work throws. */
function promised<T>(work: () => T): Promise<T> {
  return new Promise((resolve) => resolve(work()));
}
