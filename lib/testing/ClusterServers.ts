import {
  type BrokerChanges,
  type ClearMetadataOptions,
  validateClearing,
  validateStart,
} from './clusterArguments';
import type {
  EmbeddedBrokerAddress,
  EmbeddedBrokerProperties,
  EmbeddedServerAddress,
  ResolvedClusterOptions,
} from './EmbeddedClusterOptions';
import { EmbeddedKafka } from './kafka/EmbeddedKafka';
import { isSince } from './kafka/protocol/Generation';
import { EmbeddedNetwork } from './network/EmbeddedNetwork';
import { ArgumentProblems } from './util/ArgumentProblems';
import { stoppedError } from './util/stoppedError';
import type { RecordedOperation } from './zookeeper/database/OperationLog';
import { ZookeeperEnsemble } from './zookeeper/ZookeeperEnsemble';

/**
 * The only broker property whose default differs from Kafka's. Real Kafka delays the first rebalance of a new group to
 * wait for more members. Setting that delay to 0 makes tests faster.
 */
const FOR_TESTS: EmbeddedBrokerProperties = { 'group.initial.rebalance.delay.ms': '0' };

/** Starts and stops the brokers and ZooKeeper servers of a cluster, individually or all together. */
export class ClusterServers {
  readonly network: EmbeddedNetwork;
  readonly #options: ResolvedClusterOptions;
  readonly #zookeeper: ZookeeperEnsemble;
  readonly #kafka: EmbeddedKafka;
  /**
   * The properties that were passed to `startBroker`, keyed by broker id. For that broker, they replace the cluster's
   * `brokerProperties` option.
   */
  readonly #changedProperties = new Map<number, EmbeddedBrokerProperties>();
  /** The brokers that are currently starting, by id. The value is the properties passed to `startBroker`, if any. */
  readonly #starting = new Map<number, EmbeddedBrokerProperties | undefined>();
  /** Pending calls that start or stop a single server. */
  readonly #inProgress = new Set<Promise<void>>();
  /** Rejects when the cluster is stopped. */
  readonly #over: Promise<never>;
  #declareOver: () => void = () => undefined;
  #stopped: Promise<void> | null = null;

  constructor(options: ResolvedClusterOptions) {
    const { kafka, seed, chroot, brokers, zookeepers } = options;
    const { tickTimeMs, minSessionTimeoutMs, maxSessionTimeoutMs } = options;
    this.#options = options;
    this.#over = new Promise((_, reject) => {
      this.#declareOver = () => reject(stoppedError());
    });
    this.#over.catch(() => undefined);
    this.network = new EmbeddedNetwork(seed, { broker: brokers, zookeeper: zookeepers });
    this.#zookeeper = new ZookeeperEnsemble({
      network: this.network,
      servers: zookeepers,
      release: isSince(kafka, '3.9') ? '3.8' : '3.4',
      tickTimeMs,
      minSessionTimeoutMs,
      maxSessionTimeoutMs,
    });
    this.#kafka = new EmbeddedKafka({
      network: this.network,
      zookeeper: this.#zookeeper,
      generation: kafka,
      seed,
      chroot,
      brokers,
      properties: async (broker) => ({ ...FOR_TESTS, ...(await this.#propertiesOf(broker)) }),
    });
  }

  /**
   * The brokers of the cluster.
   * @throws Error if the cluster has been stopped
   */
  get kafka(): EmbeddedKafka {
    this.#assertRunning();
    return this.#kafka;
  }

  /**
   * The ZooKeeper servers of the cluster.
   * @throws Error if the cluster has been stopped
   */
  get zookeeper(): ZookeeperEnsemble {
    this.#assertRunning();
    return this.#zookeeper;
  }

  // Unlike the `kafka` and `zookeeper` getters, the following three getters do not throw after `stop`.

  get brokerAddresses(): readonly EmbeddedBrokerAddress[] {
    return this.#kafka.brokers;
  }

  get zookeeperAddresses(): readonly EmbeddedServerAddress[] {
    return this.#zookeeper.servers;
  }

  get operations(): readonly RecordedOperation[] {
    return this.#zookeeper.operations;
  }

  async start(): Promise<void> {
    await this.#zookeeper.start();
    this.#makeChroot();
    await this.#kafka.start();
  }

  /**
   * Stops all servers. Calls that are still starting or stopping an individual server are awaited first, so that no
   * server can come up after the cluster has stopped.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#end();
    return this.#stopped;
  }

  async stopBroker(id: number): Promise<void> {
    new ArgumentProblems('stopBroker').wholeNumber('id', id, 1).throwIfAny();
    this.mustHaveBroker(id);
    await this.#during(this.kafka.stopBroker(id));
  }

  async startBroker(id: number, changes: BrokerChanges): Promise<void> {
    validateStart(id, changes, this.#options.kafka);
    this.mustHaveBroker(id);
    if (this.#starting.has(id)) throw new Error(`Broker ${id} is already starting`);
    const { port, properties } = changes;
    this.#starting.set(id, properties);
    try {
      await this.#during(this.kafka.startBroker(id, port));
      if (properties !== undefined) this.#changedProperties.set(id, properties);
    } finally {
      this.#starting.delete(id);
    }
  }

  isolateBroker(id: number): void {
    new ArgumentProblems('isolateBroker').wholeNumber('id', id, 1).throwIfAny();
    this.mustHaveBroker(id);
    this.kafka.isolateBroker(id);
  }

  clearMetadata(id: number, options: ClearMetadataOptions): void {
    validateClearing(id, options);
    this.mustHaveBroker(id);
    this.kafka.clearMetadata(id, options.keepBrokers ?? false);
  }

  restoreBroker(id: number): void {
    new ArgumentProblems('restoreBroker').wholeNumber('id', id, 1).throwIfAny();
    this.mustHaveBroker(id);
    this.kafka.restoreBroker(id);
  }

  async stopZookeeper(server: number): Promise<void> {
    new ArgumentProblems('stopZookeeper').wholeNumber('server', server, 1).throwIfAny();
    await this.#during(this.zookeeper.stopServer(server));
  }

  async startZookeeper(server: number): Promise<void> {
    new ArgumentProblems('startZookeeper').wholeNumber('server', server, 1).throwIfAny();
    await this.#during(this.zookeeper.startServer(server));
  }

  /**
   * Checks that the cluster has a broker with this id.
   * @throws RangeError for an unknown broker
   */
  mustHaveBroker(id: number): void {
    const ids = this.kafka.brokers.map((broker) => broker.id);
    if (ids.includes(id)) return;
    throw new RangeError(`Unknown broker ${id}. Brokers: ${ids.join(', ') || 'none'}`);
  }

  async #end(): Promise<void> {
    this.network.end();
    this.#declareOver();
    await Promise.allSettled(this.#inProgress);
    try {
      await this.#kafka.stop();
    } finally {
      await this.#zookeeper.stop();
    }
  }

  async #during(work: Promise<void>): Promise<void> {
    this.#inProgress.add(work);
    try {
      await work;
    } finally {
      this.#inProgress.delete(work);
    }
  }

  /**
   * Creates the chroot znode. Brokers since Kafka 0.8.2 would create it at startup, but it must exist even in a cluster
   * without brokers.
   */
  #makeChroot(): void {
    const session = this.#zookeeper.openSession('');
    if (this.#options.chroot !== '') session.mkdirp(this.#options.chroot);
    session.close();
  }

  /**
   * Returns the properties with which a broker starts. They may come from the user's `brokerProperties` callback, which
   * can be slow. If the cluster is stopped while that callback is running, the returned promise rejects and the broker
   * does not start.
   */
  #propertiesOf(broker: EmbeddedBrokerAddress): Promise<EmbeddedBrokerProperties> {
    const given = this.#starting.get(broker.id) ?? this.#changedProperties.get(broker.id);
    const pending = given === undefined ? this.#options.brokerProperties(broker) : Promise.resolve(given);
    return Promise.race([this.#over, pending]);
  }

  #assertRunning(): void {
    if (this.#stopped !== null) throw stoppedError();
  }
}
