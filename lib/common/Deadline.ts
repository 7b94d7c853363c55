import { delay, type MonotonicMs } from './delay';
import { ResponseTimer } from './ResponseTimer';
import { untilAborted } from './signals';

interface Countdown {
  endMs: MonotonicMs;
  /** One timer for each active `watch`. The oldest timer determines the remaining time. */
  readonly timers: Set<ResponseTimer>;
  /**
   * True once any timer has expired. Stalls can make a newer timer expire before the oldest one. Without this flag, the
   * caller would retry in the few milliseconds that seem to remain, and that attempt's error would hide the real cause.
   */
  hasExpired: boolean;
}

/**
 * A time limit that starts when the object is created. An optional signal can cancel the work earlier. The signal's
 * abort reason must be an Error.
 *
 * Normally, all elapsed time counts towards the limit. During `run`, `during`, `watch` and `retry`, however, a long
 * stall of the event loop uses up only a small part of the limit (see `ResponseTimer`).
 */
export class Deadline {
  readonly limitMs: number;
  #signal: AbortSignal | undefined;
  #countdown: Countdown;

  constructor(limitMs: number, signal?: AbortSignal) {
    this.limitMs = limitMs;
    this.#signal = signal;
    this.#countdown = { endMs: performance.now() + limitMs, timers: new Set(), hasExpired: false };
  }

  /**
   * The signal that cancels the work. If none was given, a signal is created on first use rather than in the
   * constructor, because signals are expensive and every ZooKeeper request has a deadline.
   */
  get signal(): AbortSignal {
    return (this.#signal ??= new AbortController().signal);
  }

  /** The remaining time, or 0 if the deadline has passed. */
  get leftMs(): number {
    if (this.#countdown.hasExpired) return 0;
    const [oldest] = this.#countdown.timers;
    return oldest?.leftMs ?? Math.max(0, this.#countdown.endMs - performance.now());
  }

  get isOver(): boolean {
    return this.leftMs === 0;
  }

  /** Returns a deadline that expires after `ms` or when this deadline does, whichever comes first. */
  atMost(ms: number): Deadline {
    // A copy could expire before this deadline does (see `hasExpired`).
    return ms >= this.leftMs ? this : new Deadline(ms, this.signal);
  }

  /** Returns a deadline that expires together with this one, but is cancelled by another signal. */
  withSignal(signal: AbortSignal): Deadline {
    const twin = new Deadline(this.limitMs, signal);
    twin.#countdown = this.#countdown;
    return twin;
  }

  /**
   * Returns a new deadline with the same time limit, counted from now. It is useful for work that had to wait in a
   * queue.
   */
  restarted(signal = this.signal): Deadline {
    return new Deadline(this.limitMs, signal);
  }

  /**
   * Calls `onOver` when the deadline expires. Returns a function that stops watching, which the caller must call
   * whether or not the deadline has expired.
   */
  watch(onOver: () => void): () => void {
    const timer = new ResponseTimer(this.leftMs, () => {
      this.#countdown.hasExpired = true;
      onOver();
    });
    this.#countdown.timers.add(timer);
    return () => {
      this.#countdown.endMs = performance.now() + this.leftMs;
      this.#countdown.timers.delete(timer);
      timer.clear();
    };
  }

  /**
   * Runs `work`. While it runs, a long stall of the event loop uses up only a small part of the deadline. Unlike `run`,
   * this method does not interrupt `work` when the deadline expires, so `work` must check the remaining time itself.
   */
  async during<T>(work: () => Promise<T>): Promise<T> {
    const endWait = this.watch(() => undefined);
    try {
      return await work();
    } finally {
      endWait();
    }
  }

  /**
   * Runs `work` and returns its result. If the deadline expires first, this method aborts the signal that it passed to
   * `work`. It then rejects immediately, even if `work` ignores the signal. The `late` callback creates the error for
   * that rejection.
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
  /** Returns the delay before the next attempt, or null if `result` is final and must not be retried. */
  readonly pauseMs: (result: T, retries: number) => number | null;
  /** Called before the delay that precedes each retry. */
  readonly onRetry?: (result: T, pauseMs: number) => void;
}

/**
 * Calls `attempt` repeatedly until the policy considers its result final, or until the next delay would exceed the
 * deadline. Returns the last result. Rejects if an attempt rejects, or if the deadline's signal is aborted during a
 * delay.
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
