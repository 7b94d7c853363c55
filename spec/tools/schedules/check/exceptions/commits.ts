/**
 * Cases in which the checker relaxes its rules "only owners commit", "offsets never go back" and "only processed
 * messages are committed".
 */
import { isCommand } from '../../plan/Schedule';
import { callsFor } from '../calls';
import { exception } from '../Exception';
import { TRANSIT_MS, type EntryOf, type History } from '../History';
import {
  lastOwnership,
  type Commit,
  type Ownership,
  type PartitionHistory,
  type Seek,
  type Skip,
} from '../PartitionHistory';
import { disappearedNode } from './readers';

/**
 * Allows the commits that a migration itself makes, although the sender does not own the partition and no application
 * has asked for them. A migration copies offsets between ZooKeeper and Kafka, backs them up in ZooKeeper, and erases
 * the phase metadata. `isCopy` in partitionHistories.ts recognises
 * these commits by the migration phase.
 */
export const migrationCopiesOffset = exception((_history, { isCopy }: Commit) => isCopy);

/**
 * Allows a migrating member to commit phase metadata before the history shows the member as the
 * partition's owner. The coordinator must have just assigned the partition to that member.
 * Limit of the measurement: the history records a new owner only when that member starts to read the partition.
 */
export const phaseBeforeStart = exception((history, commit: Commit, last: Ownership | undefined) => {
  const { member, partition, sentMs, hasPhase = false } = commit;
  if (!hasPhase) return false;
  const assignment = history.of(member, 'assignment').findLast((one) => one.atMs < sentMs);
  if (assignment?.partitions.includes(partition) !== true) return false;
  return (
    last?.side !== 'coordinator' ||
    last.toMs < Math.max(assignment.atMs, history.attemptBefore(member, sentMs))
  );
});

/**
 * Allows the same commit if a return to ZooKeeper was called off while the member was releasing the partition for it.
 * The member has then not left the coordinator, and starts the partition again with the assignment that it still has.
 * Limit of the measurement: the history records a new owner only when that member starts to read the partition.
 */
export const phaseAfterCancelledReturn = exception(
  (history, { ownerships }: PartitionHistory, { member, sentMs, hasPhase = false }: Commit) => {
    const last = lastOwnership(ownerships, member, sentMs);
    if (!hasPhase || last?.end !== 'released') return false;
    const next = ownerships[ownerships.indexOf(last) + 1];
    if (next?.member !== member || next.side !== 'coordinator') return false;
    const phases = history.of(member, 'phase').filter(({ atMs }) => atMs >= last.fromMs && atMs <= sentMs);
    return (
      phases.at(-2)?.phase === 'returning' &&
      phases.at(-1)?.phase === 'coordinator' &&
      !history.of(member, 'assignment').some(({ atMs }) => atMs > last.fromMs && atMs <= next.fromMs)
    );
  },
);

/**
 * Hides two test commits from all rules. Just before a migration switches to the coordinator, a member tests whether
 * the brokers accept offset metadata: it commits a stored offset again with trial metadata, and then once
 * more without it. Neither commit changes the offset.
 * See `offset.metadata.max.bytes` in docs/reference/migrating.md#if-something-goes-wrong.
 */
export const trialOfPhaseMetadata = exception((history, commit: EntryOf<'commit'>) => {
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
 * Allows `migrate finish` to delete the offsets in ZooKeeper. The proxy records each deletion as a commit of -1, so
 * this exception hides those commits from the rules.
 * See docs/reference/migrating.md#3-finish.
 */
export const finishDeletesOffsets = exception(
  (_history, { member, store, offset }: EntryOf<'commit'>) =>
    isCommand(member) && store === 'zookeeper' && offset < 0,
);

/**
 * Allows a member to commit after it has given up on its ZooKeeper session and reported the partition as lost. The
 * commit must be a conditional write that succeeds only if that session is in fact still alive. This is safe, because a
 * live session still holds the owner znode, so no other member can have taken the partition.
 */
export const commitThroughLostSession = exception(
  (history, partition: PartitionHistory, commit: Commit) =>
    lostOwnershipOf(history, partition, commit) !== undefined,
);

/**
 * If `commit` is one that `commitThroughLostSession` allows, returns the sender's ownership of the partition that ended
 * when the ZooKeeper session was lost. Otherwise returns undefined.
 */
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
  // The commit must not be stored once the partition has another owner, unless an injected fault has deleted the
  // sender's owner znode.
  const hasSuccessor = ownerships.some(({ fromMs }) => fromMs > owner.fromMs && fromMs < arrivedMs);
  const isTooLate = outcome === 'stored' && hasSuccessor && !disappearedNode(history, commit, arrivedMs);
  return isTooLate ? undefined : owner;
}

/**
 * Allows the commit through a lost session to cover a message in progress, if `stream.commitOffsets()` declared it done
 * in the instant of the loss, but before it. That happens when a process resumes after its session's timeout. The call
 * came first if its positions still include the partition. See docs/guide/committing.md#commit-offsets-manually.
 */
export const streamCommitsJustBeforeLoss = exception(
  (history, { member, partition, toMs }: Ownership, skip: Skip) =>
    skip.cause === 'early commit' &&
    history
      .of(member, 'call')
      .some(
        ({ atMs, request }) =>
          atMs === toMs &&
          request.kind === 'commit' &&
          request.form === 'stream' &&
          skip.atMs === atMs &&
          skip.to <= (request.positions[partition] ?? 0),
      ),
);

/**
 * Applies when a member claims a partition but releases it before reading, as in a shutdown during a rebalance. The
 * member may then refresh the stored offset, that is, commit it again unchanged. The member does own the partition, but
 * the history records an owner only once reading starts.
 */
export const refreshAtReleaseBeforeStart = exception(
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
 * Skips the check that offsets never go back for two commits that were at the server at the same time, as happens on
 * real servers.
 * Limit of the measurement: the order of two commits is known only if the first got its response before the second
 * arrived.
 */
export const commitsOverlap = exception(
  (_history, first: Commit, second: Commit) => first.atMs >= second.arrivedMs,
);

/**
 * After a topic was recreated, allows the stored offset to go back to -1 ("no offset"). The previous commit must have
 * stored either 0 or a position in the old topic. Kafka deletes the offsets together with the topic, and a migrating
 * member then commits -1 to store its phase metadata. A migration may also copy the -1 while the topic is still
 * deleted.
 */
export const offsetWasDeletedWithTopic = exception(
  (history, before: Commit, { member, partition, sentMs, isCopy }: Commit) => {
    const rewrite = history.rewriteOf(partition);
    const isDeleted = history.deletionOf(member, partition, { fromMs: sentMs, toMs: sentMs }) !== undefined;
    // Testing for 0 also covers a commit of a position in the deleted topic, because `RewrittenLog.remaining` has
    // already replaced such offsets with 0.
    return (
      before.offset === 0 &&
      rewrite?.cause === 'recreation' &&
      (rewrite.atMs < sentMs || (isCopy && isDeleted))
    );
  },
);

/**
 * A seek cancels neither the commit in flight nor the commit queued behind that one. So the first two distinct offsets
 * that are sent after a seek has resolved may still be positions from before the seek. If the commit `before` has one
 * of these offsets, allows the next commit, `lower`, to reduce the stored offset, but not below the seek's target.
 */
export const commitQueuedBeforeSeek = exception(
  (_history, { commits }: PartitionHistory, seek: Seek, before: Commit, lower: Commit) => {
    // `before` cannot be a queued commit if it was sent after the seeking member gave up the partition, because a
    // member sends its queued commits first. A migration's copy of the offset between ZooKeeper and Kafka may come
    // later.
    const mayHaveWaited = before.isCopy || before.sentMs <= (seek.ownership?.toMs ?? 0);
    if (!mayHaveWaited || lower.offset < seek.position) return false;
    const later = commits.filter(({ sentMs }) => sentMs > seek.atMs).map(({ offset }) => offset);
    return [...new Set(later)].slice(0, 2).includes(before.offset);
  },
);

/**
 * Allows the commit `lower` to reduce the stored offset if it comes from a `commitOffsets` call that was still pending
 * when a seek resolved. A member normally ignores a request to commit a lower offset, but obeys it after a seek.
 * `before` is the commit that `lower` overwrites. This case does not apply if the application asked for `before` only
 * after the seek.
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
 * Allows the automatic commit `lower` to reduce the stored offset to below a seek's target, if `lower` was sent right
 * after a commit that was in flight during the seek. In that case, `lower` may have been queued behind that commit, and
 * may still contain a position from before the seek.
 */
export const automaticCommitWaitedForSeek = exception(
  (history, seek: Seek, before: Commit, lower: Commit) =>
    history.rules.commits === 'automatic' &&
    [before, lower].every(({ member }) => member === seek.member) &&
    before.atMs >= seek.calledMs &&
    lower.sentMs <= before.atMs + TRANSIT_MS + history.rules.slackMs,
);

/**
 * After a forward or backward seek, allows a commit to reduce the stored offset to below the seek's target, if the
 * application has asked to commit exactly that offset. After a seek, a member obeys the latest commit, even if its
 * offset is lower.
 */
export const applicationLowersOffsetAfterSeek = exception((history, lower: Commit) =>
  callsFor(history, lower).some(({ fromMs }) => fromMs <= lower.sentMs),
);

/**
 * With manual commits, allows the stored offset to go back because of a seek, even if the old, higher offset was
 * committed again after the seek. A member repeats the stored offset in this way to keep it from expiring, regardless
 * of the member's current position.
 */
export const refreshRepeatsOffsetFromBeforeSeek = exception(({ rules }) => rules.commits === 'manual');
