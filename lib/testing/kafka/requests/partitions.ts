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
  /** NONE, or why the broker refuses requests for the partition. */
  readonly errorCode: number;
  readonly partition: PartitionState | null;
}

export interface AccessOptions {
  /** The epoch that the client knows; -1 (the default) if it knows none. */
  readonly leaderEpoch?: number;
  /** True if followers may respond, too. */
  readonly isFollowerEnough?: boolean;
}

/** Finds a partition, and checks that the broker that received the request can respond for it. */
export function accessPartition(
  topic: string,
  index: number,
  { cluster, brokerId, generation }: Pick<RequestContext, 'cluster' | 'brokerId' | 'generation'>,
  { leaderEpoch = -1, isFollowerEnough = false }: AccessOptions = {},
): PartitionAccess {
  const partition = cluster.topics.get(topic)?.partitions[index];
  if (partition === undefined) return { errorCode: UNKNOWN_TOPIC_OR_PARTITION, partition: null };
  const isReplica = partition.replicas.includes(brokerId);
  // Up to 1.1, a broker knows only partitions of which it has a replica.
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

/** The current leader, for responses that say that another broker leads the partition. */
export function leaderOf({ leader, leaderEpoch }: PartitionState): { leaderId: number; leaderEpoch: number } {
  return { leaderId: leader, leaderEpoch };
}

/** The addresses of these leaders. */
export function endpointsOf(
  cluster: KafkaState,
  leaderIds: ReadonlySet<number>,
): readonly { nodeId: number; host: string; port: number; rack?: string }[] {
  return cluster.liveBrokers
    .filter(({ id }) => leaderIds.has(id))
    .map(({ id, ...address }) => ({ nodeId: id, ...address }));
}

/**
 * The replica from which a client in this rack reads instead of the leader, as RackAwareReplicaSelector chooses it; null if it
 * reads from the leader.
 */
export function preferredReplica(
  { leader, isr }: PartitionState,
  rack: string,
  { liveBrokers }: KafkaState,
): number | null {
  const near = liveBrokers.filter((broker) => broker.rack === rack && isr.includes(broker.id));
  if (near.some(({ id }) => id === leader)) return null;
  // No replica lags here. Then the highest id wins.
  return near.at(-1)?.id ?? null;
}

/**
 * The partitions of a request, by topic and index. Like real brokers, this keeps a partition that is named twice in its
 * first place, but with the values of the last one.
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
