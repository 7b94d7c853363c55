import type { BrokerAddress } from '../../../support/cluster/clusterFiles';
import { KraftCluster } from '../../../support/cluster/KraftCluster';
import { RealCluster } from '../../../support/cluster/RealCluster';
import { whatTopicLacks } from '../../../support/cluster/topics';
import { BrokerConnection } from '../../../support/produce/BrokerConnection';
import { ByteWriter } from '../../../support/produce/bytes';
import { Producer } from '../../../support/produce/Producer';
import { metadataRequest, type PartitionMetadata, type Request } from '../../../support/produce/requests';
import { WAIT_LIMIT_MS, waitFor } from '../../../support/waitFor';
import { BROKERS, type Schedule } from '../plan/Schedule';
import { consumerProtocolTimes, OFFSETS_TOPIC_SIZE, type Servers } from '../play/World';

/** The release of the real KRaft brokers. It differs from 4.0.0, which the embedded cluster imitates. */
const RELEASE = '4.4.0';
/** The Kafka release whose bundled ZooKeeper server is used. It is the last release that includes ZooKeeper. */
const ZOOKEEPER_OF = '3.9.1';
const [ELECT_LEADERS, ALTER_PARTITION_REASSIGNMENTS] = [43, 45];
const WAIT = { timeoutMs: 90_000, intervalMs: 300 };

/** Starts real brokers in KRaft mode, and a ZooKeeper that only the members use. */
export async function kraftServers({ group, zookeepers }: Schedule): Promise<Servers> {
  const ensemble = await RealCluster.start({ kafka: ZOOKEEPER_OF, zookeepers, brokers: 0 });
  const cluster = await KraftCluster.start({
    kafka: RELEASE,
    brokers: BROKERS.length,
    brokerProperties: { ...OFFSETS_TOPIC_SIZE, ...consumerProtocolTimes(group) },
  }).catch(async (error: unknown) => {
    await ensemble.stop();
    throw error;
  });
  const { brokers } = cluster;
  const producer = new Producer({ brokers, magic: 2 });
  return {
    cluster: {
      brokers,
      createTopic: (topic, options) => cluster.createTopic(topic, options),
      addPartitions: (topic, total) => cluster.addPartitions(topic, total),
      stopBroker: (id) => cluster.stopBroker(id),
      startBroker: (id) => cluster.startBroker(id),
      zookeeperConnect: ensemble.zookeeperConnect,
      zookeeperServers: ensemble.zookeeperServers,
      stopZookeeper: (server) => ensemble.stopZookeeper(server),
      startZookeeper: (server) => ensemble.startZookeeper(server),
      expireSession: (id) => ensemble.expireSession(id),
    },
    async untilRecovered() {
      const description = 'all replicas to be in sync';
      await waitFor(() => isHealthy(brokers), { ...WAIT, description, details: () => cluster.log });
    },
    moveLeaders: (topic) => moveLeaders(brokers, topic),
    produce: (topic, partition, messages, gzip) => producer.send(topic, partition, messages, { gzip }),
    async stop() {
      producer.close();
      await Promise.all([cluster.stop(), ensemble.stop()]);
    },
  };
}

/**
 * Throws unless every partition has all its replicas in sync. While a replica lags, another fault could make the
 * brokers themselves lose messages.
 */
async function isHealthy(brokers: readonly BrokerAddress[]): Promise<true> {
  for (const { topic, partitions } of (await ask(brokers, metadataRequest([]))).topics) {
    const behind = partitions.find(({ isr }) => isr.length < BROKERS.length);
    const lack = behind ? JSON.stringify(behind) : await whatTopicLacks(brokers, topic, partitions.length, 1);
    if (lack !== null) throw new Error(`topic ${topic}: ${lack}`);
  }
  return true;
}

/** Moves the leaders as Kafka's tools do: puts another replica first, and then elects the preferred leaders. */
async function moveLeaders(brokers: readonly BrokerAddress[], topic: string): Promise<void> {
  const partitionsOfTopic = async (): Promise<PartitionMetadata[]> =>
    (await ask(brokers, metadataRequest([]))).topics.find((one) => one.topic === topic)?.partitions ?? [];
  const before = await partitionsOfTopic();
  const reassignment = new ByteWriter().noTags().int32(WAIT_LIMIT_MS);
  reassignment.compactLength(1).compactString(topic).compactLength(before.length);
  for (const { partition, leader } of before) {
    reassignment.int32(partition).compactLength(BROKERS.length);
    for (const id of [...BROKERS.slice(leader), ...BROKERS.slice(0, leader)]) reassignment.int32(id);
    reassignment.noTags();
  }
  reassignment.noTags().noTags();
  const election = new ByteWriter().int32(1).string(topic);
  election.array(before, ({ partition }) => election.int32(partition)).int32(WAIT_LIMIT_MS);

  const haveMoved = async (): Promise<boolean> => {
    for (const [apiKey, body] of [
      [ALTER_PARTITION_REASSIGNMENTS, reassignment],
      [ELECT_LEADERS, election],
    ] as const)
      await ask(brokers, { apiKey, apiVersion: 0, body: body.toBuffer(), read: () => null });
    const now = await partitionsOfTopic();
    return !now.some(({ partition, leader }) =>
      before.some((one) => one.partition === partition && one.leader === leader),
    );
  };
  await waitFor(haveMoved, { ...WAIT, description: `new leaders of ${topic}` });
}

async function ask<T>([broker]: readonly BrokerAddress[], request: Request<T>): Promise<T> {
  if (broker === undefined) throw new Error('The cluster has no broker');
  const connection = new BrokerConnection(broker, { timeoutMs: WAIT_LIMIT_MS });
  try {
    return await connection.ask(request);
  } finally {
    connection.close();
  }
}
