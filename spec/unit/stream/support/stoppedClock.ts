import { setImmediate as turn } from 'node:timers/promises';

const QUIET_TURNS = 4;

/** Timers and clocks stand still in each test, except in `pass`. */
export function useStoppedClock(): void {
  beforeEach(() => void jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] }));
  afterEach(() => void jest.useRealTimers());
}

/** Lets this much time pass, and everything run that is ready before and after it. */
export async function pass(ms = 0): Promise<void> {
  for (let turns = 0; turns < QUIET_TURNS; turns += 1) await turn();
  jest.advanceTimersByTime(ms);
  for (let turns = 0; turns < QUIET_TURNS; turns += 1) await turn();
}

/** Fires one timer after the other until the promise has settled, and returns its result. */
export async function passUntil<T>(promise: Promise<T>): Promise<T> {
  const state = { isPending: true };
  const settled = (): void => void (state.isPending = false);
  promise.then(settled, settled);
  await pass();
  while (state.isPending) {
    jest.advanceTimersToNextTimer();
    await pass();
  }
  return promise;
}

/** Waits on the stopped clock. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
