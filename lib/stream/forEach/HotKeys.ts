import type { Task } from './Task';

/** How much work may wait for one key. A rebalance must finish that work within its drain timeout, which may be 2 s. */
const MAX_QUEUE_MS = 1_000;
/** With fewer entries per key, ordinary collisions of keys would leave slots idle. */
const MIN_ENTRIES = 4;
/** The weight of the latest call in the mean duration. */
const LATEST_WEIGHT = 1 / 16;

/** The tasks that wait for one message key. It exists until the key is free again. */
export class KeyQueue {
  readonly tasks: Task[] = [];
  readonly key: string;
  readonly firstIndex: number;
  /**
   * The length of the queue, with each run of consecutive messages counted once. A long run does not make a key hot,
   * and the loop must read past it to find other keys.
   */
  entries = 0;
  /** How many entries the queue has ever received. */
  totalEntries = 0;

  constructor({ key, index }: Task) {
    this.key = key;
    this.firstIndex = index;
  }

  push(task: Task): void {
    if (this.tasks.at(-1)?.index !== task.index - 1) {
      this.entries += 1;
      this.totalEntries += 1;
    }
    this.tasks.push(task);
  }

  shift(): Task | undefined {
    const task = this.tasks.shift();
    if (task !== undefined && this.tasks[0]?.index !== task.index + 1) this.entries -= 1;
    return task;
  }
}

/**
 * Stops the reading of a backlog while one key has a long queue. Messages that overtake that queue cannot be
 * committed before it is done, so a rebalance that times out would repeat them all. A partition that lags by no more
 * than `maxAhead` is never stopped, because its messages are live, and those of other keys must not wait.
 *
 * Stopping costs no speed if the key stays hot, because the partition cannot be faster than that key anyway. It does
 * cost speed if the key has only a burst of messages, and other keys follow. So once a queue has turned out to be a
 * burst, a later queue stops the reading only after it has received more entries than that burst had.
 */
export class HotKeys {
  readonly #maxAhead: number;
  readonly #lag: () => number;
  /** The mean duration of the calls that other messages have waited for. Null until one has ended. */
  #callMs: number | null = null;
  /** The queue that has grown last. Any other long queue stops the reading when its next message comes. */
  #latest: KeyQueue | null = null;
  readonly #haveStopped = new WeakSet<KeyQueue>();
  #burstEntries = 0;

  constructor(maxAhead: number, lag: () => number) {
    this.#maxAhead = maxAhead;
    this.#lag = lag;
  }

  /** True if a key of a backlog has a long queue. Reading may then become possible just because time passes. */
  get hasLongQueue(): boolean {
    const queue = this.#latest;
    if (queue === null || queue.entries < MIN_ENTRIES || queue.totalEntries <= this.#burstEntries)
      return false;
    return queue.tasks.length * (this.#callMs ?? Infinity) >= MAX_QUEUE_MS && this.#lag() > this.#maxAhead;
  }

  /** A call counts as hanging once it has taken as long as a whole queue should. */
  get #hangingMs(): number {
    return Math.max(MAX_QUEUE_MS, MIN_ENTRIES * (this.#callMs ?? 0));
  }

  /**
   * Returns true if reading must wait for a queue. A message that hangs or is being retried does not hold up other
   * keys in this way, because its queue says nothing about how hot its key is.
   */
  stopsReading(running: readonly Task[]): boolean {
    const queue = this.#latest;
    if (queue === null || !this.hasLongQueue) return false;
    const holder = running.find(({ key }) => key === queue.key);
    if (holder !== undefined && (holder.lastError !== undefined || ageOf(holder) >= this.#hangingMs))
      return false;
    if (this.#callMs !== null) this.#haveStopped.add(queue);
    return true;
  }

  queueGrew(queue: KeyQueue): void {
    this.#latest = queue;
  }

  /** Called when a task has released its key, before the next task leaves the queue. */
  released(task: Task, queue: KeyQueue): void {
    if (queue.entries > 0) {
      const ms = Math.min(ageOf(task), this.#hangingMs);
      this.#callMs = this.#callMs === null ? ms : this.#callMs + (ms - this.#callMs) * LATEST_WEIGHT;
    } else if (this.#haveStopped.has(queue) && task.index - queue.firstIndex < this.#maxAhead) {
      // The queue has ended within `maxAhead` messages, so it was a burst that the loop could have read past.
      this.#burstEntries = Math.max(this.#burstEntries, queue.totalEntries);
    }
  }

  forgetQueues(): void {
    this.#latest = null;
  }
}

/** The result is also large if the clock has been set back, since the true age is then unknown. */
function ageOf({ startedMs }: Task): number {
  return Math.abs(Date.now() - startedMs);
}
