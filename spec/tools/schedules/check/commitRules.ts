import { isLate, isLostOwner, oustedBefore, wasEvicted } from './exceptions';
import { TRANSIT_MS, type EntryOf, type History } from './History';
import {
  firstUnprocessed,
  positionOf,
  reachOf,
  type Commit,
  type PartitionHistory,
  type Tenure,
} from './partitionHistories';
import type { Rule, Violation } from './Violation';

function violation(
  rule: Rule,
  { atMs, member, partition, offset, store }: EntryOf<'commit'>,
  why: string,
): Violation {
  return { rule, atMs, text: `${member} committed ${partition} at offset ${offset} to ${store} ${why}` };
}

export function* onlyOwnersCommit(
  history: History,
  { name, commits, tenures }: PartitionHistory,
): Iterable<Violation> {
  const marginMs = TRANSIT_MS + history.rules.slackMs;
  const nodes = history.all('owner node').filter(({ partition }) => partition === name);
  for (const commit of commits.filter(({ isCopy }) => !isCopy)) {
    const { member, sentMs } = commit;
    const tenure = tenures.findLast((one) => one.member === member && one.fromMs <= sentMs);
    const node = nodes.findLast((one) => one.member === member && one.atMs < sentMs);
    if (isFirstMark(history, commit, tenure)) continue;
    if (
      tenure === undefined ||
      (sentMs > tenure.toMs + marginMs && !lostTenureOf(history, tenures, commit))
    ) {
      if (!isRenewalBeforeStart(history, commit, commits))
        yield violation('only owners commit', commit, 'without owning it');
    } else if (tenure.side === 'zookeeper' && node?.change === 'deleted' && node.atMs > tenure.fromMs) {
      yield violation('only owners commit', commit, 'after deleting its owner node');
    } else if (oustedBefore(history, commit, sentMs) !== undefined && !wasEvicted(history, commit, sentMs)) {
      yield violation('only owners commit', commit, 'long after its owner node was deleted');
    }
  }
}

/**
 * If this is a commit through a lost ZooKeeper session, returns the tenure that has ended with that session. The
 * session's owner node keeps later owners out, unless somebody deletes it.
 */
function lostTenureOf(history: History, tenures: readonly Tenure[], commit: Commit): Tenure | undefined {
  const { member, sentMs, arrivedMs, outcome, isCopy, isConditional = false } = commit;
  const { membership, commits } = history.rules;
  if (!isConditional || isCopy || membership === 'none' || commits !== 'automatic') return undefined;
  const tenure = tenures.findLast((one) => one.member === member && one.fromMs <= sentMs);
  if (tenure?.end !== 'lost' || tenure.side !== 'zookeeper' || tenure.toMs > sentMs) return undefined;
  const hasSuccessor = tenures.some(({ fromMs }) => fromMs > tenure.fromMs && fromMs < arrivedMs);
  const isTooLate = outcome === 'stored' && hasSuccessor && !oustedBefore(history, commit, arrivedMs);
  return isTooLate ? undefined : tenure;
}

/** A tenure begins with the listener's call. A shutdown before that releases the claim, and renews its offset. */
function isRenewalBeforeStart(history: History, commit: Commit, commits: readonly Commit[]): boolean {
  const { member, partition, store, offset, sentMs } = commit;
  const isNext = (one: EntryOf<'released' | 'assigned'>): boolean =>
    one.member === member && one.atMs >= sentMs;
  const release = history.all('released').find(isNext);
  if (release?.partitions.includes(partition) !== true) return false;
  if (history.all('assigned').some((one) => isNext(one) && one.atMs <= release.atMs)) return false;
  return (
    commits.findLast((one) => one.store === store && one.outcome === 'stored' && one.atMs < sentMs)
      ?.offset === offset
  );
}

/** A migrating member marks the offsets of its new partitions before it starts them. */
function isFirstMark(history: History, commit: EntryOf<'commit'>, last: Tenure | undefined): boolean {
  const { member, partition, sentMs, isMarked = false } = commit;
  if (!isMarked) return false;
  const assignment = history.all('assignment').findLast((one) => one.member === member && one.atMs < sentMs);
  if (assignment?.partitions.includes(partition) !== true) return false;
  return (
    last?.side !== 'coordinator' ||
    last.toMs < Math.max(assignment.atMs, history.attemptBefore(member, sentMs))
  );
}

export function* onlyProcessedIsCommitted(
  history: History,
  partition: PartitionHistory,
): Iterable<Violation> {
  let processed = 0;
  for (const commit of partition.commits.toSorted((a, b) => a.sentMs - b.sentMs)) {
    const lost = lostTenureOf(history, partition.tenures, commit);
    const work = lost === undefined ? partition : workBeforeLoss(partition, lost);
    if (commit.offset > processed) processed = firstUnprocessed(work, commit.sentMs, processed);
    if (commit.offset > processed) {
      yield violation(
        'only processed messages are committed',
        commit,
        `before offset ${processed} was processed`,
      );
    }
  }
}

/** Work that ends after the loss of its partition does not count. */
function workBeforeLoss(partition: PartitionHistory, lost: Tenure): PartitionHistory {
  const deliveries = partition.deliveries.filter((one) =>
    one.tenure === lost ? one.isProcessedInTenure : one.processedMs < lost.toMs,
  );
  return { ...partition, deliveries, skips: partition.skips.filter(({ atMs }) => atMs < lost.toMs) };
}

export function* offsetsNeverGoBack(history: History, partition: PartitionHistory): Iterable<Violation> {
  const commits = partition.commits.filter(({ outcome }) => outcome !== 'refused');
  const late = commits.filter((commit) => isLate(history, partition, commit));
  const timely = commits.filter((commit) => commit.outcome === 'stored' && !late.includes(commit));
  for (const commit of timely) {
    // The order of two commits is known only if one got its response before the other arrived.
    const before = timely.findLast(({ store, atMs }) => store === commit.store && atMs < commit.arrivedMs);
    if (before === undefined || before.offset <= Math.max(0, commit.offset)) continue;
    const isAfterLate = late.some(
      ({ store, offset, arrivedMs, atMs }) =>
        // A migration copies what a late commit has left.
        (store === commit.store || history.rules.membership === 'migrating') &&
        offset <= commit.offset &&
        atMs > before.arrivedMs &&
        arrivedMs < commit.sentMs,
    );
    // A renewal stores the old offset again, wherever the position is.
    const earlier = timely.slice(0, timely.indexOf(before) + 1).filter(({ store }) => store === commit.store);
    const renewed = earlier[earlier.findLastIndex(({ offset }) => offset !== before.offset) + 1];
    const origins = history.rules.commits === 'manual' ? [before, renewed ?? before] : [before];
    if (!isAfterLate && !origins.some((origin) => followsSeek(partition, origin, commit)))
      yield violation('offsets never go back', commit, `after ${before.member} had stored ${before.offset}`);
  }
}

/** Whether a seek lies between the positions of these commits. The earlier one may have been waiting during the seek. */
function followsSeek(partition: PartitionHistory, before: Commit, commit: Commit): boolean {
  return partition.seeks.some((seek) => {
    if (seek.calledMs > commit.sentMs) return false;
    if (before.sentMs <= seek.atMs + TRANSIT_MS) return true;
    // A seek cancels neither the running commit nor the waiting one: see docs/reference/offsets.md.
    const later = partition.commits.filter(({ sentMs }) => sentMs > seek.atMs).map(({ offset }) => offset);
    const isQueued =
      [...new Set(later)].slice(0, 2).includes(before.offset) && commit.offset >= seek.position;
    const mayHaveWaited = before.isCopy || before.sentMs <= (seek.tenure?.toMs ?? 0);
    return mayHaveWaited && (isQueued || before.offset > reachOf(partition, seek, before.sentMs));
  });
}

/** The last owner has no successor whose repeats would show that its last commit is missing. */
export function* lastOwnerCommits(history: History, partition: PartitionHistory): Iterable<Violation> {
  const last = partition.tenures.at(-1);
  if (last?.end !== 'released' || !mustCommit(history, last)) return;
  const next = uncommitted(partition, last, Infinity);
  if (next === null) return;
  const text = `${last.member} released ${partition.name} without committing offset ${next}, so the next run would repeat messages`;
  yield { rule: 'nothing is repeated', atMs: last.toMs, text };
}

/** Whether this owner stores its position when it releases the partition. */
export function mustCommit(history: History, owner: Tenure): boolean {
  return history.rules.commits === 'automatic' && !isLostOwner(history, owner);
}

/** The position at which this owner was stopped, if no server had taken it by that time. */
export function uncommitted(partition: PartitionHistory, owner: Tenure, byMs: number): number | null {
  // The rule about seeks knows better what must be stored after one.
  if (partition.seeks.some(({ tenure }) => tenure === owner)) return null;
  const first = positionOf(partition, owner, owner.fromMs);
  const next = positionOf(partition, owner, Math.min(owner.stopMs, owner.toMs, byMs));
  const isCommitted = partition.commits.some(
    ({ offset, outcome, arrivedMs }) => outcome !== 'refused' && offset >= next && arrivedMs <= byMs,
  );
  return next === first || isCommitted ? null : next;
}
