import { nowMs, STALL_MS, type Stall } from '../check/History';

const LOOK_MS = 25;
/**
 * How many consecutive timer intervals are added up and compared with `STALL_MS`. A test proxy needs this many event
 * loop turns to forward a request and its response, so several short delays can amount to one stall.
 */
const TURNS = 4;

/**
 * Records a stall when the timers of this process run late. The time that the process takes to start does not count.
 */
export function watchStalls(of: Stall['of'], record: (stall: Stall) => void): Disposable {
  let looks: number[] = [];
  return setInterval(() => {
    const atMs = nowMs();
    const [sinceMs = atMs] = looks;
    const isStall = atMs - sinceMs >= STALL_MS;
    if (isStall) record({ type: 'stalled', of, sinceMs });
    looks = isStall ? [atMs] : [...looks, atMs].slice(-TURNS);
  }, LOOK_MS).unref();
}
