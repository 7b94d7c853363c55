import { nowMs, STALL_MS, type Stall } from '../check/History';

const LOOK_MS = 25;
/** A request and its response take this many turns of a proxy's event loop, so their delays add up. */
const TURNS = 4;

/** Records when the timers of this process do not get to run. Its start does not count. */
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
