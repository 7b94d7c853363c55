import type { TimeAxis } from './views';

/* The lag over time, as the monitor stores it for its charts. */

export const HISTORY_MS = 3_600_000;

/** The time range that a lag chart covers, divided into equal steps with one point each. */
export interface Span extends TimeAxis {
  /** `capacity` is the maximum number of points, and `length` is the number in use. */
  readonly capacity: number;
  readonly length: number;
  /** How many time steps lie between the start of the monitor and the oldest point of the chart. */
  readonly first: number;
}

/**
 * Returns the time range of a lag chart after the monitor has run for `ageMs`. The chart has up to `capacity` points.
 * At first they are about `intervalMs` apart, so that the chart is useful within minutes. Whenever the chart is full,
 * the distance between points doubles, until the chart covers an hour. The distance never exceeds an hour divided by
 * `capacity`, even if `intervalMs` is longer.
 */
export function spanAt(nowMs: number, ageMs: number, capacity: number, intervalMs: number): Span {
  let stepMs = HISTORY_MS / capacity;
  while (stepMs / 2 >= intervalMs && (stepMs / 2) * capacity > ageMs) stepMs /= 2;
  const steps = Math.floor(ageMs / stepMs) + 1;
  const length = Math.min(steps, capacity);
  return { endMs: nowMs, stepMs, capacity, length, first: steps - length };
}

/** A time series of fixed size. Each point is the largest lag seen in its time step, or NaN if the lag was unknown. */
export class LagSeries {
  readonly #lags: Float32Array;
  #span: Span;
  /** True if the lag was known the last time that the monitor tried to read it. */
  #isUnbroken = false;

  constructor(span: Span) {
    this.#span = span;
    this.#lags = new Float32Array(span.capacity).fill(Number.NaN);
  }

  /** The points of the series, oldest first. */
  get lags(): number[] {
    return Array.from(this.#lags.subarray(0, this.#span.length));
  }

  /** Records the lag in the newest point. `span` must not be earlier than the span of the previous call. */
  record(span: Span, lag: number | null): void {
    const previous = this.#moveTo(span);
    const last = span.length - 1;
    // If two polls of the cluster are more than one time step apart, some points were skipped. Fill them with the
    // current lag, so that the gap does not look like an outage.
    if (lag !== null && this.#isUnbroken) this.#lags.fill(lag, Math.max(0, previous + 1), last);
    if (lag !== null) this.#raise(last, lag);
    this.#isUnbroken = lag !== null;
  }

  /** Records that the lag could not be read, which leaves a gap in the series. */
  interrupt(): void {
    this.#isUnbroken = false;
  }

  /**
   * Adapts the stored points to a new time range. It shifts them if the range has moved on, and merges them if the time
   * step has grown. Returns the new index of the most recent stored point.
   */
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
