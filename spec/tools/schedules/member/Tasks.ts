import { setMaxListeners } from 'node:events';

/** Tracks the test application's background tasks, so that the application can wait for them before it exits. */
export class Tasks {
  readonly #running = new Set<Promise<unknown>>();
  readonly #calming = new AbortController();

  constructor() {
    setMaxListeners(Infinity, this.calm);
  }

  /**
   * A signal that tells the application to stop its random seeks, pauses, delays and failures. It is aborted so that
   * the group can settle or the member can shut down.
   */
  get calm(): AbortSignal {
    return this.#calming.signal;
  }

  calmDown(): void {
    this.#calming.abort();
  }

  add<T>(task: Promise<T>): Promise<T> {
    const running = task.finally(() => this.#running.delete(running));
    this.#running.add(running);
    return running;
  }

  async finish(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running);
  }
}
