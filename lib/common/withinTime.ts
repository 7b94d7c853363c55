/** A time limit for work, and the error if it is exceeded. */
export interface TimeLimit {
  readonly limitMs: number;
  readonly late: () => Error;
  /** Ends the work earlier. The reason must be an Error. */
  readonly signal?: AbortSignal;
}

/**
 * Returns the result of the work. When its time is over, aborts its signal and rejects at once, whether the work reacts
 * to the signal or not.
 */
export async function withinTime<T>(
  { limitMs, late, signal }: TimeLimit,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(late()), limitMs);
  const stop = (): void => ending.abort(signal?.reason);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    return await untilAborted(work(ending.signal), ending.signal);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}

/** Waits for the result, but rejects with the reason of the signal as soon as that is aborted. */
export function untilAborted<T>(result: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason as Error);
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
    result.finally(() => signal.removeEventListener('abort', stop)).then(resolve, reject);
  });
}

/** Runs work with a signal that is aborted as soon as any of these signals is. */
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

/** Runs work whose signal is aborted only `graceMs` after the other one. */
export async function withGracePeriod<T>(
  signal: AbortSignal,
  graceMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const start = (): void => {
    timer = setTimeout(() => ending.abort(signal.reason), graceMs);
  };
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  try {
    return await work(ending.signal);
  } finally {
    signal.removeEventListener('abort', start);
    clearTimeout(timer);
  }
}
