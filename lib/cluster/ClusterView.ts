import { ConnectorError } from '../common/errors';
import { inParallel } from '../common/inParallel';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import type { SecurityProtocol } from '../security/connectionSecurity';
import {
  BROKER_IDS_PATH,
  BROKER_TOPICS_PATH,
  deletedTopicPath,
  partitionPath,
  topicPath,
} from '../zookeeper/paths';
import type { ZookeeperSession } from '../zookeeper/ZookeeperSession';
import { decodeBroker } from './brokerRegistration';
import { partitionIdsOf } from './BrokerView';
import type { ExistingTopic } from './Cluster';
import { connectionErrors } from './connectionErrors';
import { metadataFromAnyOf, type Connect } from './metadataFromAnyOf';
import { ReachableListeners } from './ReachableListeners';
import { decodeTopicPartitions } from './topicRegistration';

export interface ClusterViewOptions {
  readonly session: ZookeeperSession;
  readonly protocol: SecurityProtocol;
  /** `bootstrap.servers`: the addresses of brokers that have migrated to KRaft, and so are no longer in ZooKeeper. */
  readonly bootstrap: readonly BrokerEndpoint[];
  readonly connect: Connect;
}

/**
 * The brokers and topics of the cluster, read from ZooKeeper. While no broker is registered there, they are read from
 * `bootstrap.servers` instead, because ZooKeeper's data about topics is then outdated.
 */
export class ClusterView {
  readonly connect: Connect;
  readonly #context: Pick<Context, 'logger' | 'signal'>;
  readonly #options: ClusterViewOptions;
  /** What is wrong with invalid nodes and topics, by path or name. Each problem has been logged. */
  readonly #unusable = new Map<string, string>();

  constructor(context: Pick<Context, 'logger' | 'signal'>, options: ClusterViewOptions) {
    this.#context = context;
    this.#options = options;
    this.connect = new ReachableListeners(options.connect).connect;
  }

  /**
   * The usable brokers, including those of `bootstrap.servers`. An unusable broker is logged and left out, because
   * others may be leaders.
   *
   * @throws ConnectorError BROKER_UNREACHABLE if none is registered, BROKER_ERROR if none of the registered brokers is
   *   usable
   */
  async brokers(): Promise<readonly BrokerEndpoint[]> {
    const { session, protocol, bootstrap } = this.#options;
    const ids = await this.#registeredIds();
    if (ids.length === 0 && bootstrap.length > 0) return bootstrap;
    let failure: unknown = noneRegistered();
    const brokers = await inParallel(ids, async (id) => {
      const path = `${BROKER_IDS_PATH}/${id}`;
      const node = await session.read(path);
      if (node === null) return null;
      const broker = this.#usable(path, () => decodeBroker(Number(id), node.data, path, protocol));
      if (!ConnectorError.is(broker)) return broker;
      failure = broker;
      return null;
    });
    const usable = brokers.filter((broker) => broker !== null);
    if (usable.length === 0) throw failure;
    // Expect the behaviour of the oldest broker from those without a registration.
    const registrationVersion = Math.min(...usable.map((broker) => broker.registrationVersion));
    return [...bootstrap.map((broker) => ({ ...broker, registrationVersion })), ...usable];
  }

  /**
   * Rejects if a member with these settings could not work: with BROKER_ERROR if brokers reject it for good, because of
   * their registration or at the login. Unavailable brokers in ZooKeeper are ignored, because they may return. At least
   * one of `bootstrap.servers` must be available, because only these know the partitions.
   */
  async assertServed(): Promise<void> {
    const { logger, signal } = this.#context;
    const { protocol, bootstrap } = this.#options;
    let brokers: readonly BrokerEndpoint[];
    try {
      brokers = await this.brokers();
    } catch (error) {
      if (!ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE') throw error;
      logger.warn(error.message);
      return;
    }
    const isMoved = brokers === bootstrap;
    // Registered brokers with a plaintext listener need no check.
    if (protocol === 'PLAINTEXT' && !isMoved) return;
    const failures = await connectionErrors(brokers, this.connect, signal);
    const refusal = failures.find(({ code }) => code === 'BROKER_ERROR');
    if (isMoved && failures.length > 0) throw noBootstrapServer(failures, refusal);
    if (refusal) throw refusal;
  }

  /** The names of all topics. Sets a watch for changes. */
  async topics(): Promise<readonly string[]> {
    const registered = (await this.#options.session.children(BROKER_TOPICS_PATH, { watch: true })) ?? [];
    if (!(await this.#hasMoved())) return registered;
    const { signal } = this.#context;
    const { bootstrap } = this.#options;
    const metadata = await metadataFromAnyOf(bootstrap, () => 'all', this.connect, signal);
    return metadata.topics.map(({ name }) => name);
  }

  /**
   * The partitions of each topic, ascending, or an empty list if it does not exist. Sets a watch for changes. A topic
   * whose node is invalid is logged and left out, as JVM members do, so that it does not block the others.
   */
  async partitionsOf(topics: Iterable<string>): Promise<Map<string, readonly number[]>> {
    if (await this.#hasMoved()) return this.#partitionsFromBrokers([...topics]);
    const entries = await inParallel(topics, async (topic) => {
      const path = topicPath(topic);
      const node = await this.#options.session.read(path, { watch: true });
      if (node === null) return [topic, []] as const;
      const partitions = this.#usable(path, () => decodeTopicPartitions(node.data, path));
      return ConnectorError.is(partitions) ? null : ([topic, partitions] as const);
    });
    return new Map<string, readonly number[]>(entries.filter((entry) => entry !== null));
  }

  /**
   * The ids of the transactions that created the partitions, by {@link keyOf}; null for one that has never had a
   * leader. Returns null if the brokers run in KRaft mode, because these create no nodes.
   */
  async partitionsCreatedBy(
    partitions: readonly TopicPartition[],
  ): Promise<ReadonlyMap<string, bigint | null> | null> {
    if (await this.#hasMoved()) return null;
    const entries = await inParallel(partitions, async (at) => {
      const node = await this.#options.session.exists(partitionPath(at.topic, at.partition));
      return [keyOf(at), node?.createdBy ?? null] as const;
    });
    return new Map(entries);
  }

  /** The topics that exist. Brokers may create a topic that they are asked about. */
  async existingTopics(topics: Iterable<string>): Promise<readonly ExistingTopic[]> {
    // Brokers in KRaft mode support the metadata version that creates no topics.
    if (await this.#hasMoved()) return Array.from(topics, (name) => ({ name, isToBeDeleted: false }));
    const { session } = this.#options;
    const found = await inParallel(topics, async (name) => {
      const [node, deletion] = await Promise.all([
        session.exists(topicPath(name)),
        session.exists(deletedTopicPath(name)),
      ]);
      return node === null ? null : { name, isToBeDeleted: deletion !== null };
    });
    return found.filter((topic) => topic !== null);
  }

  /** There is no watch here; the periodic check finds changes. */
  async #partitionsFromBrokers(topics: readonly string[]): Promise<Map<string, readonly number[]>> {
    const partitions = new Map<string, readonly number[]>(topics.map((topic) => [topic, []]));
    if (topics.length === 0) return partitions;
    const { signal } = this.#context;
    const { bootstrap } = this.#options;
    const metadata = await metadataFromAnyOf(bootstrap, () => topics, this.connect, signal);
    for (const topic of metadata.topics.filter(({ name }) => partitions.has(name))) {
      const found = this.#usable(topic.name, () => {
        const ids = partitionIdsOf(topic);
        if (ConnectorError.is(ids)) throw ids;
        return ids;
      });
      if (ConnectorError.is(found)) partitions.delete(topic.name);
      else partitions.set(topic.name, found);
    }
    return partitions;
  }

  /**
   * The decoded value of a node or topic, or the error if only a person can correct it. It is read again and again, so
   * each error is logged only once.
   */
  #usable<T>(name: string, decode: () => T): T | ConnectorError {
    try {
      const value = decode();
      this.#unusable.delete(name);
      return value;
    } catch (error) {
      if (!ConnectorError.is(error) || error.retriable) throw error;
      if (this.#unusable.get(name) !== error.message) {
        this.#context.logger.warn(`${error.message}. It is ignored until this is corrected`, { error });
      }
      this.#unusable.set(name, error.message);
      return error;
    }
  }

  async #hasMoved(): Promise<boolean> {
    return this.#options.bootstrap.length > 0 && (await this.#registeredIds()).length === 0;
  }

  async #registeredIds(): Promise<readonly string[]> {
    return (await this.#options.session.children(BROKER_IDS_PATH)) ?? [];
  }
}

function noneRegistered(): ConnectorError {
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `no broker is registered in ${BROKER_IDS_PATH}: all brokers are down, zookeeper.connect has the wrong chroot, or the brokers ` +
      'have migrated to KRaft; then set bootstrap.servers',
    { path: BROKER_IDS_PATH },
  );
}

function noBootstrapServer(
  failures: readonly ConnectorError[],
  refusal: ConnectorError | undefined,
): ConnectorError {
  const text =
    `no broker is registered in ${BROKER_IDS_PATH}, and none of bootstrap.servers accepts this client: ` +
    failures.map(({ message }) => message).join('; ');
  return new ConnectorError(refusal?.code ?? 'BROKER_UNREACHABLE', text, { cause: refusal ?? failures[0] });
}
