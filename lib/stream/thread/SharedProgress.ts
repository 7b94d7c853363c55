const STARTED = 0;
const FINISHED = 1;

/**
 * What both threads must know in the middle of a batch. It is in shared memory, because a thread that computes receives
 * no messages. The main thread writes the permission, and the worker thread the counts.
 */
export class SharedProgress {
  readonly memory: SharedArrayBuffer;
  readonly #permittedUntilMs: BigInt64Array;
  readonly #counts: Int32Array;

  constructor(memory = new SharedArrayBuffer(16)) {
    this.memory = memory;
    this.#permittedUntilMs = new BigInt64Array(memory, 0, 1);
    this.#counts = new Int32Array(memory, 8, 2);
  }

  /** Whether the next message may start. */
  get isPermitted(): boolean {
    return Date.now() < Atomics.load(this.#permittedUntilMs, 0);
  }

  /** How many messages of the batch have succeeded. */
  get finished(): number {
    return Atomics.load(this.#counts, FINISHED);
  }

  /** Whether the message after these has started. */
  get isWorking(): boolean {
    return Atomics.load(this.#counts, STARTED) > this.finished;
  }

  /** @param untilMs - the end of the lease by `Date.now()`, or 0 to stop the batch after its current message */
  permit(untilMs: number): void {
    Atomics.store(this.#permittedUntilMs, 0, BigInt(Math.floor(Math.min(untilMs, Number.MAX_SAFE_INTEGER))));
  }

  /** Called by the main thread between two batches. */
  resetCounts(): void {
    Atomics.store(this.#counts, STARTED, 0);
    Atomics.store(this.#counts, FINISHED, 0);
  }

  start(): void {
    Atomics.add(this.#counts, STARTED, 1);
  }

  finish(): void {
    Atomics.add(this.#counts, FINISHED, 1);
  }
}
