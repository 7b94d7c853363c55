import type { EmbeddedCluster } from '../../../lib/testing';
import type { BrokerAddress } from '../../support/cluster/clusterFiles';
import type { Release } from './releases';

/** One of the two clusters to compare: the real or the embedded one. */
export interface Side {
  /** Includes stopped brokers. Ids start at 1. */
  readonly brokers: readonly BrokerAddress[];
  /** "host:port[,host:port]/chroot"; missing if the brokers use no ZooKeeper. */
  readonly zookeeperConnect?: string;
  /** Only on the embedded side: for its faults, and for its topics if the brokers use no ZooKeeper. */
  readonly controls?: EmbeddedCluster;
  stopBroker(id: number): Promise<void>;
  startBroker(id: number): Promise<void>;
  stop(): Promise<void>;
}

/** With two brokers, a partition that one of them does not lead belongs to the other. */
export const BROKERS = 2;

const BROKER_PROPERTIES: Readonly<Record<string, string>> = {
  'num.partitions': '2',
  'message.max.bytes': '10000',
  'offsets.topic.replication.factor': '1',
  // The specs also compare what remains after a deletion.
  'delete.topic.enable': 'true',
  // Embedded brokers do not wait. Without a delay, the first generations are the same.
  'group.initial.rebalance.delay.ms': '0',
};

/** Settings for all brokers on both sides. */
export function brokerPropertiesOf({
  generation,
  brokerProperties,
}: Release): Readonly<Record<string, string>> {
  // Kafka 4 shuffles the brokers after each round, so with a third partition, chance would decide which groups share a
  // coordinator.
  return {
    ...BROKER_PROPERTIES,
    'offsets.topic.num.partitions': generation === '4' ? '2' : '3',
    ...brokerProperties,
  };
}
