/** The rules for commit requests, as recorded by the test proxies between the members and the servers. */
import {
  applicationLowersOffsetAfterSeek,
  automaticCommitWaitedForSeek,
  commitQueuedBeforeSeek,
  commitThroughLostSession,
  commitsOverlap,
  disappearedNode,
  lostOwnershipOf,
  lowerCommitWaitedForSeek,
  phaseAfterCancelledReturn,
  phaseBeforeStart,
  phaseFollowsExpiry,
  mayBeDelayedCommit,
  mayNotKnowOfLoss,
  mayRepeatAfterRelease,
  maySkipLastCommit,
  migrationCopiesOffset,
  ownerHasSought,
  realServerSlackMs,
  refreshAtReleaseBeforeStart,
  refreshRepeatsOffsetFromBeforeSeek,
  streamCommitsJustBeforeLoss,
  transitMs,
  offsetWasDeletedWithTopic,
} from './exceptions';
import type { EntryOf, History } from './History';
import {
  firstUnprocessed,
  lastOwnership,
  positionOf,
  stoppedMs,
  type Commit,
  type Ownership,
  type PartitionHistory,
} from './PartitionHistory';
import type { Rule, Violation } from './Violation';

function violation(
  rule: Rule,
  { atMs, member, partition, offset, store }: EntryOf<'commit'>,
  why: string,
): Violation {
  return { rule, atMs, text: `${member} committed ${partition} at offset ${offset} to ${store} ${why}` };
}

export function* onlyOwnersCommit(history: History, partition: PartitionHistory): Iterable<Violation> {
  for (const commit of partition.commits) {
    const owner = lastOwnership(partition.ownerships, commit.member, commit.sentMs);
    const why = whyNotOwner(history, partition, commit, owner);
    if (why === null || migrationCopiesOffset(history, commit) || phaseBeforeStart(history, commit, owner))
      continue;
    if (phaseAfterCancelledReturn(history, partition, commit)) continue;
    yield violation('only owners commit', commit, why);
  }
}

/**
 * Returns why the member was not allowed to send `commit`, or null if it was allowed. `owner` is that member's latest
 * ownership of the partition.
 */
function whyNotOwner(
  history: History,
  partition: PartitionHistory,
  commit: Commit,
  owner: Ownership | undefined,
): string | null {
  const { member, sentMs } = commit;
  if (
    owner === undefined ||
    (sentMs > owner.toMs + transitMs(history) + realServerSlackMs(history) &&
      !commitThroughLostSession(history, partition, commit))
  )
    return refreshAtReleaseBeforeStart(history, partition, commit) ? null : 'without owning it';
  const node = history
    .of(member, 'owner node')
    .findLast((one) => one.atMs < sentMs && one.partition === partition.name);
  if (owner.side === 'zookeeper' && node?.change === 'deleted' && node.atMs > owner.fromMs)
    return 'after deleting its owner node';
  if (disappearedNode(history, commit, sentMs) !== undefined && !mayNotKnowOfLoss(history, commit, sentMs))
    return 'long after its owner node was deleted';
  return null;
}

/**
 * A message counts as processed from its first time on, even after a seek back, because the history does not show
 * whether a member chose the offset of a commit before the seek. "Seeks take effect" checks the owner's final offset.
 */
export function* onlyProcessedIsCommitted(
  history: History,
  partition: PartitionHistory,
): Iterable<Violation> {
  const rule = 'only processed messages are committed';
  let processed = 0;
  for (const commit of partition.commits.toSorted((a, b) => a.sentMs - b.sentMs)) {
    if (commit.offset > processed) {
      const lost = lostOwnershipOf(history, partition, commit);
      const work = lost === undefined ? partition : workBeforeLoss(history, partition, lost);
      processed = firstUnprocessed(work, commit.sentMs, processed);
    }
    if (commit.offset > processed) yield violation(rule, commit, `before offset ${processed} was processed`);
  }
}

/**
 * Returns the partition's history without the messages that were processed or skipped after the ownership `lost` ended.
 * The former owner may still commit on its old ZooKeeper session, but that commit must not cover those messages.
 */
function workBeforeLoss(history: History, partition: PartitionHistory, lost: Ownership): PartitionHistory {
  const deliveries = partition.deliveries.filter((one) =>
    one.ownership === lost ? one.isProcessedWhileOwned : one.processedMs < lost.toMs,
  );
  const skips = partition.skips.filter(
    (skip) => skip.atMs < lost.toMs || streamCommitsJustBeforeLoss(history, lost, skip),
  );
  return { ...partition, deliveries, skips };
}

export function* offsetsNeverGoBack(history: History, partition: PartitionHistory): Iterable<Violation> {
  const commits = partition.commits.filter(({ outcome }) => outcome !== 'refused');
  const delayed = commits.filter((commit) => mayBeDelayedCommit(history, partition, commit));
  const timely = commits.filter((commit) => commit.outcome === 'stored' && !delayed.includes(commit));
  for (const [index, commit] of timely.entries()) {
    const before = timely.findLast(
      (one, at) => at < index && one.store === commit.store && !commitsOverlap(history, one, commit),
    );
    if (before === undefined || before.offset <= commit.offset) continue;
    if (offsetWasDeletedWithTopic(history, before, commit) || phaseFollowsExpiry(history, before, commit))
      continue;
    // `commit` is not to blame if a delayed commit had already lowered the offset after `before`. In a migration, the
    // delayed commit may be in either store, because the lowered offset gets copied to the other store.
    const isAlreadyLower = delayed.some(
      ({ store, offset, arrivedMs, atMs }) =>
        (store === commit.store || history.rules.membership === 'migrating') &&
        offset <= commit.offset &&
        atMs > before.arrivedMs &&
        arrivedMs < commit.sentMs,
    );
    if (isAlreadyLower || followsSeek(history, partition, before, commit)) continue;
    const earlier = timely.slice(0, timely.indexOf(before) + 1).filter(({ store }) => store === commit.store);
    const original = earlier[earlier.findLastIndex(({ offset }) => offset !== before.offset) + 1] ?? before;
    if (followsSeek(history, partition, original, commit) && refreshRepeatsOffsetFromBeforeSeek(history))
      continue;
    yield violation('offsets never go back', commit, `after ${before.member} had stored ${before.offset}`);
  }
}

/**
 * Whether a seek explains why `commit` is lower than the earlier commit `before`. Typically, `before` was sent before
 * the seek resolved, and `commit` was sent after the seek was called and is not below the seek's target.
 */
function followsSeek(history: History, partition: PartitionHistory, before: Commit, commit: Commit): boolean {
  return partition.seeks.some(
    (seek) =>
      seek.calledMs <= commit.sentMs &&
      ((before.sentMs <= seek.atMs + transitMs(history) &&
        (seek.position <= commit.offset ||
          applicationLowersOffsetAfterSeek(history, commit) ||
          automaticCommitWaitedForSeek(history, seek, before, commit))) ||
        commitQueuedBeforeSeek(history, partition, seek, before, commit) ||
        lowerCommitWaitedForSeek(history, seek, before, commit)),
  );
}

/**
 * Checks that a partition's last owner committed its position when it released the partition. For earlier owners, a
 * missing commit shows up as messages that the next owner repeats, but the last owner has no successor.
 */
export function* lastOwnerCommits(history: History, partition: PartitionHistory): Iterable<Violation> {
  const last = partition.ownerships.at(-1);
  if (last?.end !== 'released') return;
  const next = missingCommit(history, partition, last, Infinity);
  if (next === null) return;
  const text = `${last.member} released ${partition.name} without committing offset ${next}, so the next run would repeat messages`;
  yield { rule: 'nothing is repeated', atMs: last.toMs, text };
}

/** Returns the position that `owner` should have committed by `byMs` but did not, or null if no commit is missing. */
export function missingCommit(
  history: History,
  partition: PartitionHistory,
  owner: Ownership,
  byMs: number,
): number | null {
  const stored = partition.commits.filter((one) => one.arrivedMs <= byMs && one.outcome === 'stored');
  // Of the commits from before this ownership, use only the last one. Older commits may have higher offsets that no
  // longer apply, because a seek can lower the stored offset.
  const first = Math.max(
    0,
    stored.findLastIndex(({ atMs }) => atMs < owner.fromMs),
  );
  const offsets = stored.slice(first).map(({ offset }) => offset);
  const start = positionOf(partition, owner, owner.fromMs);
  const committed = Math.max(start, ...offsets);
  const atStop = positionOf(partition, owner, Math.min(stoppedMs(owner), byMs));
  const atRelease = positionOf(partition, owner, Math.min(owner.toMs, byMs));
  if (committed >= Math.max(atStop, atRelease)) return null;
  if (ownerHasSought(history, partition, owner) || maySkipLastCommit(history, owner)) return null;
  if (committed < atStop) return atStop;
  return mayRepeatAfterRelease(history, partition, owner, committed) ? null : atRelease;
}
