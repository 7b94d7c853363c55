import type { Draw } from '../../../support/Draw';
import { withEachMember } from './drawSituations';
import {
  HOUR_MS,
  LARGEST_BATCH,
  type MemberPlan,
  type Scene,
  type Schedule,
  type WindowHabits,
} from './Schedule';

/**
 * The scenes that keep their loop. Two of them need options of `forEach`. In "other client", no refresh may overlap
 * work, but refreshes do not wait for an open window.
 */
const SCENES_WITHOUT_WINDOWS: readonly Scene['kind'][] = ['long delay', 'loop rejects', 'other client'];

/** Lets the first member and most others read with `forEachWindow`, and also those of the backlog and the scene. */
export function withWindows(draw: Draw, schedule: Schedule): Schedule {
  const { backlog, scene, group } = schedule;
  const changed = withEachMember(schedule, (plan) =>
    plan.name === 'm1' || draw.chance(0.7)
      ? asSink(
          plan,
          {
            periodMs: draw.one([300, 2_000, 10_000, HOUR_MS]),
            endShare: draw.one([0, 0.1, 0.5]),
            failShare: draw.one([0, 0.1, 0.3]),
            finishMs: draw.one([0, 200, 2 * group.drainMs]),
          },
          group.hasDefaults,
        )
      : plan,
  );
  // A scene waits until its messages are processed, so its windows must be short.
  const calm = { periodMs: draw.one([300, 2_000]), endShare: 0.1, failShare: 0, finishMs: 0 };
  return {
    ...changed,
    ...(backlog && { backlog: { ...backlog, reader: asSink(backlog.reader, calm) } }),
    ...(scene &&
      !SCENES_WITHOUT_WINDOWS.includes(scene.kind) && {
        scene: { ...scene, member: asSink(scene.member, calm) },
      }),
  };
}

/** Keeps only the habits that go with windows. */
function asSink(plan: MemberPlan, windows: WindowHabits, hasDefaults = false): MemberPlan {
  const {
    calls,
    seeksByTime,
    listener,
    decodeMs,
    endsLoops,
    startsAsJob = false,
    listsEnds = false,
  } = plan.habits;
  const kept = { calls, seeksByTime, listener, decodeMs, endsLoops, startsAsJob, listsEnds };
  const habits = { ...kept, marks: false, fillMs: 0, windows };
  // The history does not show the time of the decoders, so the checker needs short batches to tell that a stream is idle.
  const settings = {
    ...plan.settings,
    ...(decodeMs > 0 && !hasDefaults && { 'max.poll.records': LARGEST_BATCH }),
  };
  return { ...plan, loop: 'forEachWindow', order: 'partition', habits, settings };
}
