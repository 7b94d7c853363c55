import { delay, MAX_INT, type MonotonicMs } from './delay';
import { untilAborted } from './signals';

/** A time limit that starts now, and a signal that ends the work earlier. The reason of the signal must be an Error. */
export class Deadline {
  readonly limitMs: number;
  readonly signal: AbortSignal;
  readonly #endMs: MonotonicMs;

  constructor(limitMs: number, signal: AbortSignal = new AbortController().signal) {
    this.limitMs = limitMs;
    this.signal = signal;
    this.#endMs = performance.now() + limitMs;
  }

  /** 0 once the time is over. */
  get leftMs(): number {
    return Math.max(0, this.#endMs - performance.now());
  }

  get isOver(): boolean {
    return this.leftMs === 0;
  }

  /** This deadline, or an earlier one after `ms` from now. */
  atMost(ms: number): Deadline {
    return new Deadline(Math.min(ms, this.leftMs), this.signal);
  }

  /** The same limit from now on, for work that has had to wait for its turn. */
  restarted(signal = this.signal): Deadline {
    return new Deadline(this.limitMs, signal);
  }

  /**
   * Returns the result of the work. When the time is over, aborts its signal and rejects at once, whether the work reacts
   * to the signal or not.
   */
  async run<T>(
    work: (signal: AbortSignal) => Promise<T>,
    late = (): Error => new Error(`no response within ${Math.round(this.limitMs)} ms`),
  ): Promise<T> {
    const { signal } = this;
    signal.throwIfAborted();
    const ending = new AbortController();
    const timer = setTimeout(() => ending.abort(late()), Math.min(Math.ceil(this.leftMs), MAX_INT));
    const stop = (): void => ending.abort(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    try {
      return await untilAborted(work(ending.signal), ending.signal);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', stop);
    }
  }
}

export interface RetryPolicy<T> {
  /** The pause before the next attempt; null if this result is final. */
  readonly pauseMs: (result: T, retries: number) => number | null;
  /** Called before each pause. */
  readonly onRetry?: (result: T, pauseMs: number) => void;
}

/**
 * Repeats an attempt until its result is final, or the pause would pass the deadline. Returns the last result. Rejects if
 * an attempt does, or with the reason of the signal if that is aborted during a pause.
 */
export async function retry<T>(
  deadline: Deadline,
  attempt: (retries: number) => Promise<T>,
  policy: RetryPolicy<T>,
): Promise<T> {
  for (let retries = 0; ; retries += 1) {
    const result = await attempt(retries);
    const pauseMs = policy.pauseMs(result, retries);
    if (pauseMs === null || pauseMs >= deadline.leftMs) return result;
    policy.onRetry?.(result, pauseMs);
    await delay(pauseMs, deadline.signal);
    deadline.signal.throwIfAborted();
  }
}
