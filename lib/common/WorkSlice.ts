import { performance } from 'node:perf_hooks';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

/**
 * How long work may run before it yields to the event loop. Without yielding, a fetch response with many partitions,
 * for example, would block the event loop for 20 ms or more.
 */
const MAX_RUN_MS = 3;

/** Divides long synchronous work into time slices, so that the caller can yield to the event loop between them. */
export class WorkSlice {
  /** The `performance.now()` time at which the current slice started. */
  #sinceMs = performance.now();

  get isOver(): boolean {
    return performance.now() - this.#sinceMs > MAX_RUN_MS;
  }

  /** Yields to the event loop, and then starts a new slice. */
  async next(): Promise<void> {
    await yieldToEventLoop();
    this.#sinceMs = performance.now();
  }
}
