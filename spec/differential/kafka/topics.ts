import {
  isTopicUnknown,
  roundRobin,
  whatTopicLacks,
  writeMorePartitions,
  writeTopic,
} from '../../support/cluster/topics';
import { waitFor } from '../../support/waitFor';
import { textOf, type Fields } from './definitions/messageDefinition';
import { readJson } from './readJson';
import type { Stage } from './Stage';

const LIMIT_MS = 15_000;
/** Kafka 4 supports this version of all requests that change topics. */
const ADMIN_VERSION = 3;
const NO_ID = '0'.repeat(32);

export interface NewTopic {
  /** Broker ids per partition, with the leader first; default: one partition on broker 1. */
  readonly assignment?: readonly number[][];
  readonly config?: Readonly<Record<string, string>>;
}

/** Creates a topic, and returns its id when all brokers know all partitions. */
export async function createTopic(
  stage: Stage,
  topic: string,
  { assignment = [[1]], config = {} }: NewTopic = {},
): Promise<string> {
  const { zookeeper, side } = stage;
  if (zookeeper !== null) await writeTopic(zookeeper, topic, assignment, config);
  else if (side.controls !== undefined) side.controls.createTopic(topic, { assignment, config });
  else {
    const assignments = assignment.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    const configs = Object.entries(config).map(([name, value]) => ({ name, value }));
    const topics = [{ name: topic, numPartitions: -1, replicationFactor: -1, assignments, configs }];
    await administer(stage, 'CreateTopics', { topics });
  }
  await topicReady(stage, topic, assignment.length);
  return learnTopicId(stage, topic);
}

/** Adds one partition to a topic with replicas on all brokers, and waits until all brokers know it. */
export async function addPartition(stage: Stage, topic: string, total: number): Promise<void> {
  const { zookeeper, side } = stage;
  const brokers = side.brokers.length;
  if (zookeeper !== null) await writeMorePartitions(zookeeper, topic, total, brokers);
  else if (side.controls !== undefined) side.controls.addPartitions(topic, total);
  else {
    const assignments = [{ brokerIds: roundRobin(total, brokers, brokers).at(-1) ?? [] }];
    await administer(stage, 'CreatePartitions', { topics: [{ name: topic, count: total, assignments }] });
  }
  await topicReady(stage, topic, total);
}

export async function topicReady(stage: Stage, topic: string, partitions: number): Promise<void> {
  const version = stage.versions('ListOffsets').includes(0) ? 0 : 1;
  await waitFor(async () => (await whatTopicLacks(stage.side.brokers, topic, partitions, version)) === null, {
    timeoutMs: LIMIT_MS,
    description: `topic ${topic}`,
  });
}

export async function deleteTopic(stage: Stage, topic: string): Promise<void> {
  const { zookeeper, side } = stage;
  if (zookeeper !== null) await zookeeper.create(`/admin/delete_topics/${topic}`);
  else if (side.controls !== undefined) side.controls.deleteTopic(topic);
  else await administer(stage, 'DeleteTopics', { topicNames: [topic] });
  await waitFor(
    async () => {
      if (await zookeeper?.exists(`/admin/delete_topics/${topic}`)) return false;
      const unknown = await Promise.all(side.brokers.map((broker) => isTopicUnknown(broker, topic)));
      return unknown.every(Boolean);
    },
    { timeoutMs: LIMIT_MS, description: `the deletion of topic ${topic}` },
  );
}

/** Waits until this broker leads partition 0, knows that, and has no other in-sync replica. */
export async function untilSoleLeader(stage: Stage, topic: string, broker: number): Promise<void> {
  await waitFor(
    async () => {
      const [partition] = ((await metadataOf(stage, topic, broker))['partitions'] ?? []) as readonly Fields[];
      const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      const found = await stage.look(broker, 'ListOffsets', stage.newest('ListOffsets'), {
        replicaId: -1,
        topics,
      });
      const [listed] = found['topics'] as readonly [Fields];
      const [offset] = listed['partitions'] as readonly Fields[];
      return (
        offset?.['errorCode'] === 0 &&
        partition?.['leaderId'] === broker &&
        (partition['isrNodes'] as readonly unknown[]).length === 1
      );
    },
    { timeoutMs: LIMIT_MS, description: `broker ${broker} to lead ${topic} alone` },
  );
}

/** Returns the topic's id in hex, and gives it a name. Returns zeros before 2.8, where topics have no id. */
export async function learnTopicId(stage: Stage, topic: string): Promise<string> {
  const id = await topicIdOf(stage, topic);
  if (id === null) return NO_ID;
  stage.names.add(`topic id of ${topic}`, id);
  stage.names.add(`topic id of ${topic}`, id.toString('base64url'));
  return id.toString('hex');
}

/** The leader of each partition: as in ZooKeeper if the brokers use it, otherwise as broker 1 knows it. */
export async function leadersOf(stage: Stage, topic: string): Promise<ReadonlyMap<number, number>> {
  if (stage.zookeeper === null) {
    const partitions = (await metadataOf(stage, topic))['partitions'] as readonly Fields[];
    return new Map(
      partitions.map(({ partitionIndex, leaderId }) => [Number(partitionIndex), Number(leaderId)]),
    );
  }
  const path = `/brokers/topics/${topic}/partitions`;
  const leaders = new Map<number, number>();
  for (const partition of await stage.zookeeper.children(path)) {
    const { leader } = await readJson(stage.zookeeper, `${path}/${partition}/state`);
    leaders.set(Number(partition), Number(leader));
  }
  return leaders;
}

async function topicIdOf(stage: Stage, topic: string): Promise<Buffer | null> {
  if (stage.zookeeper === null)
    return Buffer.from(textOf((await metadataOf(stage, topic))['topicId']), 'hex');
  const { topic_id: id } = await readJson(stage.zookeeper, `/brokers/topics/${topic}`);
  return typeof id === 'string' ? Buffer.from(id, 'base64url') : null;
}

async function metadataOf(stage: Stage, name: string, broker = 1): Promise<Fields> {
  const { topics } = await stage.look(broker, 'Metadata', stage.newest('Metadata'), { topics: [{ name }] });
  return (topics as readonly Fields[])[0] ?? {};
}

async function administer(stage: Stage, api: string, fields: Fields): Promise<void> {
  const { topics, results, responses } = await stage.look(1, api, ADMIN_VERSION, {
    ...fields,
    timeoutMs: LIMIT_MS,
  });
  const [result] = (topics ?? results ?? responses) as readonly Fields[];
  if (result?.['errorCode'] !== 0) throw new Error(`${api} failed: ${JSON.stringify(result)}`);
}
