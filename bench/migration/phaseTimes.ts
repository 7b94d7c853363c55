import type { PhaseChange } from '../rebalance/GroupProcess';

/**
 * The time spent in each migration phase that began at `sinceMs` or later and has ended. If a phase occurs twice, its
 * times are added.
 */
export function phaseTimesOf(changes: readonly PhaseChange[], sinceMs: number): Record<string, number> {
  const times: Record<string, number> = {};
  for (const [at, { phase, timeMs }] of changes.entries()) {
    const next = changes[at + 1];
    if (timeMs >= sinceMs && next !== undefined) times[phase] = (times[phase] ?? 0) + next.timeMs - timeMs;
  }
  return times;
}
