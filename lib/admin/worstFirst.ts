import { VERDICTS } from './judge';
import type { GroupSummary } from './types';

/* The order of groups in a list. The monitor's page runs this file, too, so it must not need Node. */

/**
 * True if messages are piling up for a stopped group, which may have crashed before it was first polled. A group whose
 * offsets are outside the log does not count, because it has most likely been abandoned.
 */
export function isPilingUp({ verdict, trend, outOfRange }: GroupSummary): boolean {
  return verdict === 'stopped' && (trend ?? 0) > 0 && outOfRange === 0;
}

/**
 * True if a group that is in use has an offset outside the log. Most groups with such an offset are abandoned, so a group
 * does not count while an outage hides whether it runs.
 */
export function isLosing({ outOfRange, verdict, members }: GroupSummary): boolean {
  return outOfRange > 0 && verdict !== 'stopped' && !(verdict === 'unknown' && members === null);
}

/**
 * Compares two groups so that the one in worse condition sorts first. The main criteria are, in this order:
 *
 * 1. A group with an out-of-range offset comes first, because it has lost messages. If it may be abandoned (see
 *    `isLosing`), it only comes before other groups with the same verdict.
 * 2. The worse `verdict` comes first. A stopped group for which messages pile up follows the groups that are `behind`.
 * 3. The larger lag comes first. An unknown lag comes first if the group has members, and last if it is empty.
 */
export function worstFirst(a: GroupSummary, b: GroupSummary): number {
  const placeOf = (group: GroupSummary): number =>
    isPilingUp(group) ? VERDICTS.indexOf('behind') + 0.5 : VERDICTS.indexOf(group.verdict ?? 'unknown');
  const rankOf = ({ lag, state }: GroupSummary): number => lag ?? (state === 'Empty' ? -1 : Number.MAX_VALUE);
  return (
    Number(isLosing(b)) - Number(isLosing(a)) ||
    placeOf(a) - placeOf(b) ||
    Math.sign(b.outOfRange) - Math.sign(a.outOfRange) ||
    rankOf(b) - rankOf(a) ||
    (b.lagSeconds ?? 0) - (a.lagSeconds ?? 0) ||
    (a.group < b.group ? -1 : 1)
  );
}
