import type { Message } from '../../common/types';
import { KeyQueue, type HotKeys } from './HotKeys';
import type { Task } from './Task';

/**
 * Reading of a partition pauses while this many bytes of its messages are waiting for earlier messages with the same
 * key.
 */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

/** Makes the messages of one partition that have the same key run one after the other. */
export class KeyOrder {
  readonly #hotKeys: HotKeys | null;
  /** For each message key that a task currently holds, the later tasks that wait for it. Null until the first comes. */
  readonly #waiting = new Map<string, KeyQueue | null>();
  /** Tasks that have acquired their message key, but have not started yet. */
  readonly #ready: Task[] = [];
  #waitingBytes = 0;
  /**
   * A waiting message may keep a much larger buffer in memory, until `unpin` replaces it with a copy. These two fields
   * detect that a message has waited long enough to be worth copying.
   *
   * `#pinningIndex` is the index of the oldest waiting task that has not been copied, or Infinity. `#passedBytes` adds
   * up the message sizes of the later tasks that did not have to wait. At `MAX_WAITING_BYTES`, `unpin` is called.
   */
  #pinningIndex = Infinity;
  #passedBytes = 0;

  constructor(hotKeys: HotKeys | null) {
    this.#hotKeys = hotKeys;
  }

  get isFull(): boolean {
    return this.#waitingBytes >= MAX_WAITING_BYTES;
  }

  /**
   * Tries to acquire the task's message key. Returns false if another task holds the key; `takeReady` then returns this
   * task once the key is free.
   */
  acquire(task: Task): boolean {
    let waiting = this.#waiting.get(task.key);
    if (waiting === undefined) {
      this.#waiting.set(task.key, null);
      if (this.#pinningIndex < task.index && (this.#passedBytes += task.bytes) >= MAX_WAITING_BYTES)
        this.unpin();
      return true;
    }
    if (waiting === null) this.#waiting.set(task.key, (waiting = new KeyQueue(task)));
    this.#addTo(waiting, task);
    this.#hotKeys?.queueGrew(waiting);
    return false;
  }

  /** Keeps a task that has just acquired its message key, until `takeReady` returns it. */
  keepReady(task: Task): void {
    this.#addTo(this.#ready, task);
  }

  /**
   * Replaces the Buffers of waiting messages with copies, because each message may keep a much larger buffer
   * in memory. This is done only from time to time, since most messages wait too briefly to be worth copying.
   */
  unpin(): void {
    if (this.#pinningIndex === Infinity) return;
    const queued = [...this.#waiting.values()].flatMap((queue) => queue?.tasks ?? []);
    for (const task of [...this.#ready, ...queued])
      if (task.index >= this.#pinningIndex) task.messages = task.messages.map(detached);
    this.#pinningIndex = Infinity;
    this.#passedBytes = 0;
  }

  isAwaited({ key }: Task): boolean {
    return (this.#waiting.get(key)?.entries ?? 0) > 0;
  }

  release(task: Task): void {
    const queue = this.#waiting.get(task.key);
    if (queue) this.#hotKeys?.released(task, queue);
    const next = queue?.shift();
    if (next === undefined) this.#waiting.delete(task.key);
    else this.#ready.push(next);
  }

  /** Removes and returns a task that has acquired its key, and may start. */
  takeReady(mayStart: (task: Task) => boolean): Task | undefined {
    const at = this.#ready.findIndex(mayStart);
    if (at < 0) return undefined;
    const task = at === 0 ? this.#ready.shift() : this.#ready.splice(at, 1)[0];
    if (task !== undefined) this.#waitingBytes -= task.bytes;
    return task;
  }

  /** Forgets all waiting tasks. The message keys of the `running` tasks stay locked, and all other keys become free. */
  reset(running: readonly Task[]): void {
    this.#waiting.clear();
    this.#hotKeys?.forgetQueues();
    this.#ready.length = 0;
    this.#waitingBytes = 0;
    for (const { key } of running) this.#waiting.set(key, null);
  }

  #addTo(tasks: Task[] | KeyQueue, task: Task): void {
    this.#pinningIndex = Math.min(this.#pinningIndex, task.index);
    this.#waitingBytes += task.bytes;
    tasks.push(task);
  }
}

function detached(message: Message): Message {
  const { key, value, headers } = message;
  return {
    ...message,
    key: copyOf(key),
    value: copyOf(value),
    headers: headers.length === 0 ? headers : headers.map((one) => ({ ...one, value: copyOf(one.value) })),
  };
}

function copyOf(bytes: Buffer | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes);
}
