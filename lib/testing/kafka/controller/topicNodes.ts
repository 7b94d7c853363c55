import type { Leadership } from '../cluster/Partition';
import { type Generation, isSince } from '../protocol/Generation';

/** The contents of a topic's /brokers/topics/<topic> znode. */
export interface TopicNode {
  /** The replica broker ids for each partition. */
  readonly assignment: readonly (readonly number[])[];
  /** The topic id in base64url, or null if the znode was written by Kafka before 2.8 or by an older tool. */
  readonly topicId: string | null;
}

/**
 * Parses a topic's znode. Returns null if the data does not describe a topic. If the partition numbers have a gap, the
 * partitions after the gap are ignored.
 */
export function readTopicNode(data: Buffer): TopicNode | null {
  const node = readObject(data);
  const partitions = asObject(node?.['partitions']);
  if (node === null || partitions === null) return null;
  const assignment: number[][] = [];
  for (let replicas = partitions['0']; Array.isArray(replicas); replicas = partitions[assignment.length]) {
    assignment.push(replicas.map(Number));
  }
  const topicId = node['topic_id'];
  return {
    assignment,
    topicId: typeof topicId === 'string' ? topicId : null,
  };
}

/** Returns the JSON for a topic's znode, with the fields in the order in which the Kafka release writes them. */
export function writeTopicNode(generation: Generation, { assignment, topicId }: TopicNode): string {
  const partitions = Object.fromEntries(assignment.entries());
  if (!isSince(generation, '3.9') || topicId === null) return JSON.stringify({ version: 1, partitions });
  return JSON.stringify({
    partitions,
    topic_id: topicId,
    adding_replicas: {},
    removing_replicas: {},
    version: 3,
  });
}

/** Parses the /brokers/topics/<topic>/partitions/<partition>/state znode. Returns null for invalid data. */
export function readStateNode(data: Buffer): Leadership | null {
  const node = readObject(data);
  if (node === null || !Array.isArray(node['isr'])) return null;
  const [leader, leaderEpoch] = [Number(node['leader']), Number(node['leader_epoch'])];
  return { leader, leaderEpoch, isr: node['isr'].map(Number) };
}

export function writeStateNode(controllerEpoch: number, { leader, leaderEpoch, isr }: Leadership): string {
  return JSON.stringify({
    controller_epoch: controllerEpoch,
    leader,
    version: 1,
    leader_epoch: leaderEpoch,
    isr,
  });
}

/** Parses the /config/topics/<topic> znode. Returns an empty map for missing or invalid data. */
export function readConfigNode(data: Buffer | undefined): ReadonlyMap<string, string> {
  const config = asObject(data === undefined ? null : readObject(data)?.['config']);
  return new Map(Object.entries(config ?? {}).map(([name, value]) => [name, String(value)]));
}

export function writeConfigNode(config: Readonly<Record<string, string>>): string {
  return JSON.stringify({ version: 1, config });
}

/** Parses the list of partitions in the /admin/preferred_replica_election znode. */
export function readPartitionList(data: Buffer): readonly { topic: string; partition: number }[] {
  const list = readObject(data)?.['partitions'];
  if (!Array.isArray(list)) return [];
  return list.map((one: unknown) => {
    const named = asObject(one);
    return { topic: String(named?.['topic']), partition: Number(named?.['partition']) };
  });
}

/** Parses JSON. Returns null if the data is not a JSON object. */
export function readObject(data: Buffer): Readonly<Record<string, unknown>> | null {
  try {
    return asObject(JSON.parse(data.toString('utf8')));
  } catch {
    return null;
  }
}

function asObject(value: unknown): Readonly<Record<string, unknown>> | null {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : null;
}
