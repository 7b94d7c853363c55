/** Exceptions to "only owners commit", "offsets never go back" and "only processed messages are committed". */
import { isCommand } from '../../plan/Schedule';
import { callsFor, type Call } from '../calls';
import { exception } from '../Exception';
import { TRANSIT_MS, type EntryOf, type History } from '../History';
import {
  lastOwnership,
  type Commit,
  type Delivery,
  type Ownership,
  type PartitionHistory,
  type Seek,
} from '../PartitionHistory';
import { disappearedNode } from './readers';

/**
 * Allows a migration to commit a partition that the sender does not own, and that no application has asked to commit.
 * It copies the offsets between the stores, backs them up in ZooKeeper, and erases their marks. `isCopy` in
 * partitionHistories.ts recognises these commits by their phase.
 * See docs/reference/migrating.md#phases.
 */
export const migrationCopiesOffset = exception((_history, { isCopy }: Commit) => isCopy);

/**
 * Allows a migrating member to write the migration mark of a partition that the coordinator has just assigned to it.
 * Limit of the measurement: the member owns the partition by then, but that is recorded only when it starts the
 * partition.
 */
export const markBeforeStart = exception((history, commit: Commit, last: Ownership | undefined) => {
  const { member, partition, sentMs, isMarked = false } = commit;
  if (!isMarked) return false;
  const assignment = history.of(member, 'assignment').findLast((one) => one.atMs < sentMs);
  if (assignment?.partitions.includes(partition) !== true) return false;
  return (
    last?.side !== 'coordinator' ||
    last.toMs < Math.max(assignment.atMs, history.attemptBefore(member, sentMs))
  );
});

/**
 * Hides a trial's commits from all rules: just before a switch, a member stores one offset again with a trial mark, and then
 * without. That shows whether the brokers accept marks, and leaves the offset as it is.
 * See `offset.metadata.max.bytes` in docs/reference/migrating.md#if-something-goes-wrong.
 */
export const trialOfMigrationMark = exception((history, commit: EntryOf<'commit'>) => {
  const { member, partition, store, offset, sentMs, isTrial = false } = commit;
  if (isTrial || store !== 'kafka' || history.rules.membership !== 'migrating') return isTrial;
  const trial = history
    .of(member, 'commit')
    .findLast((one) => one.isTrial === true && one.atMs <= sentMs && one.partition === partition);
  if (trial?.offset !== offset) return false;
  // The second commit may be retried, but only until the member enters the next phase.
  return !history.of(member, 'phase').some(({ atMs }) => atMs > trial.sentMs && atMs < sentMs);
});

/**
 * Allows `migrate finish` to delete the offsets in ZooKeeper. The proxy records that as a commit of -1, which the rules
 * do not see.
 * See docs/reference/migrating.md#3-finish.
 */
export const finishDeletesOffsets = exception(
  (_history, { member, store, offset }: EntryOf<'commit'>) =>
    isCommand(member) && store === 'zookeeper' && offset < 0,
);

/**
 * Allows a member to commit after it has lost the partition, through the ZooKeeper session that it had given up. If
 * that session is still alive, its owner node has kept other members out.
 * See docs/reference/delivery.md#lost-session.
 */
export const commitThroughLostSession = exception(
  (history, partition: PartitionHistory, commit: Commit) =>
    lostOwnershipOf(history, partition, commit) !== undefined,
);

/** If this is a valid commit through a lost ZooKeeper session, returns the ownership that has ended with that session. */
export function lostOwnershipOf(
  history: History,
  { ownerships }: PartitionHistory,
  commit: Commit,
): Ownership | undefined {
  const { member, sentMs, arrivedMs, outcome, isCopy, isConditional = false } = commit;
  const { membership, commits } = history.rules;
  if (!isConditional || isCopy || membership === 'none' || commits !== 'automatic') return undefined;
  const owner = lastOwnership(ownerships, member, sentMs);
  if (owner?.end !== 'lost' || owner.side !== 'zookeeper' || owner.toMs > sentMs) return undefined;
  // The commit must not be stored once the partition has another owner, unless the schedule has deleted the owner node.
  const hasSuccessor = ownerships.some(({ fromMs }) => fromMs > owner.fromMs && fromMs < arrivedMs);
  const isTooLate = outcome === 'stored' && hasSuccessor && !disappearedNode(history, commit, arrivedMs);
  return isTooLate ? undefined : owner;
}

/**
 * Allows a member to renew the stored offset of a partition that it has claimed, and then releases without having
 * started it, as in a shutdown during a rebalance. The history has no ownership for such a claim.
 * See "no event has announced" in docs/reference/monitoring.md#rebalance, and
 * docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalAtReleaseBeforeStart = exception(
  (history, { commits }: PartitionHistory, commit: Commit) => {
    const { member, partition, store, offset, sentMs } = commit;
    const release = history.of(member, 'released').find(({ atMs }) => atMs >= sentMs);
    if (release?.partitions.includes(partition) !== true) return false;
    if (history.of(member, 'assigned').some(({ atMs }) => atMs >= sentMs && atMs <= release.atMs))
      return false;
    return (
      commits.findLast((one) => one.store === store && one.outcome === 'stored' && one.atMs < sentMs)
        ?.offset === offset
    );
  },
);

/**
 * Does not compare the offsets of two commits that were at the server at the same time, as happens on real servers.
 * Limit of the measurement: their order is known only if the first got its response before the second arrived.
 */
export const commitsOverlap = exception(
  (_history, first: Commit, second: Commit) => first.atMs >= second.arrivedMs,
);

/**
 * After a recreation, allows -1, which means no offset, to follow a commit of 0 or of a position in the old topic.
 * Kafka deletes the offsets with their topic, and a migrating member then commits -1 to store its mark.
 * See docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const offsetWasDeletedWithTopic = exception(
  (history, before: Commit, { partition, sentMs }: Commit) => {
    const rewrite = history.rewriteOf(partition);
    // `positionIsInOldLog` has turned a position in the old topic into 0.
    return before.offset === 0 && rewrite?.cause === 'recreation' && rewrite.atMs < sentMs;
  },
);

/**
 * Allows a seek to lower the offset after one of the first two commits that were sent after the seek had resolved. A
 * seek cancels neither the commit in flight nor the one that waits behind it.
 * See docs/reference/offsets.md#overlapping-commits.
 */
export const commitQueuedBeforeSeek = exception(
  (_history, { commits }: PartitionHistory, seek: Seek, before: Commit, lower: Commit) => {
    // A waiting commit is sent before the ownership ends, but a migration may copy its offset later.
    const mayHaveWaited = before.isCopy || before.sentMs <= (seek.ownership?.toMs ?? 0);
    if (!mayHaveWaited || lower.offset < seek.position) return false;
    const later = commits.filter(({ sentMs }) => sentMs > seek.atMs).map(({ offset }) => offset);
    return [...new Set(later)].slice(0, 2).includes(before.offset);
  },
);

/**
 * Allows a commit to lower the offset if the application has asked for exactly that offset before a seek, and the call
 * was still waiting when the seek resolved. After a seek, a lower offset is no longer ignored. But it must not overwrite
 * the offset of a call that was made after the seek.
 * See docs/reference/offsets.md#overlapping-commits.
 */
export const lowerCommitWaitedForSeek = exception((history, seek: Seek, before: Commit, lower: Commit) => {
  if (lower.member !== seek.member || lower.sentMs < seek.atMs) return false;
  const hasWaited = callsFor(history, lower).some(
    ({ fromMs, toMs }) => fromMs <= seek.atMs && lower.sentMs <= toMs,
  );
  const overwritten = callsFor(history, before).filter(
    ({ fromMs, toMs }) => fromMs <= before.sentMs && before.sentMs <= toMs,
  );
  return hasWaited && (overwritten.length === 0 || overwritten.some(({ fromMs }) => fromMs <= seek.atMs));
});

/**
 * Allows an automatic commit to lower the offset even below a seek's goal, if it directly follows a commit that was in
 * flight during that seek. It may have been waiting with a position from before the seek.
 * See "one that is waiting behind it" in docs/reference/offsets.md#overlapping-commits.
 */
export const automaticCommitWaitedForSeek = exception(
  (history, seek: Seek, before: Commit, lower: Commit) =>
    history.rules.commits === 'automatic' &&
    [before, lower].every(({ member }) => member === seek.member) &&
    before.atMs >= seek.calledMs &&
    lower.sentMs <= before.atMs + TRANSIT_MS + history.rules.slackMs,
);

/**
 * After a seek in either direction, allows a commit to lower the offset even below the seek's goal, if the application
 * has asked for exactly that offset.
 * See "even with a lower offset" in docs/reference/offsets.md#overlapping-commits.
 */
export const applicationLowersOffsetAfterSeek = exception((history, lower: Commit) =>
  callsFor(history, lower).some(({ fromMs }) => fromMs <= lower.sentMs),
);

/**
 * Allows a commit to pass messages that a seek back has made unfinished again, if all of them were processed or skipped
 * before. "Seeks take effect" checks the offset that the owner leaves behind.
 * Limit of the measurement: the history does not show whether a member chose the offset of a commit before the seek.
 */
export const messagesWereProcessedBeforeSeek = exception(
  (_history, { offset }: Commit, processed: number) => offset <= processed,
);

/**
 * With manual commits, allows a seek to lower an offset that was committed before the seek, but renewed after it. A
 * renewal stores the old offset again, wherever the position is.
 * See docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalRepeatsOffsetFromBeforeSeek = exception(({ rules }) => rules.commits === 'manual');

/**
 * Allows `commitOffsets()` to commit a message that a `for await` loop got only during the call. If the member has no
 * partitions, the call waits for the rebalance, and then commits all that was delivered by then.
 * See docs/reference/offsets.md#commits-and-seeks-during-a-rebalance.
 */
export const earlyCommitWaitsForPartitions = exception(
  (_history, { request, endMs }: Call, { atMs }: Delivery) =>
    request.kind === 'commit' && atMs <= endMs && Object.keys(request.positions).length === 0,
);
