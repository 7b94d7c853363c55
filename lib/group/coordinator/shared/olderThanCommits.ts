import type { Cluster } from '../../../cluster/Cluster';
import type { StoredPosition } from '../../../cluster/TopicIdentity';
import { ConnectorError } from '../../../common/errors';
import type { TopicPartition } from '../../../common/types';
import { NO_EPOCH } from '../../../kafka/protocol/leaderEpoch';

/** A member may go on committing for this long before it notices a new partition: the default of Java and librdkafka. */
const MIN_UNNOTICED_MS = 300_000;

type CommittedPartition = TopicPartition & Pick<StoredPosition, 'nextOffset' | 'leaderEpoch'>;

interface Search {
  readonly cluster: Pick<Cluster, 'lookUpOffsets' | 'metadata'>;
  /** `metadata.max.age.ms` */
  readonly maxAgeMs: number;
  /** Ends the search with what it has found. */
  readonly signal: AbortSignal;
}

/**
 * Those partitions of a topic that certainly have messages from before the group's last commit. Brokers do not tell when
 * that was, but it came after the messages that it covers. Whatever cannot be looked up proves nothing.
 *
 * @param committed - the other partitions of the topic
 */
export async function olderThanCommits(
  partitions: readonly TopicPartition[],
  committed: readonly CommittedPartition[],
  search: Search,
): Promise<TopicPartition[]> {
  const firsts = (await lookUp(partitions, 0, search)).sort((a, b) => a.timestampMs - b.timestampMs);
  if (firsts.length === 0) return [];
  // An offset beyond the end belongs to an earlier topic of this name.
  const ends = await lookUp(committed, 'largest', search);
  const valid = ends.filter(({ at, offset }) => at.nextOffset <= offset).map(({ at }) => at);
  const marginMs = valid.every((at) => omitsEpoch(at, search))
    ? 0
    : Math.max(search.maxAgeMs, MIN_UNNOTICED_MS);

  // A binary search, because each step asks the leaders.
  let [older, notOlder] = [0, firsts.length];
  while (older < notOlder) {
    const middle = Math.floor((older + notOlder) / 2);
    const later = await lookUp(valid, (firsts[middle]?.timestampMs ?? 0) + marginMs + 1, search);
    if (later.some(({ at, offset }) => offset < at.nextOffset)) older = middle + 1;
    else notOlder = middle;
  }
  return firsts.slice(0, older).map(({ at }) => at);
}

/**
 * Whether the commit has no leader epoch although the brokers have them, like those of kafkajs. Any other may be from a
 * member that commits all partitions it knows, and has stopped before it noticed a new one.
 */
function omitsEpoch(at: CommittedPartition, { cluster }: Search): boolean {
  const leader = cluster.metadata.leaderOf(at);
  return (
    at.leaderEpoch === NO_EPOCH && leader !== null && !ConnectorError.is(leader) && leader.epoch !== NO_EPOCH
  );
}

async function lookUp<P extends TopicPartition>(
  partitions: readonly P[],
  time: number | 'largest',
  { cluster, signal }: Search,
): Promise<{ at: P; offset: number; timestampMs: number }[]> {
  const found: { at: P; offset: number; timestampMs: number }[] = [];
  await cluster.lookUpOffsets(partitions, {
    time,
    isolationLevel: 'read_uncommitted',
    signal,
    onOffset: (at, offset, timestampMs) => found.push({ at, offset, timestampMs }),
    onError: () => undefined,
  });
  return found;
}
