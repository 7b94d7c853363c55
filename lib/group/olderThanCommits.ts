import type { Cluster } from '../cluster/Cluster';
import type { StoredPosition } from '../cluster/TopicIdentity';
import { backoff } from '../common/backoff';
import { retry, type Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import type { TopicPartition } from '../common/types';
import { askedTogether, isNotFound } from '../fetch/offsetSource';
import { UNSUPPORTED_FOR_MESSAGE_FORMAT } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';

/** A member may go on committing for this long before it notices a new partition: the default of Java and librdkafka. */
const MIN_UNNOTICED_MS = 300_000;
const BACKOFF = { firstMs: 100, maxMs: 1_000 };

type CommittedPartition = TopicPartition & Pick<StoredPosition, 'nextOffset' | 'leaderEpoch'>;

interface Search {
  readonly cluster: Pick<Cluster, 'lookUpOffsets' | 'metadata'>;
  /** `metadata.max.age.ms` */
  readonly maxAgeMs: number;
  /** See `OffsetStore.mayHaveCopies`. */
  readonly mayHaveCopies: boolean;
  /** Ends the search with what it has found. */
  readonly deadline: Deadline;
  /** Called for each partition whose leader has not responded in time. */
  readonly onUnanswered?: (at: TopicPartition) => void;
}

/**
 * Those partitions of a topic that certainly have messages from before the group's last commit. Brokers do not tell when
 * that was, but it came after the messages that it covers. What cannot be looked up in time proves nothing.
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
  const marginMs =
    !search.mayHaveCopies && valid.every((at) => omitsEpoch(at, search))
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

/** Repeats the search later. A fetcher waits for it, so the partitions that ask at the same time share one, and its signal. */
export function secondLook(
  committed: readonly CommittedPartition[],
  search: Search,
): (at: TopicPartition, signal: AbortSignal) => Promise<boolean> {
  return askedTogether<TopicPartition, AbortSignal, boolean>(async (questions) => {
    const asked = [...questions.values()];
    const again = { ...search, deadline: search.deadline.restarted(asked[0]?.query) };
    const partitions = asked.map(({ at }) => at);
    const older = new Set(await olderThanCommits(partitions, committed, again));
    for (const { at, resolve } of asked) resolve(older.has(at));
  });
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

/**
 * Asks again after a failure, but leaves half of the time to the next look-ups. It takes only what the brokers find:
 * `lookUpOffset` may settle for an offset that is too early, which would make an added partition look old.
 */
async function lookUp<P extends TopicPartition>(
  partitions: readonly P[],
  time: number | 'largest',
  { cluster, deadline, onUnanswered }: Search,
): Promise<{ at: P; offset: number; timestampMs: number }[]> {
  const found: { at: P; offset: number; timestampMs: number }[] = [];
  const open = new Set(partitions);
  const own = deadline.atMost(deadline.leftMs / 2);
  const ask = (signal: AbortSignal): Promise<void> =>
    cluster.lookUpOffsets([...open], {
      time,
      isolationLevel: 'read_uncommitted',
      signal,
      onOffset: (at, offset, timestampMs) => open.delete(at) && found.push({ at, offset, timestampMs }),
      onError: (at, error) => isFinal(error) && open.delete(at),
    });
  await retry(own, () => own.run(ask).catch(() => undefined), {
    pauseMs: (_, retries) => (open.size === 0 ? null : backoff(retries, BACKOFF)),
  });
  for (const at of open) onUnanswered?.(at);
  return [...found];
}

/** Whether the leader has no such message, or cannot search by time. */
function isFinal(error: unknown): boolean {
  if (!ConnectorError.is(error) || !error.retriable) return true;
  return isNotFound(error) || error.context.brokerCode === UNSUPPORTED_FOR_MESSAGE_FORMAT;
}
