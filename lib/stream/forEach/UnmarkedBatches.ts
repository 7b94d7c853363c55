import { backoff } from '../../common/backoff';
import type { MonotonicMs } from '../../common/delay';
import type { Alarm } from '../Alarm';
import { RETRY_BACKOFF, type Task } from './Task';

/** The first warning comes after this many calls without a mark, and another whenever their number has doubled. */
const WARN_AFTER_CALLS = 4;

/** The batches of one partition whose work has returned before it had marked all messages. */
export class UnmarkedBatches {
  readonly #alarm: Alarm;
  /** With the time when each may start again. */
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

  /** After a call without a mark the task has to wait, or the loop would spin. */
  add(task: Task): void {
    const { callsWithoutMark: calls } = task;
    this.#dueMs.set(task, calls === 0 ? 0 : performance.now() + backoff(calls - 1, RETRY_BACKOFF));
  }

  /** The oldest task that may start again. */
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
