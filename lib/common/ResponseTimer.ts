import { MAX_INT, type MonotonicMs } from './delay';

/**
 * The number of steps into which a timeout is divided, with one Node timer per step. A stall of the event loop uses up
 * at most one step. For example, a 20 s stall uses up at most 1 s of an 8 s timeout. More steps would let a request
 * survive more stalls, but a process that keeps stalling would take longer to detect a dead connection.
 */
const STEPS = 8;

/**
 * A timer that limits the wait for a server's response. It mostly ignores time in which the event loop was blocked or
 * the process was suspended, because the response could not have been read during that time.
 *
 * To do so, it divides the timeout into steps, and runs one Node timer per step. If a Node timer fires late, the extra
 * time is not counted. So a single stall uses up at most one step. The timeout still expires if the event loop is
 * blocked again and again.
 */
export class ResponseTimer {
  readonly #stepMs: number;
  readonly #onOver: () => void;
  /** The time that will remain of the timeout after the current step has ended. */
  #restMs: number;
  #stepEndMs: MonotonicMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #expiryImmediate: NodeJS.Immediate | undefined;

  constructor(limitMs: number, onOver: () => void) {
    this.#restMs = Math.max(0, limitMs);
    this.#stepMs = Math.min(Math.ceil(this.#restMs / STEPS), MAX_INT);
    this.#onOver = onOver;
    if (limitMs !== Infinity) this.#step();
  }

  get hasExpired(): boolean {
    return this.#expiryImmediate !== undefined;
  }

  get leftMs(): number {
    return this.#restMs + Math.max(0, this.#stepEndMs - performance.now());
  }

  /**
   * Counts a new timeout from now, even if the old one has expired. The running step is kept, because replacing a Node
   * timer after each read from a socket would slow down fetching. Must not be called after `clear`.
   */
  restart(limitMs: number): void {
    this.#restMs = limitMs - Math.max(0, this.#stepEndMs - performance.now());
    if (this.#restMs >= 0 && !this.hasExpired) return;
    this.clear();
    this.#expiryImmediate = undefined;
    this.#restMs = limitMs;
    this.#step();
  }

  clear(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#expiryImmediate);
  }

  #step(): void {
    const ms = Math.min(this.#stepMs, this.#restMs);
    this.#restMs -= ms;
    this.#stepEndMs = performance.now() + ms;
    this.#timer = setTimeout(() => {
      if (this.#restMs > 0) this.#step();
      // The time is up, but let the event loop read its sockets once more before reporting the timeout. Node runs
      // timers before it reads sockets, so the response may have arrived without having been read.
      else this.#expiryImmediate = setImmediate(this.#onOver);
    }, Math.ceil(ms));
  }
}
