import { setMaxListeners } from 'node:events';

/** What an application has started and must wait for before it ends. */
export class Tasks {
  readonly #running = new Set<Promise<unknown>>();
  readonly #calming = new AbortController();

  constructor() {
    setMaxListeners(Infinity, this.calm);
  }

  /** Aborted when the application must stop its habits, so that the group can settle or the member can end. */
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
