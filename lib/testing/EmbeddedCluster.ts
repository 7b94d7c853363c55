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
import type { StoredMessage } from './storedMessages';
import { ArgumentProblems } from './util/ArgumentProblems';
import type { PlannedFailure } from './util/PlannedFailures';
import type { RecordedOperation } from './zookeeper/database/OperationLog';
import type { OperationFailure } from './zookeeper/requests/FailurePlan';
import type { EmbeddedSession } from './zookeeper/ZookeeperEnsemble';

/**
 * A private token that `start` passes to the constructor. It prevents users from calling `new EmbeddedCluster()`, which
 * would create a cluster that is not running.
 */
const BY_START = Symbol('start');

/**
 * Runs ZooKeeper servers and Kafka brokers inside this process, on free ports of 127.0.0.1. The servers speak the real
 * protocols, so any client can connect. Nothing is stored on disk, and only Node is required.
 *
 * The ZooKeeper servers support sessions, ephemeral and sequential znodes, watches, transactions, ACLs and the common
 * four-letter commands, such as `ruok`, `srvr` and `mntr`, but not `gtmk` or `dirs`. The brokers support their release's
 * requests for metadata, producing, fetching, offsets and consumer groups. Up to Kafka 3.9, they convert between message
 * formats, and register in ZooKeeper, so Kafka's ZooKeeper-based tools can manage their topics.
 *
 * TLS, SASL, Kafka transactions, quotas, compaction and log retention are not supported. The replicas of a partition
 * share one log, so they never lag. Only a broker that was cut off with `isolateBroker` serves an outdated copy.
 *
 * Each method reports all of its invalid arguments in a single error. After `stop`, the methods throw an Error. The
 * server addresses, `operations` and `network.connections()` can still be read.
 */
export class EmbeddedCluster implements AsyncDisposable {
  /** The Kafka release that the brokers imitate, as set by the `kafka` option. */
  readonly kafka: Generation;
  /** Lists the connections of clients and injects network faults into them. */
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
   * Starts a cluster. Resolves when all servers are ready and all topics have leaders. The first start of a cluster
   * with three brokers takes about 10 ms.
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

  /** The value for a client's zookeeper.connect property, in the form "host:port[,host:port]/chroot". */
  get zookeeperConnect(): string {
    const servers = this.zookeeperServers.map(({ host, port }) => `${host}:${port}`).join(',');
    return `${servers}${this.#options.chroot}`;
  }

  /** Addresses of all ZooKeeper servers, including stopped ones. */
  get zookeeperServers(): readonly EmbeddedServerAddress[] {
    return this.#servers.zookeeperAddresses;
  }

  /** Ids and addresses of all brokers, including stopped ones. */
  get brokers(): readonly EmbeddedBrokerAddress[] {
    return this.#servers.brokerAddresses;
  }

  /** The value for a client's bootstrap.servers property, in the form "host:port[,host:port]". */
  get bootstrapServers(): string {
    return this.brokers.map(({ host, port }) => `${host}:${port}`).join(',');
  }

  // Methods for topics.

  /**
   * Creates a topic. Its partitions have leaders by the time the call returns.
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
   * Deletes a topic. Its znodes are also deleted by the time the call returns. A new topic of the same name gets a
   * different topic id, and its offsets and leader epochs start at 0. From Kafka 0.10.2 on, the topic's committed
   * offsets in Kafka are deleted too.
   *
   * This method always works. With Kafka 0.10.2 or earlier, Kafka's own tools need delete.topic.enable=true.
   * @throws TypeError for invalid arguments, RangeError for an unknown topic
   */
  deleteTopic(name: string): void {
    this.#topics.delete(name);
  }

  /**
   * Returns the current leader, replicas and offsets of each partition of a topic.
   * @throws TypeError for invalid arguments, RangeError for an unknown topic
   */
  describeTopic(name: string): readonly EmbeddedPartition[] {
    return this.#topics.describe(name);
  }

  /**
   * Makes the given broker the leader of a partition. The broker must be an in-sync replica.
   * @throws TypeError for invalid arguments, RangeError for an unknown partition or broker, and for a broker that is
   *   not an in-sync replica
   */
  moveLeader(topic: string, partition: number, brokerId: number): void {
    this.#topics.moveLeader(topic, partition, brokerId);
  }

  /**
   * Simulates an unclean leader election: the given broker becomes the leader, and the log is truncated at `endOffset`.
   * The messages from that offset on are lost, and new messages reuse their offsets. The broker may be any running
   * replica, including the current leader. The offset must lie between two batches, and each call of `produce` starts a
   * new batch.
   *
   * ```ts
   * cluster.produce('orders', ['a', 'b']);
   * cluster.produce('orders', ['lost']);
   * cluster.electUncleanLeader('orders', 0, 2, 2); // broker 2 leads partition 0, whose log now ends at offset 2
   * cluster.produce('orders', ['c']); // gets the offset of 'lost'
   * ```
   * @throws TypeError for invalid arguments, RangeError for an unknown partition or broker, for a broker that is not a
   *   running replica, and for an offset outside the log or inside a batch
   */
  electUncleanLeader(topic: string, partition: number, brokerId: number, endOffset: number): void {
    this.#topics.electUncleanLeader(topic, partition, brokerId, endOffset);
  }

  // Methods for messages.

  /**
   * Appends messages directly to the partition logs, without a Produce request. This works even if a partition has no
   * leader. Consumers with a pending fetch receive the messages.
   *
   * If one message is rejected, normally none is written. The exception is a compressed batch in message format 0 that
   * becomes too large when the log recompresses it. Earlier batches may already have been written by then, and the
   * error message lists their partitions.
   *
   * @returns the partition and offset of each message
   * @throws TypeError for invalid arguments, RangeError for an unknown topic or partition, and for messages that are
   *   too large or whose timestamp is too far in the future
   */
  produce(
    topic: string,
    messages: Iterable<string | EmbeddedMessage>,
    options: ProduceOptions = {},
  ): EmbeddedMessagePlace[] {
    return this.#topics.produce(topic, messages, options);
  }

  /**
   * Returns the messages that a topic holds now, ordered by partition and then by offset. It reads the logs directly, so
   * it works even if the brokers are stopped.
   * @throws TypeError for invalid arguments, RangeError for an unknown topic
   */
  messages(topic: string): StoredMessage[] {
    return this.#topics.messages(topic);
  }

  /**
   * Deletes all messages of a partition before an offset, as log retention does.
   * @throws TypeError for invalid arguments, RangeError for an unknown topic or partition, and for an offset beyond the
   *   end offset
   */
  deleteRecords(topic: string, partition: number, beforeOffset: number): void {
    this.#topics.deleteRecords(topic, partition, beforeOffset);
  }

  // Methods that stop, start and isolate servers.

  /**
   * Stops a broker. Its connections are reset, and other brokers take over as leaders of its partitions. Does nothing
   * if the broker is already stopped. A stopped server refuses connections, but parallel tests cannot take its port,
   * which has been tested only on Linux.
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  stopBroker(id: number): Promise<void> {
    return this.#servers.stopBroker(id);
  }

  /**
   * Starts a stopped broker. It uses its previous port and properties, unless `changes` replaces them. If the start
   * fails, the changes are discarded.
   * @throws TypeError for invalid arguments, RangeError for an unknown broker and for invalid properties, Error if the
   *   broker is running
   */
  startBroker(id: number, changes: BrokerChanges = {}): Promise<void> {
    return this.#servers.startBroker(id, changes);
  }

  /**
   * Cuts a broker off from the rest of the cluster, but not from clients. The other brokers consider it dead and take
   * over its partitions and groups. The isolated broker stops coordinating those groups. But it still acts as the
   * leader of its partitions, and serves the metadata and logs that it had at the time of the call. Unlike a real
   * broker, it acknowledges produced messages even with acks=all, and loses them at `restoreBroker`.
   * @throws TypeError for invalid arguments, RangeError for an unknown broker, Error if the broker is not running
   */
  isolateBroker(id: number): void {
    this.#servers.isolateBroker(id);
  }

  /**
   * Makes a broker respond as if it had just started and had not heard from the controller yet, so that it knows no
   * brokers and no topics. The other brokers do not notice, and the broker still coordinates its groups. Unlike a
   * real broker, it refuses offset commits for the topics that it has forgotten.
   * @throws TypeError for invalid arguments, RangeError for an unknown broker, Error if the broker is not running
   */
  clearMetadata(id: number, options: ClearMetadataOptions = {}): void {
    this.#servers.clearMetadata(id, options);
  }

  /**
   * Undoes `isolateBroker` and `clearMetadata` for a broker. Restarting the broker also undoes them. Does nothing if
   * neither is in effect.
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  restoreBroker(id: number): void {
    this.#servers.restoreBroker(id);
  }

  /**
   * Stops a ZooKeeper server. Servers are numbered from 1. Clients are served only while a majority of the servers is
   * running. Does nothing if the server is already stopped.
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

  // Methods for ZooKeeper. They take and return full znode paths, which include the chroot.

  /** Returns all open ZooKeeper sessions. Before Kafka 4, these include the brokers' own sessions. */
  sessions(): readonly EmbeddedSession[] {
    return this.#servers.zookeeper.sessions();
  }

  /**
   * Expires a ZooKeeper session. Its ephemeral znodes are deleted and its connection is closed immediately. Its client
   * learns of the expiry when it reconnects.
   * @param id - a session id from `sessions()`, such as "0x15c0ffee"
   * @throws TypeError for invalid arguments, RangeError for an unknown session
   */
  expireSession(id: string): void {
    this.#servers.zookeeper.expireSession(sessionOf('expireSession', id, this.sessions()));
  }

  /**
   * Resets the connection of a ZooKeeper session. The session stays open, and its client can reconnect.
   * @param id - a session id from `sessions()`, such as "0x15c0ffee"
   * @throws TypeError for invalid arguments, RangeError for an unknown session, Error if the session has no connection
   */
  dropConnection(id: string): void {
    this.#servers.zookeeper.dropConnection(sessionOf('dropConnection', id, this.sessions()));
  }

  /**
   * Returns the data of a znode and all its descendants as text, keyed by path. The map is empty if the znode does not
   * exist. Paths include the `chroot`, here and in `operations`.
   * @throws TypeError for an invalid path
   */
  znodes(path = '/'): ReadonlyMap<string, string> {
    validatePath('znodes', path);
    return this.#servers.zookeeper.tree(path);
  }

  /**
   * All ZooKeeper writes that sessions have requested, in order, including writes that failed. At least the last
   * 100,000 writes are kept, unless their paths and data exceed 32 million characters.
   */
  get operations(): readonly RecordedOperation[] {
    return this.#servers.operations;
  }

  // Groups that brokers coordinate. To inspect groups that ZooKeeper coordinates, use `znodes('/consumers')`.

  /**
   * Returns the state and members of a group that a broker coordinates. An unknown group has the state "Dead".
   * @throws TypeError for an invalid name
   */
  describeGroup(group: string): DescribedGroup {
    new ArgumentProblems('describeGroup').text('group', group).throwIfAny();
    return this.#servers.kafka.groups.describeGroup(group);
  }

  /**
   * Returns the offsets that a group has committed to its coordinator, by topic and partition.
   *
   * As on real brokers, these offsets expire after offsets.retention.minutes, which usually count from the last commit.
   * From Kafka 3.9 on, they do not expire while a member subscribes to their topic, and with the classic protocol, the
   * time starts when the last member leaves. A retention time in the commit (OffsetCommit versions 2 to 4) overrides the
   * setting. The brokers compare with `Date.now()` every offsets.retention.check.interval.ms, even as Kafka 0.8, whose
   * real brokers ignore that setting. Offsets in ZooKeeper never expire.
   * @throws TypeError for an invalid name
   */
  committedOffsets(group: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    new ArgumentProblems('committedOffsets').text('group', group).throwIfAny();
    return this.#servers.kafka.groups.committedOffsets(group);
  }

  // Error injection. For network faults, see `network`.

  /**
   * Makes brokers respond to the next matching requests with an error code instead of executing them.
   * @returns an object with the remaining number of failures and a function that cancels them
   * @throws TypeError for invalid arguments, RangeError for an unknown broker
   */
  failNextRequest(failure: RequestFailure): PlannedFailure {
    return this.#servers.kafka.failNext(failure);
  }

  /**
   * Makes ZooKeeper respond to the next matching requests with an error code instead of executing them.
   * @returns an object with the remaining number of failures and a function that cancels them
   * @throws TypeError for invalid arguments
   */
  failNextOperation(failure: OperationFailure): PlannedFailure {
    return this.#servers.zookeeper.failNext(failure);
  }

  /** Cancels all remaining failures that were set up with `failNextRequest` or `failNextOperation`. */
  clearFailures(): void {
    this.#servers.kafka.clearFailures();
    this.#servers.zookeeper.clearFailures();
  }

  /**
   * Stops all servers, including those that are starting, and closes all connections. It is safe to call this method
   * more than once.
   */
  stop(): Promise<void> {
    return this.#servers.stop();
  }

  /** Calls `stop`, so that a cluster can be declared with `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #start(): Promise<void> {
    await this.#servers.start();
    for (const [name, topic] of Object.entries(this.#options.topics)) this.createTopic(name, topic);
  }
}
