import { MAX_INT, type MonotonicMs } from './delay';

/**
 * With more steps, an exchange could have more round trips while one block follows another. But it would then take as many
 * blocks to notice a dead connection.
 */
const STEPS = 8;

/**
 * The timer for every limit on how long a server may take. It does not count the time in which this process could not
 * listen, because its event loop was blocked or it was suspended.
 *
 * The time passes in steps, and a step that ends late counts only with its planned length. So a block uses up at most one
 * step, and the limit still ends if blocks follow each other.
 */
export class ResponseTimer {
  readonly #stepMs: number;
  readonly #onOver: () => void;
  /** The time that is left after the current step. */
  #restMs: number;
  #stepEndMs: MonotonicMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #lastTurn: NodeJS.Immediate | undefined;

  constructor(limitMs: number, onOver: () => void) {
    this.#restMs = Math.max(0, limitMs);
    this.#stepMs = Math.min(Math.ceil(this.#restMs / STEPS), MAX_INT);
    this.#onOver = onOver;
    if (limitMs !== Infinity) this.#step();
  }

  get leftMs(): number {
    return this.#restMs + Math.max(0, this.#stepEndMs - performance.now());
  }

  clear(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#lastTurn);
  }

  #step(): void {
    const ms = Math.min(this.#stepMs, this.#restMs);
    this.#restMs -= ms;
    this.#stepEndMs = performance.now() + ms;
    this.#timer = setTimeout(() => {
      if (this.#restMs > 0) this.#step();
      // Timers run before sockets are read, so a response may be waiting.
      else this.#lastTurn = setImmediate(this.#onOver);
    }, Math.ceil(ms));
  }
}
