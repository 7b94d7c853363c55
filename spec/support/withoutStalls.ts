import { clusterKind } from './cluster/clusterKinds';

/**
 * While `useClocksWithoutStalls` is active, `performance.now()` and `Date.now()` advance by at most this much between
 * two readings. Any further time counts as a stall of the process, and is not added to the clocks.
 */
const MAX_STEP_MS = 50;
const READ_EVERY_MS = 10;

/** Returns the real monotonic time, which timers also use. `useClocksWithoutStalls` does not affect it. */
export function realMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/**
 * Patches `performance.now()` and `Date.now()` so that they stand still while this process is stalled. Otherwise, a
 * busy machine could expire a short session that a test needs to keep alive. The patch applies to the tests of the
 * current file or describe block. It is skipped with real servers, which have their own clocks.
 *
 * A stall is detected as a long gap between two readings of the clock. So blocking the thread with the helper
 * `blockEventLoop` counts as a stall. The busy loop of `holdUp` (TurnMeter.ts) does not, as it keeps reading the clock.
 *
 * Call this after `useCluster`, so that the cluster has stopped before the clocks jump back to the real time.
 */
export function useClocksWithoutStalls(): void {
  if (clusterKind() === 'real') return;
  const [monotonic, wall] = [performance.now.bind(performance), Date.now];
  let [lastMs, stalledMs] = [0, 0];
  let reader: NodeJS.Timeout;

  const read = (): number => {
    const nowMs = monotonic();
    stalledMs += Math.max(0, Math.ceil(nowMs - lastMs - MAX_STEP_MS));
    lastMs = nowMs;
    return nowMs - stalledMs;
  };

  beforeAll(() => {
    lastMs = monotonic();
    reader = setInterval(read, READ_EVERY_MS);
    performance.now = read;
    // `Date.now()` uses the same reading as `performance.now()`, because a stall between two separate readings would
    // look like a change of the system time.
    const originMs = wall() - lastMs;
    Date.now = () => Math.floor(originMs + read());
  });

  afterAll(() => {
    clearInterval(reader);
    Reflect.deleteProperty(performance, 'now');
    Date.now = wall;
  });
}
