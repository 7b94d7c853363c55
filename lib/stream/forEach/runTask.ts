import { backoff } from '../../common/backoff';
import { MAX_INT } from '../../common/delay';
import { errorText } from '../../common/errorText';
import { keyOf } from '../../common/partitionNames';
import { shownValue } from '../../common/shownValue';
import { wrongArguments } from '../../common/wrongArguments';
import type { TimedBatch } from '../batches/BatchTimer';
import { catchIfPromise, isWrongDecoder } from '../decoders';
import type { PartitionWork } from './PartitionWork';
import type { Plan, TaskOwner } from './plans';
import type { TaskPlace } from './SlowTasks';
import { RETRY_BACKOFF, TaskContext, type Outcome, type Task } from './Task';

/**
 * How often a waiting task checks whether the group session is known to be alive again. A task waits while the session
 * may have expired, because it must not call the application's callback in that time.
 */
const LEASE_CHECK_MS = 100;

/**
 * Runs a task: decodes its messages, calls the application's callback, retries after errors, and finally calls
 * `onFailure`. After a success it may go on with the partition's next task. Never rejects.
 *
 * If a message cannot be decoded, its batch is split before that message. Retries and `onFailure` get only the messages
 * that have not been marked as processed.
 */
export async function runTask<Item, Raw>(
  first: Task,
  work: PartitionWork,
  plan: Plan<Item, Raw>,
  owner: TaskOwner,
): Promise<void> {
  const { call, onFailure, decodeAwaited } = plan;
  const { failures } = owner;
  let task = first;
  let context = TaskContext.for(task, work.spareContexts.pop());
  let outcome: Outcome = 'interrupted';
  try {
    for (let retries = 0; ;) {
      let item: Item | undefined;
      /** How many of the task's messages this attempt covers. */
      let size = 1;
      let timed: TimedBatch | undefined;
      try {
        // Decode again for each attempt, because the previous attempt may have modified the item.
        if (decodeAwaited !== null) {
          item = await decodeAwaited(task, owner.logger);
          if (item !== undefined && !(await untilValid(task, owner))) break;
        }
        if (decodeAwaited !== null || retries > 0) {
          // This task has just waited for a decoder or a retry, and many other tasks may resume at the same moment.
          // Their callbacks together could block the event loop for too long, so check whether to yield first.
          //
          // Do not add an await between this check and the callback. All resumed tasks would then pass the check before
          // the first callback has run, and none of them would yield.
          for (let turn = owner.waitForTurn(); turn !== undefined; turn = owner.waitForTurn()) await turn;
          if ((decodeAwaited !== null && item === undefined) || !mayCall(task, work, owner, retries > 0)) {
            // Only a first attempt may go back into the queue. A retry would come out of it as attempt 1, and could
            // start during a drain. So it waits here if only the session is in doubt, and is dropped otherwise.
            if (retries === 0) outcome = 'split';
            else if (!owner.isValid && (await untilValid(task, owner))) continue;
            break;
          }
        }
        timed = owner.batchTimer?.start(work.partition, task.messages);
        item ??= plan.decode(task.messages);
        size = plan.sizeOf(item);
        context.attempt = retries + 1;
        await call(item, context, task, work, owner);
        task.call = null;
        const usesMarks = task.markedCount > 0 || task.needsMarks || !plan.autoMark;
        if (timed !== undefined)
          owner.batchTimer?.end(timed, (usesMarks ? task.markedCount : size) === task.messages.length);
        // The callback has returned. If it uses `markProcessed`, any messages that it has not marked are delivered again.
        if (usesMarks) {
          if (task.markedCount === 0) task.callsWithoutMark += 1;
          size -= task.dropMarked();
          if (size > 0) {
            task.needsMarks = true;
            outcome = 'left';
            break;
          }
        }
      } catch (error) {
        task.call = null;
        if (timed !== undefined) owner.batchTimer?.end(timed, false);
        task.lastError = error;
        owner.countAsPoll();
        work.followSeek();
        // Messages that the callback marked before it threw are done. The error applies only to the rest.
        if (item !== undefined && task.markedCount > 0) {
          size -= task.dropMarked();
          item = plan.restOf(item, task.offset);
          // Restart the count of retries. The callback has got further than before, so this error concerns a new
          // message.
          retries = 0;
        }
        if (plan.failsFirstOnly) size = 1;
        if (item !== undefined && !task.isStopped && !task.isVoid) failures.callFailed();
        if (task.isStopped || task.isVoid) {
          logIgnoredError(task, work, owner);
          if (size > 0) break;
        } else if (size === 0) {
          // The callback marked its whole batch as processed before it threw, so there is nothing left to retry.
          if (onFailure === undefined && plan.retries === 0) throw error;
          warnOfLateError(task, work, owner);
        } else {
          // Retry, or else pass the messages to `onFailure`. If `item` is undefined, the error came from a decoder, and
          // such errors are not retried.
          const attempt = ++retries;
          const delayMs = item === undefined ? null : delayAfter(attempt, error, plan);
          if (delayMs !== null) {
            failures.retrying(placeOfTask(task, work), error);
            if ((await owner.slots.waitForRetry(task, delayMs)) && (await untilValid(task, owner))) continue;
            break;
          }
          if (onFailure === undefined || (item === undefined && isWrongDecoder(error))) throw error;
          if (!(await untilValid(task, owner))) break;
          failures.givingUp(placeOfTask(task, work), error, size);
          const raw = plan.rawOf(task.messages.slice(0, size));
          await onFailure(item ?? raw, error, { raw, signal: task.signal, attempt });
        }
      }
      // The messages of this attempt are done. If they were all of the task's messages, try to go on with the next task.
      const isDone = size === task.messages.length;
      retries = 0;
      const next = isDone ? owner.continueAfter(task, work) : undefined;
      if (next !== undefined) {
        task = next;
        context = TaskContext.for(task, context);
        continue;
      }
      if (!isDone) task.messages = task.messages.slice(size);
      outcome = isDone ? 'done' : 'split';
      break;
    }
  } catch (error) {
    // Neither a retry nor `onFailure` has handled this error, or `onFailure` itself has thrown it.
    task.lastError = error;
    if (task.isStopped || task.isVoid) logIgnoredError(task, work, owner);
    else outcome = 'failed';
  }
  work.spareContexts.push(context);
  owner.taskEnded(task, work, outcome);
}

/** Returns the milliseconds to wait before retrying a failed attempt, or null if there is no further retry. */
function delayAfter(
  attempt: number,
  error: unknown,
  { retries, retryDelayMs }: Pick<Plan<unknown, unknown>, 'retries' | 'retryDelayMs'>,
): number | null {
  if (attempt > retries) return null;
  if (retryDelayMs === undefined) return backoff(attempt - 1, RETRY_BACKOFF);
  const ms: unknown = retryDelayMs(error, attempt);
  if (ms === null) return null;
  // Cap the delay, because Node fires a timer of more than MAX_INT milliseconds immediately.
  if (typeof ms === 'number' && !Number.isNaN(ms)) return Math.min(Math.max(ms, 0), MAX_INT);
  throw wrongArguments([
    `retryDelayMs must return a number or null, not ${catchIfPromise(ms) ? 'a promise' : shownValue(ms)}. The work had failed with: ${errorText(error)}`,
  ]);
}

/**
 * Returns true if a task that has waited may still call the application's callback. A seek, pause or rebalance during
 * the wait can forbid the call. A pause forbids only the first attempt, not a retry.
 */
function mayCall(task: Task, work: PartitionWork, owner: TaskOwner, isRetry: boolean): boolean {
  work.followSeek();
  if (!owner.isValid || !work.wants(task)) return false;
  return isRetry ? task.mayRetry : !(owner.holdsBack || work.partition.isPaused);
}

function placeOfTask({ offset }: Task, { partition: { topic, partition } }: PartitionWork): TaskPlace {
  return { topic, partition, offset };
}

function logIgnoredError(
  { offset, lastError, isStopped }: Task,
  { partition }: PartitionWork,
  owner: TaskOwner,
): void {
  owner.logger.info(
    `processing ${keyOf(partition)} at offset ${offset} has thrown after ${isStopped ? 'it was told to stop' : 'a seek'}, which does not count as a failure`,
    { error: lastError },
  );
}

function warnOfLateError({ offset, lastError }: Task, { partition }: PartitionWork, owner: TaskOwner): void {
  owner.logger.warn(
    `the work on ${keyOf(partition)} has failed after it had marked its whole batch, so the loop continues at offset ${offset}`,
    { error: lastError },
  );
}

/**
 * Waits until the group session is known to be alive, because the application's callbacks may be called only then.
 * Resolves with false if the task has become stale or its retries have been cancelled.
 */
async function untilValid(task: Task, owner: TaskOwner): Promise<boolean> {
  while (!owner.isValid) if (!(await task.waitForRetry(LEASE_CHECK_MS))) return false;
  return !task.isVoid;
}
