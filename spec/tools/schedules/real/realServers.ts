import { isSince } from '../../../../lib/testing/kafka/protocol/Generation';
import { RealCluster } from '../../../support/cluster/RealCluster';
import { whatTopicLacks } from '../../../support/cluster/topics';
import type { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { Producer } from '../../../support/produce/Producer';
import { waitFor } from '../../../support/waitFor';
import { BROKERS, type Schedule } from '../plan/Schedule';
import { OFFSETS_TOPIC_SIZE, type Servers } from '../play/World';

const RELEASES: Readonly<Record<string, string>> = {
  '0.8': '0.8.2.2',
  '0.10.2': '0.10.2.2',
  '1.1': '1.1.1',
  '3.9': '3.9.1',
};
const WAIT = { timeoutMs: 90_000, intervalMs: 300 };

interface PartitionState {
  readonly partition: number;
  readonly leader: number;
  readonly isr: readonly number[];
}

export async function realServers({ kafka, zookeepers }: Schedule): Promise<Servers> {
  const cluster = await RealCluster.start({
    kafka: RELEASES[kafka] ?? kafka,
    zookeepers,
    brokers: BROKERS.length,
    brokerProperties: OFFSETS_TOPIC_SIZE,
  });
  // Use the newest message format that the brokers support, because seeks to a time and `by_duration` need timestamps.
  const magic = isSince(kafka, '1.1') ? 2 : isSince(kafka, '0.10.2') ? 1 : 0;
  const producer = new Producer({ brokers: cluster.brokers, magic });
  return {
    cluster,
    async untilRecovered() {
      const description = 'all replicas to be in sync';
      await waitFor(() => isHealthy(cluster), { ...WAIT, description, details: () => cluster.log });
    },
    moveLeaders: (topic) => moveLeaders(cluster, topic),
    produce: (topic, partition, messages, gzip) => producer.send(topic, partition, messages, { gzip }),
    stop() {
      producer.close();
      return cluster.stop();
    },
  };
}

/**
 * Throws unless every partition has all its replicas in sync. While a replica lags, another fault could make the
 * brokers themselves lose messages.
 */
async function isHealthy(cluster: RealCluster): Promise<true> {
  await using zookeeper = await cluster.zookeeper();
  for (const topic of await zookeeper.children('/brokers/topics')) {
    const states = await statesOf(zookeeper, topic);
    const behind = states.find(({ isr }) => isr.length < BROKERS.length);
    const lack = behind
      ? JSON.stringify(behind)
      : await whatTopicLacks(cluster.brokers, topic, states.length);
    if (lack !== null) throw new Error(`topic ${topic}: ${lack}`);
  }
  return true;
}

/** Moves the leaders as Kafka's tools do: puts another replica first, and then elects the preferred leaders. */
async function moveLeaders(cluster: RealCluster, topic: string): Promise<void> {
  await using zookeeper = await cluster.zookeeper();
  const partitions = (await statesOf(zookeeper, topic)).map(({ partition, leader }) => ({
    topic,
    partition,
    replicas: [...BROKERS.slice(leader), ...BROKERS.slice(0, leader)],
  }));
  for (const path of ['/admin/reassign_partitions', '/admin/preferred_replica_election']) {
    await zookeeper.create(path, JSON.stringify({ version: 1, partitions }));
    await waitFor(async () => !(await zookeeper.exists(path)), {
      ...WAIT,
      description: `the controller to handle ${path}`,
    });
  }
}

async function statesOf(zookeeper: ZookeeperAdmin, topic: string): Promise<PartitionState[]> {
  const folder = `/brokers/topics/${topic}/partitions`;
  const states = (await zookeeper.children(folder)).map(async (name) => {
    const node = await zookeeper.get(`${folder}/${name}/state`);
    return { ...(JSON.parse(String(node?.data)) as PartitionState), partition: Number(name) };
  });
  return Promise.all(states);
}
