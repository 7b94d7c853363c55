import { backoff } from '../../common/backoff';
import type { MonotonicMs } from '../../common/delay';
import type { Alarm } from '../Alarm';
import { RETRY_BACKOFF, type Task } from './Task';

/**
 * A warning is logged when a `forEachBatch` callback has returned this many times in a row without marking any message
 * as processed. It is logged again whenever that count has doubled.
 */
const WARN_AFTER_CALLS = 4;

/**
 * Holds the batches of one partition that must be delivered again. A batch ends up here if the `forEachBatch` callback
 * returns without having marked all its messages as processed.
 */
export class UnmarkedBatches {
  readonly #alarm: Alarm;
  /** For each waiting task, the time at which it may start again. */
  readonly #dueMs = new Map<Task, MonotonicMs>();

  constructor(alarm: Alarm) {
    this.#alarm = alarm;
  }

  get isEmpty(): boolean {
    return this.#dueMs.size === 0;
  }

  has(task: Task): boolean {
    return this.#dueMs.has(task);
  }

  /**
   * Queues a task for redelivery. If the callback has marked no message at all, the task waits for a backoff first, so
   * that the loop does not spin.
   */
  add(task: Task): void {
    const { callsWithoutMark: calls } = task;
    this.#dueMs.set(task, calls === 0 ? 0 : performance.now() + backoff(calls - 1, RETRY_BACKOFF));
  }

  /**
   * Removes and returns the oldest task whose backoff has ended. For tasks that must wait longer, it sets the timer
   * that wakes the loop.
   */
  take(): Task | undefined {
    const nowMs = performance.now();
    let oldest: Task | undefined;
    for (const [task, dueMs] of this.#dueMs) {
      if (dueMs > nowMs) this.#alarm.set(dueMs);
      else if (oldest === undefined || task.index < oldest.index) oldest = task;
    }
    if (oldest !== undefined) this.#dueMs.delete(oldest);
    return oldest;
  }

  clear(): void {
    this.#dueMs.clear();
  }
}

export function deservesWarning({ callsWithoutMark }: Task): boolean {
  return callsWithoutMark >= WARN_AFTER_CALLS && Number.isInteger(Math.log2(callsWithoutMark));
}
