import type { Message } from '../../common/types';
import { takeBelow, type Task } from './Task';

/** A partition is not read further while this many bytes wait for their keys. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

/** Lets the messages of one partition that have the same key run one after the other. */
export class KeyOrder {
  /** The keys that are in use, each with the tasks that wait for it. */
  readonly #waiting = new Map<string, Task[]>();
  /** Tasks that have waited, and now hold their key. */
  readonly #ready: Task[] = [];
  #waitingBytes = 0;
  /** Since the last `unpin`: the first task that has had to wait, and the bytes of the tasks that have passed it. */
  #pinningIndex = Infinity;
  #passedBytes = 0;

  get isFull(): boolean {
    return this.#waitingBytes >= MAX_WAITING_BYTES;
  }

  /** Whether the task gets its key at once. Otherwise `takeReady` returns it later. */
  acquire(task: Task): boolean {
    const waiting = this.#waiting.get(task.key);
    if (waiting === undefined) {
      this.#waiting.set(task.key, []);
      if (this.#pinningIndex < task.index && (this.#passedBytes += bytesOf(task)) >= MAX_WAITING_BYTES)
        this.unpin();
      return true;
    }
    this.#pinningIndex = Math.min(this.#pinningIndex, task.index);
    this.#waitingBytes += bytesOf(task);
    waiting.push(task);
    return false;
  }

  /** Copies the messages that wait, because views keep the bytes around them in memory. Most have their turn before that. */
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

  /** A task whose turn has come, with an index below this one. */
  takeReady(belowIndex: number): Task | undefined {
    const task = takeBelow(this.#ready, belowIndex);
    if (task !== undefined) this.#waitingBytes -= bytesOf(task);
    return task;
  }

  /** Forgets all tasks except these running ones, which keep their keys. */
  reset(running: readonly Task[]): void {
    this.#waiting.clear();
    this.#ready.length = 0;
    this.#waitingBytes = 0;
    for (const { key } of running) this.#waiting.set(key, []);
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
