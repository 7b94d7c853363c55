/**
 * Cases in which the checker relaxes its rule "one reader at a time". The cases that `mayNotKnowOfLoss` combines apply
 * to other rules, too.
 */
import { exception } from '../Exception';
import { hitsSession, type EntryOf, type History } from '../History';
import type { Delivery, MemberPartition, PartitionHistory } from '../PartitionHistory';

/**
 * Whether the member may have lost the partition by `atMs` without any way of knowing. Until the member finds out, it
 * may deliver messages, commit, and look up stored offsets while the next owner does the same. It also need not make a
 * final commit, because its commits may be refused.
 */
export function mayNotKnowOfLoss(history: History, at: MemberPartition, atMs: number): boolean {
  return (
    isOverlookedByConversion(history, at, atMs) ||
    ownerNodeHasJustDisappeared(history, at, atMs) ||
    ownerNodeDisappearedDuringFault(history, at, atMs) ||
    sessionWasEndedOnServer(history, at, atMs)
  );
}

/**
 * Whether a member with the classic protocol may have lost the partition without being told, because the coordinator
 * converted the group to Kafka 4's protocol.
 */
export function isOverlookedByConversion(history: History, at: MemberPartition, atMs: number): boolean {
  return (
    groupConvertedDuringRelease(history, at, atMs) ||
    groupConvertedBackAndForth(history, at, atMs) ||
    topicRecreatedDuringConversion(history, at, atMs)
  );
}

/**
 * Allows a member to act as the owner for up to one session timeout after the schedule has expired the member's session
 * on the server. The member cannot know of the expiry until the server reports it, or the member's own session timer
 * fires. Of a migrating member's sessions, only the one through which it got its partitions counts.
 */
export const sessionWasEndedOnServer = exception((history, { member }: MemberPartition, atMs: number) => {
  const isLostSession = (lost: EntryOf<'lost'>): boolean =>
    lost.partitions.some(
      (partition) => disappearedNode(history, { member, partition }, lost.atMs) === undefined,
    );
  const hasNoticed = (sinceMs: number): boolean =>
    history
      .of(member, 'lost')
      .some((lost) => lost.atMs >= sinceMs && lost.atMs < atMs && isLostSession(lost));
  const side = history.of(member, 'assigned').findLast((one) => one.atMs <= atMs)?.side ?? 'zookeeper';
  return history
    .faultsOf(member, { fromMs: atMs - history.rules.sessionMs, toMs: atMs })
    .some((fault) => fault.kind === 'expire' && hitsSession(fault, side) && !hasNoticed(fault.toMs));
});

/**
 * The longest time that a ZooKeeper watch event may take to reach a member when there is no fault. The event can be
 * queued behind the responses to slow writes.
 */
export const WATCH_DELAY_MS = 1_000;

/**
 * Allows a member to act as the owner for one second after the schedule has deleted the member's owner znode, and then
 * to lose the partition. The member learns of the deletion only from a watch event.
 */
export const ownerNodeHasJustDisappeared = exception((history, at: MemberPartition, atMs: number) => {
  const deletion = disappearedNode(history, at, atMs);
  return deletion !== undefined && atMs <= deletion.atMs + WATCH_DELAY_MS + history.rules.slackMs;
});

/**
 * If a fault cut the member off from ZooKeeper, allows it to act as the owner for one session timeout longer than
 * `ownerNodeHasJustDisappeared` does. A disconnected member cannot notice that its owner znode was deleted.
 */
export const ownerNodeDisappearedDuringFault = exception((history, at: MemberPartition, atMs: number) => {
  const { sessionMs, slackMs } = history.rules;
  const deletion = disappearedNode(history, at, atMs);
  if (deletion === undefined) return false;
  const extraMs = atMs - (deletion.atMs + WATCH_DELAY_MS + slackMs);
  const period = { fromMs: deletion.atMs - sessionMs, toMs: atMs };
  return extraMs > 0 && extraMs <= sessionMs && history.wasCutOff(at.member, period, 'zookeeper');
});

/**
 * Returns the history entry in which the schedule deleted this member's owner znode for the partition, up to `atMs`.
 * Returns undefined if there is none, if the member has created the znode again, or if the member now gets its
 * partitions from the coordinator.
 */
export function disappearedNode(
  history: History,
  { member, partition }: MemberPartition,
  atMs: number,
): EntryOf<'owner node disappeared'> | undefined {
  const isEarlier = (one: MemberPartition & { atMs: number }): boolean =>
    one.partition === partition && one.atMs <= atMs;
  const deletion = history.of(member, 'owner node disappeared').findLast(isEarlier);
  if (deletion === undefined) return undefined;
  if (history.of(member, 'assigned').findLast((one) => one.atMs <= atMs)?.side === 'coordinator')
    return undefined;
  const created = history
    .of(member, 'owner node')
    .findLast((one) => isEarlier(one) && one.change === 'created');
  return created !== undefined && created.atMs > deletion.atMs ? undefined : deletion;
}

/**
 * Allows a cooperative member with the classic protocol to keep acting as the owner of a revoked partition that another
 * member already has. This happens if a member with Kafka 4's protocol joins before the classic member has released the
 * partition. The coordinator converts the group to that protocol, and treats the partition as free, because it is not
 * in the classic member's last assignment.
 */
export const groupConvertedDuringRelease = exception(
  (history, { member, partition }: MemberPartition, atMs: number) => {
    if (!history.isCooperative(member) || history.hasFallenBack(member)) return false;
    const joins = history.of(member, 'join request');
    const join = joins.findLast((one) => one.sentMs < atMs);
    if (join?.owned.includes(partition) !== true) return false;
    const assignments = history.of(member, 'assignment');
    const revoking = assignments.find((one) => one.atMs >= join.atMs);
    if (revoking?.partitions.includes(partition) !== false) return false;
    // If the member joined several times without getting an assignment, the first of those rebalances may already have
    // revoked the partition.
    const assignedMs = assignments.findLast((one) => one.atMs < join.atMs)?.atMs ?? 0;
    const first = joins.find((one) => one.atMs > assignedMs) ?? join;
    const revokedMs = first === join ? revoking.atMs : first.atMs;
    return history
      .all('heartbeat')
      .some((one) => one.epoch === 0 && one.atMs >= revokedMs && one.atMs <= atMs);
  },
);

/**
 * Applies when, since a classic-protocol member's last assignment, the coordinator has converted the group back to the
 * classic protocol and then to Kafka 4's protocol again. The member may keep acting as the owner of its old partitions
 * for one session timeout after the second conversion. The two conversions make the coordinator assume that the member
 * already has its target assignment, which the member never received. So the coordinator may give the member's old
 * partitions to others without revoking them.
 */
export const groupConvertedBackAndForth = exception((history, { member }: MemberPartition, atMs: number) => {
  const assignment = history.of(member, 'assignment').findLast((one) => one.atMs <= atMs);
  if (assignment === undefined || history.of(member, 'join request').length === 0) return false;
  const back = history.all('converted back').find((one) => one.atMs > assignment.atMs);
  const forth = back && history.all('heartbeat').find((one) => one.epoch === 0 && one.atMs >= back.atMs);
  return forth !== undefined && forth.atMs <= atMs && atMs <= forth.atMs + history.rules.sessionMs;
});

/**
 * Allows a member with the classic protocol to act as the owner for one session timeout after the topic was recreated,
 * if the group was converted to Kafka 4's protocol since the member last joined. The coordinator assigns the new
 * topic's partitions at once, and the member learns of the conversion only when it joins again.
 */
export const topicRecreatedDuringConversion = exception(
  (history, { member, partition }: MemberPartition, atMs: number) => {
    const rewrite = history.rewriteOf(partition);
    if (
      rewrite?.cause !== 'recreation' ||
      atMs < rewrite.atMs ||
      atMs > rewrite.atMs + history.rules.sessionMs
    )
      return false;
    const join = history.of(member, 'join request').findLast((one) => one.atMs < rewrite.atMs);
    const conversion = history.all('heartbeat').findLast((one) => one.epoch === 0 && one.atMs < rewrite.atMs);
    if (join === undefined || conversion === undefined || conversion.atMs < join.atMs) return false;
    // The conversion must have come after the member's JoinGroup. If any member used Kafka 4's protocol before that
    // JoinGroup, the group may have been converted earlier, so this case does not apply.
    return !history.all('heartbeat').some((one) => one.epoch > 0 && one.atMs < join.atMs);
  },
);

/** How long a real process may keep running after the schedule has begun to suspend it. */
const SUSPEND_MS = 100;
/** How long a busy machine may take to run a process that has been resumed. */
const RESUME_MS = 2_000;

/**
 * Allows a member to deliver one message or batch when its process resumes from a suspension, although the partition
 * has a new owner. The process may have been suspended after it checked its session, but before it called the
 * application. This does not apply to simulated runs, in which `slackMs` is 0.
 */
export const resumedProcessDeliversOnce = exception(
  (history, { deliveries }: PartitionHistory, { member, atMs }: Delivery) => {
    if (history.rules.slackMs === 0) return false;
    // Find the time of the member's previous message or batch. All messages of a batch have the same delivery time.
    const fromMs = deliveries.findLast((one) => one.member === member && one.atMs < atMs)?.atMs ?? 0;
    return history
      .faultsOf(member, { fromMs, toMs: atMs })
      .some(
        (fault) =>
          fault.kind === 'stall' && fault.fromMs > fromMs - SUSPEND_MS && atMs < fault.toMs + RESUME_MS,
      );
  },
);

/**
 * Allows a member to deliver a message of a deleted topic while another member already reads the recreated topic. With
 * Kafka 4's protocol, the coordinator treats the recreated partition as a different partition, and assigns it without
 * waiting for the old partition to be released.
 */
export const messageOfDeletedTopic = exception((history, { partition, value }: Delivery) => {
  const rewrite = history.rewriteOf(partition);
  if (history.rules.hasConsumerProtocol !== true || rewrite?.cause !== 'recreation') return false;
  return history.producedBefore(rewrite).some((one) => one.value === value);
});
