/** A cooperative member reads the partitions that stay with it through every rebalance. */
import { groupBy } from '../../../../lib/common/groupBy';
import type { MigrationPhase } from '../../../../lib';
import { LARGEST_BATCH, type Fault, type Side } from '../plan/Schedule';
import { isLostOwner, wasTooSlow } from './exceptions';
import type { History, Period } from './History';
import type { Delivery, PartitionHistory, Seek, Tenure } from './partitionHistories';
import { restsOf } from './rests';
import type { Violation } from './Violation';

const rule = 'what stays goes on';

/** For a few fetches over the slowest network without a fault. */
const PAUSE_LIMIT_MS = 300;
/** How long a renewal may hold a message: a second for its read, and one for its write. */
const LONGEST_HOLD_MS = 2_000;
/** The largest `fetch.wait.max.ms` of a member. */
const LONGEST_FETCH_MS = 2_000;
/** They cause rebalances, or occupy a stream, but keep no message from the member. */
const HARMLESS_TO_FETCHES: readonly Fault['kind'][] = [
  'join',
  'leave',
  'slow work',
  'add partitions',
  'add topic',
  'add streams',
  'remove streams',
  'delete owner node',
];

/** If they change the group, a registration shows when. */
const WITHOUT_LATE_EFFECT: readonly Fault['kind'][] = ['join', 'slow work', 'add streams', 'remove streams'];

/** The phases of a migration in which a member reads on each side. */
const READING: Readonly<Record<Side, readonly MigrationPhase[]>> = {
  zookeeper: ['zookeeper', 'joining', 'leaving'],
  coordinator: ['coordinator', 'finished'],
};

/** No message waits in the log while its stream has nothing to do. This needs no event about a rebalance. */
export function* nothingStayingPauses(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const { sessionMs, slackMs } = history.rules;
  const producedMs = new Map(history.all('produced').map(({ value, atMs }) => [value, atMs]));
  const all = partitions.flatMap(({ deliveries }) => deliveries).sort((a, b) => a.atMs - b.atMs);
  for (const [thread, work] of groupBy(all, ({ tenure }) => tenure?.thread)) {
    if (thread === undefined || !history.isCooperative(work[0].member)) continue;
    const { fillMs = 0, decodeMs = 0 } = history.traitsOf(work[0].member) ?? {};
    const idle = idlePeriods(work, decodeMs);
    const limitMs = PAUSE_LIMIT_MS + fillMs + LARGEST_BATCH * decodeMs + slackMs;
    // The first message of an owner, or after a seek, also waits for its leader and its position.
    const lastMs = new Map<Seek | Tenure | undefined, number>();
    for (const { tenure, seek, member, partition, offset, value, atMs } of work) {
      const dueMs = Math.max(lastMs.get(seek ?? tenure) ?? atMs, producedMs.get(value) ?? atMs);
      lastMs.set(seek ?? tenure, atMs);
      const fromMs = Math.max(dueMs, firstFetchedMs(history, tenure));
      const pauseMs = Math.max(...idle.map((one) => Math.min(one.toMs, atMs) - Math.max(one.fromMs, fromMs)));
      if (pauseMs <= limitMs || tenure === undefined) continue;
      if (pauseMs - heldMs(history, member, { fromMs, toMs: atMs }) <= limitMs) continue;
      // The fetch that has left out a resting partition may go on after the rest.
      if (restsOf(history, tenure).some((one) => one.fromMs <= atMs && one.toMs + LONGEST_FETCH_MS >= dueMs))
        continue;
      const faults = history.faultsOf(member, { fromMs: dueMs - sessionMs, toMs: atMs });
      if (faults.some(({ kind }) => !HARMLESS_TO_FETCHES.includes(kind))) continue;
      const text = `${partition} at offset ${offset} waited for ${Math.round(pauseMs)} ms while its stream in ${member} was idle`;
      yield { rule, atMs, text };
    }
  }
}

/**
 * With manual commits, a message waits for the renewal of its offset, which may itself wait for another commit
 * (docs/reference/offsets.md). So the time in which commits were in flight does not count, up to the documented limit.
 */
function heldMs(history: History, member: string, { fromMs, toMs }: Period): number {
  if (history.rules.commits === 'automatic') return 0;
  const inFlight = history
    .all('commit')
    .filter((one) => one.member === member && one.store === 'kafka')
    .map(({ sentMs, atMs }) => ({ fromMs: Math.max(sentMs, fromMs), toMs: Math.min(atMs, toMs) }));
  // The records of one request have the same times.
  const requests = new Map(inFlight.map((one) => [one.fromMs, Math.max(0, one.toMs - one.fromMs)]));
  return Math.min(
    LONGEST_HOLD_MS,
    [...requests.values()].reduce((sum, ms) => sum + ms, 0),
  );
}

/**
 * The times in which a stream can expect messages. While it is busy, fetches leave out its full queue and wait longer
 * and longer for other partitions. So the last of them may go on for as long again.
 *
 * @param work - in the order of delivery
 * @param decodeMs - how long an awaited decoder may keep the stream busy before a delivery
 */
function idlePeriods(work: readonly Delivery[], decodeMs: number): Period[] {
  const busy: Period[] = [];
  const idle: Period[] = [];
  for (const { atMs, processedMs } of work) {
    const endMs = busy.at(-1)?.toMs ?? 0;
    if (atMs - endMs > PAUSE_LIMIT_MS) {
      const recent = busy.map(({ fromMs, toMs }) =>
        Math.max(0, toMs - Math.max(fromMs, endMs - LONGEST_FETCH_MS)),
      );
      idle.push({ fromMs: recent.reduce((sum, ms) => sum + ms, endMs), toMs: atMs });
    }
    if (processedMs > endMs) busy.push({ fromMs: Math.max(atMs - decodeMs, endMs), toMs: processedMs });
  }
  return idle;
}

/**
 * A partition may start before the call that creates its stream has resolved. Until then its queue is full as well, and the
 * fetch that has left it out may go on for as long again.
 */
function firstFetchedMs(history: History, tenure: Tenure | undefined): number {
  if (tenure === undefined) return 0;
  const { member, partition, fromMs, toMs } = tenure;
  const reading = history
    .all('reading')
    .find(
      (one) =>
        one.member === member &&
        (one.topic === null || partition.startsWith(`${one.topic}/`)) &&
        one.atMs > fromMs &&
        one.atMs < toMs,
    );
  return reading === undefined ? 0 : reading.atMs + Math.min(reading.atMs - fromMs, LONGEST_FETCH_MS);
}

/** A partition is lost only through a fault, and released only if it has to go. */
export function* nothingStayingIsGivenUp(
  history: History,
  { name, tenures }: PartitionHistory,
): Iterable<Violation> {
  for (const [index, tenure] of tenures.entries()) {
    const { member, end, toMs } = tenure;
    if (end === 'lost' && !isLostOwner(history, tenure))
      yield { rule, atMs: toMs, text: `${member} lost ${name} without a fault` };
    if (!history.isCooperative(member)) continue;
    if (end !== 'released' || isUnwanted(history, tenure) || wasDeleted(history, tenure)) continue;
    if (hasPaused(history, tenure) || hasFailedListener(history, tenure) || wasTooSlow(history, tenure))
      continue;
    if (returnsToSlowStream(history, tenures, index)) continue;
    const hadToStay =
      tenure.side === 'coordinator'
        ? isStillAssigned(history, tenure)
        : comesStraightBack(history, tenure, tenures[index + 1]);
    if (hadToStay) yield { rule, atMs: toMs, text: `${member} released ${name}, which did not have to move` };
  }
}

/** A stream that was too slow gets its partition back from the member's other stream, however long the first move has taken. */
function returnsToSlowStream(history: History, tenures: readonly Tenure[], index: number): boolean {
  const [before, tenure, next] = [tenures[index - 1], tenures[index], tenures[index + 1]];
  if (before === undefined || before.member !== tenure?.member) return false;
  return before.thread !== tenure.thread && before.thread === next?.thread && wasTooSlow(history, before);
}

/** Whether a migration has stopped the side of this owner. */
function hasPaused(history: History, { member, side, fromMs, toMs }: Tenure): boolean {
  // The next attempt may begin at the same moment as the tenure.
  const sinceMs =
    history.all('attempt').findLast((one) => one.member === member && one.atMs < fromMs)?.atMs ?? 0;
  return history
    .all('phase')
    .some(
      (one) =>
        one.member === member &&
        one.atMs >= sinceMs &&
        one.atMs <= toMs &&
        !READING[side].includes(one.phase),
    );
}

/** The partitions that were waiting for a failed `beforeStartingFetchers` are released: see docs/reference/groups.md. */
function hasFailedListener(history: History, { member, partition, fromMs, toMs }: Tenure): boolean {
  const isInTenure = (one: { member: string; atMs: number }): boolean =>
    one.member === member && one.atMs >= fromMs && one.atMs <= toMs;
  return (
    history.all('listener threw').some((one) => one.method === 'beforeStartingFetchers' && isInTenure(one)) &&
    !history.all('delivered').some((one) => one.partition === partition && isInTenure(one))
  );
}

/** Whether the application has asked for the end. */
function isUnwanted(history: History, { member, partition, toMs }: Tenure): boolean {
  const count = (type: 'removing' | 'streams ending', byMs: number): number =>
    history
      .all(type)
      .filter((one) => one.member === member && partition.startsWith(`${one.topic}/`) && one.atMs <= byMs)
      .length;
  // The streams may end, and the next attempt may begin, at the same moment as the release.
  const attemptMs =
    history.all('attempt').findLast((one) => one.member === member && one.atMs < toMs)?.atMs ?? 0;
  return (
    count('removing', toMs) > count('streams ending', attemptMs) ||
    history.all('leaving').some((one) => one.member === member && one.atMs <= toMs)
  );
}

/** A filter no longer selects a deleted topic, and the leader no longer assigns it. */
function wasDeleted(history: History, { member, partition, toMs }: Tenure): boolean {
  return (
    history.deletionOf(member, partition, { fromMs: toMs - history.rules.sessionMs, toMs }) !== undefined
  );
}

function isStillAssigned(history: History, { member, partition, fromMs, toMs }: Tenure): boolean {
  // A heartbeat can revoke a partition while its offset is being read.
  const heartbeats = history.all('heartbeat').filter((one) => one.member === member && one.sentMs < fromMs);
  const grantedMs = heartbeats.findLast(({ owned }) => !owned.includes(partition))?.atMs ?? Infinity;
  const isInTenure = (atMs: number): boolean => (atMs >= fromMs || atMs > grantedMs) && atMs <= toMs;
  return history
    .all('assignment')
    .every((one) => one.member !== member || !isInTenure(one.atMs) || one.partitions.includes(partition));
}

/** Whether the same stream has the partition next, although nothing can have changed the assignment in between. */
function comesStraightBack(
  history: History,
  { member, thread, stopMs, toMs }: Tenure,
  next: Tenure | undefined,
): boolean {
  if (next?.thread !== thread) return false;
  const { sessionMs, slackMs } = history.rules;
  const fromMs = history.attemptBefore(member, Math.min(stopMs, toMs)) - slackMs;
  if (history.all('registration').some(({ atMs }) => atMs >= fromMs && atMs <= next.fromMs)) return false;
  // A fault of any member can end its session later, and new partitions may be noticed late.
  return history
    .all('started')
    .every((other) =>
      history
        .faultsOf(other.member, { fromMs: fromMs - 2 * sessionMs, toMs: next.fromMs })
        .every(
          (fault) =>
            WITHOUT_LATE_EFFECT.includes(fault.kind) || (fault.kind === 'leave' && fault.toMs < fromMs),
        ),
    );
}
