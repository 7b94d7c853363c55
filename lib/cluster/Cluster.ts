import { Deadline } from '../common/Deadline';
import { MAX_INT } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { TopicPartition } from '../common/types';
import { usesZookeeper } from '../config/configTable';
import type { Context } from '../config/Context';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { UNKNOWN_TOPIC_OR_PARTITION } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { METADATA, metadataRequest } from '../kafka/protocol/metadata';
import type { LostSession } from '../zookeeper/SessionCloser';
import type { ZookeeperSession } from '../zookeeper/ZookeeperSession';
import { bootstrapBrokers } from './bootstrapBrokers';
import { BrokerHints } from './BrokerHints';
import { BrokerPool } from './BrokerPool';
import { ClusterChoice } from './ClusterChoice';
import { ClusterIdentity, ForeignBroker } from './ClusterIdentity';
import type { Connect } from './connectWith';
import { CoordinatorWatch } from './CoordinatorWatch';
import { HEAD_START_MS, KnownBrokers } from './KnownBrokers';
import { lookUpOffsets, type OffsetLookUp } from './lookUpOffsets';
import { MetadataCache, type Leader, type RefreshOptions } from './MetadataCache';
import { ReachableListeners } from './ReachableListeners';
import { SetUpWarnings } from './SetUpWarnings';
import type { TopicIdentity } from './TopicIdentity';
import { TopicRecreations } from './TopicRecreations';
import { unchangedTopics } from './unchangedTopics';
import { withAddressHints } from './withAddressHints';
import { withinLoginLimit } from './withinLoginLimit';
import { ZookeeperRegistry, type ExistingTopic } from './ZookeeperRegistry';

export type { Leader } from './MetadataCache';

/**
 * How long a metadata request is retried while the brokers are still starting and have no metadata. After that, the
 * caller reports the error and retries by itself.
 */
const STARTING_MS = 2_000;
/**
 * How long an unused fetcher or coordinator connection stays open. This is long enough to outlast a leader election.
 */
const SPARE_MS = 10_000;
/** How long a short-lived client, which serves a single call, waits for a broker before it also asks the next one. */
const SHORT_HEAD_START_MS = 300;
/** The first version of the Metadata API whose response includes the cluster id. */
const WITH_CLUSTER_ID = 2;

const MOVING_TO_KRAFT =
  'the cluster is moving to KRaft: set bootstrap.servers now. Without it, this client finds no brokers once they have ' +
  'left ZooKeeper, and receives no more messages';

export interface ClusterListener {
  /**
   * Called when a different cluster has replaced ours. By then, all connections are closed and all topics are
   * forgotten.
   */
  replaced(): void;
  /**
   * Called when a topic was deleted and recreated, as shown by a new topic id or a new znode.
   *
   * The metadata cache remembers only a limited number of deleted topics. Once it has dropped some, it cannot tell a
   * new topic from a recreated one. From then on, this is also called for every topic that newly appears.
   */
  topicRecreated(topic: string): void;
}

export interface ClusterOptions {
  readonly connect: Connect;
  /** The broker timeout of a short-lived client that serves a single call; see {@link BrokerPool}. */
  readonly serverTimeoutMs?: number;
  /** Lets the calls of one client share what has worked; see {@link BrokerHints}. */
  readonly ruledOutHints?: Set<string>;
}

/**
 * Everything that a client knows about its Kafka cluster. Partition leaders always come from broker metadata. The lists
 * of brokers and topics come from ZooKeeper if the client has a ZooKeeper session.
 *
 * If no broker is registered in ZooKeeper, the client gets both lists through `bootstrap.servers` instead. The cluster
 * may have migrated to KRaft, which leaves stale data in ZooKeeper.
 */
export class Cluster {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly choice: ClusterChoice;
  readonly coordinatorWatch: CoordinatorWatch;
  readonly metadata: MetadataCache;
  readonly setUpWarnings: SetUpWarnings;
  readonly hints: BrokerHints;
  readonly listeners = new Set<ClusterListener>();
  /**
   * Decides whether ZooKeeper is used. While it returns false, all information comes from the brokers, as if there were
   * no ZooKeeper session.
   */
  readsZookeeper: (session?: ZookeeperSession) => boolean = () => true;
  readonly #context: Omit<Context, 'signal'>;
  readonly #options: ClusterOptions;
  readonly #identity = new ClusterIdentity();
  readonly #recreations: TopicRecreations;
  readonly #warnings = new Set<string>();
  #current: { readonly session: ZookeeperSession; readonly registry: ZookeeperRegistry } | null = null;
  /**
   * The creation zxid of `/brokers/topics`, as read at the start of the latest ZooKeeper session. The next session
   * compares it with its own value, to notice if ZooKeeper's data has been replaced. Undefined before the first session.
   */
  #topicsCreatedBy: bigint | null | undefined;

  constructor(context: Omit<Context, 'signal'>, options: ClusterOptions) {
    const { config } = context;
    const { serverTimeoutMs } = options;
    this.#context = context;
    this.#options = options;
    this.setUpWarnings = new SetUpWarnings(context.logger);
    this.hints = new BrokerHints(context.logger, options.ruledOutHints);
    const bootstrap = bootstrapBrokers(config);
    const listeners = new ReachableListeners((...args) => this.#connect(...args));
    const connect = withAddressHints(listeners.connect, this.hints, bootstrap);
    const timeoutMs = config['socket.timeout.ms'];
    // With `client.rack`, a member fetches from follower replicas. It goes back to the partition leaders only once per
    // `metadata.max.age.ms`, and its connections to the leaders are idle in between. Keep idle connections open for
    // that much longer, so that the member can reuse them.
    const periodMs = config['client.rack'] ? config['metadata.max.age.ms'] : 0;
    const spareMs = Math.min(SPARE_MS + periodMs, MAX_INT);
    this.pool = new BrokerPool({ connect, timeoutMs, spareMs, serverTimeoutMs });
    this.brokers = new KnownBrokers(this.pool, bootstrap, () => this.#registry);
    this.choice = new ClusterChoice({
      pool: this.pool,
      brokers: this.brokers,
      identity: this.#identity,
      onReplaced: (ids) => this.#forgetCluster(ids),
    });
    this.coordinatorWatch = new CoordinatorWatch(this, context.logger);
    this.metadata = new MetadataCache(context, {
      pool: this.pool,
      brokers: this.brokers,
      identity: this.#identity,
      onRecreated: (topic) => this.listeners.forEach((listener) => listener.topicRecreated(topic)),
      // A broker that has just started may list no topics, which looks as if all topics were deleted. Without
      // ZooKeeper, the client has no other list to check. So assume that the cluster has at least `__consumer_offsets`,
      // and that an empty list comes from a starting broker. A client without a group may really see an empty cluster,
      // but that mistake does less harm than treating all topics as deleted.
      hasOffsetsTopic: () => !usesZookeeper(config) || !this.readsZookeeper(this.#current?.session),
      startingMs: serverTimeoutMs ?? STARTING_MS,
      headStartMs: serverTimeoutMs === undefined ? HEAD_START_MS : SHORT_HEAD_START_MS,
    });
    this.#recreations = new TopicRecreations(this.metadata, context.events, {
      registry: () => this.#currentRegistry(),
      refresh: (topics, signal) => this.refresh(assumed(topics), { signal }),
    });
  }

  /** The cluster id. Null until ZooKeeper or a broker has reported it. */
  get id(): string | null {
    return this.#identity.id;
  }

  /**
   * Switches to a new ZooKeeper session. Also checks whether that session shows a different Kafka cluster than the
   * previous session did.
   */
  async useSession(session: ZookeeperSession, signal: AbortSignal): Promise<void> {
    const { config, logger } = this.#context;
    const registry = new ZookeeperRegistry(session, config['security.protocol'], logger);
    this.#current = { session, registry };
    const [clusterId, topicsCreatedBy, current] = await Promise.all([
      registry.clusterId(),
      registry.topicsCreatedBy(),
      this.#currentRegistry(registry),
    ]);
    if (topicsCreatedBy !== this.#topicsCreatedBy) this.metadata.forgetNodes();
    await this.choice.followSession(clusterId, current, signal);
    this.#topicsCreatedBy = topicsCreatedBy;
  }

  /**
   * Warns once if the cluster is migrating to KRaft and `bootstrap.servers` is not set. The client will need that
   * setting to find the brokers after the migration. Never rejects.
   *
   * The check sets a watch on the znode `/migration`. Call this method again when the watch fires, and in each new
   * ZooKeeper session.
   */
  async watchForKraft(): Promise<void> {
    const { config, logger } = this.#context;
    if (config['bootstrap.servers'] !== undefined || this.#warnings.has(MOVING_TO_KRAFT)) return;
    try {
      if ((await this.#registry?.isMovingToKraft()) === true) this.#warnOnce(MOVING_TO_KRAFT);
    } catch (error) {
      logger.debug('it is unknown whether the brokers are leaving ZooKeeper', { error });
    }
  }

  /**
   * Returns true if the client can find brokers only through ZooKeeper, but no broker has ever registered there. This
   * happens when the user has forgotten the chroot in `zookeeper.connect`. Never rejects.
   *
   * The first broker to register creates `/brokers/topics`, so the method checks for that znode. If the znode existed
   * at the start of the session, no request is needed.
   */
  async hasUnusedZookeeper(): Promise<boolean> {
    const hasBootstrap = this.#context.config['bootstrap.servers'] !== undefined;
    if (hasBootstrap || this.#topicsCreatedBy !== null) return false;
    return (await this.#registry?.topicsCreatedBy().catch(() => undefined)) === null;
  }

  /** Returns the broker with this id, or undefined if the latest metadata does not list it. */
  broker(id: number): BrokerEndpoint | undefined {
    return this.brokers.byId(id);
  }

  /** Returns the names of all topics. If they are read from ZooKeeper, this also sets a watch for changes. */
  async topics(signal: AbortSignal): Promise<readonly string[]> {
    const registered = await this.#registry?.topics();
    if (registered !== undefined && (await this.#currentRegistry()) !== null) {
      this.metadata.keepOnly(new Set(registered));
      return registered;
    }
    await this.refresh('all', { signal });
    return this.metadata.topics;
  }

  /**
   * Returns the partition ids of each topic in ascending order. The value is an empty list if the topic does not exist,
   * and an error if the brokers refuse to describe it. When reading from ZooKeeper, this sets a watch for changes, and
   * omits topics whose znode is invalid, as JVM consumers do.
   */
  async partitionsOf(
    topics: Iterable<string>,
    signal: AbortSignal,
  ): Promise<Map<string, readonly number[] | ConnectorError>> {
    const found = new Map<string, readonly number[] | ConnectorError>(Array.from(topics, (one) => [one, []]));
    const registry = found.size === 0 ? null : await this.#currentRegistry();
    if (registry === null) return this.partitionsAtBrokers([...found.keys()], signal);
    for (const { name, partitions } of await this.#recreations.compared(
      registry,
      registry.partitionsOf(found.keys()),
    )) {
      if (partitions === null) found.delete(name);
      else found.set(name, partitions);
    }
    return found;
  }

  /**
   * Works like `partitionsOf`, but always asks the brokers instead of ZooKeeper, so it also detects missing
   * permissions.
   */
  async partitionsAtBrokers(
    topics: readonly string[],
    signal: AbortSignal,
  ): Promise<Map<string, readonly number[] | ConnectorError>> {
    if (topics.length > 0) await this.refresh(assumed(topics), { signal });
    const idsOf = (topic: string): number[] => this.metadata.partitionsOf(topic).map((at) => at.partition);
    return new Map(topics.map((topic) => [topic, this.metadata.errorOf(topic) ?? idsOf(topic)]));
  }

  /**
   * Returns the zxid that created each partition's znode; see {@link ZookeeperRegistry.partitionsCreatedBy}. Returns
   * null if ZooKeeper is not in use, or if no broker is registered there and `bootstrap.servers` is set.
   */
  async partitionsCreatedBy(
    partitions: readonly TopicPartition[],
  ): Promise<ReadonlyMap<string, bigint | null> | null> {
    return (await this.#currentRegistry())?.partitionsCreatedBy(partitions) ?? null;
  }

  /**
   * Filters out the topics that do not exist in ZooKeeper, because naming such a topic in a request could make a broker
   * auto-create it. Without ZooKeeper, all topics are assumed to exist.
   */
  async existingTopics(topics: Iterable<string>): Promise<readonly ExistingTopic[]> {
    const registry = await this.#currentRegistry();
    return registry === null
      ? assumed(topics)
      : this.#recreations.compared(registry, registry.existingTopics(topics));
  }

  /** Refreshes the metadata of these topics. If that fails, checks whether a different cluster has replaced ours. */
  async refresh(topics: readonly ExistingTopic[] | 'all', options: RefreshOptions): Promise<void> {
    const askedMs = performance.now();
    try {
      await this.metadata.refresh(topics, options);
    } catch (error) {
      if (!options.signal.aborted) await this.choice.followFailure(askedMs, this.#registry);
      throw error;
    }
  }

  /**
   * Asks the brokers for the leader of each partition. A partition that cannot be read at the moment maps to an error.
   * `knownEpoch` is the leader epoch at the consumer's position in the partition. A leader with a lower epoch is
   * rejected as stale.
   */
  async findLeaders<P extends TopicPartition & { readonly knownEpoch?: number }>(
    partitions: readonly P[],
    options: RefreshOptions,
  ): Promise<ReadonlyMap<P, Leader | ConnectorError>> {
    // The consumer's epochs may come from a topic that has since been deleted and recreated. Record them before the
    // metadata request: if the response reveals the recreation, the cache then discards them with the old topic.
    for (const { topic, partition, knownEpoch = NO_EPOCH } of partitions) {
      this.metadata.topic(topic).expectEpoch(partition, knownEpoch);
    }
    const existing = await this.existingTopics(new Set(partitions.map(({ topic }) => topic)));
    if (existing.length > 0) await this.refresh(existing, options);
    const states = new Map(existing.map(({ name, state }) => [name, state]));
    for (const name of states.keys()) this.metadata.topic(name).isRead = true;
    const leaderOf = (at: P): Leader | ConnectorError => {
      const state = states.get(at.topic);
      return (state && this.metadata.leaderOf(at)) ?? unknownPartition(at, state);
    };
    return new Map(partitions.map((at) => [at, leaderOf(at)]));
  }

  /**
   * Returns the partition's cached leader without asking a broker. Returns null unless both of these are true:
   *
   * - A broker has just confirmed that the topic still exists.
   * - The leader's epoch is known. This makes an outdated leader harmless: fetch requests include the epoch, so a
   *   broker that is no longer the leader can reject them.
   */
  knownLeader(at: TopicPartition & { readonly knownEpoch: number }): Leader | null {
    const topic = this.metadata.topic(at.topic);
    topic.expectEpoch(at.partition, at.knownEpoch);
    const leader = topic.isRead && topic.identity.isConfirmed ? this.metadata.leaderOf(at) : null;
    return ConnectorError.is(leader) || leader?.epoch === NO_EPOCH ? null : leader;
  }

  /** Sends ListOffsets to the leaders of these partitions, and passes the results to the callbacks. Never rejects. */
  lookUpOffsets<P extends TopicPartition>(partitions: readonly P[], lookUp: OffsetLookUp<P>): Promise<void> {
    return lookUpOffsets(this, partitions, lookUp);
  }

  /** See {@link TopicRecreations.confirm}. */
  confirmTopics(topics: ReadonlyMap<string, TopicIdentity>): Promise<void> {
    return this.#recreations.confirm(topics);
  }

  /** See {@link unchangedTopics}. */
  unchangedTopics(topics: readonly string[], session: LostSession): Promise<ReadonlySet<TopicIdentity>> {
    const { pool, brokers, metadata } = this;
    return unchangedTopics({ pool, brokers, metadata, identity: this.#identity }, topics, session);
  }

  /**
   * Marks these topics as being consumed, so that the application is notified if one of them is later deleted and
   * recreated. Returns each topic's current {@link TopicIdentity}, which distinguishes it from a later topic of the
   * same name. Never rejects.
   */
  async beginReading(names: ReadonlySet<string>): Promise<ReadonlyMap<string, TopicIdentity>> {
    const identities = (): Map<string, TopicIdentity> =>
      new Map(Array.from(names, (name) => [name, this.metadata.topic(name).identity]));
    await this.confirmTopics(identities());
    for (const name of names) this.metadata.topic(name).isRead = true;
    return identities();
  }

  /** See {@link TopicRecreations.found}. */
  foundRecreated(topic: string): void {
    this.#recreations.found(topic);
  }

  /**
   * Closes all broker connections.
   *
   * @param reason - the error that requests reject with from now on
   */
  close(
    reason = new ConnectorError('BROKER_UNREACHABLE', 'the connections to the brokers are closed'),
  ): void {
    this.coordinatorWatch.close();
    this.pool.close(reason);
  }

  get #registry(): ZookeeperRegistry | null {
    const current = this.#current;
    return current !== null && this.readsZookeeper(current.session) ? current.registry : null;
  }

  /** Opens a connection to a broker. Rejects if the broker belongs to a different cluster. */
  async #connect(
    broker: BrokerEndpoint,
    signal: AbortSignal,
    onResponse?: () => void,
  ): Promise<BrokerConnection> {
    const { connect, serverTimeoutMs = this.#context.config['socket.timeout.ms'] } = this.#options;
    const connection = await withinLoginLimit(new Deadline(serverTimeoutMs, signal), () =>
      connect(this.#withAge(broker), signal, onResponse),
    );
    try {
      if ((connection.versions.of(METADATA) ?? 0) >= WITH_CLUSTER_ID) {
        this.#identity.check(broker, (await connection.request(metadataRequest([]), { signal })).clusterId);
      }
      return connection;
    } catch (error) {
      connection.close();
      // Warn if an address in `bootstrap.servers` leads to a different cluster. While the brokers are found through
      // ZooKeeper, the wrong address does no harm, so it would go unnoticed until the cluster moves to KRaft.
      if (error instanceof ForeignBroker && broker.id === undefined && this.brokers.areRegistered)
        this.#warnOnce(`an address in bootstrap.servers is ignored: ${error.message}`);
      throw error;
    }
  }

  /**
   * Tells the connection code whether to expect Kafka 0.9, by adding the field `kafka09` to the endpoint. That code can
   * detect 0.9 reliably only if the broker cannot be running 0.8. So the field is set in only two cases:
   *
   * - `possible` if the client does not use ZooKeeper. Such a client does not support 0.8 brokers.
   * - `likely` if the broker's registration in ZooKeeper has format version 2, which Kafka 0.9 writes.
   */
  #withAge(broker: BrokerEndpoint): BrokerEndpoint {
    if (!usesZookeeper(this.#context.config)) return { ...broker, kafka09: 'possible' };
    return broker.registrationVersion === 2 ? { ...broker, kafka09: 'likely' } : broker;
  }

  /** Returns the registry, or null if there is no ZooKeeper session or the brokers no longer register in ZooKeeper. */
  async #currentRegistry(registry = this.#registry): Promise<ZookeeperRegistry | null> {
    if (registry === null || this.#context.config['bootstrap.servers'] === undefined) return registry;
    return (await registry.hasBrokers()) ? registry : null;
  }

  #warnOnce(text: string): void {
    if (!this.#warnings.has(text)) this.#context.logger.warn(text);
    this.#warnings.add(text);
  }

  #forgetCluster(ids: { readonly from: string; readonly to: string }): void {
    this.pool.closeAll();
    this.brokers.advertise([]);
    this.metadata.clear();
    this.#context.events.emit('cluster:replaced', ids);
    for (const listener of this.listeners) listener.replaced();
  }
}

function assumed(topics: Iterable<string>): ExistingTopic[] {
  return Array.from(topics, (name) => ({ name, state: 'assumed' }));
}

/**
 * Creates the error for a partition that is missing from the metadata.
 *
 * @param state - undefined if the topic does not exist in ZooKeeper
 */
function unknownPartition(
  { topic, partition }: TopicPartition,
  state: ExistingTopic['state'] | undefined,
): ConnectorError {
  const context = { topic, partition };
  if (state === undefined) {
    const text = `topic "${topic}" is no longer in ZooKeeper, so no broker is asked for ${topic}/${partition}`;
    return new ConnectorError('BROKER_UNREACHABLE', text, context);
  }
  const why =
    state === 'to be deleted'
      ? 'its deletion was requested and has not finished'
      : 'the topic is new, the brokers have just started, or the client needs Describe ' +
        'permission for it (brokers from 0.10.1 to 0.11 do not say which)';
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `the brokers do not know ${topic}/${partition}${state === 'assumed' ? '. Unless it was deleted,' : ', which is in ZooKeeper:'} ${why}`,
    { ...context, brokerCode: UNKNOWN_TOPIC_OR_PARTITION },
  );
}
