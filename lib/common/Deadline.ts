import { delay, type MonotonicMs } from './delay';
import { ResponseTimer } from './ResponseTimer';
import { untilAborted } from './signals';

/**
 * A time limit that starts now, and a signal that ends the work earlier. The reason of the signal must be an Error.
 *
 * While something waits under it (`run`, `during`, `watch` or `retry`), a `ResponseTimer` counts the time, so a blocked event
 * loop does not use it up. Otherwise it follows the clock.
 */
export class Deadline {
  readonly limitMs: number;
  #signal: AbortSignal | undefined;
  #endMs: MonotonicMs;
  /** One for each wait. The oldest tells the time. */
  readonly #timers = new Set<ResponseTimer>();

  constructor(limitMs: number, signal?: AbortSignal) {
    this.limitMs = limitMs;
    this.#signal = signal;
    this.#endMs = performance.now() + limitMs;
  }

  /** Created only when needed, because each ZooKeeper request has a deadline, and signals are expensive. */
  get signal(): AbortSignal {
    return (this.#signal ??= new AbortController().signal);
  }

  /** 0 once the time is over. */
  get leftMs(): number {
    const [oldest] = this.#timers;
    return oldest?.leftMs ?? Math.max(0, this.#endMs - performance.now());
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

  /** Calls back when the time is over. Returns the function that ends the wait, which must be called in either case. */
  watch(onOver: () => void): () => void {
    const timer = new ResponseTimer(this.leftMs, onOver);
    this.#timers.add(timer);
    return () => {
      this.#endMs = performance.now() + this.leftMs;
      this.#timers.delete(timer);
      timer.clear();
    };
  }

  /** Returns the result of work that keeps this deadline by itself, for example with shorter ones for its parts. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    const endWait = this.watch(() => undefined);
    try {
      return await work();
    } finally {
      endWait();
    }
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
    const endWait = this.watch(() => ending.abort(late()));
    const stop = (): void => ending.abort(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    try {
      return await untilAborted(work(ending.signal), ending.signal);
    } finally {
      endWait();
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
export function retry<T>(
  deadline: Deadline,
  attempt: (retries: number) => Promise<T>,
  policy: RetryPolicy<T>,
): Promise<T> {
  return deadline.during(async () => {
    for (let retries = 0; ; retries += 1) {
      const result = await attempt(retries);
      const pauseMs = policy.pauseMs(result, retries);
      if (pauseMs === null || pauseMs >= deadline.leftMs) return result;
      policy.onRetry?.(result, pauseMs);
      await delay(pauseMs, deadline.signal);
      deadline.signal.throwIfAborted();
    }
  });
}
