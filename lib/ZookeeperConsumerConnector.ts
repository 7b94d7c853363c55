import { setMaxListeners } from 'node:events';

import { Cluster } from './cluster/Cluster';
import { assertRebalanceListener, type ConsumerRebalanceListener } from './common/ConsumerRebalanceListener';
import { closedError, ConnectorError } from './common/errors';
import { logEvents } from './common/eventLog';
import { Events, type ConnectorEvents } from './common/events';
import type { GroupMetadata } from './common/GroupMetadata';
import type { NextOffsetLike, PauseTarget, SeekTarget } from './common/positionTypes';
import type { ConnectorState, KafkaStream, OwnedPartition, StreamOptions } from './common/types';
import { wrongArguments } from './common/wrongArguments';
import type { ConnectorSettings } from './config/ConnectorConfig';
import type { Context } from './config/Context';
import type { ConnectorOptions } from './ConnectorOptions';
import { Consumption } from './consumption/Consumption';
import { ManualPositions } from './consumption/ManualPositions';
import { startPeriodicTasks } from './consumption/periodicTasks';
import { consumerIdString } from './group/consumerId';
import { driverForProtocol } from './group/coordinator/driverForProtocol';
import { currentKind, type GroupMembership } from './group/GroupMembership';
import { Member, type CreateDriver } from './group/Member';
import { MigratingMembership } from './group/migration/MigratingMembership';
import { ordinaryHooks } from './group/migration/ordinaryHooks';
import { warnOfExpiry } from './group/migration/warnOfExpiry';
import { OldPartitions } from './group/OldPartitions';
import { OwnSubscription } from './group/OwnSubscription';
import { RebalanceCallbacks } from './group/RebalanceCallbacks';
import { StandaloneDriver } from './group/standalone/StandaloneDriver';
import { noGroupId } from './group/standalone/UnstoredPositions';
import { topicsGiven } from './group/subscription';
import { ZKRebalanceListener } from './group/zookeeper/ZKRebalanceListener';
import { codecsWith } from './kafka/compression/codecs';
import { loadSocketSource } from './kafka/connection/brokerSocket';
import type { ConnectorMetrics } from './monitoring/metricTable';
import { Monitor } from './monitoring/Monitor';
import type { Health } from './monitoring/problems';
import { setUpClient, type ClientSetup } from './setUpClient';
import type { ConnectorStream } from './stream/MessageStream';
import { StreamFactory } from './StreamFactory';
import type { TopicFilter } from './topicFilter/TopicFilter';

const DRIVERS = {
  zookeeper: (context, parts) => new ZKRebalanceListener(context, parts, ordinaryHooks(parts)),
  coordinator: driverForProtocol,
  none: (context, parts) => new StandaloneDriver(context, parts),
} satisfies Record<string, CreateDriver>;

/**
 * The high-level consumer of Apache Kafka (kafka.consumer.ZookeeperConsumerConnector, Kafka 0.8 to 1.1). It joins a
 * group in ZooKeeper, which it can share with JVM connectors, or with `group.membership=coordinator` a group that the
 * brokers manage, which it can share with Java consumers. With `group.membership=migrating` it can change from one
 * to the other while it runs, and with `group.membership=none` it reads without a group.
 *
 * `createMessageStreams` connects, registers and rebalances. Read the streams with `for await`. `shutdown` commits,
 * releases the partitions and ends everything. Settings that the JVM clients also have keep their names.
 *
 * ```ts
 * const connector = new ZookeeperConsumerConnector({ 'zookeeper.connect': 'localhost:2181', 'group.id': 'my-group' });
 * const streams = await connector.createMessageStreams({ 'my-topic': 1 }, { valueDecoder: decoders.utf8 });
 * for await (const { offset, value } of streams.get('my-topic')![0]) console.log(offset, value);
 * ```
 */
export class ZookeeperConsumerConnector implements AsyncDisposable {
  /** `group.id`; empty if there is none. */
  readonly groupId: string;
  /** The name of this member in its group. It never changes during the life of the connector. */
  readonly consumerId: string;
  /**
   * Resolves when the connector has ended: after `shutdown()`, or because another process uses its `group.instance.id`.
   * All other failures are retried.
   */
  readonly closed: Promise<void>;

  readonly #context: Context;
  readonly #client: Pick<ClientSetup, 'connect' | 'openSession'>;
  /** Controls streams, positions and fetchers. */
  readonly #consumption: Consumption;
  readonly #positions: ManualPositions;
  readonly #monitor: Monitor;
  readonly #streamFactory: StreamFactory;
  /** Calls the application's rebalance listener. */
  #callbacks: RebalanceCallbacks;
  /** Registers and rebalances; null until streams are created. */
  #membership: GroupMembership | null = null;
  /** Lasts as long as the membership. */
  #cluster: Cluster | null = null;
  #oldPartitions: OldPartitions | null = null;
  /** What the membership follows. */
  #subscription: OwnSubscription | null = null;
  /** Resolves when the join and all changes of topics so far have ended. Never rejects. */
  #lastChange: Promise<unknown> = Promise.resolve();
  /** The state of the connector. While it is `active`, the session and the rebalance decide the details. */
  #phase: 'idle' | 'connecting' | 'active' | 'closing' | 'closed' = 'idle';
  /** Aborted when the shutdown begins. */
  readonly #closing = new AbortController();
  /** The shutdown, shared by all callers. */
  #shutdown: Promise<void> | null = null;
  /** Resolves `closed`. */
  readonly #resolveClosed: () => void;
  /** Removes our listener from the application's signal. */
  readonly #forgetSignal: () => void;

  /**
   * Checks all settings. Does not connect yet.
   *
   * @param config - `group.id` is required, and `zookeeper.connect` or, with `group.membership=coordinator`,
   *   `bootstrap.servers`. `group.membership=none` requires only one of the two addresses
   * @param options - see {@link ConnectorOptions}
   * @throws ConnectorError CONFIG_INVALID with all problems in `context.faults`
   */
  constructor(config: ConnectorSettings, options: ConnectorOptions = {}) {
    const { config: resolved, logger, ...client } = setUpClient(config, options);
    const events = new Events(logger);
    this.#context = { config: resolved, logger, events, signal: this.#closing.signal };
    this.#client = client;
    const { signal } = options;
    this.#callbacks = this.#callbacksTo({});
    this.groupId = resolved['group.id'];
    this.consumerId = consumerIdString(this.groupId, resolved['consumer.id']);
    logEvents(events, logger, () => currentKind(resolved, this.#membership));
    const codecs = codecsWith(options.codecs ?? {});
    this.#consumption = new Consumption(this.#context, codecs);
    this.#positions = new ManualPositions(this.#context, {
      codecs,
      consumption: this.#consumption,
      attempt: () => this.#attempt(),
      hasStreams: () => this.#phase !== 'idle',
      isListener: () => this.#callbacks.isCaller,
    });
    this.#streamFactory = new StreamFactory(this.#context, {
      consumerId: this.consumerId,
      consumption: this.#consumption,
      commit: (stream) =>
        this.groupId === '' ? Promise.reject(noGroupId()) : this.#positions.commitAll(stream),
    });
    this.#monitor = new Monitor(this.#context, {
      consumption: this.#consumption,
      workFailures: this.#streamFactory.workFailures,
      membership: () => this.#membership,
      cluster: () => this.#cluster,
      state: () => this.state,
      listenerSinceMs: () => this.#callbacks.startingSinceMs,
    });
    setMaxListeners(Infinity, this.#closing.signal); // one per periodic task and request, which is not a leak

    let resolveClosed = (): void => undefined;
    this.closed = new Promise((resolve) => (resolveClosed = resolve));
    this.#resolveClosed = resolveClosed;

    const onAbort = (): void => void this.shutdown();
    this.#forgetSignal = () => signal?.removeEventListener('abort', onAbort);
    if (signal !== undefined) setMaxListeners(Infinity, signal); // many connectors may share it, which is not a leak
    signal?.addEventListener('abort', onAbort);
    if (signal?.aborted === true) onAbort();
  }

  get state(): ConnectorState {
    if (this.#phase !== 'active') return this.#phase;
    if (this.#membership?.sessionState !== 'connected') return 'suspended';
    return this.#consumption.isRunning ? 'running' : 'rebalancing';
  }

  /**
   * Joins the group with the given number of streams (consumer threads) per topic. Returns the streams of each topic;
   * index n is thread n.
   *
   * Resolves when the first rebalance has succeeded and the position of each partition is known, so no message produced
   * after that is skipped. If the rebalance keeps failing, resolves after `rebalance.max.retries` attempts while
   * further ones continue.
   *
   * Can be called only once; see `addMessageStreams`. An empty map joins the group without consuming. If `shutdown()` is called in the meantime,
   * resolves with streams whose loops end at once.
   *
   * @throws ConnectorError ZOOKEEPER_UNREACHABLE, SESSION_LOST, CHROOT_MISSING or BROKER_UNREACHABLE if the problem
   *   lasts longer than `zookeeper.connection.timeout.ms` (in a coordinator group, `socket.timeout.ms`); NO_AUTH,
   *   CONSUMER_ID_IN_USE or BROKER_ERROR at once. After these errors it can be called again. CONFIG_INVALID,
   *   STREAMS_EXIST, CONNECTOR_CLOSED (after `shutdown()`)
   */
  async createMessageStreams<K = Buffer, V = Buffer>(
    topicCountMap: Record<string, number> | ReadonlyMap<string, number>,
    options: StreamOptions<K, V> = {},
  ): Promise<Map<string, KafkaStream<K, V>[]>> {
    this.#assertNoStreams();
    const { subscription, selected, byTopic } = this.#streamFactory.forTopics(topicCountMap, options);
    await this.#join(new OwnSubscription(subscription, selected), [...byTopic.values()].flat());
    return byTopic;
  }

  /**
   * Joins the group with streams that share all topics selected by the filter, including topics that are created later.
   * A stream receives the messages of several topics. Otherwise the same as `createMessageStreams`.
   *
   * @param filter - a `Whitelist` or a `Blacklist`
   * @param numStreams - default 1
   */
  async createMessageStreamsByFilter<K = Buffer, V = Buffer>(
    filter: TopicFilter,
    numStreams = 1,
    options: StreamOptions<K, V> = {},
  ): Promise<KafkaStream<K, V>[]> {
    this.#assertNoStreams();
    const { subscription, selected, streams } = this.#streamFactory.forFilter(filter, numStreams, options);
    await this.#join(new OwnSubscription(subscription, selected), streams);
    return streams;
  }

  /**
   * Adds topics to a running member, and returns their streams. Arguments and result are those of `createMessageStreams`,
   * and it resolves at the same point of the rebalance. Calls that change topics run one after the other.
   *
   * The rebalance may wait for messages in progress, so do not await this while you process one, or in the rebalance listener.
   *
   * @throws ConnectorError STREAMS_EXIST if a topic has streams, CONNECTOR_CLOSED, CONFIG_INVALID (wrong arguments, a
   *   member with a filter, or no `createMessageStreams` before)
   */
  async addMessageStreams<K = Buffer, V = Buffer>(
    topicCountMap: Record<string, number> | ReadonlyMap<string, number>,
    options: StreamOptions<K, V> = {},
  ): Promise<Map<string, KafkaStream<K, V>[]>> {
    const { subscription, selected, byTopic } = this.#streamFactory.forTopics(topicCountMap, options);
    const streams = [...byTopic.values()].flat();
    for (const stream of streams) stream.isWithheld = true;
    await this.#changeTopics('addMessageStreams', async (own, membership) => {
      own.add(subscription, selected);
      for (const stream of streams) this.#consumption.streams.add(stream);
      await membership.request('subscription-changed');
      await this.#consumption.automaticCommits.untilPositioned(this.#closing.signal);
    });
    for (const stream of streams) stream.isWithheld = false;
    return byTopic;
  }

  /**
   * Removes topics from a running member. A rebalance waits for their messages in progress, commits, and releases their
   * partitions. Then the loops of their streams end normally, and this resolves.
   *
   * If `rebalance.max.retries` attempts fail before that, the streams end without the commit, and a warning says so.
   * Do not await this while you process a message, or in the rebalance listener.
   *
   * @throws ConnectorError CONNECTOR_CLOSED, CONFIG_INVALID (a topic without streams, or a member with a filter)
   */
  async removeMessageStreams(topics: readonly string[] | ReadonlySet<string>): Promise<void> {
    const removed = topicsGiven(topics);
    await this.#changeTopics('removeMessageStreams', async (own, membership) => {
      own.remove(removed);
      const error = await membership.request(
        'subscription-changed',
        () => !this.ownedPartitions().some(({ topic }) => removed.has(topic)),
      );
      // A shutdown commits and ends all streams itself.
      if (this.#shutdown === null) this.#consumption.removeTopics(removed, error);
      this.#oldPartitions?.forgetTopics(removed);
    });
  }

  /**
   * Sets the listener that is called in each rebalance, and replaces an earlier one. Must be called before streams are
   * created.
   *
   * @throws ConnectorError STREAMS_EXIST, CONNECTOR_CLOSED, CONFIG_INVALID (not a valid listener)
   */
  setConsumerRebalanceListener(listener: ConsumerRebalanceListener): void {
    this.#assertNoStreams('the rebalance listener must be set before they are created');
    assertRebalanceListener(listener);
    this.#callbacks = this.#callbacksTo(listener);
  }

  /** The partitions that this member currently owns, with the position after the last delivered message. */
  ownedPartitions(): readonly OwnedPartition[] {
    return this.#consumption.ownedPartitions();
  }

  /**
   * For a producer that commits offsets in its transactions. Null outside a coordinator group, which includes the time
   * between two generations in which this member has no partitions.
   *
   * Call it when the work on a message starts, before the first `await`. Later, the member may have lost the partition
   * and joined again, and brokers would accept the old work with the new generation.
   */
  groupMetadata(): GroupMetadata | null {
    const generation = this.#membership?.generation ?? null;
    if (generation === null) return null;
    const { group, memberId, generationId, instanceId } = generation;
    return { groupId: group, memberId, generationId, groupInstanceId: instanceId };
  }

  /** Lag, rates, times and queue sizes, with the names of the Java consumer. See also `registerMetrics`. */
  metrics(): ConnectorMetrics {
    return this.#monitor.metrics();
  }

  /** What keeps messages from being read or committed, since when, and what to do. Waits for no server. */
  health(): Health {
    return this.#monitor.health();
  }

  /**
   * Commits offsets. Without an argument it stores the position after the last delivered message of each partition, as
   * in Scala. With an argument it stores exactly these positions.
   *
   * Do not call it without an argument while other streams are read with `for await`, `batches` or `toReadable`: it
   * also commits the messages that they are still working on, and a crash loses those. Use `stream.commitOffsets()`.
   * Unfinished work of `forEach` is never included.
   *
   * Positions before the last stored one are ignored with a warning, except after a seek, or if `auto.offset.reset` has
   * only looked that one up. While a rebalance has left this member without partitions, the call waits for the new ones.
   *
   * @throws ConnectorError COMMIT_FAILED, NOT_OWNED, OFFSET_INVALID, CONNECTOR_CLOSED, CONFIG_INVALID (wrong arguments,
   *   or no `group.id`)
   */
  commitOffsets(offsets?: Iterable<NextOffsetLike>): Promise<void> {
    if (this.groupId === '') return Promise.reject(noGroupId());
    return offsets === undefined ? this.#positions.commitAll() : this.#positions.commitExactly(offsets);
  }

  /**
   * Stops fetching and delivery for these partitions until `resume`. The pause survives rebalances. `{ topic }` stands
   * for all partitions of a topic, including later ones.
   *
   * @throws ConnectorError NOT_OWNED, CONFIG_INVALID (wrong arguments)
   */
  pause(partitions: Iterable<PauseTarget>): void {
    this.#positions.pause(partitions);
  }

  /**
   * Ends the pause of these partitions, including partitions that another member owns in the meantime. Does nothing
   * for a partition that is not paused.
   *
   * @throws ConnectorError CONFIG_INVALID (wrong arguments)
   */
  resume(partitions: Iterable<PauseTarget>): void {
    this.#positions.resume(partitions);
  }

  /**
   * Continues at another position, or at a time (a `Date`). To skip a message that could not be delivered, pass
   * `error.context.nextOffset`.
   *
   * @throws ConnectorError NOT_OWNED, OFFSET_INVALID, BROKER_UNREACHABLE, BROKER_ERROR (no timestamps), SESSION_LOST,
   *   ZOOKEEPER_UNREACHABLE (if leaders are looked up there), CONFIG_INVALID (wrong arguments)
   */
  seek(to: SeekTarget | NextOffsetLike): Promise<void> {
    return this.#positions.seek(to);
  }

  /**
   * Adds an event listener, and returns a function that removes it. If a listener throws, this is only logged.
   *
   * @throws ConnectorError CONFIG_INVALID for an unknown event, or a listener that is not a function
   */
  on<E extends keyof ConnectorEvents>(event: E, listener: (payload: ConnectorEvents[E]) => void): () => void {
    return this.#context.events.on(event, listener);
  }

  /**
   * Shuts down in this order: stop delivery, wait for the messages being processed (at most
   * `rebalance.drain.timeout.ms`), commit processed messages (`auto.commit.enable`), release the partitions, leave the
   * group, end the streams' loops.
   *
   * Can be called at any time and any number of times, and never rejects.
   */
  shutdown(): Promise<void> {
    return this.#end(null);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown();
  }

  /** @param error - why the connector ends, unless that was requested */
  #end(error: ConnectorError | null): Promise<void> {
    if (this.#shutdown === null) {
      // Set first: closing aborts signals, and their listeners may call the connector again.
      this.#shutdown = this.closed;
      void this.#close(error);
    }
    return this.#shutdown;
  }

  async #close(error: ConnectorError | null): Promise<void> {
    this.#phase = 'closing';
    this.#forgetSignal();
    this.#closing.abort();
    await this.#leave();
    this.#consumption.streams.close(error);
    this.#phase = 'closed';
    this.#context.events.emit('connector:closed', { error });
    this.#resolveClosed();
  }

  #callbacksTo(listener: ConsumerRebalanceListener): RebalanceCallbacks {
    const { config, logger } = this.#context;
    return new RebalanceCallbacks(listener, config['rebalance.drain.timeout.ms'], logger);
  }

  /** Streams exist as soon as they are requested, so a second call in the meantime is rejected, too. */
  #assertNoStreams(
    advice = 'a connector creates them only once. To read more topics, call addMessageStreams',
  ): void {
    if (this.#phase === 'closing' || this.#phase === 'closed') throw closedError();
    if (this.#phase === 'idle') return;
    throw new ConnectorError('STREAMS_EXIST', `streams already exist: ${advice}`);
  }

  /** Runs a change after the earlier ones. A shutdown that begins meanwhile is no error. */
  #changeTopics(
    call: string,
    change: (subscription: OwnSubscription, membership: GroupMembership) => Promise<void>,
  ): Promise<void> {
    if (this.#shutdown !== null) return Promise.reject(closedError());
    const changing = this.#lastChange.then(async () => {
      if (this.#closing.signal.aborted) throw closedError();
      if (this.#subscription === null || this.#membership === null)
        throw wrongArguments([
          `${call} changes the topics of a running member; call createMessageStreams first`,
        ]);
      await change(this.#subscription, this.#membership);
      await this.#shutdown;
    });
    this.#lastChange = changing.catch(() => undefined);
    return changing;
  }

  #join(subscription: OwnSubscription, streams: readonly ConnectorStream[]): Promise<void> {
    const joining = this.#start(subscription, streams);
    this.#lastChange = joining.catch(() => undefined);
    return joining;
  }

  /** Registers and rebalances. From then on messages are delivered. */
  async #start(subscription: OwnSubscription, streams: readonly ConnectorStream[]): Promise<void> {
    loadSocketSource(); // before a session or a deadline starts
    this.#phase = 'connecting';
    this.#subscription = subscription;
    for (const stream of streams) stream.isWithheld = true;
    for (const stream of streams) this.#consumption.streams.add(stream);
    const cluster = (this.#cluster = new Cluster(this.#context, this.#client));
    const options = {
      cluster,
      oldPartitions: (this.#oldPartitions = new OldPartitions(this.#context.config, cluster)),
      openSession: this.#client.openSession,
      subscription,
      consumerId: this.consumerId,
      consumption: this.#consumption,
      callbacks: this.#callbacks,
      onFenced: (error: ConnectorError) => void this.#end(error),
    };
    const kind = this.#context.config['group.membership'];
    this.#membership =
      kind === 'migrating'
        ? new MigratingMembership(this.#context, options)
        : new Member(this.#context, options, DRIVERS[kind]);
    try {
      await this.#membership.join();
      await this.#consumption.automaticCommits.untilPositioned(this.#closing.signal);
    } catch (error) {
      // Nothing stays registered, so the application can try again.
      await this.#leave();
      if (this.#shutdown === null) {
        this.#consumption.removeStreams();
        this.#membership = null;
        this.#phase = 'idle';
        throw error;
      }
    }
    // A requested shutdown is not an error: the loops of these streams end at once.
    if (this.#shutdown !== null) return this.#shutdown;
    for (const stream of streams) stream.isWithheld = false;
    this.#phase = 'active';
    this.#monitor.start();
    void warnOfExpiry(this.#context, cluster);
    startPeriodicTasks(this.#context, this.#consumption, {
      check: () => this.#membership?.trigger('interval'),
      commitIntervalMs: () => this.#membership?.commitIntervalMs,
    });
  }

  /** Leaves no handle in this process. */
  async #leave(): Promise<void> {
    await this.#membership?.close();
    this.#cluster?.close();
  }

  /** Resolves when no rebalance attempt runs. */
  async #attempt(): Promise<void> {
    if (this.#phase === 'closed') throw closedError();
    await this.#membership?.rebalanceSettled;
  }
}
