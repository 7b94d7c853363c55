import type { Message } from '../../common/types';
import { takeBelow, type Task } from './Task';

/**
 * Reading of a partition pauses while this many bytes of its messages are waiting for earlier messages with the same
 * key.
 */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

/** Makes the messages of one partition that have the same key run one after the other. */
export class KeyOrder {
  /** For each message key that a task currently holds, the later tasks that are waiting for that key. */
  readonly #waiting = new Map<string, Task[]>();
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

  get isFull(): boolean {
    return this.#waitingBytes >= MAX_WAITING_BYTES;
  }

  /**
   * Tries to acquire the task's message key. Returns false if another task holds the key; `takeReady` then returns this
   * task once the key is free.
   */
  acquire(task: Task): boolean {
    const waiting = this.#waiting.get(task.key);
    if (waiting === undefined) {
      this.#waiting.set(task.key, []);
      if (this.#pinningIndex < task.index && (this.#passedBytes += bytesOf(task)) >= MAX_WAITING_BYTES)
        this.unpin();
      return true;
    }
    this.#addTo(waiting, task);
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
    for (const task of [this.#ready, ...this.#waiting.values()].flat())
      if (task.index >= this.#pinningIndex) task.messages = task.messages.map(detached);
    this.#pinningIndex = Infinity;
    this.#passedBytes = 0;
  }

  isAwaited({ key }: Task): boolean {
    return (this.#waiting.get(key)?.length ?? 0) > 0;
  }

  release({ key }: Task): void {
    const next = this.#waiting.get(key)?.shift();
    if (next === undefined) this.#waiting.delete(key);
    else this.#ready.push(next);
  }

  /** Removes and returns a task that has acquired its key, and whose index is less than `belowIndex`. */
  takeReady(belowIndex: number): Task | undefined {
    const task = takeBelow(this.#ready, belowIndex);
    if (task !== undefined) this.#waitingBytes -= bytesOf(task);
    return task;
  }

  /** Forgets all waiting tasks. The message keys of the `running` tasks stay locked, and all other keys become free. */
  reset(running: readonly Task[]): void {
    this.#waiting.clear();
    this.#ready.length = 0;
    this.#waitingBytes = 0;
    for (const { key } of running) this.#waiting.set(key, []);
  }

  #addTo(tasks: Task[], task: Task): void {
    this.#pinningIndex = Math.min(this.#pinningIndex, task.index);
    this.#waitingBytes += bytesOf(task);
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

function bytesOf({ messages }: Task): number {
  let bytes = 0;
  for (const { key, value, headers } of messages) {
    bytes += (key?.length ?? 0) + (value?.length ?? 0);
    for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  }
  return bytes;
}
