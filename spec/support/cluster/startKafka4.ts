import { EmbeddedCluster } from '../../../lib/testing';
import { BROKER_SIZES, type BrokerAddress } from './clusterFiles';
import { KraftCluster, type KraftClusterOptions } from './KraftCluster';
import { clusterKind } from './startCluster';
import type { BrokerProperties, TopicOptions } from './TestCluster';

/** The releases that `startKafka4` can start. The embedded cluster imitates the first. */
export const KAFKA_4: readonly string[] = clusterKind() === 'real' ? ['4.0.0', '4.4.0'] : ['4.0.0'];

/** What real and embedded clusters without ZooKeeper have in common. Await each result. */
export interface Kafka4Cluster extends AsyncDisposable {
  readonly kafka: string;
  readonly brokers: readonly BrokerAddress[];
  createTopic(topic: string, options?: TopicOptions): unknown;
  addPartitions(topic: string, total: number): unknown;
  deleteTopic(topic: string): unknown;
  stopBroker(id: number): Promise<void>;
  startBroker(id: number): Promise<void>;
  stop(): Promise<void>;
}

/** Like `startCluster`, for the releases without ZooKeeper. */
export async function startKafka4(options: KraftClusterOptions): Promise<Kafka4Cluster> {
  if (clusterKind() === 'real') return KraftCluster.start(options);
  const { kafka, brokers = 1, brokerProperties = {} } = options;
  // Embedded brokers ask again at each restart, real ones only once.
  const given: BrokerProperties[] = [];
  const cluster = await EmbeddedCluster.start({
    kafka: '4',
    brokers,
    brokerProperties: async (broker) => ({
      ...BROKER_SIZES,
      ...(typeof brokerProperties === 'function'
        ? (given[broker.id] ??= await brokerProperties(broker))
        : brokerProperties),
    }),
  });
  return Object.assign(cluster, { kafka });
}
