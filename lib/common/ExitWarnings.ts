import type { EventEmitter } from 'node:events';

/** Warns of work that is unfinished when the process exits. It has only one listener, so that Node suspects no leak. */
export class ExitWarnings {
  static readonly shared = new ExitWarnings(process);
  readonly #process: EventEmitter;
  readonly #warnings = new Set<() => void>();

  constructor(process: EventEmitter) {
    this.#process = process;
  }

  /** Waits for `work`, and calls `warn` if the process exits first. */
  async during(work: Promise<void>, warn: () => void): Promise<void> {
    // Go first, because pino flushes for the last time in an exit listener of its own.
    if (this.#warnings.size === 0) this.#process.prependListener('exit', this.#warnAll);
    this.#warnings.add(warn);
    try {
      await work;
    } finally {
      this.#warnings.delete(warn);
      if (this.#warnings.size === 0) this.#process.off('exit', this.#warnAll);
    }
  }

  readonly #warnAll = (): void => {
    for (const warn of this.#warnings) warn();
  };
}
