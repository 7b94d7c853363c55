import { performance } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * How long a response may be processed before the event loop gets a turn. A response with many partitions takes 20 ms
 * and more.
 */
const MAX_RUN_MS = 3;

/** Divides long work into slices, with a turn of the event loop after each. */
export class WorkSlice {
  /** performance.now() at the start of the slice. */
  #sinceMs = performance.now();

  get isOver(): boolean {
    return performance.now() - this.#sinceMs > MAX_RUN_MS;
  }

  /** Lets the event loop turn. */
  async next(): Promise<void> {
    await nextTurn();
    this.#sinceMs = performance.now();
  }
}
