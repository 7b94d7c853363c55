/** The cases in which a rule does not apply. */
import type { MigrationPhase } from '../../../../lib';
import {
  hitsOnlyBrokers,
  STALL_MS,
  TRANSIT_MS,
  type EntryOf,
  type History,
  type Period,
  type Rules,
} from './History';
import type { Commit, Delivery, PartitionHistory, Tenure } from './partitionHistories';

/** A partition of a member. */
type Claim = Pick<Tenure, 'member' | 'partition'>;

/**
 * Whether the session was ended on the server before its timeout, or the owner node was deleted, shortly before this
 * moment. The member cannot know that until it hears from the server, or its own timeout passes.
 */
export function wasEvicted(history: History, claim: Claim, atMs: number): boolean {
  const { member } = claim;
  if (wasOverlooked(history, claim, atMs)) return true;
  const ousted = oustedBefore(history, claim, atMs);
  if (ousted !== undefined && atMs <= ousted.atMs + noticeLimitMs(history, ousted, atMs)) return true;
  const period = { fromMs: atMs - history.rules.sessionMs, toMs: atMs };
  const isOfSession = (lost: EntryOf<'lost'>): boolean =>
    lost.partitions.some(
      (partition) => oustedBefore(history, { member, partition }, lost.atMs) === undefined,
    );
  const knowsSince = (sinceMs: number): boolean =>
    history
      .all('lost')
      .some(
        (lost) => lost.member === member && lost.atMs >= sinceMs && lost.atMs < atMs && isOfSession(lost),
      );
  return history.faultsOf(member, period).some(({ kind, toMs }) => kind === 'expire' && !knowsSince(toMs));
}

/** Whether the conversion of the group to Kafka 4's protocol has taken the partition from a classic member without its knowledge. */
function wasOverlooked(history: History, claim: Claim, atMs: number): boolean {
  return wasStillReleasing(history, claim, atMs) || hasMissedConversion(history, claim, atMs);
}

/**
 * In a converted group, the coordinator assigns the partitions of a recreated topic at once. A classic member learns of the
 * conversion only when it joins again, so until then it takes them for its own.
 */
function hasMissedConversion(history: History, { member, partition }: Claim, atMs: number): boolean {
  const rewrite = history.all('rewritten').find((one) => one.partition === partition);
  if (rewrite?.cause !== 'recreation' || atMs < rewrite.atMs || atMs > rewrite.atMs + history.rules.sessionMs)
    return false;
  const join = history
    .all('join request')
    .findLast((one) => one.member === member && one.atMs < rewrite.atMs);
  const conversion = history.all('heartbeat').findLast((one) => one.epoch === 0 && one.atMs < rewrite.atMs);
  if (join === undefined || conversion === undefined || conversion.atMs < join.atMs) return false;
  // Otherwise the group may have been converted already when this member joined.
  return !history.all('heartbeat').some((one) => one.epoch > 0 && one.atMs < join.atMs);
}

/**
 * When the first member of Kafka 4's protocol joins, the coordinator takes each classic member to own just its last assignment.
 * If a cooperative one has not yet released what that has revoked, another member may get it at once.
 */
function wasStillReleasing(history: History, { member, partition }: Claim, atMs: number): boolean {
  if (!history.isCooperative(member)) return false;
  const join = history.all('join request').findLast((one) => one.member === member && one.sentMs < atMs);
  if (join?.owned.includes(partition) !== true) return false;
  const revoking = history.all('assignment').find((one) => one.member === member && one.atMs >= join.atMs);
  if (revoking?.partitions.includes(partition) !== false) return false;
  return history
    .all('heartbeat')
    .some((one) => one.epoch === 0 && one.atMs >= revoking.atMs && one.atMs <= atMs);
}

/** The deletion of the member's owner node by the schedule, unless the member has created it again or no longer needs it. */
export function oustedBefore(history: History, claim: Claim, atMs: number): EntryOf<'ousted'> | undefined {
  const isEarlier = (one: Claim & { atMs: number }): boolean =>
    one.member === claim.member && one.partition === claim.partition && one.atMs <= atMs;
  const ousted = history.all('ousted').findLast(isEarlier);
  if (ousted === undefined) return undefined;
  const last = history.all('assigned').findLast((one) => one.member === claim.member && one.atMs <= atMs);
  if (last?.side === 'coordinator') return undefined;
  const created = history.all('owner node').findLast((one) => isEarlier(one) && one.change === 'created');
  return created !== undefined && created.atMs > ousted.atMs ? undefined : ousted;
}

/** For the news of a watch, behind the slowest writes of a member without a fault. */
const NOTICE_MS = 1_000;

/** A fault can keep the news from a member until its session times out. */
function noticeLimitMs(history: History, { member, atMs: fromMs }: EntryOf<'ousted'>, toMs: number): number {
  const { sessionMs, slackMs } = history.rules;
  const isDelayed = history.wasCutOff(member, { fromMs: fromMs - sessionMs, toMs }, 'zookeeper');
  return (isDelayed ? sessionMs : 0) + NOTICE_MS + slackMs;
}

/** How long a busy machine may take to run a process that has been resumed. */
const RESUME_MS = 2_000;

/** A real process can be stopped between the check of its session and the call of the application. */
export function wasInProgress(
  history: History,
  { deliveries }: PartitionHistory,
  delivery: Delivery,
): boolean {
  if (history.rules.slackMs === 0) return false;
  const { member, atMs } = delivery;
  // The messages of a batch have the same time.
  const fromMs = deliveries.findLast((one) => one.member === member && one.atMs < atMs)?.atMs ?? 0;
  return history
    .faultsOf(member, { fromMs, toMs: atMs })
    .some((fault) => fault.kind === 'stall' && fault.fromMs > fromMs - 100 && atMs < fault.toMs + RESUME_MS);
}

/**
 * A commit to Kafka that the broker handled when its sender had given up on it, or on the partition. Or any commit that
 * arrived after the owner node was deleted.
 */
export function isLate(history: History, { tenures }: PartitionHistory, commit: Commit): boolean {
  const { store, member, isAbandoned, sentMs, arrivedMs, atMs, isCopy, isMarked = false } = commit;
  if (isCopy) return store === 'kafka' && (isAbandoned || wasEvicted(history, commit, atMs));
  if (!isMarked && oustedBefore(history, commit, atMs) !== undefined) return true;
  if (store !== 'kafka') return false;
  if (wasOverlooked(history, commit, sentMs)) return true;
  if (history.rules.membership === 'coordinator' || isMarked) {
    // A coordinator refuses the commits of members that have lost their partitions.
    return isAbandoned && tenures.findLast(({ fromMs }) => fromMs < arrivedMs)?.member === member;
  }
  if (isAbandoned) return true;
  const tenure = tenures.findLast((one) => one.member === member && one.fromMs <= sentMs);
  const isStalled = history
    .faultsOf(member, { fromMs: sentMs, toMs: atMs })
    .some(({ kind }) => kind === 'stall');
  return (tenure !== undefined && tenure.toMs < atMs) || isStalled || wasEvicted(history, commit, atMs);
}

/**
 * ZooKeeper cannot delete a node on condition that it belongs to the sender. So if the schedule deletes an owner node
 * while its owner's own deletion is in flight, that request can remove the node of the next owner.
 */
function wasHitByLateRelease(history: History, { partition, toMs }: Tenure): boolean {
  const isJustBefore = (atMs: number, laterMs: number): boolean =>
    atMs <= laterMs && laterMs - atMs <= NOTICE_MS;
  return history.all('owner node').some((late) => {
    if (late.partition !== partition || late.change !== 'deleted' || !isJustBefore(late.atMs, toMs))
      return false;
    const ousted = oustedBefore(history, late, late.atMs);
    return (
      ousted !== undefined &&
      history
        .all('released')
        .some(
          (one) =>
            one.member === late.member &&
            one.partitions.includes(partition) &&
            isJustBefore(one.atMs, ousted.atMs),
        )
    );
  });
}

/** Whether a fault, or a stall on a real machine, can explain that requests of this member to that store have failed. */
export function wasHindered(
  history: History,
  member: string,
  period: Period,
  store: Rules['store'],
): boolean {
  if (history.wasCutOff(member, period, store)) return true;
  if (history.rules.slackMs === 0) return false;
  return history.all('stalled').some((stall) => {
    if (stall.sinceMs > period.toMs || stall.atMs < period.fromMs) return false;
    if (stall.of === 'member') return 'member' in stall && stall.member === member;
    // A server stalls for everybody, even if only one member had a request there.
    return stall.of !== 'kafka' || store !== 'zookeeper';
  });
}

/** How long a real process may be held up without a record of that. */
function unnoticedMs({ rules }: History): number {
  return Math.min(rules.slackMs, STALL_MS);
}

/** Whether a fault or a stall has left the owner no chance of a last commit. */
export function isLostOwner(history: History, tenure: Tenure): boolean {
  const { member, side, end, stopMs, toMs, hasFailedCommit } = tenure;
  if (end === 'killed' || end === null || wasEvicted(history, tenure, toMs)) return true;
  if (end === 'lost' && wasHitByLateRelease(history, tenure)) return true;
  if (
    end === 'lost' &&
    side === 'coordinator' &&
    (hasOutwaitedItsSession(history, tenure) || hasOutwaitedItsLeader(history, tenure))
  )
    return true;
  if ((end === 'lost' || hasFailedCommit) && wasLeftBehind(history, tenure)) return true;
  if (hasFailedCommit && wasBlockedByStray(history, tenure, toMs)) return true;
  const { store, sessionMs } = history.rules;
  // A session can still end for a fault that is over.
  const period = { fromMs: Math.min(stopMs, toMs) - sessionMs, toMs };
  const wasCutOffFrom = (server: Rules['store']): boolean => wasHindered(history, member, period, server);
  if (end === 'lost' && wasCutOffFrom(side === 'zookeeper' ? 'zookeeper' : 'kafka')) return true;
  return hasFailedCommit && wasCutOffFrom(side === 'zookeeper' ? store : 'kafka');
}

/**
 * When the last member of Kafka 4's protocol has gone, the group's epoch becomes its generation. A classic member that had not
 * reached that epoch is refused, although it has missed no join.
 */
function wasLeftBehind(history: History, { member, toMs }: Tenure): boolean {
  if (history.rules.hasConsumerProtocol !== true) return false;
  const joins = history.all('join request').filter((one) => one.member === member);
  const last = joins.findLast(({ sentMs }) => sentMs < toMs);
  return history
    .all('outdated')
    .some((one) => one.member === member && one.atMs > (last?.atMs ?? Infinity) && one.atMs <= toMs);
}

/** The default of `group.initial.rebalance.delay.ms`. The session of a group's first member starts after it. */
const INITIAL_DELAY_MS = 3_000;

/**
 * A join may reach the coordinator after the way back, because its member has missed that, or because the network has held it
 * up. Until that member is gone again, the coordinator refuses the commits of the members in ZooKeeper.
 */
export function wasBlockedByStray(history: History, { side }: Tenure, atMs: number): boolean {
  const { store, sessionMs } = history.rules;
  if (side !== 'zookeeper' || store === 'zookeeper') return false;
  const phaseAt = (ms: number): MigrationPhase | undefined =>
    history.all('state written').findLast((one) => one.atMs < ms)?.phase;
  const isBackAt = (ms: number): boolean =>
    ['restoring', 'unlocking', 'zookeeper'].includes(phaseAt(ms) ?? '');
  return history.all('join request').some(({ member, sentMs, arrivedMs }) => {
    const goneMs = arrivedMs + INITIAL_DELAY_MS + sessionMs + unnoticedMs(history);
    if (atMs < arrivedMs || atMs > goneMs) return false;
    if (!isBackAt(sentMs))
      return isBackAt(arrivedMs) && history.wasCutOff(member, { fromMs: sentMs, toMs: arrivedMs }, 'kafka');
    const period = { fromMs: sentMs - sessionMs, toMs: sentMs };
    return (
      history.phaseOf(member, sentMs) !== phaseAt(sentMs) && history.wasCutOff(member, period, 'zookeeper')
    );
  });
}

/**
 * Kafka 0.9 has no rebalance timeout: it removes a member that has not joined within the session timeout. So if a
 * rebalance waits that long for a dead member, a cooperative one must stop. It cannot know that its join has arrived. Later
 * brokers do the same after `max.poll.interval.ms`.
 */
function hasOutwaitedItsSession(history: History, { member, toMs }: Tenure): boolean {
  const { kafka, sessionMs, maxPollMs = Infinity } = history.rules;
  const limitMs = Math.min(kafka === '0.9' ? sessionMs : Infinity, maxPollMs);
  // The lease may end while the assignment is on its way.
  const wayMs = TRANSIT_MS + unnoticedMs(history) + (history.traitsOf(member)?.latency.frameMs ?? 0);
  const assignedMs =
    history.all('assignment').findLast((one) => one.member === member && one.atMs < toMs - wayMs)?.atMs ?? 0;
  const join = history.all('join request').find((one) => one.member === member && one.sentMs > assignedMs);
  // The rebalance may have begun right after the last heartbeat that did not announce it.
  return join !== undefined && join.sentMs < toMs - limitMs + Math.min(NEXT_HEARTBEAT_MS, limitMs / 2);
}

/** A stream is busy from before its message is decoded. */
const DECODING_MS = 200;

/** Whether a stream of the member had not asked for a message within `max.poll.interval.ms`, shortly before this tenure ended. */
export function wasTooSlow(history: History, { member, side, stopMs, toMs }: Tenure): boolean {
  const { maxPollMs, sessionMs } = history.rules;
  if (maxPollMs === undefined || side !== 'coordinator') return false;
  const endMs = Math.min(stopMs, toMs);
  const limitMs = maxPollMs - DECODING_MS;
  const processed = history.all('processed').filter((one) => one.member === member);
  return history.all('delivered').some(({ member: reader, atMs }) => {
    if (reader !== member || atMs > endMs - limitMs) return false;
    const doneMs = processed.find(({ deliveredMs }) => deliveredMs === atMs)?.atMs ?? Infinity;
    // The stream gets partitions again when it asks, so these move a second time.
    return doneMs - atMs >= limitMs && doneMs > endMs - sessionMs;
  });
}

/** Older brokers renew no session between JoinGroup and SyncGroup. If the leader fails there, a cooperative member must stop. */
function hasOutwaitedItsLeader(history: History, { member, toMs }: Tenure): boolean {
  const { kafka, sessionMs } = history.rules;
  if (!['0.9', '0.10.2', '1.1'].includes(kafka)) return false;
  const join = history.all('join request').findLast((one) => one.member === member && one.atMs < toMs);
  if (join === undefined || join.isRefused || join.isAbandoned || toMs - join.atMs < sessionMs / 3)
    return false;
  return !history
    .all('assignment')
    .some(({ atMs }) => atMs >= join.atMs && atMs < toMs - unnoticedMs(history));
}

/**
 * A new coordinator knows only the strategy that the group has chosen, not the others that its members have listed. It
 * refuses a member without that one, until something else starts a rebalance.
 */
export function isLockedOut(history: History, member: string): boolean {
  const join = history.all('join request').findLast((one) => one.member === member);
  const isInZookeeper = history.all('state written').at(-1)?.phase === 'zookeeper';
  return join?.isRefused === true && !isInZookeeper && mayHaveNewCoordinator(history);
}

export function mayHaveNewCoordinator(history: History): boolean {
  return history.all('fault').some(({ fault }) => !('member' in fault) && hitsOnlyBrokers(fault));
}

/** `heartbeat.interval.ms`, and the time until the next survey has ended. */
const NEXT_HEARTBEAT_MS = 5_000;

/** A migration may have to give up a pause, wait before the next, and then take all its steps. */
const MIGRATION_MS = 20_000;

/**
 * A rebalance may wait one session timeout for a dead member. If another one has died after sending its join, it gets
 * partitions, and keeps them for a second timeout. Only their next heartbeat tells the others. A join that a
 * live member has abandoned has the same effect.
 */
export function extraSettlingMs(history: History, healedMs: number): number {
  if (history.rules.membership === 'migrating') return MIGRATION_MS;
  if (history.rules.hasDefaults === true) return discoveryMs(history);
  const counts = ({ isAbandoned, atMs }: EntryOf<'join request'>): boolean =>
    isAbandoned && atMs > healedMs - history.rules.sessionMs && atMs <= healedMs;
  return history.all('join request').some(counts) ? NEXT_HEARTBEAT_MS : 0;
}

/** The defaults of `rebalance.backoff.ms` and `rebalance.max.retries` in ZooKeeper groups, and the longest backoff. */
const BACKOFF = { firstMs: 2000, retries: 4, maxMs: 30_000 };

/**
 * When the last backoff after an error of a rebalance listener has ended, or should have. If many attempts in a row
 * fail, it outlasts two session timeouts. In coordinator groups, it only starts to grow after 50 attempts.
 */
export function listenerBackoffEndMs(history: History): number {
  if (history.rules.membership !== 'zookeeper') return 0;
  const ends = history.all('listener threw').map(({ member, atMs }) => {
    const own = history.all('attempt', 'rebalanced').filter((one) => one.member === member);
    const before = own.filter((one) => one.atMs <= atMs);
    const failures = before.length - 1 - before.findLastIndex(({ type }) => type === 'rebalanced');
    const backoffMs = Math.min(BACKOFF.maxMs, BACKOFF.firstMs * 2 ** Math.max(0, failures - BACKOFF.retries));
    return Math.min(atMs + backoffMs, own[before.length]?.atMs ?? Infinity);
  });
  return Math.max(0, ...ends);
}

/** The default of `metadata.max.age.ms`. */
const METADATA_AGE_MS = 30_000;

/** KRaft brokers do not announce new topics and partitions in ZooKeeper, so members find them at their next refresh. */
function discoveryMs(history: History): number {
  const hasChanged = history
    .all('fault')
    .some(({ fault }) =>
      ['add partitions', 'add topic', 'recreate topic', 'empty metadata'].includes(fault.kind),
    );
  return history.rules.kafka === '4' && hasChanged ? METADATA_AGE_MS : 0;
}
