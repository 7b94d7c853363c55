import { areBrokerProperties, validateOptions, zookeeperTimes } from './clusterArguments';
import type { Generation } from './kafka/protocol/Generation';
import { ArgumentProblems } from './util/ArgumentProblems';

/** Address of a broker or a ZooKeeper server. The host is always 127.0.0.1. */
export interface EmbeddedServerAddress {
  /** The IP address on which the server listens, which is always 127.0.0.1. */
  readonly host: string;
  /** The TCP port on which the server listens. */
  readonly port: number;
}

/** Address of a broker. */
export interface EmbeddedBrokerAddress extends EmbeddedServerAddress {
  /** The broker's broker.id. Ids start at 1. */
  readonly id: number;
}

/**
 * Broker settings, named as in server.properties. A name that embedded brokers do not know causes an error, and some
 * known ones, such as log.retention.hours, have no effect.
 *
 * For Kafka 4's group protocol, the brokers know the settings for its session timeout and heartbeat interval,
 * group.consumer.assignors, group.consumer.max.size, group.consumer.migration.policy and
 * group.coordinator.rebalance.protocols.
 */
export type EmbeddedBrokerProperties = Readonly<Record<string, string>>;

/** Options of `EmbeddedCluster.start`. */
export interface EmbeddedClusterOptions {
  /**
   * The Kafka release whose protocol, znodes and message format the brokers imitate: 0.8.2.2, 0.9.0.1, 0.10.2.2, 1.1.1,
   * 3.9.1 or 4.0.0. Default '3.9'.
   *
   * The ZooKeeper servers imitate 3.4.6, or 3.8.4 with Kafka 3.9 and later. Kafka 4 brokers do not register in
   * ZooKeeper. With '4', a consumer that joins its group through ZooKeeper therefore needs bootstrap.servers to find
   * the brokers. Like real Kafka 4 brokers, they accept only message format 2, and refuse a timestamp that is more than
   * an hour in the future, unless you raise log.message.timestamp.after.max.ms.
   *
   * With group.protocol=consumer, they differ from Kafka 4.4.0: they refuse every commit with an outdated member epoch,
   * can compute a group's assignment more than once a second, and let classic members join despite
   * group.consumer.migration.policy=disabled.
   */
  readonly kafka?: Generation | undefined;
  /** Number of brokers. Their ids start at 1. With 0, the cluster consists of ZooKeeper only. Default 1. */
  readonly brokers?: number | undefined;
  /** Number of ZooKeeper servers. Clients are served while a majority of the servers is running. Default 1. */
  readonly zookeepers?: number | undefined;
  /** The ZooKeeper path under which the brokers keep their znodes, such as "/kafka". Default '', which is the root. */
  readonly chroot?: string | undefined;
  /** Topics to create when the cluster starts, by name. Each value is a partition count or an object with options. */
  readonly topics?: Readonly<Record<string, number | EmbeddedTopicOptions>> | undefined;
  /**
   * Properties for all brokers, or a function that is called whenever a broker starts and returns its properties. The
   * defaults are those of the Kafka release, except for group.initial.rebalance.delay.ms, which is 0.
   *
   * Only advertised.*, broker.rack and max.incremental.fetch.session.cache.slots can differ between brokers. For all
   * other properties, the values of broker 1 apply to the whole cluster.
   */
  readonly brokerProperties?:
    | EmbeddedBrokerProperties
    | ((broker: EmbeddedBrokerAddress) => EmbeddedBrokerProperties | Promise<EmbeddedBrokerProperties>)
    | undefined;
  /** ZooKeeper's time settings, named as in zoo.cfg. All values are in milliseconds. */
  readonly zookeeperProperties?: EmbeddedZookeeperProperties | undefined;
  /**
   * Seed for random values such as delays and member ids. The same seed produces the same values, except for the
   * cluster id and topic ids, which are always unique. Default 1.
   */
  readonly seed?: number | undefined;
}

/** ZooKeeper's time settings, in milliseconds. */
export interface EmbeddedZookeeperProperties {
  /**
   * The length of a tick. Session expiry times are rounded up to a multiple of this value. The default is 100 rather
   * than ZooKeeper's 3000, so that tests do not wait long for a session to expire.
   */
  readonly tickTime?: number | string | undefined;
  /** The shortest session timeout that a client can negotiate. Default: twice `tickTime`. */
  readonly minSessionTimeout?: number | string | undefined;
  /**
   * The longest session timeout that a client can negotiate. Default: 40000, or `minSessionTimeout` if that is longer.
   * Real ZooKeeper uses 20 * `tickTime`.
   */
  readonly maxSessionTimeout?: number | string | undefined;
}

/** Options for a new topic. */
export interface EmbeddedTopicOptions {
  /** Number of partitions, at most 10,000. Default 1. */
  readonly partitions?: number | undefined;
  /** Number of replicas of each partition (the replication factor). Default 1. */
  readonly replicas?: number | undefined;
  /**
   * For each partition, the ids of the brokers that have a replica, with the preferred leader first. By default,
   * partition p is led by broker (p % brokers) + 1.
   */
  readonly assignment?: readonly (readonly number[])[] | undefined;
  /** Topic-level settings, such as `{ 'max.message.bytes': '2000' }`. Kafka stores them under /config/topics. */
  readonly config?: Readonly<Record<string, string>> | undefined;
}

/** Cluster options that have been validated and have their defaults filled in. */
export interface ResolvedClusterOptions {
  readonly kafka: Generation;
  readonly brokers: number;
  readonly zookeepers: number;
  readonly chroot: string;
  readonly topics: Readonly<Record<string, EmbeddedTopicOptions>>;
  readonly brokerProperties: (broker: EmbeddedBrokerAddress) => Promise<EmbeddedBrokerProperties>;
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly seed: number;
}

/**
 * Validates the options and fills in the defaults.
 * @throws TypeError that lists every invalid option and its valid values
 */
export function resolveClusterOptions(options: EmbeddedClusterOptions): ResolvedClusterOptions {
  validateOptions(options);
  const { kafka = '3.9', brokers = 1, zookeepers = 1, chroot = '', topics = {}, seed = 1 } = options;
  return {
    kafka,
    brokers,
    zookeepers,
    seed,
    ...zookeeperTimes(options.zookeeperProperties),
    chroot: chroot === '/' ? '' : chroot,
    topics: Object.fromEntries(
      Object.entries(topics).map(([name, topic]) => [
        name,
        typeof topic === 'number' ? { partitions: topic } : { ...topic },
      ]),
    ),
    brokerProperties: (broker) => propertiesOf(options.brokerProperties ?? {}, broker),
  };
}

async function propertiesOf(
  given: NonNullable<EmbeddedClusterOptions['brokerProperties']>,
  broker: EmbeddedBrokerAddress,
): Promise<EmbeddedBrokerProperties> {
  if (typeof given !== 'function') return given;
  const properties: unknown = await given(broker);
  const problems = new ArgumentProblems('EmbeddedCluster.start');
  if (areBrokerProperties(problems, `brokerProperties of broker ${broker.id}`, properties)) return properties;
  throw problems.asError();
}
