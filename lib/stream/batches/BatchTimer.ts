import { performance } from 'node:perf_hooks';

import type { MonotonicMs } from '../../common/delay';
import type { TopicPartition } from '../../common/types';
import type { BatchLimits } from './BatchLimits';

/** How often the timer fires within the dangerous time. Shorter blocks cannot be told from work in many small steps. */
const SAMPLES_PER_LIMIT = 8;

/** A batch whose work is running. */
export interface TimedBatch {
  readonly at: TopicPartition;
  readonly size: number;
  /** The clock of `BatchTimer` at the last sample. */
  sampledMs: MonotonicMs;
  longestMs: number;
}

/**
 * Measures the longest block of the event loop during each batch of one loop, and reports it to `BatchLimits`. A timer
 * takes samples, so a block shows as a long time between two of them, even if it follows an `await`. Time in which the
 * process was idle, or another stream was delivering, does not count.
 */
export class BatchTimer {
  readonly #limits: BatchLimits;
  readonly #heldByOthersMs: () => number;
  readonly #intervalMs: number;
  readonly #running = new Set<TimedBatch>();
  #timer: NodeJS.Timeout | undefined;
  /** The idle time of the event loop when the timer was set. */
  #idleMs = 0;

  constructor(limits: BatchLimits, heldByOthersMs: () => number) {
    this.#limits = limits;
    this.#heldByOthersMs = heldByOthersMs;
    this.#intervalMs = limits.dangerousMs / SAMPLES_PER_LIMIT;
  }

  /** A clock that stands still while other streams deliver. */
  now(): MonotonicMs {
    return performance.now() - this.#heldByOthersMs();
  }

  /** @param sinceMs - `now()` before the batch was decoded, if that has already happened */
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

  /** The loop has ended. Work that outlasts it is not reported. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#running.clear();
  }

  #sample(batch: TimedBatch): void {
    const nowMs = this.now();
    let blockedMs = nowMs - batch.sampledMs;
    // Reading the idle time is too slow for every batch. It matters if the process was suspended while the work waited.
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
