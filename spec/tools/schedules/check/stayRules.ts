/** Checks the rule "what stays goes on": a rebalance must not interrupt the partitions that a cooperative member keeps. */
import { groupBy } from '../../../../lib/common/groupBy';
import {
  applicationWantsNoMessages,
  batchFillsUpMs,
  faultMayHaveChangedAssignment,
  fellBackToClassicProtocol,
  fetchOmitsBusyStreamMs,
  fetchOmitsUnreadStreamMs,
  fetchWaitsAfterFault,
  fetchWaitsForSilentAddress,
  firstMessageWaitsForLeader,
  mayLosePartition,
  partitionDoesNotComeBack,
  realServerSlackMs,
  registrationMayHaveChangedAssignment,
  releaseAfterFailedListener,
  releaseBySlowStream,
  releaseForMigration,
  releaseForRemoval,
  releaseForShutdown,
  releaseOfDeletedTopic,
  refreshHoldsMessageMs,
  returnToSlowStream,
  revokedBeforeOwnershipIsRecorded,
  windowIsFetchedAgainMs,
} from './exceptions';
import type { History, Period } from './History';
import {
  allDeliveries,
  stoppedMs,
  type Delivery,
  type Ownership,
  type PartitionHistory,
  type Seek,
} from './PartitionHistory';
import type { Violation } from './Violation';
import { busyPeriodsOf, windowsOf } from './Window';

const rule = 'what stays goes on';

/**
 * The longest time that a message may stay undelivered while the stream that should deliver it is idle. This is enough
 * for a few fetches at the highest network latency that the tests use when no fault is active.
 */
const WAIT_LIMIT_MS = 300;

function isCooperative(history: History, member: string): boolean {
  return history.isCooperative(member) && !fellBackToClassicProtocol(history, member);
}

/**
 * Reports each message that a cooperative member left unread for too long while the message's stream was idle. This
 * detects a pause in delivery even if the member emits no event for that pause.
 */
export function* nothingStayingPauses(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const all = partitions
    .flatMap(allDeliveries)
    .filter(({ member }) => history.isCooperative(member))
    .sort((a, b) => a.atMs - b.atMs);
  const producedMs = new Map(history.all('produced').map(({ value, atMs }) => [value, atMs]));
  for (const work of groupBy(all, ({ ownership }) => ownership?.thread).values()) {
    const { member } = work[0];
    if (!isCooperative(history, member)) continue;
    const idle = idlePeriods(history, work);
    const lastMs = new Map<Seek | Ownership, number>();
    for (const { ownership, seek, partition, offset, value, atMs } of work) {
      if (ownership === undefined) continue;
      const previousMs = lastMs.get(seek ?? ownership);
      lastMs.set(seek ?? ownership, atMs);
      const dueMs = Math.max(previousMs ?? seek?.atMs ?? ownership.fromMs, producedMs.get(value) ?? atMs);
      if (atMs - dueMs <= WAIT_LIMIT_MS || firstMessageWaitsForLeader(history, previousMs)) continue;

      const wait = { fromMs: dueMs, toMs: atMs };
      const fromMs =
        dueMs +
        Math.max(
          fetchOmitsUnreadStreamMs(history, ownership, dueMs),
          windowIsFetchedAgainMs(history, ownership, wait),
        );
      const waitMs = Math.max(...idle.map((one) => Math.min(one.toMs, atMs) - Math.max(one.fromMs, fromMs)));
      if (waitMs <= WAIT_LIMIT_MS) continue;
      const extraMs =
        batchFillsUpMs(history, member) +
        refreshHoldsMessageMs(history, member, { fromMs, toMs: atMs }) +
        realServerSlackMs(history);
      if (
        waitMs <= WAIT_LIMIT_MS + extraMs ||
        applicationWantsNoMessages(history, ownership, wait) ||
        fetchWaitsAfterFault(history, member, wait) ||
        fetchWaitsForSilentAddress(history, member, wait)
      )
        continue;
      const text = `${partition} at offset ${offset} waited for ${Math.round(waitMs)} ms while its stream in ${member} was idle`;
      yield { rule, atMs, text };
    }
  }
}

/**
 * The periods of more than `WAIT_LIMIT_MS` in which a stream had no work.
 *
 * @param work - the stream's deliveries, in chronological order
 */
function idlePeriods(history: History, work: readonly [Delivery, ...Delivery[]]): Period[] {
  // A stream also counts as busy just before each delivery, while it waits for the decoder.
  const decodeMs = history.traitsOf(work[0].member)?.decodeMs ?? 0;
  const busy: Period[] = [];
  const idle: Period[] = [];
  for (const { fromMs: atMs, toMs: doneMs } of workPeriods(history, work)) {
    const endMs = busy.at(-1)?.toMs ?? 0;
    if (atMs - endMs > WAIT_LIMIT_MS)
      idle.push({ fromMs: endMs + fetchOmitsBusyStreamMs(history, busy), toMs: atMs });
    if (doneMs > endMs) busy.push({ fromMs: Math.max(atMs - decodeMs, endMs), toMs: doneMs });
  }
  return idle;
}

/** The periods of the application's work, in the order of their start. A window's reader is idle while it waits for a batch. */
function workPeriods(history: History, work: readonly [Delivery, ...Delivery[]]): Period[] {
  const [{ ownership: owner, window }] = work;
  if (window !== undefined)
    return windowsOf(history)
      .flatMap((one) => (one.opened.thread === owner?.thread ? busyPeriodsOf(one) : []))
      .sort((a, b) => a.fromMs - b.fromMs);
  // Some messages are never processed, for example because a release cancels their retry. Such a message keeps the
  // stream busy until the member stops owning the partition.
  return work.map(({ atMs, processedMs, ownership }) => ({
    fromMs: atMs,
    toMs: processedMs < Infinity ? processedMs : (ownership?.toMs ?? Infinity),
  }));
}

const RELEASE_EXCEPTIONS = [
  releaseForShutdown,
  releaseForRemoval,
  releaseOfDeletedTopic,
  releaseForMigration,
  releaseAfterFailedListener,
  releaseBySlowStream,
];

/** Reports each partition that a member lost without a fault, or that a cooperative member released unnecessarily. */
export function* nothingStayingIsGivenUp(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  for (const [index, owner] of ownerships.entries()) {
    const { member, side, end, toMs } = owner;
    if (end === 'lost' && !mayLosePartition(history, owner))
      yield { rule, atMs: toMs, text: `${member} lost ${name} without a fault` };
    if (end !== 'released' || !isCooperative(history, member)) continue;
    const [before, next] = [ownerships[index - 1], ownerships[index + 1]];
    const hadToStay =
      side === 'coordinator' ? isStillAssigned(history, owner) : comesStraightBack(history, owner, next);
    if (!hadToStay || RELEASE_EXCEPTIONS.some((applies) => applies(history, owner))) continue;
    if (returnToSlowStream(history, before, owner, next)) continue;
    yield { rule, atMs: toMs, text: `${member} released ${name}, which did not have to move` };
  }
}

/** Whether every assignment that the coordinator has sent during this ownership includes the partition. */
function isStillAssigned(history: History, owner: Ownership): boolean {
  const { member, partition, fromMs, toMs } = owner;
  const revoking = history
    .of(member, 'assignment')
    .findLast((one) => one.atMs <= toMs && !one.partitions.includes(partition));
  return (
    revoking === undefined ||
    (revoking.atMs < fromMs && !revokedBeforeOwnershipIsRecorded(history, owner, revoking.atMs))
  );
}

/**
 * Whether a member of a ZooKeeper group released the partition unnecessarily. That is the case if the same stream got
 * the partition back, and nothing had happened in between that could have changed the assignment.
 */
function comesStraightBack(history: History, owner: Ownership, next: Ownership | undefined): boolean {
  if (partitionDoesNotComeBack(history, owner, next)) return false;
  const fromMs = history.attemptBefore(owner.member, stoppedMs(owner)) - realServerSlackMs(history);
  const period = { fromMs, toMs: next?.fromMs ?? owner.toMs };
  return (
    !registrationMayHaveChangedAssignment(history, period) && !faultMayHaveChangedAssignment(history, period)
  );
}
