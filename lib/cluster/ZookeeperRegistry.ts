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

/**
 * A topic that is known or assumed to exist. Metadata requests should name only such topics, because old brokers would
 * auto-create a missing topic.
 */
export interface ExistingTopic {
  readonly name: string;
  /**
   * What ZooKeeper says about the topic.
   *
   * - `lasting`: the topic has a znode, and is not marked for deletion.
   * - `to be deleted`: the topic is marked for deletion. It continues to exist if `delete.topic.enable` is off.
   * - `assumed`: ZooKeeper was not asked, so the topic is only assumed to exist.
   */
  readonly state: 'lasting' | 'to be deleted' | 'assumed';
}

/** The znode of a topic. */
export interface TopicNode {
  readonly name: string;
  /** The zxid of the transaction that created the znode. */
  readonly createdBy: bigint;
  /** The topic id in the znode. Null before Kafka 2.8, and undefined if the znode's data was not read. */
  readonly id?: string | null;
}

/** Reads the brokers and topics that Kafka has registered in ZooKeeper. An instance belongs to one session. */
export class ZookeeperRegistry {
  readonly #session: ZookeeperSession;
  readonly #protocol: SecurityProtocol;
  readonly #logger: Logger;
  /** The error message that was last logged for each invalid znode, by path. */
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
   * Returns the brokers that are registered in ZooKeeper. A registration is logged and skipped if it is malformed, or
   * has no listener for our `security.protocol`. The method does not fail for that, because the remaining brokers may
   * be all that this client needs.
   *
   * @throws ConnectorError BROKER_UNREACHABLE if no broker is registered and `mayBeNone` is false, or BROKER_ERROR if
   *   all registrations are skipped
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

  /** Returns true if a KRaft controller has begun to take over the cluster. Sets a watch for changes. */
  async isMovingToKraft(): Promise<boolean> {
    const node = await this.#session.read(KRAFT_MOVE_PATH, { watch: true });
    // Check the content too, because without a chroot, another application may have a znode with the same path.
    return node?.data.includes('kraft_controller_id') === true;
  }

  /**
   * Returns the zxid that created `/brokers/topics`, or null if that znode is missing. The zxid changes when
   * ZooKeeper's data is copied to another ensemble.
   */
  async topicsCreatedBy(): Promise<bigint | null> {
    return (await this.#session.exists(BROKER_TOPICS_PATH))?.createdBy ?? null;
  }

  /** Returns the names of all topics. Sets a watch for changes. */
  async topics(): Promise<readonly string[]> {
    return (await this.#session.children(BROKER_TOPICS_PATH, { watch: true })) ?? [];
  }

  /** Returns the topic id, or null if the topic does not exist or has no id (before Kafka 2.8). */
  async topicId(topic: string): Promise<string | null> {
    const node = await this.#session.read(topicPath(topic));
    return node === null ? null : decodeId(node.data, 'topic_id');
  }

  /**
   * Returns the given topics that exist, each with its partition ids in ascending order. Sets a watch for changes. If a
   * topic's znode is invalid, the problem is logged and `partitions` is null.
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
        id: decodeId(node.data, 'topic_id'),
        partitions: ConnectorError.is(partitions) ? null : partitions,
      };
    });
    return found.filter((topic) => topic !== null);
  }

  /**
   * Returns the zxid that created each partition's znode, by {@link keyOf}. The value is null for a partition that has
   * never had a leader, and so has no znode.
   */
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
      // Send the read of the deletion marker first. In the opposite order, we could find the topic's znode, Kafka could
      // then delete both znodes, and we would find no marker. The deleted topic would be reported as `lasting`.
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
   * Runs `decode`, and returns its result or the ConnectorError that it throws. An invalid znode stays invalid until an
   * operator corrects it, and is read repeatedly, so each error is logged only once.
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

/**
 * Reads a cluster id from a znode. Returns null if there is none (before Kafka 0.10.1), or if read access is denied.
 */
export async function clusterIdAt(session: ZookeeperSession, path: string): Promise<string | null> {
  const node = await session.read(path).catch(nullIfDenied);
  return node === null ? null : decodeId(node.data, 'id');
}

/** Turns a NO_AUTH error into null, and rethrows all other errors. Use it when reading optional znodes. */
export function nullIfDenied(error: unknown): null {
  if (ConnectorError.is(error) && error.code === 'NO_AUTH') return null;
  throw error;
}

function noneRegistered(): ConnectorError {
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `no broker is registered in ${BROKER_IDS_PATH}: all brokers are down, zookeeper.connect has the wrong chroot, or the brokers ` +
      'have migrated to KRaft. Only in the last case, set bootstrap.servers',
    { path: BROKER_IDS_PATH },
  );
}
