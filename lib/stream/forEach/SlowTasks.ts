import type { Logger } from '../../common/logger';
import { keyOf } from '../../common/partitionNames';
import type { Message } from '../../common/types';
import type { PartitionWork } from './PartitionWork';
import type { Task } from './Task';

export const SLOW_CHECK_MS = 250;
/**
 * A partition pauses when too many later messages have piled up behind a slow task (see the `maxAhead` option). The
 * warning about that task then comes sooner than usual: after it has run for this long.
 */
const FULL_THRESHOLD_MS = 1_000;
/** How long a task may normally run before a warning is logged. */
const WARN_AFTER_MS = 10_000;
/** The upper limit for the warning threshold. The threshold rises if the application's tasks are usually slow. */
const MAX_THRESHOLD_MS = 300_000;

interface Sighting {
  readonly task: Task;
  /**
   * A copy of the task's sequence number, taken when the task was first seen. If the task now has another number, the
   * task object has been reused for later messages.
   */
  readonly index: number;
  /**
   * A copy of the task's offset, taken when the task was first seen. If the task now has another offset, the
   * application has made progress.
   */
  readonly offset: number;
  hasFailed: boolean;
  ms: number;
  isLogged: boolean;
}

/**
 * Warns about messages whose processing takes so long that it holds up their partition. It checks the running tasks
 * periodically, so it adds no cost per message.
 */
export class SlowTasks {
  readonly #logger: Logger;
  readonly #sightings = new WeakMap<PartitionWork, Sighting>();
  /**
   * The longest time that a successful task has taken. The warning threshold rises with it, so that an application that
   * is always slow does not fill the log.
   */
  #usualMs = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Warns if the partition's oldest running task is slow. Called every {@link SLOW_CHECK_MS} for each partition. */
  check(work: PartitionWork): void {
    const task = slowestOf(work);
    const seen = this.#sightings.get(work);
    if (
      seen === undefined ||
      seen.task !== task ||
      seen.index !== task.index ||
      seen.offset !== task.offset
    ) {
      if (seen !== undefined && hasSucceeded(seen)) this.#usualMs = Math.max(this.#usualMs, seen.ms);
      if (task === undefined) this.#sightings.delete(work);
      else this.#sightings.set(work, sightingOf(task));
      return;
    }
    seen.ms += SLOW_CHECK_MS;
    seen.hasFailed = task.lastError !== undefined;
    const thresholdMs = Math.max(work.isFull ? FULL_THRESHOLD_MS : WARN_AFTER_MS, 2 * this.#usualMs);
    // Do not warn while the task is in an asynchronous decoder, because `Decoding` logs its own warning for that.
    if (task.decoding !== null) return;
    if (seen.isLogged || seen.ms < Math.min(thresholdMs, MAX_THRESHOLD_MS)) return;
    seen.isLogged = true;
    const { offset, lastError: error } = seen.task;
    const failed = error === undefined ? '' : ', and its last attempt failed';
    this.#logger.warn(
      `processing ${keyOf(work.partition)} at offset ${offset} has not finished after ${Math.round(seen.ms / 1000)} s${failed}. ` +
        consequenceOf(seen.task, work),
      error === undefined ? undefined : { error },
    );
  }
}

function sightingOf(task: Task): Sighting {
  return { task, index: task.index, offset: task.offset, hasFailed: false, ms: 0, isLogged: false };
}

function hasSucceeded({ task, index, hasFailed }: Sighting): boolean {
  return task.index === index ? task.state === 'done' && task.lastError === undefined : !hasFailed;
}

export type TaskPlace = Pick<Message, 'topic' | 'partition' | 'offset'>;

export function placeOf({ topic, partition, offset }: TaskPlace): TaskPlace {
  return { topic, partition, offset };
}

/**
 * Returns, for each partition, the offset of the task that is holding the partition back. A task is a message or batch
 * that was passed to the application's callback.
 *
 * Normally a running task is reported, preferably the oldest. But the callback may have returned from the oldest batch
 * without marking any message as processed. That batch blocks the partition while it waits to be delivered again, so it
 * is reported although it is not running.
 */
export function oldestTasksOf(partitions: readonly PartitionWork[], isPaused = false): TaskPlace[] {
  return partitions.flatMap((work) => {
    const { topic, partition } = work.partition;
    const { oldest } = work;
    const standsStill =
      oldest !== null && oldest.callsWithoutMark > 0 && !isPaused && !work.partition.isPaused;
    const task = standsStill ? oldest : slowestOf(work);
    return task === undefined ? [] : { topic, partition, offset: task.offset };
  });
}

/** Returns the partition's oldest task if it is running, otherwise any running task. */
function slowestOf({ oldest, running }: PartitionWork): Task | undefined {
  return oldest?.isRunning === true ? oldest : running[0];
}

function consequenceOf({ isStale }: Task, { isFull }: PartitionWork): string {
  if (isStale)
    return 'Its result is no longer needed, but later messages may be waiting for the call to return';
  return isFull
    ? 'The partition is paused until this call returns, because too many later messages ' +
        'have piled up behind it (see maxAhead). Give slow calls a timeout'
    : 'No later message of the partition is committed until this call returns';
}
