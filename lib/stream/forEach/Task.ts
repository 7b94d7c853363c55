import { delay } from '../../common/delay';
import type { ConnectorError } from '../../common/errors';
import type { AttemptContext, Message, WorkContext } from '../../common/types';
import type { Decoding } from '../Decoding';

export const RETRY_BACKOFF = { firstMs: 100, maxMs: 30_000 };

/**
 * - `waiting`: for an earlier message with the same key, or for its turn
 * - `running`: in an awaited decoder, in the application's function, between two attempts, or in `onFailure`
 * - `done`: may be committed
 * - `unfinished`: has failed or was interrupted, so the position stays before it
 */
export type TaskState = 'waiting' | 'running' | 'done' | 'unfinished';

/**
 * How a task stops running.
 *
 * - `done`
 * - `split`: the work has not seen its messages, because they come after one that cannot be decoded, or had to stay back after decoding
 * - `left`: the work has returned, and left messages unmarked
 * - `interrupted`: there must be no further attempt, or the work has thrown after it was told to stop
 * - `failed`: the loop must reject with the task's last error
 */
export type Outcome = 'done' | 'split' | 'left' | 'interrupted' | 'failed';

/** One message or batch, from when it is read until it is done. */
export class Task {
  state: TaskState = 'waiting';
  /** The messages that are not done, as they were fetched. */
  messages: readonly Message[];
  /** The context of the running call, if that can set marks. */
  call: WorkContext | null = null;
  /** How many of them the running call has marked. */
  markedCount = 0;
  /** Whether a call has returned and left messages unmarked. From then on only marks count, whatever `autoMark` says. */
  needsMarks = false;
  /** How many calls in a row have returned without a mark that was needed. */
  callsWithoutMark = 0;
  /** Numbers the tasks of a partition. */
  index: number;
  /** The bytes of the message's key, with `order: 'key'`. */
  readonly key: string;
  /** The next task of the partition. */
  next: Task | null = null;
  /** Its index among the running tasks. */
  slot = 0;
  /** Date.now() when its partition got the turn, and the number of this call in that turn. */
  startedMs = 0;
  callNumber = 1;
  /** What the last attempt threw. */
  lastError: unknown;
  /** Whether the position has left it behind, by a seek or with the loss of the partition. Its result is ignored. */
  isVoid = false;
  waitsForRetry = false;
  /** Set while it waits for its decoders. */
  decoding: Decoding<unknown, unknown> | null = null;
  /** Whether it may still be retried. */
  #mayRetry = true;
  #retryWait: AbortController | null = null;
  /** Created on demand, because that costs more than everything else that is done for a message. */
  #gone: AbortController | null = null;
  #draining: AbortController | null = null;
  /** The position after the last mark. */
  #markedOffset = -1;

  constructor(messages: readonly Message[], index: number, key: string) {
    this.messages = messages;
    this.index = index;
    this.key = key;
  }

  /** Of the first message that is neither done nor marked. */
  get offset(): number {
    return this.messages[this.markedCount]?.offset ?? this.#markedOffset;
  }

  get signal(): AbortSignal {
    return (this.#gone ??= new AbortController()).signal;
  }

  get draining(): AbortSignal {
    return (this.#draining ??= new AbortController()).signal;
  }

  get isAborted(): boolean {
    return this.#gone?.signal.aborted === true;
  }

  /** Whether the work has been told to stop. Every abort of a signal that the work knows leads here, so its errors are no failures. */
  get isStopped(): boolean {
    return this.#draining?.signal.aborted === true;
  }

  get mayRetry(): boolean {
    return this.#mayRetry;
  }

  /** Becomes the next task of its partition. */
  reuseFor(messages: readonly Message[], index: number): void {
    this.messages = messages;
    this.index = index;
    this.lastError = undefined;
    this.needsMarks = false;
    this.callsWithoutMark = 0;
    this.#gone = this.#draining = null;
  }

  /** Marks the messages up to this offset. Returns false if they were marked before. */
  mark(offset: number): boolean {
    const before = this.markedCount;
    while ((this.messages[this.markedCount]?.offset ?? Infinity) <= offset) this.markedCount += 1;
    if (this.markedCount === before) return false;
    this.#markedOffset = offset + 1;
    this.callsWithoutMark = 0;
    return true;
  }

  /** Forgets the marked messages, once their call has ended. Returns their number. */
  dropMarked(): number {
    const count = this.markedCount;
    if (count > 0) this.messages = this.messages.slice(count);
    this.markedCount = 0;
    return count;
  }

  /** Tells the application that something waits for the end of its call. */
  drain(): void {
    (this.#draining ??= new AbortController()).abort();
  }

  /** Tells the application that the partition is gone. */
  abort(reason: ConnectorError): void {
    (this.#gone ??= new AbortController()).abort(reason);
    this.drain();
  }

  /** Resolves with false as soon as there must be no further attempt. */
  async waitForRetry(ms: number): Promise<boolean> {
    this.waitsForRetry = true;
    if (this.#mayRetry) await delay(ms, (this.#retryWait ??= new AbortController()).signal);
    this.waitsForRetry = false;
    return this.#mayRetry;
  }

  endRetries(): void {
    this.#mayRetry = false;
    this.#retryWait?.abort();
  }
}

/** Removes and returns the first of these tasks whose index is below this one. */
export function takeBelow(tasks: Task[], belowIndex: number): Task | undefined {
  if (belowIndex === Infinity) return tasks.shift();
  const at = tasks.findIndex(({ index }) => index < belowIndex);
  return at < 0 ? undefined : tasks.splice(at, 1)[0];
}

/** What the application sees of a task. Creating one is slow, so later tasks of the partition use it again. */
export class TaskContext implements AttemptContext {
  /** An own property, so that `{ ...context }` keeps the signal. */
  static readonly #SIGNAL: PropertyDescriptor = {
    enumerable: true,
    get(this: TaskContext) {
      return this.#task.signal;
    },
  };

  declare readonly signal: AbortSignal;
  attempt = 1;
  #task: Task;

  private constructor(task: Task) {
    this.#task = task;
    Object.defineProperty(this, 'signal', TaskContext.#SIGNAL);
  }

  static for(task: Task, spare: TaskContext | undefined): TaskContext {
    if (spare === undefined) return new TaskContext(task);
    spare.#task = task;
    return spare;
  }
}
