import type { Leadership } from '../cluster/Partition';
import { type Generation, isSince } from '../protocol/Generation';

/** The data of /brokers/topics/T. */
export interface TopicNode {
  /** Replicas per partition. */
  readonly assignment: readonly (readonly number[])[];
  /** In base64url; null for nodes written by Kafka before 2.8 or by older tools. */
  readonly topicId: string | null;
}

/** Null for data that does not describe a topic. Partitions after a missing number are ignored. */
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

/** The fields have the order in which the release writes them. */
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

/** Reads /brokers/topics/T/partitions/P/state. */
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

/** Reads /config/topics/T. Empty for data that is not a configuration. */
export function readConfigNode(data: Buffer | undefined): ReadonlyMap<string, string> {
  const config = asObject(data === undefined ? null : readObject(data)?.['config']);
  return new Map(Object.entries(config ?? {}).map(([name, value]) => [name, String(value)]));
}

export function writeConfigNode(config: Readonly<Record<string, string>>): string {
  return JSON.stringify({ version: 1, config });
}

/** Reads /admin/preferred_replica_election. */
export function readPartitionList(data: Buffer): readonly { topic: string; partition: number }[] {
  const list = readObject(data)?.['partitions'];
  if (!Array.isArray(list)) return [];
  return list.map((one: unknown) => {
    const named = asObject(one);
    return { topic: String(named?.['topic']), partition: Number(named?.['partition']) };
  });
}

/** Null for data that is not a JSON object. */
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
