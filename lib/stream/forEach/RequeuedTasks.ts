import { backoff } from '../../common/backoff';
import type { MonotonicMs } from '../../common/delay';
import type { Alarm } from '../Alarm';
import { RETRY_BACKOFF } from './Retries';
import type { Task } from './Task';

/** The size of the messages in the requeued tasks of all partitions of a loop. */
export interface RequeuedTotal {
  bytes: number;
}

/** Holds the tasks of one partition that have run, and must start again for the rest of their messages. */
export class RequeuedTasks {
  readonly #alarm: Alarm;
  readonly #total: RequeuedTotal;
  readonly #tasks = new Map<Task, { readonly dueMs: MonotonicMs; readonly bytes: number }>();

  constructor(alarm: Alarm, total: RequeuedTotal) {
    this.#alarm = alarm;
    this.#total = total;
  }

  get isEmpty(): boolean {
    return this.#tasks.size === 0;
  }

  /** If the callback has marked no message at all, the task waits for a backoff, so that the loop does not spin. */
  add(task: Task): void {
    const { callsWithoutMark: calls, bytes } = task;
    const dueMs = calls === 0 ? 0 : performance.now() + backoff(calls - 1, RETRY_BACKOFF);
    this.#tasks.set(task, { dueMs, bytes });
    this.#total.bytes += bytes;
  }

  /**
   * Removes and returns the oldest task that may start and whose backoff has ended. For tasks that must wait longer, it
   * sets the timer that wakes the loop.
   */
  take(mayStart: (task: Task) => boolean): Task | undefined {
    if (this.isEmpty) return undefined;
    const nowMs = performance.now();
    let oldest: Task | undefined;
    for (const [task, { dueMs }] of this.#tasks) {
      if (!mayStart(task)) continue;
      if (dueMs > nowMs) this.#alarm.set(dueMs);
      else if (oldest === undefined || task.index < oldest.index) oldest = task;
    }
    if (oldest !== undefined) this.#remove(oldest);
    return oldest;
  }

  clear(): void {
    for (const task of this.#tasks.keys()) this.#remove(task);
  }

  #remove(task: Task): void {
    this.#total.bytes -= this.#tasks.get(task)?.bytes ?? 0;
    this.#tasks.delete(task);
  }
}
