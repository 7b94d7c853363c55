/** Exceptions for commits that arrive too late, and may overwrite a newer offset. */
import { exception } from '../Exception';
import type { History } from '../History';
import { lastOwnership, type Commit, type PartitionHistory } from '../PartitionHistory';
import { disappearedNode, isOverlookedByConversion, mayNotKnowOfLoss } from './readers';

/**
 * Whether this commit may have been stored after a newer one, through no fault of its sender. It may then lower the
 * stored offset ("offsets never go back"), so that the next owner repeats messages or misses a seek.
 */
export function mayBeDelayedCommit(history: History, partition: PartitionHistory, commit: Commit): boolean {
  const { store, isCopy, isMarked = false, sentMs, atMs } = commit;
  if (store !== 'kafka') return abandonedCommitWithoutGroup(history, commit);
  if (isCopy) return abandonedCommitOfNonMember(history, commit) || mayNotKnowOfLoss(history, commit, atMs);
  if (commitAfterOwnerNodeDisappeared(history, commit) || isOverlookedByConversion(history, commit, sentMs))
    return true;
  if (history.rules.membership === 'coordinator' || isMarked)
    return abandonedCommitOfCurrentOwner(history, partition, commit);
  // The sender is not a member at the coordinator, so the coordinator cannot check that it still owns the partition.
  return (
    abandonedCommitOfNonMember(history, commit) ||
    commitOutlastsOwnership(history, partition, commit) ||
    commitOfSuspendedProcess(history, commit) ||
    mayNotKnowOfLoss(history, commit, atMs)
  );
}

/**
 * Allows a commit to Kafka to overwrite a newer offset if it arrives after the schedule has deleted its sender's owner
 * node. The partition may have a new owner by then, and the sender's session is still valid.
 * See docs/reference/jvm-groups.md#an-owner-node-disappears.
 */
export const commitAfterOwnerNodeDisappeared = exception(
  (history, commit: Commit) =>
    commit.isMarked !== true && disappearedNode(history, commit, commit.atMs) !== undefined,
);

/**
 * In a coordinator group, allows a commit whose connection was closed to overwrite a newer one of the same owner. It
 * was delayed in the network, and its generation is still valid. (The coordinator refuses it once another member has
 * the partition.)
 * See "a commit that was delayed" in docs/reference/delivery.md#crash.
 */
export const abandonedCommitOfCurrentOwner = exception(
  (_history, { ownerships }: PartitionHistory, { member, isAbandoned, arrivedMs }: Commit) =>
    isAbandoned && ownerships.findLast(({ fromMs }) => fromMs < arrivedMs)?.member === member,
);

/**
 * Allows a commit to Kafka whose connection was closed to overwrite any newer one, if its sender is not a member at the
 * coordinator. It was delayed in the network, and has no generation that the coordinator could check. This includes a
 * migration's copies.
 * See "a commit that was delayed" in docs/reference/delivery.md#crash.
 */
export const abandonedCommitOfNonMember = exception((_history, { isAbandoned }: Commit) => isAbandoned);

/**
 * In a ZooKeeper group, allows a commit to Kafka to overwrite a newer one if its sender's ownership ended while it was
 * in flight. The coordinator does not know who owns a partition there.
 * See "a commit that was delayed" in docs/reference/delivery.md#crash.
 */
export const commitOutlastsOwnership = exception(
  (_history, { ownerships }: PartitionHistory, { member, sentMs, atMs }: Commit) =>
    (lastOwnership(ownerships, member, sentMs)?.toMs ?? Infinity) < atMs,
);

/**
 * In a ZooKeeper group, allows a commit to Kafka to overwrite a newer one if its sender was suspended while it was in
 * flight. The session may have expired meanwhile, which the member records only when it resumes.
 * See "a commit that was delayed" in docs/reference/delivery.md#crash.
 */
export const commitOfSuspendedProcess = exception((history, { member, sentMs, atMs }: Commit) =>
  history.faultsOf(member, { fromMs: sentMs, toMs: atMs }).some(({ kind }) => kind === 'stall'),
);

/**
 * With `group.membership=none`, allows a killed process's commit to ZooKeeper to arrive after its successor has read
 * the offsets, so that either overwrites the other. The old session lives on until it expires, and no owner node makes
 * the successor wait for that.
 * See "a commit that was delayed" in docs/reference/delivery.md#crash.
 */
export const abandonedCommitWithoutGroup = exception(
  (history, { member, arrivedMs }: Commit) =>
    history.rules.membership === 'none' && history.of(member, 'killed').some(({ atMs }) => atMs < arrivedMs),
);
