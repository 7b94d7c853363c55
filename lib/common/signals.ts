import { ResponseTimer } from './ResponseTimer';

/** Waits for `result`, but rejects with the signal's reason as soon as the signal is aborted. */
export function untilAborted<T>(result: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason as Error);
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
    result.finally(() => signal.removeEventListener('abort', stop)).then(resolve, reject);
  });
}

/** Runs `work` with a signal that is aborted as soon as any of the given signals is aborted. */
export async function untilAnyAborted<T>(
  signals: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  const stops = signals.map((signal) => {
    const stop = (): void => ending.abort(signal.reason);
    if (signal.aborted) stop();
    else signal.addEventListener('abort', stop);
    return (): void => signal.removeEventListener('abort', stop);
  });
  try {
    return await work(ending.signal);
  } finally {
    for (const stop of stops) stop();
  }
}

/**
 * Runs `work` with a new signal that is aborted `graceMs` after `signal` is aborted, so that the work has time to
 * finish.
 */
export async function withGracePeriod<T>(
  signal: AbortSignal,
  graceMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  let timer: ResponseTimer | undefined;
  const start = (): void => {
    timer = new ResponseTimer(graceMs, () => ending.abort(signal.reason));
  };
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  try {
    return await work(ending.signal);
  } finally {
    signal.removeEventListener('abort', start);
    timer?.clear();
  }
}
