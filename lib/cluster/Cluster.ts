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
import type { ZookeeperSession } from '../zookeeper/ZookeeperSession';
import { assertBootstrap, isMismatch } from './assertBootstrap';
import { bootstrapBrokers } from './bootstrapBrokers';
import { BrokerPool } from './BrokerPool';
import { ClusterIdentity, ForeignBroker, type NamedCluster } from './ClusterIdentity';
import type { Connect } from './connectWith';
import { HEAD_START_MS, KnownBrokers } from './KnownBrokers';
import { lookUpOffsets, type OffsetLookUp } from './lookUpOffsets';
import { MetadataCache, type Leader, type RefreshOptions } from './MetadataCache';
import { ReachableListeners } from './ReachableListeners';
import type { TopicIdentity } from './TopicIdentity';
import { withinLoginLimit } from './withinLoginLimit';
import { ZookeeperRegistry, type ExistingTopic, type TopicNode } from './ZookeeperRegistry';

export type { Leader } from './MetadataCache';

/** How long a look-up asks again while the brokers have only just started. Its caller then reports that, and retries. */
const STARTING_MS = 2_000;
/** How long registered brokers may take to prove that they are ours. This includes looking up their names. */
const PROOF_LIMIT_MS = 10_000;
/** How long a commit waits for its topics to be confirmed. */
const CONFIRM_LIMIT_MS = 1_000;
/** How long an unused connection of a fetcher or coordinator stays open: through an election. */
const SPARE_MS = 10_000;
/** A client that lives for one call turns to the next broker sooner. */
const SHORT_HEAD_START_MS = 300;
/** The first version of Metadata with the cluster id. */
const WITH_CLUSTER_ID = 2;

const MOVING_TO_KRAFT =
  'the cluster is moving to KRaft: set bootstrap.servers now. Without it, this client finds no brokers once they have ' +
  'left ZooKeeper, and receives no more messages';

export interface ClusterListener {
  /** Another cluster has replaced ours. All connections are closed by now, and all topics are gone. */
  replaced(): void;
  /** The topic has another id, or another node in ZooKeeper. */
  topicRecreated(topic: string): void;
}

export interface ClusterOptions {
  readonly connect: Connect;
  /** For a client that lives for one call; see {@link BrokerPool}. */
  readonly serverTimeoutMs?: number;
}

/**
 * A client's one view of its cluster. Brokers tell the leaders. Brokers and topics come from ZooKeeper if the client has
 * a session there. While no broker is registered, `bootstrap.servers` tell these too: after a migration to KRaft,
 * ZooKeeper's data is outdated.
 */
export class Cluster {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly metadata: MetadataCache;
  readonly listeners = new Set<ClusterListener>();
  /** While this says no, the brokers tell everything, as if there were no session. */
  readsZookeeper: (session?: ZookeeperSession) => boolean = () => true;
  readonly #context: Omit<Context, 'signal'>;
  readonly #options: ClusterOptions;
  readonly #identity = new ClusterIdentity();
  readonly #warnings = new Set<string>();
  #tiedTo: NamedCluster | null = null;
  #current: { readonly session: ZookeeperSession; readonly registry: ZookeeperRegistry } | null = null;
  /** What the last session found in ZooKeeper. */
  #zookeeper: { readonly clusterId: string | null; readonly topicsCreatedBy: bigint | null } | null = null;

  constructor(context: Omit<Context, 'signal'>, options: ClusterOptions) {
    const { config } = context;
    const { serverTimeoutMs } = options;
    this.#context = context;
    this.#options = options;
    const listeners = new ReachableListeners((broker, signal) => this.#connect(broker, signal));
    const timeoutMs = config['socket.timeout.ms'];
    // A member that reads from replicas returns to their leaders for a moment in each period.
    const periodMs = config['client.rack'] ? config['metadata.max.age.ms'] : 0;
    const spareMs = Math.min(SPARE_MS + periodMs, MAX_INT);
    this.pool = new BrokerPool({ connect: listeners.connect, timeoutMs, spareMs, serverTimeoutMs });
    this.brokers = new KnownBrokers(this.pool, bootstrapBrokers(config), () => this.#registry);
    this.metadata = new MetadataCache(context, {
      pool: this.pool,
      brokers: this.brokers,
      identity: this.#identity,
      onRecreated: (topic) => this.listeners.forEach((listener) => listener.topicRecreated(topic)),
      // Without a group the cluster may really be empty, but believing a starting broker would do more harm.
      hasOffsetsTopic: () => !usesZookeeper(config) || !this.readsZookeeper(this.#current?.session),
      startingMs: serverTimeoutMs ?? STARTING_MS,
      headStartMs: serverTimeoutMs === undefined ? HEAD_START_MS : SHORT_HEAD_START_MS,
    });
  }

  /** Null until ZooKeeper or a broker has told it. */
  get id(): string | null {
    return this.#identity.id;
  }

  /** Reads ZooKeeper in this session from now on. Its servers may belong to another cluster than the last ones. */
  async useSession(session: ZookeeperSession, signal: AbortSignal): Promise<void> {
    const { config, logger } = this.#context;
    const registry = new ZookeeperRegistry(session, config['security.protocol'], logger);
    this.#current = { session, registry };
    const [clusterId, topicsCreatedBy, current] = await Promise.all([
      registry.clusterId(),
      registry.topicsCreatedBy(),
      this.#currentRegistry(registry),
    ]);
    const last = this.#zookeeper;
    if (topicsCreatedBy !== last?.topicsCreatedBy) this.metadata.forgetNodes();
    const isNew = clusterId !== null && clusterId !== last?.clusterId && clusterId !== this.#identity.id;
    if (isNew) {
      if (this.#identity.id === null) this.#identity.adopt(clusterId);
      // A ZooKeeper that has lost its data gets a new id, although the brokers stay the same.
      else if (current !== null && !(await this.#hasOurBrokers(registry, signal))) this.#replaceBy(clusterId);
    }
    this.#zookeeper = { clusterId, topicsCreatedBy };
  }

  /**
   * Stays with this cluster from now on, also without ZooKeeper. With null, it only asks the brokers for their id.
   *
   * @throws ConnectorError CONFIG_INVALID if `bootstrap.servers` lead to another one. Their silence proves nothing.
   */
  async tieTo(named: NamedCluster | null, signal: AbortSignal): Promise<void> {
    if (named === null ? this.id !== null : named.id === this.#tiedTo?.id) return;
    if (named !== null && this.id === null) this.#identity.adopt(named.id);
    await this.assertBootstrap(signal, named).catch((error: unknown) => {
      if (signal.aborted || isMismatch(error)) throw error;
    });
    if (named !== null) this.#replaceBy(named.id);
    this.#tiedTo = named;
  }

  /** Rejects unless `bootstrap.servers` respond, and lead to the cluster that this client is tied to. */
  assertBootstrap(signal: AbortSignal, named = this.#tiedTo): Promise<void> {
    return assertBootstrap(
      { pool: this.pool, brokers: this.brokers, identity: this.#identity },
      named,
      signal,
    );
  }

  /** Warns once if this client is about to lose its brokers. Call it in each session, and when the watch fires. Never rejects. */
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
   * Whether this client depends on a ZooKeeper that no broker has ever used, as with a forgotten chroot. The first broker
   * creates the parent of all topics, so there is no request if that existed when the session began. Never rejects.
   */
  async hasUnusedZookeeper(): Promise<boolean> {
    const hasBootstrap = this.#context.config['bootstrap.servers'] !== undefined;
    if (hasBootstrap || this.#zookeeper?.topicsCreatedBy !== null) return false;
    return (await this.#registry?.topicsCreatedBy().catch(() => undefined)) === null;
  }

  /** The broker with this id; undefined if the last metadata does not have it. */
  broker(id: number): BrokerEndpoint | undefined {
    return this.brokers.byId(id);
  }

  /** The names of all topics. In ZooKeeper it sets a watch for changes. */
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
   * The partitions of each topic, ascending; none if it does not exist, or why the brokers do not tell. In ZooKeeper it
   * sets a watch for changes, and leaves out a topic whose node is invalid, as JVM members do.
   */
  async partitionsOf(
    topics: Iterable<string>,
    signal: AbortSignal,
  ): Promise<Map<string, readonly number[] | ConnectorError>> {
    const found = new Map<string, readonly number[] | ConnectorError>(Array.from(topics, (one) => [one, []]));
    const registry = found.size === 0 ? null : await this.#currentRegistry();
    if (registry === null) return this.partitionsAtBrokers([...found.keys()], signal);
    for (const { name, partitions } of await this.#compared(registry, registry.partitionsOf(found.keys()))) {
      if (partitions === null) found.delete(name);
      else found.set(name, partitions);
    }
    return found;
  }

  /** Like `partitionsOf`, but never from ZooKeeper. So it also shows missing permissions. */
  async partitionsAtBrokers(
    topics: readonly string[],
    signal: AbortSignal,
  ): Promise<Map<string, readonly number[] | ConnectorError>> {
    if (topics.length > 0) await this.refresh(assumed(topics), { signal });
    const idsOf = (topic: string): number[] => this.metadata.partitionsOf(topic).map((at) => at.partition);
    return new Map(topics.map((topic) => [topic, this.metadata.errorOf(topic) ?? idsOf(topic)]));
  }

  /** See {@link ZookeeperRegistry.partitionsCreatedBy}. Null if the brokers run in KRaft mode, and create no nodes. */
  async partitionsCreatedBy(
    partitions: readonly TopicPartition[],
  ): Promise<ReadonlyMap<string, bigint | null> | null> {
    return (await this.#currentRegistry())?.partitionsCreatedBy(partitions) ?? null;
  }

  /** The topics that brokers may be asked for. A broker may create a topic that a request names. */
  async existingTopics(topics: Iterable<string>): Promise<readonly ExistingTopic[]> {
    const registry = await this.#currentRegistry();
    return registry === null ? assumed(topics) : this.#compared(registry, registry.existingTopics(topics));
  }

  /** Updates the metadata of these topics. If that fails, it checks whether another cluster has replaced ours. */
  async refresh(topics: readonly ExistingTopic[] | 'all', options: RefreshOptions): Promise<void> {
    const askedMs = performance.now();
    try {
      await this.metadata.refresh(topics, options);
    } catch (error) {
      if (!options.signal.aborted && this.#identity.hasOnlyForeign(askedMs)) {
        // The offsets of a group in ZooKeeper belong to the cluster that ZooKeeper names, wherever addresses lead.
        const named = (await this.#registry?.clusterId()) ?? this.#tiedTo?.id;
        const successor = named ?? this.#identity.successorAt(this.brokers.advertised, askedMs);
        if (successor !== null) this.#replaceBy(successor);
      }
      throw error;
    }
  }

  /**
   * Asks the brokers for the leader of each partition, or why it cannot be read at the moment. A leader from before
   * `knownEpoch`, the epoch of the partition's position, does not count.
   */
  async findLeaders<P extends TopicPartition & { readonly knownEpoch?: number }>(
    partitions: readonly P[],
    options: RefreshOptions,
  ): Promise<ReadonlyMap<P, Leader | ConnectorError>> {
    // Before the look-up, which forgets these epochs if it finds that the topic was created again.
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
   * The leader as of the last look-up, if a broker has just confirmed the topic. Without an epoch, nothing would stop a former
   * leader from serving the partition.
   */
  knownLeader(at: TopicPartition & { readonly knownEpoch: number }): Leader | null {
    const topic = this.metadata.topic(at.topic);
    topic.expectEpoch(at.partition, at.knownEpoch);
    const leader = topic.isRead && topic.identity.isConfirmed ? this.metadata.leaderOf(at) : null;
    return ConnectorError.is(leader) || leader?.epoch === NO_EPOCH ? null : leader;
  }

  /** Asks the leaders for offsets in their logs. Never rejects. */
  lookUpOffsets<P extends TopicPartition>(partitions: readonly P[], lookUp: OffsetLookUp<P>): Promise<void> {
    return lookUpOffsets(this, partitions, lookUp);
  }

  /**
   * Finds out whether these topics were created again, unless a broker has just shown that they were not. Their
   * identities are then gone. Never rejects: commits must also work while brokers are down. For ZooKeeper it waits
   * longer if a topic may be deleted.
   */
  async confirmTopics(topics: ReadonlyMap<string, TopicIdentity>): Promise<void> {
    const unconfirmed = [...topics].filter(([, { isGone, isConfirmed }]) => !isGone && !isConfirmed);
    const withId = unconfirmed.filter(([, { id }]) => id !== null).map(([name]) => name);
    if (unconfirmed.length === 0) return;
    const ofZookeeper = this.#confirmInZookeeper(new Map(unconfirmed).keys());
    const suspects = unconfirmed.flatMap(([, identity]) => (identity.mayBeDeleted ? identity : []));
    // A session can outlast its requests, if its connections keep breaking.
    if (suspects.length > 0) {
      const [{ status }] = await Promise.allSettled([ofZookeeper]);
      for (const suspect of suspects)
        suspect.report(status === 'fulfilled' ? 'ZooKeeper responded' : 'ZooKeeper failed');
    }
    await new Deadline(CONFIRM_LIMIT_MS)
      .run(async (signal) => {
        if (!(await ofZookeeper) && withId.length > 0) await this.refresh(assumed(withId), { signal });
      })
      .catch(() => undefined);
  }

  /** The topics that have these names now. From now on, the user is told if one is created again. Never rejects. */
  async beginReading(names: ReadonlySet<string>): Promise<ReadonlyMap<string, TopicIdentity>> {
    const identities = (): Map<string, TopicIdentity> =>
      new Map(Array.from(names, (name) => [name, this.metadata.topic(name).identity]));
    await this.confirmTopics(identities());
    for (const name of names) this.metadata.topic(name).isRead = true;
    return identities();
  }

  /** Stored offsets have shown that this topic was created again. */
  foundRecreated(topic: string): void {
    const { identity } = this.metadata.topic(topic);
    if (identity.isRecreated) return;
    identity.markRecreated();
    this.#context.events.emit('topic:recreated', { topic });
  }

  /** @param reason - what requests reject with */
  close(
    reason = new ConnectorError('BROKER_UNREACHABLE', 'the connections to the brokers are closed'),
  ): void {
    this.pool.close(reason);
  }

  get #registry(): ZookeeperRegistry | null {
    const current = this.#current;
    return current !== null && this.readsZookeeper(current.session) ? current.registry : null;
  }

  /** Opens a connection to a broker of our cluster. */
  async #connect(broker: BrokerEndpoint, signal: AbortSignal): Promise<BrokerConnection> {
    const { connect, serverTimeoutMs = this.#context.config['socket.timeout.ms'] } = this.#options;
    const connection = await withinLoginLimit(new Deadline(serverTimeoutMs, signal), () =>
      connect(this.#withAge(broker), signal),
    );
    try {
      if ((connection.versions.of(METADATA) ?? 0) >= WITH_CLUSTER_ID) {
        this.#identity.check(broker, (await connection.request(metadataRequest([]), { signal })).clusterId);
      }
      return connection;
    } catch (error) {
      connection.close();
      // The registered brokers hide this mistake, until they leave ZooKeeper.
      if (error instanceof ForeignBroker && broker.id === undefined && this.brokers.areRegistered)
        this.#warnOnce(`an address in bootstrap.servers is ignored: ${error.message}`);
      throw error;
    }
  }

  /** Kafka 0.9 can be recognised for certain only if the broker cannot be 0.8, which is found only through ZooKeeper. */
  #withAge(broker: BrokerEndpoint): BrokerEndpoint {
    if (!usesZookeeper(this.#context.config)) return { ...broker, kafka09: 'possible' };
    return broker.registrationVersion === 2 ? { ...broker, kafka09: 'likely' } : broker;
  }

  /** Null if there is no session, or the brokers have left ZooKeeper. */
  async #currentRegistry(registry = this.#registry): Promise<ZookeeperRegistry | null> {
    if (registry === null || this.#context.config['bootstrap.servers'] === undefined) return registry;
    return (await registry.hasBrokers()) ? registry : null;
  }

  /** Resolves with false if the brokers keep no topics there. */
  async #confirmInZookeeper(topics: Iterable<string>): Promise<boolean> {
    const registry = await this.#currentRegistry();
    if (registry !== null) await this.#compared(registry, registry.existingTopics(topics));
    return registry !== null;
  }

  /** A topic whose node was created again is a new one, unless it has kept its id. */
  async #compared<N extends TopicNode>(registry: ZookeeperRegistry, reading: Promise<N[]>): Promise<N[]> {
    const nodes = await reading;
    for (const { name, createdBy } of nodes) {
      const topic = this.metadata.topic(name);
      const { identity } = topic;
      const recreate = (id: string | null): void => {
        topic.recreate(id);
        this.metadata.report(name, 'recreated');
      };
      const isNewer = (): boolean => createdBy > (topic.createdBy ?? createdBy);
      if (isNewer()) {
        const id = await registry.topicId(name);
        if (!isNewer()) continue; // another look-up was quicker
        if (id === null || id !== topic.identity.id || topic.hasNewId) recreate(id);
        topic.createdBy = createdBy;
      } else if (topic.createdBy === null && topic.isRead && identity.id !== null) {
        // It was read without a look at its node, as in a migration. This may be the node of its successor.
        const id = await registry.topicId(name);
        if (topic.identity === identity && id !== null && id !== identity.id) recreate(id);
      }
      topic.createdBy ??= createdBy;
      topic.hasNewId = false;
      topic.identity.report('same topic');
    }
    return nodes;
  }

  /** Whether a broker that is registered there belongs to our cluster. */
  async #hasOurBrokers(registry: ZookeeperRegistry, signal: AbortSignal): Promise<boolean> {
    const registered = await registry.brokers({ mayBeNone: true });
    return new Deadline(PROOF_LIMIT_MS, signal)
      .run((ending) =>
        Promise.any(registered.map(async (broker) => (await this.pool.take(broker, ending)).close())),
      )
      .then(
        () => true,
        () => false,
      )
      .finally(() => signal.throwIfAborted());
  }

  #warnOnce(text: string): void {
    if (!this.#warnings.has(text)) this.#context.logger.warn(text);
    this.#warnings.add(text);
  }

  #replaceBy(to: string): void {
    const from = this.#identity.id;
    if (from === null || from === to) return;
    this.#identity.adopt(to);
    this.#tiedTo = null;
    this.pool.closeAll();
    this.brokers.advertise([]);
    this.metadata.clear();
    this.#context.events.emit('cluster:replaced', { from, to });
    for (const listener of this.listeners) listener.replaced();
  }
}

function assumed(topics: Iterable<string>): ExistingTopic[] {
  return Array.from(topics, (name) => ({ name, state: 'assumed' }));
}

/** @param state - undefined if the topic is not in ZooKeeper */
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
      : 'it is new, they have just started, or the client needs Describe permission for it (brokers from 0.10.1 to 0.11 do not say which)';
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `the brokers do not know ${topic}/${partition}${state === 'assumed' ? '. Unless it was deleted,' : ', which is in ZooKeeper:'} ${why}`,
    { ...context, brokerCode: UNKNOWN_TOPIC_OR_PARTITION },
  );
}
