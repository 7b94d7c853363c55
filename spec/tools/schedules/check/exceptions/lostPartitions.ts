/** Exceptions that let a member lose a partition ("what stays goes on"), or give it up without a last commit. */
import { exception } from '../Exception';
import { STALL_MS, TRANSIT_MS, type EntryOf, type History, type Period } from '../History';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import { hadFaultOrStall } from './measurement';
import { disappearedNode, mayNotKnowOfLoss, WATCH_DELAY_MS } from './readers';

/**
 * Whether this owner need not have committed its position when its ownership ended. The next owner may then repeat the
 * messages since the last commit, miss a seek, or find no offset.
 */
export function maySkipLastCommit(history: History, owner: Ownership): boolean {
  return (
    manualCommitsOnly(history) ||
    noGroupId(history) ||
    ownerWasKilled(history, owner) ||
    mayLosePartition(history, owner)
  );
}

/** Whether something outside the member explains that it has lost the partition, or that its last commit has failed. */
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
 * See docs/reference/delivery.md#what-may-be-repeated-or-lost.
 */
export const manualCommitsOnly = exception(({ rules }) => rules.commits === 'manual');

/**
 * Without a `group.id`, allows an owner to give up a partition without committing, because no offsets are stored.
 * See docs/reference/groups.md#offsets-without-a-group.
 */
export const noGroupId = exception(({ rules }) => rules.commits === 'never');

/**
 * Allows a killed owner to make no last commit, so that its work since the previous one is repeated.
 * See docs/reference/delivery.md#crash.
 */
export const ownerWasKilled = exception((_history, { end }: Ownership) => end === 'killed');

/**
 * Allows a member to lose a partition without a last commit, up to one session timeout after a fault between it and the
 * servers that keep its session.
 * See docs/reference/delivery.md#lost-session.
 */
export const sessionLostAfterFault = exception((history, owner: Ownership) => {
  const server = owner.side === 'zookeeper' ? 'zookeeper' : 'kafka';
  return (
    owner.end === 'lost' && hadFaultOrStall(history, owner.member, lastSessionTimeout(history, owner), server)
  );
});

/**
 * Allows an owner's last commit to fail, up to one session timeout after a fault between it and the offset store. The
 * member must have logged the failure.
 * See "The final commit fails" in docs/reference/delivery.md#rebalance-and-shutdown.
 */
export const lastCommitFailedAfterFault = exception((history, owner: Ownership) => {
  const store = owner.side === 'zookeeper' ? history.rules.store : 'kafka';
  return (
    owner.hasFailedCommit && hadFaultOrStall(history, owner.member, lastSessionTimeout(history, owner), store)
  );
});

/** From one session timeout before the owner stopped until its end. A session can still expire for a fault that is over. */
function lastSessionTimeout(history: History, owner: Ownership): Period {
  return { fromMs: stoppedMs(owner) - history.rules.sessionMs, toMs: owner.toMs };
}

/**
 * Allows a member to lose a partition because the previous owner has deleted the new owner node. That happens if the
 * schedule deletes the previous owner's node while its own delete request is in flight: ZooKeeper cannot delete a node
 * on condition that it belongs to the sender.
 * See "Someone has deleted" in docs/reference/monitoring.md#rebalance.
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
 * Allows a member to lose its partitions if its JoinGroup gets no assignment for about `max.poll.interval.ms`, or on
 * Kafka 0.9 for a session timeout. By then the coordinator removes the members that have not joined, and this one
 * cannot know that its request has arrived.
 * See "If a rebalance outlasts" in docs/reference/groups.md#in-a-coordinator-group.
 */
export const rebalanceOutlastedItsTimeout = exception((history, { member, side, end, toMs }: Ownership) => {
  if (end !== 'lost' || side !== 'coordinator') return false;
  const { kafka, sessionMs, maxPollMs = Infinity } = history.rules;
  const limitMs = Math.min(kafka === '0.9' ? sessionMs : Infinity, maxPollMs);
  // An assignment that was still in flight at the loss does not count.
  const inFlightMs =
    TRANSIT_MS + unrecordedStallMs(history) + (history.traitsOf(member)?.latency.frameMs ?? 0);
  const assignedMs =
    history.of(member, 'assignment').findLast((one) => one.atMs < toMs - inFlightMs)?.atMs ?? 0;
  const join = history.of(member, 'join request').find((one) => one.sentMs > assignedMs);
  // The member counts from its last successful heartbeat, because the rebalance may have begun right after that.
  return join !== undefined && join.sentMs < toMs - limitMs + Math.min(HEARTBEAT_MS, limitMs / 2);
});

/**
 * On old brokers, allows a member to lose its partitions if the group's leader has sent no assignment for a third of a
 * session timeout after the join, and some member had a fault in that rebalance or in the session timeout before. (The
 * history does not show who the leader is.) These brokers renew no session between JoinGroup and SyncGroup.
 * See "the group leader crashes" in docs/reference/groups.md#in-a-coordinator-group.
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
 * Allows a classic member to lose its partitions, or its last commit, with ILLEGAL_GENERATION in a group that has had
 * members with Kafka 4's protocol. When the last of those leaves, the group's epoch becomes its generation, which the
 * classic member may not have reached.
 * See "When the group converts back" in docs/reference/groups.md#switch-a-running-group.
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
 * Whether the coordinator may refuse the commits of this owner in ZooKeeper, because a member has joined it after
 * `migrate back`.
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

/** The default of `group.initial.rebalance.delay.ms`. The session of a group's first member starts after it. */
const INITIAL_DELAY_MS = 3_000;

/**
 * Allows commits to Kafka to fail for about a session timeout after a JoinGroup that a fault has delayed until the
 * group was back in ZooKeeper. While the coordinator has a member, it refuses the commits of all others.
 * See docs/reference/migrating.md#limits.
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

/** How long a real process may be held up without a record of that. */
function unrecordedStallMs({ rules }: History): number {
  return Math.min(rules.slackMs, STALL_MS);
}
