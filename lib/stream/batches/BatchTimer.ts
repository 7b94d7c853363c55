import { performance } from 'node:perf_hooks';

import type { MonotonicMs } from '../../common/delay';
import type { TopicPartition } from '../../common/types';
import type { BatchLimits } from './BatchLimits';

/**
 * How many times the event loop is checked for a stall within `BatchLimits.dangerousMs`, which is the length of a stall
 * that endangers the group session. If that is 4 s, there is a check every 500 ms, and shorter stalls may be missed.
 */
const SAMPLES_PER_LIMIT = 8;

/** A running measurement of how long the processing of one batch blocks the event loop. */
export interface TimedBatch {
  readonly at: TopicPartition;
  readonly size: number;
  /** When this measurement was started or last updated, as a value of `BatchTimer.now()`. */
  sampledMs: MonotonicMs;
  longestMs: number;
}

/**
 * Measures how long the processing of each batch blocks the event loop, and reports the result to `BatchLimits`.
 *
 * While a batch is being processed, a timer fires at short intervals. The timer cannot fire while the event loop is
 * blocked. So the longest gap between two firings is taken as the blocking time. This also catches slow code that runs
 * after an `await`. Time in which the process was idle, or another stream was delivering, is subtracted.
 */
export class BatchTimer {
  readonly #limits: BatchLimits;
  readonly #heldByOthersMs: () => number;
  readonly #intervalMs: number;
  readonly #running = new Set<TimedBatch>();
  #timer: NodeJS.Timeout | undefined;
  /** The cumulative idle time of the event loop at the moment the timer was set. */
  #idleMs = 0;

  constructor(limits: BatchLimits, heldByOthersMs: () => number) {
    this.#limits = limits;
    this.#heldByOthersMs = heldByOthersMs;
    this.#intervalMs = limits.dangerousMs / SAMPLES_PER_LIMIT;
  }

  /** Returns the time on a monotonic clock that stands still while other streams deliver messages. */
  now(): MonotonicMs {
    return performance.now() - this.#heldByOthersMs();
  }

  /**
   * Starts to measure for how long a batch blocks the event loop.
   *
   * @param sinceMs - when the measurement begins, as a value of `now()`. Pass an earlier time to include the decoding
   *   of the batch.
   */
  start(at: TopicPartition, size: number, sinceMs = this.now()): TimedBatch {
    const batch = { at, size, sampledMs: sinceMs, longestMs: 0 };
    this.#running.add(batch);
    if (this.#timer === undefined) this.#setTimer();
    return batch;
  }

  end(batch: TimedBatch): void {
    if (!this.#running.delete(batch)) return;
    this.#sample(batch);
    this.#limits.adjust(batch.at, batch.size, batch.longestMs);
  }

  /**
   * Stops all measurements. Called when the application's iteration over the stream has ended. Batches that are still
   * being processed are not reported to `BatchLimits`.
   */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#running.clear();
  }

  #sample(batch: TimedBatch): void {
    const nowMs = this.now();
    let blockedMs = nowMs - batch.sampledMs;
    // Subtract the time in which the event loop was idle. Otherwise a suspension of the process would be mistaken for
    // slow code. Reading the idle time is too expensive to do for every batch, so do it only if `blockedMs` is large.
    if (blockedMs > this.#intervalMs) blockedMs -= performance.eventLoopUtilization().idle - this.#idleMs;
    batch.longestMs = Math.max(batch.longestMs, blockedMs);
    batch.sampledMs = nowMs;
  }

  #setTimer(): void {
    this.#idleMs = performance.eventLoopUtilization().idle;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      for (const batch of this.#running) this.#sample(batch);
      if (this.#running.size > 0) this.#setTimer();
    }, this.#intervalMs).unref();
  }
}
