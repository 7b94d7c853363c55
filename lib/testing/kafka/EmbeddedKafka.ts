import { inspect } from 'node:util';

import type { EmbeddedNetwork } from '../network/EmbeddedNetwork';
import type { PlannedFailure } from '../util/PlannedFailures';
import { RandomNumbers } from '../util/RandomNumbers';
import { stoppedError } from '../util/stoppedError';
import type { LocalSession } from '../zookeeper/LocalSession';
import { ZookeeperEnsemble } from '../zookeeper/ZookeeperEnsemble';
import { Broker } from './Broker';
import { BrokerProperties } from './cluster/BrokerProperties';
import type { KafkaState, LiveBroker } from './cluster/KafkaState';
import type { Partition } from './cluster/Partition';
import { logOptionsOf, Topic } from './cluster/Topic';
import { uniqueId } from './cluster/uniqueId';
import { storeClusterId } from './controller/brokerNodes';
import type { ControlledCluster } from './controller/Controller';
import { ControllerElection } from './controller/ControllerElection';
import { TopicAdmin } from './controller/TopicAdmin';
import { GroupCoordinator } from './groups/GroupCoordinator';
import type { Generation } from './protocol/Generation';
import { type RequestFailure, RequestFailures } from './RequestFailures';

export interface EmbeddedKafkaOptions {
  readonly generation: Generation;
  /** Number of brokers. Their ids start at 1. */
  readonly brokers: number;
  /** The ZooKeeper path under which the brokers keep their znodes, or '' for the root. */
  readonly chroot: string;
  readonly zookeeper: ZookeeperEnsemble;
  readonly network: EmbeddedNetwork;
  /** Returns the server.properties settings of a broker. It is called each time the broker starts. */
  readonly properties: (broker: LiveBroker) => Promise<Readonly<Record<string, string>>>;
  readonly seed: number;
  /**
   * Called with unexpected errors, which indicate a bug in the embedded brokers. The affected connection is closed. By
   * default, such errors are emitted as process warnings.
   */
  readonly onInternalError?: (error: unknown) => void;
}

/** Number of producer ids that a broker reserves at a time. */
const PRODUCER_ID_BLOCK = 1000;

/** All brokers of a cluster, including the controller. */
export class EmbeddedKafka implements KafkaState {
  readonly generation: Generation;
  readonly topics = new Map<string, Topic>();
  readonly groups: GroupCoordinator;
  readonly #options: EmbeddedKafkaOptions;
  readonly #random: RandomNumbers;
  readonly #brokers: readonly Broker[];
  readonly #failures = new RequestFailures();
  readonly #admin: TopicAdmin;
  readonly #election: ControllerElection;
  readonly #onInternalError: (error: unknown) => void;
  #isStopped = false;
  #clusterId: string;
  #liveBrokers: readonly LiveBroker[] = [];
  /** Number of blocks of producer ids that brokers have reserved. */
  #producerIdBlocks = 0;
  /**
   * The next producer id that each broker will hand out, by broker id. A multiple of the block size means that the
   * broker has used up its block of ids and must reserve a new block.
   */
  readonly #producerIds = new Map<number, number>();

  constructor(options: EmbeddedKafkaOptions) {
    this.#options = options;
    this.#onInternalError = options.onInternalError ?? warnOfInternalError;
    this.generation = options.generation;
    this.#random = new RandomNumbers(options.seed);
    this.#clusterId = uniqueId();
    this.groups = new GroupCoordinator(this, this.#random);
    this.#admin = new TopicAdmin(this, this.#random);
    const store = metadataStoreOf(options);
    this.#brokers = Array.from({ length: options.brokers }, (_, index) => this.#makeBroker(index + 1, store));
    this.#election = new ControllerElection(this.#brokers, this.#makeControlled());
  }

  get clusterId(): string {
    return this.#clusterId;
  }

  get controllerId(): number {
    return this.#election.controllerId;
  }

  get liveBrokers(): readonly LiveBroker[] {
    return this.#liveBrokers;
  }

  /** The addresses of all brokers, including stopped ones. */
  get brokers(): readonly LiveBroker[] {
    return this.#brokers.map(({ address }) => address);
  }

  get zookeeper(): LocalSession {
    for (const { session } of this.#brokers) if (session?.isOpen === true) return session;
    throw new Error('No broker is running');
  }

  property(name: string): string {
    return (this.#brokers[0]?.properties ?? new BrokerProperties(this.generation)).get(name);
  }

  /** Starts all brokers, and resolves when they are ready. If the promise rejects, the caller must call `stop`. */
  async start(): Promise<void> {
    const listening = await Promise.allSettled(this.#brokers.map((broker) => broker.listen()));
    for (const one of listening) if (one.status === 'rejected') throw one.reason;
    for (const broker of this.#brokers) broker.register();
    if (this.#brokers.length === 0) return;
    this.#clusterId = storeClusterId(this.zookeeper, this.generation, this.#clusterId);
    this.#election.settle();
    this.groups.startExpiry();
  }

  /** Stops all brokers permanently, including those that are starting. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#election.retire();
    await Promise.all(this.#brokers.map((broker) => broker.close()));
    this.groups.stop();
  }

  /**
   * Starts a stopped broker. The broker's data is kept across the restart. If the start fails, the broker keeps its
   * previous port and properties.
   * @param port - defaults to the previous port
   * @throws Error if the broker is already running or starting, if it is stopped during the start, or if the cluster
   *   has been stopped
   */
  async startBroker(id: number, port?: number): Promise<void> {
    const broker = this.#broker(id);
    this.#requireNotStopped();
    await broker.start(port);
    this.#requireNotStopped();
    this.#election.settle();
  }

  /** Stops a broker and resets its connections. Resolves when its partitions have new leaders. */
  async stopBroker(id: number): Promise<void> {
    await this.#broker(id).stop();
    this.#election.settle();
  }

  /** Cuts a broker off from the cluster (see Broker.isolate), and elects new leaders for its partitions. */
  isolateBroker(id: number): void {
    this.#broker(id).isolate();
    this.#election.settle();
  }

  /** Makes a broker forget all topics, and also the list of brokers unless `keepBrokers` is true. */
  clearMetadata(id: number, keepBrokers: boolean): void {
    this.#broker(id).clearMetadata(keepBrokers);
  }

  /** Undoes `isolateBroker` and `clearMetadata` for a broker. */
  restoreBroker(id: number): void {
    this.#broker(id).restore();
    this.#election.settle();
  }

  /** Returns the id of a running broker's ZooKeeper session, such as "0x15c0ffee". */
  sessionId(id: number): string {
    const { session } = this.#broker(id);
    if (session === null) throw new Error(`Broker ${id} is stopped`);
    return session.id;
  }

  /**
   * Creates a topic and elects its leaders.
   * @param assignment - the replica broker ids for each partition, with the preferred leader first
   * @param config - topic-level settings, such as max.message.bytes
   */
  createTopic(
    name: string,
    assignment: readonly (readonly number[])[],
    config: Readonly<Record<string, string>> = {},
  ): void {
    this.#admin.create(name, assignment, config);
    this.#election.settle();
  }

  /**
   * Adds partitions to a topic and elects their leaders.
   * @param assignment - the replica broker ids for each new partition
   */
  addPartitions(name: string, assignment: readonly (readonly number[])[]): void {
    this.#admin.addPartitions(name, assignment);
    this.#election.settle();
  }

  /** Deletes a topic, even if delete.topic.enable is false. */
  deleteTopic(name: string): void {
    this.#election.controller.deleteTopic(name);
  }

  /**
   * Makes the given broker the leader of a partition.
   * @throws RangeError if the broker is not an in-sync replica of the partition
   */
  moveLeader(topic: string, partition: number, brokerId: number): void {
    const { topic: found, partition: moved } = this.#partition(topic, partition);
    this.#election.controller.moveLeader(found, moved, brokerId);
  }

  /** Makes the given broker the leader of a partition and truncates the log at `endOffset`. */
  electUncleanLeader(topic: string, partition: number, brokerId: number, endOffset: number): void {
    const { topic: found, partition: cut } = this.#partition(topic, partition);
    this.#election.controller.electUncleanLeader(found, cut, brokerId, endOffset);
  }

  /** Makes brokers respond to the next matching requests with an error code instead of executing them. */
  failNext(failure: RequestFailure): PlannedFailure {
    return this.#failures.add(failure, this);
  }

  /** Cancels all remaining failures that were set up with `failNext`. */
  clearFailures(): void {
    this.#failures.clear();
  }

  autoCreate(topic: string): number {
    return this.#admin.autoCreate(topic);
  }

  nextProducerId(brokerId: number): number {
    let next = this.#producerIds.get(brokerId) ?? 0;
    if (next % PRODUCER_ID_BLOCK === 0) next = PRODUCER_ID_BLOCK * this.#producerIdBlocks++;
    this.#producerIds.set(brokerId, next + 1);
    return next;
  }

  #requireNotStopped(): void {
    if (this.#isStopped) throw stoppedError();
  }

  #broker(id: number): Broker {
    const broker = this.#brokers[id - 1];
    if (broker === undefined) throw new RangeError(`Unknown broker ${id}`);
    return broker;
  }

  #partition(name: string, index: number): { topic: Topic; partition: Partition } {
    const topic = this.topics.get(name);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined) {
      throw new RangeError(`Unknown partition ${index} of topic ${name}`);
    }
    return { topic, partition };
  }

  #makeBroker(id: number, store: ZookeeperEnsemble): Broker {
    const { network, chroot, properties } = this.#options;
    return new Broker(id, {
      network,
      cluster: this,
      groups: this.groups,
      failures: this.#failures,
      openSession: () => store.openSession(chroot),
      propertiesOf: properties,
      controllerMayBeGone: () => this.#election.settleSoon(),
      settle: () => this.#election.settle(),
      onInternalError: this.#onInternalError,
    });
  }

  #makeControlled(): ControlledCluster {
    const { generation, topics } = this;
    const property = (name: string): string => this.property(name);
    return {
      generation,
      topics,
      property,
      onInternalError: this.#onInternalError,
      makeTopic: (name, topicId, config) => {
        const id = topicId ?? uniqueId();
        return new Topic(name, id, config, (changed) => logOptionsOf(generation, changed, property));
      },
      dropTopic: (name) => {
        const topic = topics.get(name);
        topics.delete(name);
        topic?.notify();
        this.groups.topicDeleted(name);
      },
      setLiveBrokers: (brokers) => {
        this.#liveBrokers = brokers;
      },
    };
  }
}

/**
 * Returns the ZooKeeper ensemble in which the embedded brokers keep their metadata (registrations, topics and partition
 * leaders). Before Kafka 4, this is the cluster's normal ensemble.
 *
 * Real Kafka 4 keeps its metadata in a KRaft log, where ZooKeeper clients cannot see it. To imitate that, embedded
 * Kafka 4 brokers get a private ensemble that never listens on a port. Neither clients nor the ZooKeeper methods of
 * EmbeddedCluster can reach the private ensemble.
 */
function metadataStoreOf({ generation, zookeeper, network }: EmbeddedKafkaOptions): ZookeeperEnsemble {
  return generation === '4' ? new ZookeeperEnsemble({ network, release: '3.8' }) : zookeeper;
}

/** Emits a process warning for a bug in the embedded brokers, so that the bug does not go unnoticed. */
function warnOfInternalError(error: unknown): void {
  const message = error instanceof Error ? error.message : String(error);
  process.emitWarning(`An embedded broker failed: ${message}`, {
    type: 'EmbeddedClusterWarning',
    detail: inspect(error),
  });
}
