import type { PartitionWork } from './PartitionWork';
import type { Plan } from './plans';
import { TaskContext, type Task } from './Task';

/** The delay before the first retry. It doubles each time, up to the longest one. */
const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 30_000;

/** `failed`: the loop must reject with the task's last error. */
export type Outcome = 'done' | 'interrupted' | 'failed';

/** What a task needs from its loop. */
export interface TaskOwner {
  /** Whether the partitions are proved to belong to this member. */
  readonly isProved: boolean;
  taskEnded(task: Task, partition: PartitionWork, outcome: Outcome): void;
}

/**
 * Decodes the messages of a task, calls the application's function, retries it, and then calls `onFailure`. A message
 * that cannot be decoded splits its batch. Never rejects.
 */
export async function runTask<Item, Raw>(
  task: Task,
  partition: PartitionWork,
  plan: Plan<Item, Raw>,
  owner: TaskOwner,
): Promise<void> {
  const { work, onFailure } = plan;
  let outcome: Outcome = 'interrupted';
  try {
    for (let attempt = 0; !task.isVoid;) {
      let item: Item | undefined;
      let size = 1;
      try {
        item = plan.decode(task.messages); // for each attempt, because the last one may have changed it
        size = plan.sizeOf(item);
        await work(item, new TaskContext(task));
      } catch (error) {
        task.lastError = error;
        if (item !== undefined && attempt < plan.retries) {
          if (await untilRetry(task, attempt++, owner)) continue;
          break;
        }
        if (task.isAborted) break;
        if (onFailure === undefined) throw error;
        const raw = plan.rawOf(task.messages.slice(0, size));
        await onFailure(item ?? raw, error, { raw, signal: task.signal });
      }
      if (size === task.messages.length) {
        outcome = 'done';
        break;
      }
      task.messages = task.messages.slice(size);
      attempt = 0;
      partition.followSeek();
    }
  } catch (error) {
    task.lastError = error;
    if (!task.isAborted) outcome = 'failed';
  }
  owner.taskEnded(task, partition, outcome);
}

/** Resolves with false if there must be no further attempt. Like a delivery, a retry needs a proved session. */
async function untilRetry(task: Task, attempt: number, owner: TaskOwner): Promise<boolean> {
  let mayRetry = await task.waitForRetry(Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** attempt));
  while (mayRetry && !owner.isProved) mayRetry = await task.waitForRetry(FIRST_RETRY_MS);
  return mayRetry;
}
