const STARTED = 0;
const FINISHED = 1;

/**
 * The state that the main thread and the worker thread share while the worker processes a batch of Kafka messages. The
 * main thread writes a deadline, after which the worker must not begin another message. The worker writes how many
 * messages it has begun and finished. The state is in shared memory, because `postMessage` cannot reach a busy thread.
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

  /** True if the worker thread may start the next message. */
  get isPermitted(): boolean {
    return Date.now() < Atomics.load(this.#permittedUntilMs, 0);
  }

  /** How many messages of the current batch the worker thread has processed successfully. */
  get finished(): number {
    return Atomics.load(this.#counts, FINISHED);
  }

  /** True if the worker thread has started any message of its latest batch. */
  get hasStarted(): boolean {
    return Atomics.load(this.#counts, STARTED) > 0;
  }

  /** True if the worker thread has started a message that it has not finished. */
  get isWorking(): boolean {
    return Atomics.load(this.#counts, STARTED) > this.finished;
  }

  /**
   * Allows the worker thread to start messages until the given time.
   *
   * @param untilMs - the `Date.now()` time until which the group session cannot expire, or 0 to stop the batch after
   *   its current message
   */
  permit(untilMs: number): void {
    Atomics.store(this.#permittedUntilMs, 0, BigInt(Math.floor(Math.min(untilMs, Number.MAX_SAFE_INTEGER))));
  }

  /** Resets the numbers of started and finished messages. The main thread calls this between two batches. */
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
