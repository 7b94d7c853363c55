import { BrokerConnection } from '../produce/BrokerConnection';
import { listOffsetsRequest, metadataRequest } from '../produce/requests';
import type { BrokerAddress } from './clusterFiles';
import type { ZookeeperAdmin } from './ZookeeperAdmin';

const ASK_LIMIT_MS = 3000;

/** The content of /brokers/topics/TOPIC. Later Kafka releases add fields, which an update of the node must keep. */
interface TopicNode {
  readonly partitions: Record<string, number[]>;
}

/**
 * Returns a replica assignment: for each partition, the ids of the brokers that hold it. Broker (p % brokers) + 1 leads
 * partition p, and the next brokers in id order are its followers. Unlike Kafka, which starts at a random broker, this
 * function always starts at broker 1, so that specs know each partition's leader.
 */
export function roundRobin(partitions: number, brokers: number, replicas = 1): number[][] {
  return Array.from({ length: partitions }, (_, partition) =>
    Array.from({ length: replicas }, (_, replica) => ((partition + replica) % brokers) + 1),
  );
}

/** Creates a topic as Kafka's own tools did before 2.2, by writing the znodes that the controller watches. */
export async function writeTopic(
  zookeeper: ZookeeperAdmin,
  topic: string,
  assignment: readonly number[][],
  config: Readonly<Record<string, string>>,
): Promise<void> {
  await zookeeper
    .create(`/config/topics/${topic}`, JSON.stringify({ version: 1, config }))
    .catch((error: unknown) => {
      // The config node may be left over from a deleted topic of the same name.
      if (!(error instanceof Error) || error.name !== 'NODE_EXISTS') throw error;
      return zookeeper.set(`/config/topics/${topic}`, JSON.stringify({ version: 1, config }));
    });
  const partitions = Object.fromEntries(assignment.map((replicas, partition) => [partition, replicas]));
  await zookeeper.create(`/brokers/topics/${topic}`, JSON.stringify({ version: 1, partitions }));
}

/**
 * Adds partitions to the topic's assignment in ZooKeeper, and returns `total`. Existing partitions keep their replicas.
 */
export async function writeMorePartitions(
  zookeeper: ZookeeperAdmin,
  topic: string,
  total: number,
  brokers: number,
): Promise<number> {
  const path = `/brokers/topics/${topic}`;
  const node = await zookeeper.get(path);
  if (node?.data == null) throw new Error(`Topic ${topic} does not exist`);
  const stored = JSON.parse(node.data.toString('utf8')) as TopicNode;
  const before = Object.keys(stored.partitions).length;
  if (total <= before)
    throw new Error(`Topic ${topic} already has ${before} partitions, but ${total} were requested`);
  const wanted = roundRobin(total, brokers, stored.partitions['0']?.length);
  const added = Object.fromEntries(Object.entries(wanted).slice(before));
  const partitions = { ...stored.partitions, ...added };
  await zookeeper.set(path, JSON.stringify({ ...stored, partitions }), node.version);
  return total;
}

/**
 * Returns the reason why a topic is not yet ready for reading and writing, or null if it is ready. It is ready when
 * every broker knows the leader of every partition, and every leader responds. The check requests the metadata of all
 * topics, because a request that names a topic could make the broker auto-create it.
 */
export async function whatTopicLacks(
  brokers: readonly BrokerAddress[],
  topic: string,
  partitions: number,
  listOffsetsVersion: 0 | 1 = 0,
): Promise<string | null> {
  const lacks = await Promise.all(
    brokers.map((broker) => whatBrokerLacks(broker, topic, partitions, listOffsetsVersion)),
  );
  return lacks.find((lack) => lack !== null) ?? null;
}

async function whatBrokerLacks(
  broker: BrokerAddress,
  topic: string,
  partitions: number,
  listOffsetsVersion: 0 | 1,
): Promise<string | null> {
  return withConnection(broker, async (connection) => {
    const { topics } = await connection.ask(metadataRequest([]));
    const known = topics.find((entry) => entry.topic === topic)?.partitions ?? [];
    const led = known.filter(({ errorCode, leader }) => errorCode === 0 && leader >= 0);
    if (led.length < partitions) return `broker ${broker.id} knows ${led.length} of ${partitions} leaders`;
    const own = led.filter(({ leader }) => leader === broker.id).map(({ partition }) => partition);
    const offsets = await connection.ask(listOffsetsRequest(topic, own, -1, listOffsetsVersion));
    const failed = offsets.find(({ errorCode }) => errorCode !== 0);
    if (failed === undefined) return null;
    return `broker ${broker.id} responds for partition ${failed.partition} with error ${failed.errorCode}`;
  });
}

export async function isTopicUnknown(broker: BrokerAddress, topic: string): Promise<boolean> {
  return withConnection(broker, async (connection) => {
    const { topics } = await connection.ask(metadataRequest([]));
    return !topics.some((entry) => entry.topic === topic);
  });
}

async function withConnection<T>(
  broker: BrokerAddress,
  work: (connection: BrokerConnection) => Promise<T>,
): Promise<T> {
  const connection = new BrokerConnection(broker, { timeoutMs: ASK_LIMIT_MS });
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}
