import { type BrokerChanges, type ClearMetadataOptions, validatePath, sessionOf } from './clusterArguments';
import { ClusterServers } from './ClusterServers';
import { ClusterTopics, type EmbeddedPartition } from './ClusterTopics';
import {
  type EmbeddedBrokerAddress,
  type EmbeddedClusterOptions,
  type EmbeddedServerAddress,
  type EmbeddedTopicOptions,
  resolveClusterOptions,
  type ResolvedClusterOptions,
} from './EmbeddedClusterOptions';
import type { DescribedGroup } from './kafka/groups/groupSnapshots';
import type { StoredOffset } from './kafka/groups/OffsetStore';
import type { Generation } from './kafka/protocol/Generation';
import type { RequestFailure } from './kafka/RequestFailures';
import type { EmbeddedNetwork } from './network/EmbeddedNetwork';
import type { EmbeddedMessage, ProduceOptions } from './produceArguments';
import type { EmbeddedMessagePlace } from './produceInto';
import { ArgumentProblems } from './util/ArgumentProblems';
import type { PlannedFailure } from './util/PlannedFailures';
import type { RecordedOperation } from './zookeeper/database/OperationLog';
import type { OperationFailure } from './zookeeper/requests/FailurePlan';
import type { EmbeddedSession } from './zookeeper/ZookeeperEnsemble';

/** Known only to `start`, because a cluster that was created directly would not run. */
const BY_START = Symbol('start');

/**
 * ZooKeeper and Kafka brokers in this process, on free ports of 127.0.0.1. They speak the real protocols, so any client
 * can connect. Nothing is stored on disk, and only Node is required.
 *
 * Not supported: TLS and SASL, transactions, quotas, compaction and log retention. The replicas of a partition share one
 * log, so they differ only while a broker is isolated.
 *
 * All controls report all errors in their arguments together. After `stop` they throw Error; only the addresses,
 * `operations` and `network.connections()` can still be read.
 */
export class EmbeddedCluster implements AsyncDisposable {
  /** The Kafka release, as in the options. */
  readonly kafka: Generation;
  /** Network faults. */
  readonly network: EmbeddedNetwork;
  readonly #options: ResolvedClusterOptions;
  readonly #servers: ClusterServers;
  readonly #topics: ClusterTopics;

  private constructor(options: ResolvedClusterOptions, by: symbol) {
    if (by !== BY_START) throw new TypeError('Start a cluster with: await EmbeddedCluster.start(options)');
    this.kafka = options.kafka;
    this.#options = options;
    this.#servers = new ClusterServers(options);
    this.#topics = new ClusterTopics(options, this.#servers);
    this.network = this.#servers.network;
  }

  /**
   * Resolves when all servers are ready and all topics have leaders. Three brokers take about 10 ms the first time.
   *
   * @throws TypeError for invalid options, RangeError for invalid broker properties
   */
  static async start(options: EmbeddedClusterOptions = {}): Promise<EmbeddedCluster> {
    const cluster = new EmbeddedCluster(resolveClusterOptions(options), BY_START);
    try {
      await cluster.#start();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** "host:port[,host:port]/chroot", for the property zookeeper.connect. */
  get zookeeperConnect(): string {
    const servers = this.zookeeperServers.map(({ host, port }) => `${host}:${port}`).join(',');
    return `${servers}${this.#options.chroot}`;
  }

  /** Includes stopped servers. */
  get zookeeperServers(): readonly EmbeddedServerAddress[] {
    return this.#servers.zookeeperAddresses;
  }

  /** Ids and addresses of all brokers, including stopped ones. */
  get brokers(): readonly EmbeddedBrokerAddress[] {
    return this.#servers.brokerAddresses;
  }

  /** "host:port[,host:port]", for clients that connect to brokers. */
  get bootstrapServers(): string {
    return this.brokers.map(({ host, port }) => `${host}:${port}`).join(',');
  }

  // Topics

  /**
   * Creates a topic. It has leaders when this returns.
   *
   * @throws TypeError for an invalid name or invalid options, RangeError if the topic exists
   */
  createTopic(name: string, options: EmbeddedTopicOptions = {}): void {
    this.#topics.create(name, options);
  }

  /**
   * Increases the number of partitions to `total`.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown topic, and if the topic already has that many
   * partitions
   */
  addPartitions(name: string, total: number): void {
    this.#topics.addPartitions(name, total);
  }

  /**
   * Deletes a topic. When this returns, it has also disappeared from ZooKeeper. A new topic of the same name has another
   * id, and its offsets and leader epochs start at 0.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown topic
   */
  deleteTopic(name: string): void {
    this.#topics.delete(name);
  }

  /**
   * Current leaders, replicas and offsets of all partitions.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown topic
   */
  describeTopic(name: string): readonly EmbeddedPartition[] {
    return this.#topics.describe(name);
  }

  /**
   * Makes another broker the leader of a partition. It must be an in-sync replica.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown partition or broker, and for a broker that is
   * not an in-sync replica
   */
  moveLeader(topic: string, partition: number, brokerId: number): void {
    this.#topics.moveLeader(topic, partition, brokerId);
  }

  /**
   * Elects a leader that lacks the messages from `endOffset` on. They are lost, and new messages get their offsets. The
   * broker may be any running replica, including the current leader.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown partition or broker, for a broker that is not a
   * running replica, and for an offset outside the log or inside a batch
   */
  electUncleanLeader(topic: string, partition: number, brokerId: number, endOffset: number): void {
    this.#topics.electUncleanLeader(topic, partition, brokerId, endOffset);
  }

  // Messages

  /**
   * Appends messages directly to the logs, without a request, even if a partition has no leader. Waiting consumers
   * receive them. If one message is refused, none is written.
   *
   * @returns partition and offset of each message
   * @throws TypeError for invalid arguments, RangeError for an unknown topic or partition, and for messages that are
   * too large or too far in the future
   */
  produce(
    topic: string,
    messages: Iterable<string | EmbeddedMessage>,
    options: ProduceOptions = {},
  ): EmbeddedMessagePlace[] {
    return this.#topics.produce(topic, messages, options);
  }

  /**
   * Deletes all messages before an offset, as retention does.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown topic or partition, and for an offset after its
   * end
   */
  deleteRecords(topic: string, partition: number, beforeOffset: number): void {
    this.#topics.deleteRecords(topic, partition, beforeOffset);
  }

  // Servers

  /**
   * Stops a broker: its connections are reset, and other brokers lead its partitions. Does nothing if it is stopped.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  stopBroker(id: number): Promise<void> {
    return this.#servers.stopBroker(id);
  }

  /**
   * Starts a stopped broker with its former port and properties, unless others are given. If the start fails, the
   * broker keeps its former port and properties.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown broker and for invalid properties, Error if the
   * broker is running
   */
  startBroker(id: number, changes: BrokerChanges = {}): Promise<void> {
    return this.#servers.startBroker(id, changes);
  }

  /**
   * Cuts a broker off from the rest of the cluster, but not from clients. The other brokers drop it and take over its
   * partitions and groups. It does not learn of that: it serves the metadata and the logs of this moment, and still acts
   * as the leader.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown broker, Error if the broker is not running
   */
  isolateBroker(id: number): void {
    this.#servers.isolateBroker(id);
  }

  /**
   * Makes a broker respond as if it had just started, and not heard from the controller yet: it knows no brokers and no
   * topics. The other brokers do not notice, and it still coordinates its groups.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown broker, Error if the broker is not running
   */
  clearMetadata(id: number, options: ClearMetadataOptions = {}): void {
    this.#servers.clearMetadata(id, options);
  }

  /**
   * Ends the effects of `isolateBroker` and `clearMetadata`, as a restart also does. Does nothing if there are none.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  restoreBroker(id: number): void {
    this.#servers.restoreBroker(id);
  }

  /**
   * Stops a ZooKeeper server; numbers start at 1. Without a majority of running servers, no client is served. Does
   * nothing if the server is stopped.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown server
   */
  stopZookeeper(server = 1): Promise<void> {
    return this.#servers.stopZookeeper(server);
  }

  /**
   * Starts a stopped ZooKeeper server on its former port. Sessions that have not expired continue. Does nothing if the
   * server is running.
   *
   * @throws TypeError for invalid arguments, RangeError for an unknown server
   */
  startZookeeper(server = 1): Promise<void> {
    return this.#servers.startZookeeper(server);
  }

  // ZooKeeper. All paths are full paths, with the chroot.

  /** All open sessions, including those of the brokers before Kafka 4. */
  sessions(): readonly EmbeddedSession[] {
    return this.#servers.zookeeper.sessions();
  }

  /**
   * Expires a session: its ephemeral nodes are deleted immediately, and its client is told that the session has
   * expired.
   *
   * @param id - as in `sessions()`, such as "0x15c0ffee"
   * @throws TypeError for invalid arguments, RangeError for an unknown session
   */
  expireSession(id: string): void {
    this.#servers.zookeeper.expireSession(sessionOf('expireSession', id, this.sessions()));
  }

  /**
   * Resets the connection of a session. The session stays open, and its client can reconnect.
   *
   * @param id - as in `sessions()`, such as "0x15c0ffee"
   * @throws TypeError for invalid arguments, RangeError for an unknown session, Error if the session has no connection
   */
  dropConnection(id: string): void {
    this.#servers.zookeeper.dropConnection(sessionOf('dropConnection', id, this.sessions()));
  }

  /**
   * Data of the nodes at and below a path, as text. Empty if the node does not exist.
   *
   * @throws TypeError for an invalid path
   */
  znodes(path = '/'): ReadonlyMap<string, string> {
    validatePath('znodes', path);
    return this.#servers.zookeeper.tree(path);
  }

  /**
   * All writes that sessions requested, in order, including refused ones. At least the last 100,000 are kept, unless
   * their data exceeds 64 million characters.
   */
  get operations(): readonly RecordedOperation[] {
    return this.#servers.operations;
  }

  // Groups that brokers coordinate. Groups of the high-level consumer are in `znodes('/consumers')`.

  /**
   * An unknown group has the state "Dead".
   *
   * @throws TypeError for an invalid name
   */
  describeGroup(group: string): DescribedGroup {
    new ArgumentProblems('describeGroup').text('group', group).refuse();
    return this.#servers.kafka.groups.describeGroup(group);
  }

  /**
   * The offsets that a group has committed with its coordinator, by topic and partition.
   *
   * @throws TypeError for an invalid name
   */
  committedOffsets(group: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    new ArgumentProblems('committedOffsets').text('group', group).refuse();
    return this.#servers.kafka.groups.committedOffsets(group);
  }

  // Planned failures. For network faults, see `network`.

  /**
   * Makes the next matching requests to brokers fail with an error, without any effect.
   *
   * @returns the remaining number of failures, and a function that cancels them
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  failNextRequest(failure: RequestFailure): PlannedFailure {
    return this.#servers.kafka.failNext(failure);
  }

  /**
   * Makes the next matching requests to ZooKeeper fail with an error, without any effect.
   *
   * @returns the remaining number of failures, and a function that cancels them
   * @throws TypeError for invalid arguments
   */
  failNextOperation(failure: OperationFailure): PlannedFailure {
    return this.#servers.zookeeper.failNext(failure);
  }

  /** Cancels all planned failures. */
  clearFailures(): void {
    this.#servers.kafka.clearFailures();
    this.#servers.zookeeper.clearFailures();
  }

  /** Stops all servers, including those that are starting, and closes all connections. May be called again. */
  stop(): Promise<void> {
    return this.#servers.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #start(): Promise<void> {
    await this.#servers.start();
    for (const [name, topic] of Object.entries(this.#options.topics)) this.createTopic(name, topic);
  }
}
