import { performance } from 'node:perf_hooks';

import type { MonotonicMs } from '../../common/delay';
import type { Message, TopicPartition } from '../../common/types';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';
import type { BatchLimits, BatchSizes, StartedBatch } from './BatchLimits';

/**
 * How many times the event loop is checked for a stall within `BatchTimes.dangerousMs`, which is the length of a stall
 * that endangers the group session. If that is 4 s, there is a check every 500 ms, and shorter stalls may be missed.
 */
const SAMPLES_PER_LIMIT = 8;

/** What the timer needs to know about its stream. */
interface TimedStream {
  /** See `TimeSlicer.heldByOthersMs`. */
  readonly heldByOthersMs: () => number;
  readonly isLeftOut: () => boolean;
}

/** A running measurement of the processing of one batch. */
export interface TimedBatch {
  readonly started: StartedBatch;
  readonly startedMs: MonotonicMs;
  /** When this measurement was started or last updated, as a value of `BatchTimer.now()`. */
  sampledMs: MonotonicMs;
  longestMs: number;
}

/**
 * Measures how long each batch of one loop takes and how long it blocks the event loop, and tells `BatchLimits`.
 *
 * While a batch is being processed, a timer fires at short intervals. The timer cannot fire while the event loop is
 * blocked. So the longest gap between two firings is taken as the blocking time. This also catches slow code that runs
 * after an `await`. Time in which the process was idle, or another stream was delivering, is subtracted.
 */
export class BatchTimer {
  readonly #limits: BatchLimits;
  readonly #sizes: BatchSizes;
  readonly #stream: TimedStream;
  readonly #running = new Set<TimedBatch>();
  #timer: NodeJS.Timeout | undefined;
  /** The cumulative idle time of the event loop at the moment the timer was set. */
  #idleMs = 0;

  constructor(limits: BatchLimits, sizes: BatchSizes, stream: TimedStream) {
    this.#limits = limits;
    this.#sizes = sizes;
    this.#stream = stream;
  }

  /** Returns how many messages the partition's next batch may have. */
  sizeFor(at: TopicPartition): number {
    return this.#limits.sizeFor(at, this.#sizes);
  }

  /** Returns the time on a monotonic clock that stands still while other streams deliver messages. */
  now(): MonotonicMs {
    return performance.now() - this.#stream.heldByOthersMs();
  }

  /**
   * Starts to measure a batch.
   *
   * @param sinceMs - when the measurement of blocks begins, as a value of `now()`. Pass an earlier time to include
   *   the decoding of the batch.
   */
  start(
    at: PartitionTopicInfo,
    messages: readonly Pick<Message, 'offset'>[],
    sinceMs = this.now(),
  ): TimedBatch {
    const backlog = at.fetch.readableEnd - (messages[0]?.offset ?? Infinity);
    const started = this.#limits.start(at, messages.length, backlog, this.#sizes);
    const batch = { started, startedMs: performance.now(), sampledMs: sinceMs, longestMs: 0 };
    this.#running.add(batch);
    if (this.#timer === undefined) this.#setTimer();
    return batch;
  }

  /** Ends a measurement. `BatchResult` explains the flags. */
  end(batch: TimedBatch, isComplete: boolean, hasMarked = false): void {
    if (!this.#running.delete(batch)) return;
    this.#sample(batch);
    this.#limits.end(batch.started, {
      tookMs: performance.now() - batch.startedMs,
      blockedMs: batch.longestMs,
      isComplete,
      hasMarked,
      isLeftOut: this.#stream.isLeftOut(),
    });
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

  get #intervalMs(): number {
    return this.#limits.dangerousMs / SAMPLES_PER_LIMIT;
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
