import { performance } from 'node:perf_hooks';

import type { MonotonicMs } from '../../common/delay';
import type { TopicPartition } from '../../common/types';
import type { BatchLimits } from './BatchLimits';

/**
 * How many times the timer checks for a blocked event loop within `BatchLimits.dangerousMs`, the length of a block that
 * endangers the group session. Blocks that are shorter than the time between two checks cannot be detected reliably.
 */
const SAMPLES_PER_LIMIT = 8;

/** The time measurement for a batch that the application is processing. */
export interface TimedBatch {
  readonly at: TopicPartition;
  readonly size: number;
  /** The value of `BatchTimer.now()` at the last sample. */
  sampledMs: MonotonicMs;
  longestMs: number;
}

/**
 * Measures the longest time for which the event loop is blocked during each batch of one loop, and reports it to
 * `BatchLimits`. A timer takes samples, so a block shows up as a long interval between two samples, even if the
 * blocking code follows an `await`. Time in which the process was idle, or another stream was delivering, does not
 * count.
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

  /** Returns the monotonic time, minus all the time that other streams have spent delivering. */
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

  /** Stops all measurements, because the loop has ended. Batches that are still being processed are not reported. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#running.clear();
  }

  #sample(batch: TimedBatch): void {
    const nowMs = this.now();
    let blockedMs = nowMs - batch.sampledMs;
    // Subtract the time in which the event loop was idle, so that a suspended process does not look like a blocked one.
    // Reading the idle time is too slow to do for every batch, so do it only if the interval was long.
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
