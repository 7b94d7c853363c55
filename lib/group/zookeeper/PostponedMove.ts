import { delay } from '../../common/delay';

/**
 * With `roundrobin`, a reader of other topics can shift the turn, and so this member's partitions. If that reader
 * restarts in a loop, following each shift would leave no time to read. So a shift counts only once it has lasted.
 */
export class PostponedMove {
  readonly #waitMs: number;
  readonly #onDue: () => void;
  #state: 'none' | AbortController | 'due' = 'none';

  constructor(waitMs: number, onDue: () => void) {
    this.#waitMs = waitMs;
    this.#onDue = onDue;
  }

  /** Starts the wait, unless it has started. Returns false once it is over. */
  postpone(): boolean {
    if (this.#state === 'none') void this.#wait((this.#state = new AbortController()).signal);
    return this.#state !== 'due';
  }

  /** The shift is undone, or the member has followed it. */
  cancel(): void {
    if (typeof this.#state === 'object') this.#state.abort();
    this.#state = 'none';
  }

  async #wait(signal: AbortSignal): Promise<void> {
    await delay(this.#waitMs, signal);
    if (signal.aborted) return;
    this.#state = 'due';
    this.#onDue();
  }
}
