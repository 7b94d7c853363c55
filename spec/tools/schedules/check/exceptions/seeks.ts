/** Cases in which the checker relaxes its rule "seeks take effect". */
import { exception } from '../Exception';
import type { Commit, Ownership, PartitionHistory, Seek } from '../PartitionHistory';

/**
 * With `order: 'key'` or `'none'`, allows the messages from a seek's offset on to start in any order, because they may
 * overtake each other.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const keysOvertakeAfterSeek = exception(
  (history, { member, position }: Seek, offset: number) =>
    offset >= position && (history.traitsOf(member)?.order ?? 'partition') !== 'partition',
);

/**
 * Applies when a member calls a seek before it owns the partition. The checker assumes that the member started at the
 * stored offset, and allows the seek to skip the messages from there to the seek's target.
 * Limit of the measurement: such a seek waits for the rebalance, and moves the position before the history records the
 * member's start position.
 */
export const seekBeforeOwnershipIsRecorded = exception(
  (_history, { ownership, calledMs }: Seek) => ownership !== undefined && calledMs < ownership.fromMs,
);

/**
 * Treats a commit to ZooKeeper as refused if it got no response, and the session had moved to a new connection before
 * the commit arrived.
 * Limit of the measurement: ZooKeeper refuses a write on a session's old connection, but may close that connection
 * instead of responding, so the history shows no refusal.
 */
export const commitOnFormerConnection = exception((history, commit: Commit) => {
  const { member, store, outcome, sentMs, arrivedMs } = commit;
  if (store !== 'zookeeper' || outcome !== 'unknown') return false;
  const sessions = history.of(member, 'session');
  const id = sessions.findLast(({ atMs }) => atMs <= sentMs)?.id;
  return sessions.some((one) => one.id === id && one.atMs > sentMs && one.atMs < arrivedMs);
});

/**
 * Applies when a process was suspended during a rebalance, and finishes that rebalance with its old assignment when it
 * resumes. If it then loses the partition without a delivery, and before `owner` releases it, it is not the next owner.
 */
export const resumedProcessIsNoSuccessor = exception(
  (history, { deliveries }: PartitionHistory, owner: Ownership, other: Ownership) =>
    other.end === 'lost' &&
    other.toMs < owner.toMs &&
    !deliveries.some(({ ownership }) => ownership === other) &&
    history
      .faultsOf(other.member, { fromMs: owner.fromMs, toMs: other.fromMs })
      .some(({ kind }) => kind === 'stall'),
);
