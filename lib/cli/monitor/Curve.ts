import type { TimeAxis } from './views';

export const HISTORY_MS = 3_600_000;

/** The time range that a lag chart covers, divided into equal steps with one point each. */
export interface Span extends TimeAxis {
  /** `capacity` is the maximum number of points, and `length` is the number in use. */
  readonly capacity: number;
  readonly length: number;
  /** The number of steps from the start of the monitor to the first point. */
  readonly first: number;
}

/**
 * Returns the time range of a chart when the monitor has run for `ageMs`. The step starts at about the poll interval,
 * so that the chart shows something in the first minutes. It doubles whenever all points are in use, until they cover
 * an hour.
 */
export function spanAt(nowMs: number, ageMs: number, capacity: number, intervalMs: number): Span {
  let stepMs = HISTORY_MS / capacity;
  while (stepMs / 2 >= intervalMs && (stepMs / 2) * capacity > ageMs) stepMs /= 2;
  const steps = Math.floor(ageMs / stepMs) + 1;
  const length = Math.min(steps, capacity);
  return { endMs: nowMs, stepMs, capacity, length, first: steps - length };
}

/** A fixed-size lag history. Each point is the largest lag seen in its time step, or NaN if the lag was unknown. */
export class Curve {
  readonly #lags: Float32Array;
  #span: Span;
  /** True if the previous poll had a value for the lag. */
  #isUnbroken = false;

  constructor(span: Span) {
    this.#span = span;
    this.#lags = new Float32Array(span.capacity).fill(Number.NaN);
  }

  /** The points of the curve, oldest first. */
  get lags(): number[] {
    return Array.from(this.#lags.subarray(0, this.#span.length));
  }

  /** Records the lag in the newest point. `span` must not be earlier than the span of the previous call. */
  record(span: Span, lag: number | null): void {
    const previous = this.#moveTo(span);
    const last = span.length - 1;
    // If a poll took longer than a step, fill the skipped points, so that they do not look like an outage.
    if (lag !== null && this.#isUnbroken) this.#lags.fill(lag, Math.max(0, previous + 1), last);
    if (lag !== null) this.#raise(last, lag);
    this.#isUnbroken = lag !== null;
  }

  /** Records that a poll failed, which leaves a gap in the curve. */
  interrupt(): void {
    this.#isUnbroken = false;
  }

  /** Shifts or merges the points to fit a new span. Returns the new index of the point that was the newest. */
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
