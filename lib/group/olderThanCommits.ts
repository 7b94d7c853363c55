import type { Cluster } from '../cluster/Cluster';
import type { CommittedOffset } from '../cluster/TopicIdentity';
import { backoff } from '../common/backoff';
import { retry, type Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import type { TopicPartition } from '../common/types';
import { askedTogether, isNotFound } from '../fetch/offsetSource';
import { UNSUPPORTED_FOR_MESSAGE_FORMAT } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';

/**
 * How long a member may keep committing before it notices a new partition. This is the default metadata refresh
 * interval of the Java client and librdkafka.
 */
const MIN_UNNOTICED_MS = 300_000;
const BACKOFF = { firstMs: 100, maxMs: 1_000 };

type CommittedPartition = TopicPartition & Pick<CommittedOffset, 'nextOffset' | 'leaderEpoch'>;

interface Search {
  readonly cluster: Pick<Cluster, 'lookUpOffsets' | 'metadata'>;
  /** The value of `metadata.max.age.ms`. */
  readonly maxAgeMs: number;
  /** ZooKeeper stores no leader epochs, so an offset from there is no sign of kafkajs. See `omitsEpoch`. */
  readonly mayComeFromZookeeper: boolean;
  /** At this deadline, the search returns what it has found so far. */
  readonly deadline: Deadline;
  /** Called for each partition whose leader has not responded in time. */
  readonly onUnanswered?: (at: TopicPartition) => void;
}

/**
 * Returns the partitions that certainly have messages from before the group's last commit. A partition is omitted if
 * its look-up times out.
 *
 * Brokers do not report when a commit was made, so message timestamps are compared instead. If the group has committed
 * past a message that was written at 12:00, then its last commit was at 12:00 or later.
 *
 * @param partitions - partitions of one topic that have no committed offset
 * @param committed - the partitions of the same topic that have a committed offset
 */
export async function olderThanCommits(
  partitions: readonly TopicPartition[],
  committed: readonly CommittedPartition[],
  search: Search,
): Promise<TopicPartition[]> {
  const firsts = (await lookUp(partitions, 0, search)).sort((a, b) => a.timestampMs - b.timestampMs);
  if (firsts.length === 0) return [];
  // Ignore committed offsets beyond the end offset. They belong to an earlier topic of the same name.
  const ends = await lookUp(committed, 'largest', search);
  const valid = ends.filter(({ at, offset }) => at.nextOffset <= offset).map(({ at }) => at);
  const marginMs =
    !search.mayComeFromZookeeper && valid.every((at) => omitsEpoch(at, search))
      ? 0
      : Math.max(search.maxAgeMs, MIN_UNNOTICED_MS);

  // Use a binary search, because each step costs a request to the leaders.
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
 * Returns a function that checks again whether a partition has messages from before the group's last commit (see
 * `olderThanCommits`). Concurrent calls share one search, because fetchers are waiting for the result. That search uses
 * the first caller's signal.
 */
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
 * Returns true if the committed offset has no leader epoch, although the brokers support leader epochs. This suggests
 * that kafkajs committed the offset.
 *
 * The client matters when another partition of the topic has no committed offset. With most clients, that suggests a
 * recently added partition, because they may commit every partition that they know of. With kafkajs it suggests
 * nothing, because kafkajs does not commit idle partitions.
 */
function omitsEpoch(at: CommittedPartition, { cluster }: Search): boolean {
  const leader = cluster.metadata.leaderOf(at);
  return (
    at.leaderEpoch === NO_EPOCH && leader !== null && !ConnectorError.is(leader) && leader.epoch !== NO_EPOCH
  );
}

/**
 * Looks up offsets by timestamp. Failures are retried for up to half of the remaining time, which leaves the rest for
 * later look-ups.
 *
 * It does not use `lookUpOffset`, because that function can fall back to an earlier offset. A newly added partition
 * would then seem to be older than the group's commits.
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

/** Returns true if a retry is pointless, for example because no message matches or the log has no timestamps. */
function isFinal(error: unknown): boolean {
  if (!ConnectorError.is(error) || !error.retriable) return true;
  return isNotFound(error) || error.context.brokerCode === UNSUPPORTED_FOR_MESSAGE_FORMAT;
}
