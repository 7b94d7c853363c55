import { areBrokerProperties, validateOptions, zookeeperTimes } from './clusterArguments';
import type { Generation } from './kafka/protocol/Generation';
import { ArgumentProblems } from './util/ArgumentProblems';

/** Address of a broker or a ZooKeeper server. The host is always 127.0.0.1. */
export interface EmbeddedServerAddress {
  readonly host: string;
  readonly port: number;
}

/** Address of a broker. */
export interface EmbeddedBrokerAddress extends EmbeddedServerAddress {
  /** broker.id, starting at 1. */
  readonly id: number;
}

/** Lines of server.properties. Names that embedded brokers do not know are refused. */
export type EmbeddedBrokerProperties = Readonly<Record<string, string>>;

/** Options of `EmbeddedCluster.start`. */
export interface EmbeddedClusterOptions {
  /**
   * The Kafka release that the brokers imitate in their protocol, znodes and message format: 0.8.2.2, 0.9.0.1,
   * 0.10.2.2, 1.1.1, 3.9.1 or 4.0.0. ZooKeeper is 3.4.6, or 3.8.4 from Kafka 3.9 on. Brokers of '4' do not use it, so
   * ZooKeeper groups also need bootstrap.servers. Default '3.9'.
   */
  readonly kafka?: Generation;
  /** Number of brokers, with ids from 1. Default 1; with 0 there is only ZooKeeper. */
  readonly brokers?: number;
  /** Number of ZooKeeper servers. Default 1. A majority of them must run. */
  readonly zookeepers?: number;
  /** Where the brokers keep their nodes, such as "/kafka". Default '' for the root. */
  readonly chroot?: string;
  /** Topics to create at the start, with their number of partitions or more options. */
  readonly topics?: Readonly<Record<string, number | EmbeddedTopicOptions>>;
  /**
   * Properties for all brokers, or a function that returns those of each broker when it starts. Defaults are those of
   * the Kafka release, except for group.initial.rebalance.delay.ms, which is 0.
   */
  readonly brokerProperties?:
    | EmbeddedBrokerProperties
    | ((broker: EmbeddedBrokerAddress) => EmbeddedBrokerProperties | Promise<EmbeddedBrokerProperties>);
  /** As in zoo.cfg, in milliseconds. */
  readonly zookeeperProperties?: EmbeddedZookeeperProperties;
  /**
   * Seed of random values such as delays and member ids. Default 1. The same seed gives the same values, but the ids of
   * the cluster and its topics are always unique.
   */
  readonly seed?: number;
}

/** ZooKeeper's time settings, in milliseconds. */
export interface EmbeddedZookeeperProperties {
  /**
   * Sessions expire at whole ticks. Default 100, so that tests do not wait long for an expiry; ZooKeeper's default is
   * 3000.
   */
  readonly tickTime?: number | string;
  /** The shortest session timeout. Default: two ticks. */
  readonly minSessionTimeout?: number | string;
  /** The longest session timeout. Default 40000; in ZooKeeper, twenty ticks. */
  readonly maxSessionTimeout?: number | string;
}

/** Options for a new topic. */
export interface EmbeddedTopicOptions {
  /** Default 1. */
  readonly partitions?: number;
  /** Default 1. */
  readonly replicas?: number;
  /** Broker ids per partition, the preferred leader first. Default: partition p is led by broker (p % brokers) + 1. */
  readonly assignment?: readonly (readonly number[])[];
  /** As in /config/topics, such as `{ 'max.message.bytes': '2000' }`. */
  readonly config?: Readonly<Record<string, string>>;
}

/** Checked options, with their defaults. */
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

/** @throws TypeError with all errors, and the valid values */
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
