import type { KafkaState, PartitionState } from '../cluster/KafkaState';
import {
  FENCED_LEADER_EPOCH,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
  UNKNOWN_LEADER_EPOCH,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import type { RequestContext } from './RequestHandler';

export interface PartitionAccess {
  /** NONE if the broker may serve the partition, and otherwise the error code for the response. */
  readonly errorCode: number;
  readonly partition: PartitionState | null;
}

export interface AccessOptions {
  /** The leader epoch that the client sent, or -1 (the default) if it sent none. */
  readonly leaderEpoch?: number;
  /** True if a follower may serve the request too, not just the leader. */
  readonly isFollowerEnough?: boolean;
}

/** Looks up a partition, and checks that the broker that received the request may serve it. */
export function accessPartition(
  topic: string,
  index: number,
  { cluster, brokerId, generation }: Pick<RequestContext, 'cluster' | 'brokerId' | 'generation'>,
  { leaderEpoch = -1, isFollowerEnough = false }: AccessOptions = {},
): PartitionAccess {
  const partition = cluster.topics.get(topic)?.partitions[index];
  if (partition === undefined) return { errorCode: UNKNOWN_TOPIC_OR_PARTITION, partition: null };
  const isReplica = partition.replicas.includes(brokerId);
  // Up to Kafka 1.1, a broker treats a partition as unknown unless it has a replica of it.
  if (!isReplica && !isSince(generation, '3.9')) {
    return { errorCode: UNKNOWN_TOPIC_OR_PARTITION, partition };
  }
  if (leaderEpoch >= 0 && leaderEpoch !== partition.leaderEpoch) {
    const isOld = leaderEpoch < partition.leaderEpoch;
    return { errorCode: isOld ? FENCED_LEADER_EPOCH : UNKNOWN_LEADER_EPOCH, partition };
  }
  const isAble = partition.leader === brokerId || (isFollowerEnough && isReplica);
  return { errorCode: isAble ? NONE : NOT_LEADER_OR_FOLLOWER, partition };
}

/** Returns the partition's leader id and epoch, for error responses that point the client to the current leader. */
export function leaderOf({ leader, leaderEpoch }: PartitionState): { leaderId: number; leaderEpoch: number } {
  return { leaderId: leader, leaderEpoch };
}

/** Returns the advertised addresses of the given brokers. Brokers that are not alive are omitted. */
export function endpointsOf(
  cluster: KafkaState,
  leaderIds: ReadonlySet<number>,
): readonly { nodeId: number; host: string; port: number; rack?: string }[] {
  return cluster.liveBrokers
    .filter(({ id }) => leaderIds.has(id))
    .map(({ id, ...address }) => ({ nodeId: id, ...address }));
}

/**
 * Returns the broker id of the replica from which a client in `rack` should fetch, as chosen by Kafka's
 * RackAwareReplicaSelector. Returns null if the client should fetch from the leader.
 */
export function preferredReplica(
  { leader, isr }: PartitionState,
  rack: string,
  { liveBrokers }: KafkaState,
): number | null {
  const near = liveBrokers.filter((broker) => broker.rack === rack && isr.includes(broker.id));
  if (near.some(({ id }) => id === leader)) return null;
  // Kafka picks the most caught-up replica and breaks ties by the highest id. Embedded replicas never lag, so the
  // highest id always wins.
  return near.at(-1)?.id ?? null;
}

/**
 * Groups the partitions of a request by topic and partition number. As on real brokers, a partition that is listed
 * twice keeps the position of its first entry and the values of its last entry.
 */
export function groupByTopic<P>(
  topics: Iterable<readonly [topic: string, partitions: readonly P[]]>,
  indexOf: (partition: P) => number,
): ReadonlyMap<string, ReadonlyMap<number, P>> {
  const wanted = new Map<string, Map<number, P>>();
  for (const [topic, partitions] of topics) {
    const known = wanted.get(topic) ?? new Map<number, P>();
    for (const partition of partitions) known.set(indexOf(partition), partition);
    wanted.set(topic, known);
  }
  return wanted;
}

export function namesOf(
  topics: readonly { readonly name: string | null }[] | null,
): readonly (string | null)[] {
  return (topics ?? []).map(({ name }) => name);
}
