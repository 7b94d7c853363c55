/**
 * Cases in which the checker accepts that a member loses a partition (rule "what stays goes on"), or gives up a
 * partition without a final commit.
 */
import { exception } from '../Exception';
import {
  HEARTBEAT_INTERVAL_MS,
  hitsSession,
  STALL_MS,
  TRANSIT_MS,
  type EntryOf,
  type History,
  type Period,
} from '../History';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import { hadFaultOrStall, realProcessHasStalled } from './measurement';
import { disappearedNode, mayNotKnowOfLoss, WATCH_DELAY_MS } from './readers';

/**
 * Whether this owner is excused from committing its position at the end of its ownership. The next owner may then
 * repeat the messages since the last commit, miss a seek, or find no offset.
 */
export function maySkipLastCommit(history: History, owner: Ownership): boolean {
  return (
    manualCommitsOnly(history) ||
    noGroupId(history) ||
    ownerWasKilled(history, owner) ||
    mayLosePartition(history, owner)
  );
}

/**
 * Whether an outside cause, such as a fault, excuses this owner for losing the partition or for a failed final commit.
 */
export function mayLosePartition(history: History, owner: Ownership): boolean {
  return (
    mayNotKnowOfLoss(history, owner, owner.toMs) ||
    sessionLostAfterFault(history, owner) ||
    lastCommitFailedAfterFault(history, owner) ||
    formerOwnerDeletedNewNode(history, owner) ||
    rebalanceOutlastedItsTimeout(history, owner) ||
    leaderDidNotAssign(history, owner) ||
    groupConvertedBackToClassic(history, owner) ||
    (owner.hasFailedCommit && isBlockedByLateJoin(history, owner, owner.toMs))
  );
}

/**
 * With `auto.commit.enable=false`, allows an owner to give up a partition without committing, because only the
 * application's own commits count.
 * See docs/guide/guarantees.md#delivery-guarantees.
 */
export const manualCommitsOnly = exception(({ rules }) => rules.commits === 'manual');

/**
 * Without a `group.id`, allows an owner to give up a partition without committing, because no offsets are stored.
 * See docs/reference/groups.md#offsets-without-a-group.
 */
export const noGroupId = exception(({ rules }) => rules.commits === 'never');

/**
 * Allows an owner whose process was killed to make no final commit. The next owner then repeats the messages since the
 * last stored commit. See docs/guide/guarantees.md#after-a-crash.
 */
export const ownerWasKilled = exception((_history, { end }: Ownership) => end === 'killed');

/**
 * Allows a member to lose a partition without a final commit, up to one session timeout after a fault disturbed the
 * member's connection to the servers that keep its session (ZooKeeper or Kafka). A member stops as soon as its session
 * could have expired, because the partition may have a new owner by then. See
 * docs/guide/guarantees.md#after-a-lost-session.
 */
export const sessionLostAfterFault = exception((history, owner: Ownership) => {
  const { member, side, end } = owner;
  if (end !== 'lost') return false;
  const period = lastSessionTimeout(history, owner);
  return (
    history.faultsOf(member, period).some((fault) => hitsSession(fault, side)) ||
    realProcessHasStalled(history, member, period, side === 'zookeeper' ? 'zookeeper' : 'kafka')
  );
});

/**
 * Allows an owner's final commit to fail, up to one session timeout after a fault disturbed the owner's connection to
 * the offset store. The owner must have logged the failure. It releases the partition all the same, so the next owner
 * repeats the messages since the previous commit.
 */
export const lastCommitFailedAfterFault = exception((history, owner: Ownership) => {
  const store = owner.side === 'zookeeper' ? history.rules.store : 'kafka';
  return (
    owner.hasFailedCommit && hadFaultOrStall(history, owner.member, lastSessionTimeout(history, owner), store)
  );
});

/**
 * The period in which a fault can explain how an ownership ended: from one session timeout before the owner stopped
 * reading, until the ownership ended. It starts that early because a session can still expire after the fault is over.
 */
function lastSessionTimeout(history: History, owner: Ownership): Period {
  return { fromMs: stoppedMs(owner) - history.rules.sessionMs, toMs: owner.toMs };
}

/**
 * Allows a member to lose a partition because the previous owner deleted the member's new owner znode by mistake. That
 * happens if the schedule deletes the old znode while the previous owner's own delete request is in flight. The request
 * then hits the new znode, because ZooKeeper cannot make a deletion depend on who owns the znode.
 */
export const formerOwnerDeletedNewNode = exception((history, { partition, end, toMs }: Ownership) => {
  if (end !== 'lost') return false;
  const isJustBefore = (atMs: number, laterMs: number): boolean =>
    atMs <= laterMs && laterMs - atMs <= WATCH_DELAY_MS;
  return history.all('owner node').some((request) => {
    if (request.partition !== partition || request.change !== 'deleted' || !isJustBefore(request.atMs, toMs))
      return false;
    const deletion = disappearedNode(history, request, request.atMs);
    return (
      deletion !== undefined &&
      history
        .of(request.member, 'released')
        .some((one) => one.partitions.includes(partition) && isJustBefore(one.atMs, deletion.atMs))
    );
  });
});

/** The longest time between two heartbeats, with a margin. */
const HEARTBEAT_MS = 5_000;

/**
 * Allows a member to lose its partitions if it has waited about one rebalance timeout for an assignment after sending
 * a JoinGroup. That is `max.poll.interval.ms`, but at least the session timeout plus two heartbeat intervals. On Kafka
 * 0.9, it is the session timeout. After that time, the coordinator removes the members that have not joined. The member
 * cannot tell whether its JoinGroup arrived, so it must assume that it was removed.
 */
export const rebalanceOutlastedItsTimeout = exception((history, { member, side, end, toMs }: Ownership) => {
  if (end !== 'lost' || side !== 'coordinator') return false;
  const { kafka, sessionMs, maxPollMs = Infinity } = history.rules;
  const limitMs = kafka === '0.9' ? sessionMs : Math.max(maxPollMs, sessionMs + 2 * HEARTBEAT_INTERVAL_MS);
  // Ignore an assignment that was still in flight when the member lost the partition, because the member never saw it.
  const inFlightMs =
    TRANSIT_MS + unrecordedStallMs(history) + (history.traitsOf(member)?.latency.frameMs ?? 0);
  const assignedMs =
    history.of(member, 'assignment').findLast((one) => one.atMs < toMs - inFlightMs)?.atMs ?? 0;
  const join = history.of(member, 'join request').find((one) => one.sentMs > assignedMs);
  // The member may give up as much as one heartbeat interval early. It counts the timeout from its last successful
  // heartbeat and not from the JoinGroup, because the rebalance may have begun right after that heartbeat.
  return join !== undefined && join.sentMs < toMs - limitMs + Math.min(HEARTBEAT_MS, limitMs / 2);
});

/**
 * On Kafka 1.1 and older, allows a member to lose its partitions while it waits for the group leader's assignment,
 * because these brokers renew no session between JoinGroup and SyncGroup. The wait must have lasted at least a third of
 * a session timeout. Some member must also have had a fault during that rebalance, or up to one session timeout
 * earlier. A fault of any member counts, because the history does not show which member is the leader.
 */
export const leaderDidNotAssign = exception((history, { member, side, end, toMs }: Ownership) => {
  const { kafka, sessionMs } = history.rules;
  if (end !== 'lost' || side !== 'coordinator' || !['0.9', '0.10.2', '1.1'].includes(kafka)) return false;
  const join = history.of(member, 'join request').findLast((one) => one.atMs < toMs);
  if (join === undefined || join.isRefused || join.isAbandoned || toMs - join.atMs < sessionMs / 3)
    return false;
  const period = { fromMs: join.sentMs - sessionMs, toMs };
  if (!history.all('started').some((one) => hadFaultOrStall(history, one.member, period, 'kafka')))
    return false;
  return !history
    .all('assignment')
    .some(({ atMs }) => atMs >= join.atMs && atMs < toMs - unrecordedStallMs(history));
});

/**
 * Allows a classic-protocol member to lose its partitions, or to fail its final commit, with ILLEGAL_GENERATION. This
 * applies only to groups that have also had members using Kafka 4's protocol. When the last such member leaves, the
 * coordinator converts the group back to the classic protocol, and uses the group epoch as the new generation. The
 * classic member's generation may then be out of date.
 */
export const groupConvertedBackToClassic = exception(
  (history, { member, end, hasFailedCommit, toMs }: Ownership) => {
    if (history.rules.hasConsumerProtocol !== true || (end !== 'lost' && !hasFailedCommit)) return false;
    const joinedMs =
      history.of(member, 'join request').findLast(({ sentMs }) => sentMs < toMs)?.atMs ?? Infinity;
    return history.of(member, 'outdated').some((one) => one.atMs > joinedMs && one.atMs <= toMs);
  },
);

/**
 * Whether the coordinator may refuse the commits of this owner in a ZooKeeper group, because a delayed JoinGroup
 * reached the coordinator after `migrate back`. See `joinDelayedUntilAfterReturn`.
 */
export function isBlockedByLateJoin(history: History, { side }: Ownership, atMs: number): boolean {
  const { store, sessionMs } = history.rules;
  if (side !== 'zookeeper' || store === 'zookeeper') return false;
  const memberLastsMs = INITIAL_DELAY_MS + sessionMs + unrecordedStallMs(history);
  return history
    .all('join request')
    .filter(({ arrivedMs }) => arrivedMs <= atMs && atMs <= arrivedMs + memberLastsMs)
    .some((join) => joinDelayedUntilAfterReturn(history, join));
}

/**
 * The default of `group.initial.rebalance.delay.ms`. The session of a group's first member starts only after this
 * delay.
 */
const INITIAL_DELAY_MS = 3_000;

/**
 * Allows commits to Kafka to fail for about a session timeout, if a fault delayed a JoinGroup until the group had
 * migrated back to ZooKeeper. The coordinator accepts the late JoinGroup, so it no longer sees the group as empty. It
 * then refuses commits from the ZooKeeper members, because they have not joined the coordinator's group.
 */
export const joinDelayedUntilAfterReturn = exception(
  (history, { member, sentMs, arrivedMs }: EntryOf<'join request'>) =>
    !hasReturnedBy(history, sentMs) &&
    hasReturnedBy(history, arrivedMs) &&
    history.wasCutOff(member, { fromMs: sentMs, toMs: arrivedMs }, 'kafka'),
);

function hasReturnedBy(history: History, atMs: number): boolean {
  const phase = history.all('state written').findLast((one) => one.atMs < atMs)?.phase;
  return phase === 'restoring' || phase === 'unlocking' || phase === 'zookeeper';
}

/** How long a real process can stall without the history recording a stall. This is 0 on embedded servers. */
function unrecordedStallMs({ rules }: History): number {
  return Math.min(rules.slackMs, STALL_MS);
}
