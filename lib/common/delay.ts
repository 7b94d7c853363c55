/** A time from performance.now(), which does not jump when the system clock is set. */
export type MonotonicMs = number;

/** Resolves after `ms`, or at once when the signal is aborted. Never rejects, and leaves no timer behind. */
export function delay(ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, Math.max(0, ms)); // Node warns about a negative delay.
    signal.addEventListener('abort', done, { once: true });
  });
}

/**
 * The largest Java int. It is the upper limit for numeric settings, which the JVM client reads as ints, and it is also
 * the longest delay that Node's timers support.
 */
export const MAX_INT = 2 ** 31 - 1;
