import { usesZookeeper } from './kafkaJars';
import { KraftCluster, type KraftClusterOptions } from './KraftCluster';
import { RealCluster } from './RealCluster';
import type { TestCluster } from './TestCluster';

/** What clusters with and without ZooKeeper have in common. */
export type Brokers = Pick<TestCluster, 'kafka' | 'brokers' | 'createTopic' | 'addPartitions' | 'stop'>;

/** Real brokers of any release, with ZooKeeper if the release supports it. */
export function startRealBrokers(options: KraftClusterOptions): Promise<Brokers> {
  return usesZookeeper(options.kafka) ? RealCluster.start(options) : KraftCluster.start(options);
}
