import { KraftCluster } from '../../spec/support/cluster/KraftCluster';
import { RealCluster } from '../../spec/support/cluster/RealCluster';
import { javaClasspath } from '../build';
import { TOPIC_KIND } from '../cells';
import { BROKER_FLAGS } from '../surroundings';
import { CONSUMER_KAFKA } from './plan';

/**
 * The brokers use the ZGC garbage collector. The serial collector, which the specs use, pauses a broker every few
 * seconds, and such a pause alone can reach this benchmark's limits for delivery delays.
 */
const jvmFlags = [...BROKER_FLAGS, '-Xms1g', '-Xmx1g', '-XX:-UseSerialGC', '-XX:+UseZGC'];

/** A running cluster, and the classpath for Java clients of the same Kafka release. */
export interface Stage {
  readonly cluster: RealCluster | KraftCluster;
  readonly javaClasspath: string;
}

export async function classicStage(): Promise<Stage> {
  const { kafka } = TOPIC_KIND;
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  return {
    javaClasspath: await javaClasspath(kafka),
    cluster: await RealCluster.start({ kafka, jvmFlags, brokerProperties }),
  };
}

export async function consumerStage(): Promise<Stage> {
  return {
    javaClasspath: await javaClasspath(CONSUMER_KAFKA),
    cluster: await KraftCluster.start({ kafka: CONSUMER_KAFKA, jvmFlags }),
  };
}

export function zookeeperOf(cluster: Stage['cluster']): RealCluster | null {
  return cluster instanceof RealCluster ? cluster : null;
}
