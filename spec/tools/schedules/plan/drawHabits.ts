import { isSince, type Generation } from '../../../../lib/testing/kafka/protocol/Generation';
import type { Draw } from '../../../support/Draw';
import type { GroupPlan, Habits, MemberPlan } from './Schedule';

/**
 * Returns a function that picks the next member's habits: what its application does besides reading, such as seeking or
 * pausing. Most seeds leave out some habits, so that one habit does not always hide the effects of another.
 */
export function habitsOf(
  draw: Draw,
  { commits, drainMs }: GroupPlan,
  kafka: Generation,
): (loop: MemberPlan['loop']) => Habits {
  const share = draw.one([0.2, 0.5, 0.9]);
  const habit = (): (() => boolean) => {
    const isInSeed = draw.chance(share);
    return () => isInSeed && draw.chance(0.6);
  };
  const [seeks, pauses, commitsToo, listens] = [habit(), habit(), habit(), habit()];
  const [marks, fills, decodes, endsLoops] = [habit(), habit(), habit(), habit()];
  return (loop) => ({
    calls: [
      ...(seeks() ? (['seek'] as const) : []),
      ...(pauses() ? (['pause'] as const) : []),
      ...(commits === 'manual' || (commits === 'automatic' && commitsToo()) ? (['commit'] as const) : []),
    ],
    seeksByTime: isSince(kafka, '0.10.2'),
    listener: listens()
      ? { slowMs: draw.one([0, 200, 1.5 * drainMs]), throwShare: draw.one([0, 0.2]) }
      : null,
    marks: loop === 'forEachBatch' && marks(),
    fillMs: (loop === 'batches' || loop === 'forEachBatch') && fills() ? draw.one([100, 600]) : 0,
    decodeMs: decodes() ? draw.one([2, 40]) : 0,
    endsLoops: endsLoops(),
  });
}
