import { ConnectorError } from '../common/errors';
import { inParallel } from '../common/inParallel';
import type { Logger } from '../common/logger';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { SecurityProtocol } from '../security/connectionSecurity';
import {
  BROKER_IDS_PATH,
  BROKER_TOPICS_PATH,
  CLUSTER_ID_PATH,
  deletedTopicPath,
  KRAFT_MOVE_PATH,
  partitionPath,
  topicPath,
} from '../zookeeper/paths';
import type { ZookeeperSession } from '../zookeeper/ZookeeperSession';
import { decodeBroker, type Broker } from './brokerRegistration';
import { decodeId, decodeTopicPartitions } from './topicRegistration';

/** A topic that brokers may be asked for. */
export interface ExistingTopic {
  readonly name: string;
  /**
   * - `lasting`: it has a node in ZooKeeper.
   * - `to be deleted`: its deletion was requested. It continues to exist if the brokers do not delete topics
   *   (`delete.topic.enable`).
   * - `assumed`: there is no ZooKeeper to tell whether it exists.
   */
  readonly state: 'lasting' | 'to be deleted' | 'assumed';
}

/** The node of a topic. */
export interface TopicNode {
  readonly name: string;
  /** The id of the transaction that created it. */
  readonly createdBy: bigint;
}

/** What the brokers have registered in ZooKeeper, read in one session. */
export class ZookeeperRegistry {
  readonly #session: ZookeeperSession;
  readonly #protocol: SecurityProtocol;
  readonly #logger: Logger;
  /** What is wrong with invalid nodes, by path. Each problem has been logged. */
  readonly #unusable = new Map<string, string>();

  constructor(session: ZookeeperSession, protocol: SecurityProtocol, logger: Logger) {
    this.#session = session;
    this.#protocol = protocol;
    this.#logger = logger;
  }

  async hasBrokers(): Promise<boolean> {
    return (await this.#registeredIds()).length > 0;
  }

  /**
   * The usable brokers. An unusable broker is logged and left out, because others may be leaders.
   *
   * @throws ConnectorError BROKER_UNREACHABLE if none is registered, BROKER_ERROR if none of the registered brokers is
   *   usable
   */
  async brokers({ mayBeNone }: { readonly mayBeNone: boolean }): Promise<readonly Broker[]> {
    const ids = await this.#registeredIds();
    if (ids.length === 0 && mayBeNone) return [];
    let failure: unknown = noneRegistered();
    const brokers = await inParallel(ids, async (id) => {
      const path = `${BROKER_IDS_PATH}/${id}`;
      const node = await this.#session.read(path);
      if (node === null) return null;
      const broker = this.#usable(path, () => decodeBroker(Number(id), node.data, path, this.#protocol));
      if (!ConnectorError.is(broker)) return broker;
      failure = broker;
      return null;
    });
    const usable = brokers.filter((broker) => broker !== null);
    if (usable.length === 0) throw failure;
    return usable;
  }

  clusterId(): Promise<string | null> {
    return clusterIdAt(this.#session, CLUSTER_ID_PATH);
  }

  /** Whether a KRaft controller has begun to take over the cluster. Sets a watch for changes. */
  async isMovingToKraft(): Promise<boolean> {
    const node = await this.#session.read(KRAFT_MOVE_PATH, { watch: true });
    // Without a chroot, another application may have a node of that name.
    return node?.data.includes('kraft_controller_id') === true;
  }

  /** The id of the transaction that created the parent of all topics. It differs in a copy of ZooKeeper's data. */
  async topicsCreatedBy(): Promise<bigint | null> {
    return (await this.#session.exists(BROKER_TOPICS_PATH))?.createdBy ?? null;
  }

  /** The names of all topics. Sets a watch for changes. */
  async topics(): Promise<readonly string[]> {
    return (await this.#session.children(BROKER_TOPICS_PATH, { watch: true })) ?? [];
  }

  /** Null before Kafka 2.8, or if the topic does not exist. */
  async topicId(topic: string): Promise<string | null> {
    const node = await this.#session.read(topicPath(topic));
    return node === null ? null : decodeId(node.data, 'topic_id');
  }

  /**
   * The topics that exist, with their partitions, ascending. Sets a watch for changes. If a node is invalid, this is
   * logged, and it has null instead of partitions.
   */
  async partitionsOf(
    topics: Iterable<string>,
  ): Promise<(TopicNode & { readonly partitions: readonly number[] | null })[]> {
    const found = await inParallel(topics, async (name) => {
      const path = topicPath(name);
      const node = await this.#session.read(path, { watch: true });
      if (node === null) return null;
      const partitions = this.#usable(path, () => decodeTopicPartitions(node.data, path));
      return {
        name,
        createdBy: node.createdBy,
        partitions: ConnectorError.is(partitions) ? null : partitions,
      };
    });
    return found.filter((topic) => topic !== null);
  }

  /** The ids of the transactions that created the partitions, by {@link keyOf}; null for one that has never had a leader. */
  async partitionsCreatedBy(
    partitions: readonly TopicPartition[],
  ): Promise<ReadonlyMap<string, bigint | null>> {
    const entries = await inParallel(partitions, async (at) => {
      const node = await this.#session.exists(partitionPath(at.topic, at.partition));
      return [keyOf(at), node?.createdBy ?? null] as const;
    });
    return new Map(entries);
  }

  async existingTopics(topics: Iterable<string>): Promise<(TopicNode & ExistingTopic)[]> {
    const found = await inParallel(topics, async (name) => {
      // In this order, a deletion that ends between the two reads cannot look like a lasting topic.
      const [deletion, node] = await Promise.all([
        this.#session.exists(deletedTopicPath(name)),
        this.#session.exists(topicPath(name)),
      ]);
      if (node === null) return null;
      return {
        name,
        createdBy: node.createdBy,
        state: deletion === null ? 'lasting' : 'to be deleted',
      } as const;
    });
    return found.filter((topic) => topic !== null);
  }

  /**
   * The decoded value of a node, or the error if only a person can correct it. It is read again and again, so each error
   * is logged only once.
   */
  #usable<T>(path: string, decode: () => T): T | ConnectorError {
    try {
      const value = decode();
      this.#unusable.delete(path);
      return value;
    } catch (error) {
      if (!ConnectorError.is(error)) throw error;
      if (this.#unusable.get(path) !== error.message) {
        this.#logger.warn(`${error.message}. It is ignored until this is corrected`, { error });
      }
      this.#unusable.set(path, error.message);
      return error;
    }
  }

  async #registeredIds(): Promise<readonly string[]> {
    return (await this.#session.children(BROKER_IDS_PATH)) ?? [];
  }
}

/** Null if there is none, as before Kafka 0.10.1, or if this client may not read it. */
export async function clusterIdAt(session: ZookeeperSession, path: string): Promise<string | null> {
  const node = await session.read(path).catch(nullIfDenied);
  return node === null ? null : decodeId(node.data, 'id');
}

/** For nodes that a client can do without. */
export function nullIfDenied(error: unknown): null {
  if (ConnectorError.is(error) && error.code === 'NO_AUTH') return null;
  throw error;
}

function noneRegistered(): ConnectorError {
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `no broker is registered in ${BROKER_IDS_PATH}: all brokers are down, zookeeper.connect has the wrong chroot, or the brokers ` +
      'have migrated to KRaft; then set bootstrap.servers',
    { path: BROKER_IDS_PATH },
  );
}
