/**
 * Extra conditions that some seeds get besides their faults, such as offset gaps, failing handlers and delayed
 * messages.
 */
import { isSince } from '../../../../lib/testing/kafka/protocol/Generation';
import type { Draw } from '../../../support/Draw';
import { HOUR_MS, type GapKind, type MemberPlan, type Schedule } from './Schedule';

/**
 * Adds offset gaps to the logs: compacted ranges, transaction markers and aborted messages. Some groups get
 * `read_uncommitted`. Their logs have no aborted messages, because they would deliver them.
 */
export function withGaps(draw: Draw, schedule: Schedule): Schedule {
  if (!isSince(schedule.kafka, '1.1')) return { ...schedule, gaps: ['compacted'] };
  const gaps: GapKind[] = ['compacted', 'marker', 'marker'];
  if (schedule.group.hasDefaults === true || draw.chance(0.7))
    return { ...schedule, gaps: [...gaps, 'aborted'] };
  return withEachMember({ ...schedule, gaps }, (plan) => ({
    ...plan,
    settings: { ...plan.settings, 'isolation.level': 'read_uncommitted' },
  }));
}

/** Makes some handler calls of `forEach` and `forEachBatch` throw, so that they are retried. */
export function withFailingWork(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) => {
    if (!mayFail(plan)) return plan;
    return { ...plan, habits: { ...plan.habits, failShare: draw.one([0.03, 0.2]) } };
  });
}

/**
 * Whether the test may make this member's handler throw, which causes a retry. The checker must be able to tell that
 * retry from a duplicate delivery. That rules out members that end their loops early, possibly before the retry. It
 * also rules out members that use `markProcessed`, because their retry gets only the rest of the batch.
 */
function mayFail({ loop, habits }: MemberPlan): boolean {
  return loop.startsWith('forEach') && !habits.endsLoops && !habits.marks;
}

/**
 * Randomly adds some of these features to the schedule: a hot message key, `concurrency: 1`, a limited number of
 * retries with `onFailure`, and a list of end offsets for `until`.
 */
export function withLoopOptions(draw: Draw, schedule: Schedule): Schedule {
  return [withHotKey, withOneSlot, withFiniteRetries, withListedEnds]
    .filter(() => draw.chance(0.6))
    .reduce((changed, change) => change(draw, changed), schedule);
}

/**
 * Makes many of the produced messages share one hot key, and gives most members a slow `forEach` with `order: 'key'`.
 * One burst of messages then queues several seconds of work behind the hot key.
 */
function withHotKey(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember({ ...schedule, hasHotKey: true }, (plan) => {
    if (draw.chance(0.4)) return plan;
    const habits = { ...plan.habits, marks: false, fillMs: 0 };
    return { ...plan, loop: 'forEach', order: 'key', workMs: draw.one([400, 1000]), habits };
  });
}

function withOneSlot(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) => (draw.chance(0.5) ? { ...plan, concurrency: 1 } : plan));
}

function withFiniteRetries(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) => {
    if (!mayFail(plan) || draw.chance(0.3)) return plan;
    const failures = { failShare: draw.one([0.1, 0.4]), retries: draw.between(0, 2) };
    return { ...plan, habits: { ...plan.habits, ...failures, onFailure: 'resolves' } };
  });
}

function withListedEnds(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) =>
    plan.habits.failShare === undefined && draw.chance(0.7)
      ? { ...plan, habits: { ...plan.habits, endsLoops: true, listsEnds: true } }
      : plan,
  );
}

/** Lets the handlers of `forEachBatch` stop when a drain begins, if they get one batch of a partition at a time. */
export function withStopsForDrain(schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) => {
    const { loop, order, habits } = plan;
    const mayStop = loop === 'forEachBatch' && order === 'partition' && !habits.marks;
    return mayStop ? { ...plan, habits: { ...habits, stopsForDrain: true } } : plan;
  });
}

/** Lets the loops of `forEach` and `forEachBatch` delay some messages with `notBefore`. */
export function withDelays(draw: Draw, schedule: Schedule): Schedule {
  return withEachMember(schedule, (plan) =>
    plan.loop.startsWith('forEach')
      ? { ...plan, habits: { ...plan.habits, delayShare: draw.one([0.05, 0.3]) } }
      : plan,
  );
}

/**
 * Makes the first messages at least 15 minutes old when the members start, so that the partitions are clearly older
 * than the group. Members judge a partition's age by its message timestamps, and allow less than 15 minutes for clock
 * skew.
 */
export function withOldHistory(draw: Draw, schedule: Schedule): Schedule {
  return { ...schedule, historyMs: draw.between(HOUR_MS / 4, 2 * HOUR_MS) };
}

export function withEachMember(schedule: Schedule, change: (plan: MemberPlan) => MemberPlan): Schedule {
  return {
    ...schedule,
    members: schedule.members.map(change),
    faults: schedule.faults.map((fault) =>
      fault.kind === 'join' ? { ...fault, plan: change(fault.plan) } : fault,
    ),
  };
}
