/** Cases in which the checker accepts that a commit arrives late and overwrites a newer offset. */
import { exception } from '../Exception';
import { TRANSIT_MS, type History } from '../History';
import { lastOwnership, type Commit, type PartitionHistory } from '../PartitionHistory';
import { disappearedNode, isOverlookedByConversion, mayNotKnowOfLoss, WATCH_DELAY_MS } from './readers';

/**
 * Whether this commit may have been stored after a newer commit, through no fault of its sender. The checker then
 * accepts that the stored offset goes back, and that the next owner repeats messages or misses a seek.
 */
export function mayBeDelayedCommit(history: History, partition: PartitionHistory, commit: Commit): boolean {
  const { store, isCopy, hasPhase = false, sentMs, atMs } = commit;
  if (store !== 'kafka')
    return abandonedCommitWithoutGroup(history, commit) || commitCrossesNextOwner(history, partition, commit);
  if (isCopy) return abandonedCommitOfNonMember(history, commit) || mayNotKnowOfLoss(history, commit, atMs);
  if (commitAfterOwnerNodeDisappeared(history, commit) || isOverlookedByConversion(history, commit, sentMs))
    return true;
  if (history.rules.membership === 'coordinator' || hasPhase)
    return abandonedCommitOfCurrentOwner(history, partition, commit);
  // The sender has not joined the coordinator's group, so the coordinator cannot check who owns the partition.
  return (
    abandonedCommitOfNonMember(history, commit) ||
    commitOutlastsOwnership(history, partition, commit) ||
    commitOfSuspendedProcess(history, commit) ||
    mayNotKnowOfLoss(history, commit, atMs)
  );
}

/**
 * Allows a member's commit to Kafka to overwrite a newer offset, if an injected fault deleted that member's owner znode
 * before the commit arrived. The partition may have a new owner by then, while the member's session is still valid.
 */
export const commitAfterOwnerNodeDisappeared = exception(
  (history, commit: Commit) =>
    commit.hasPhase !== true && disappearedNode(history, commit, commit.atMs) !== undefined,
);

/**
 * Allows a member's commit to ZooKeeper to cross those of the next owner, if an injected fault deleted the member's owner
 * znode, and another member had created it again when the commit was stored. Either may then lower the other's offset.
 * The commit must have been sent while the member still took itself for the owner, and at most one second after the
 * deletion. A member believes a watch event only once it has read the znode, and that read waits behind slow writes.
 */
export const commitCrossesNextOwner = exception(
  (history, { ownerships }: PartitionHistory, commit: Commit) => {
    const { member, partition, sentMs, arrivedMs, atMs } = commit;
    const deletion = disappearedNode(history, commit, arrivedMs);
    const owner = lastOwnership(ownerships, member, sentMs);
    if (deletion === undefined || owner === undefined) return false;
    const knownMs = Math.min(owner.toMs + TRANSIT_MS, deletion.atMs + WATCH_DELAY_MS);
    if (sentMs > knownMs + history.rules.slackMs) return false;
    return history
      .all('owner node')
      .filter((one) => one.partition === partition && one.member !== member && one.change === 'created')
      .some((one) => one.atMs >= deletion.atMs && one.atMs <= atMs);
  },
);

/**
 * In a coordinator group, allows an abandoned commit to overwrite a newer commit of the same owner. A commit is
 * abandoned if its connection closed before the response came. Such a commit can be delayed in the network, and the
 * coordinator accepts it because its generation is still valid. This does not apply once another member owns the
 * partition, because the coordinator then refuses the commit.
 */
export const abandonedCommitOfCurrentOwner = exception(
  (_history, { ownerships }: PartitionHistory, { member, isAbandoned, arrivedMs }: Commit) =>
    isAbandoned && ownerships.findLast(({ fromMs }) => fromMs < arrivedMs)?.member === member,
);

/**
 * Allows an abandoned commit to Kafka to overwrite any newer commit, if the sender has not joined the coordinator's
 * group. Such a commit can be delayed in the network, and has no generation by which the coordinator could refuse it.
 * The same holds for the commits with which a migration copies offsets.
 */
export const abandonedCommitOfNonMember = exception((_history, { isAbandoned }: Commit) => isAbandoned);

/**
 * In a ZooKeeper group, allows a commit to Kafka to overwrite a newer commit, if the sender stopped owning the
 * partition while the commit was in flight. Kafka cannot refuse the commit, because it does not know the owners in a
 * ZooKeeper group.
 */
export const commitOutlastsOwnership = exception(
  (_history, { ownerships }: PartitionHistory, { member, sentMs, atMs }: Commit) =>
    (lastOwnership(ownerships, member, sentMs)?.toMs ?? Infinity) < atMs,
);

/**
 * In a ZooKeeper group, allows a commit to Kafka to overwrite a newer commit, if the sender's process was suspended
 * while the commit was in flight. The sender's session may have expired meanwhile, but the history shows that loss only
 * once the process resumes.
 */
export const commitOfSuspendedProcess = exception((history, { member, sentMs, atMs }: Commit) =>
  history.faultsOf(member, { fromMs: sentMs, toMs: atMs }).some(({ kind }) => kind === 'stall'),
);

/**
 * With `group.membership=none`, allows a killed process's commit to arrive at ZooKeeper after the next process has read
 * the offsets. Either process may then overwrite the other's offset. The killed process's session stays valid until it
 * expires, and without a group there is no owner znode that makes the next process wait.
 */
export const abandonedCommitWithoutGroup = exception(
  (history, { member, arrivedMs }: Commit) =>
    history.rules.membership === 'none' && history.of(member, 'killed').some(({ atMs }) => atMs < arrivedMs),
);
