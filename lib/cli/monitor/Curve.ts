import type { TimeAxis } from './views';

export const HISTORY_MS = 3_600_000;

/** The stretch of time that curves cover, divided into steps. */
export interface Span extends TimeAxis {
  /** The room for points, and how many of them are in use. */
  readonly capacity: number;
  readonly length: number;
  /** The number of steps from the start of the monitor to the first point. */
  readonly first: number;
}

/**
 * The steps start about as short as a round, so that there is something to see in the first minutes. They double whenever
 * the points are used up, until these cover an hour.
 */
export function spanAt(nowMs: number, ageMs: number, capacity: number, intervalMs: number): Span {
  let stepMs = HISTORY_MS / capacity;
  while (stepMs / 2 >= intervalMs && (stepMs / 2) * capacity > ageMs) stepMs /= 2;
  const steps = Math.floor(ageMs / stepMs) + 1;
  const length = Math.min(steps, capacity);
  return { endMs: nowMs, stepMs, capacity, length, first: steps - length };
}

/** The largest lag in each step of a span; NaN where it was unknown. Its size is fixed. */
export class Curve {
  readonly #lags: Float32Array;
  #span: Span;
  /** Whether the last round knew the lag. */
  #isUnbroken = false;

  constructor(span: Span) {
    this.#span = span;
    this.#lags = new Float32Array(span.capacity).fill(Number.NaN);
  }

  /** Oldest first. */
  get lags(): number[] {
    return Array.from(this.#lags.subarray(0, this.#span.length));
  }

  /** Sets the last point. A span never lies before the one of the previous call. */
  record(span: Span, lag: number | null): void {
    const previous = this.#moveTo(span);
    const last = span.length - 1;
    // A round may take longer than a step, which is not a gap in the figures.
    if (lag !== null && this.#isUnbroken) this.#lags.fill(lag, Math.max(0, previous + 1), last);
    if (lag !== null) this.#raise(last, lag);
    this.#isUnbroken = lag !== null;
  }

  /** Notes that a round has brought nothing. */
  interrupt(): void {
    this.#isUnbroken = false;
  }

  /** Returns the new index of the point that was the last. */
  #moveTo(span: Span): number {
    const { first, length, stepMs } = this.#span;
    const indexOf = (n: number): number => Math.floor(((first + n) * stepMs) / span.stepMs) - span.first;
    if (stepMs !== span.stepMs || first !== span.first) {
      const lags = this.lags;
      this.#lags.fill(Number.NaN);
      for (const [n, lag] of lags.entries()) if (indexOf(n) >= 0) this.#raise(indexOf(n), lag);
    }
    this.#span = span;
    return indexOf(length - 1);
  }

  #raise(index: number, lag: number): void {
    const known = this.#lags[index] ?? Number.NaN;
    if (Number.isNaN(known) || lag > known) this.#lags[index] = lag;
  }
}
