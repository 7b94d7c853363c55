import { nowMs, STALL_MS, type Stall } from '../check/History';

const LOOK_MS = 50;

/** Records when the timers of this process do not get to run. */
export function watchStalls(of: Stall['of'], record: (stall: Stall) => void): Disposable {
  // The start of a process is no stall.
  let lastMs = Infinity;
  return setInterval(() => {
    const sinceMs = lastMs;
    lastMs = nowMs();
    if (lastMs - sinceMs >= STALL_MS) record({ type: 'stalled', of, sinceMs });
  }, LOOK_MS).unref();
}
