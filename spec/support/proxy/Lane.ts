/**
 * A queue for the traffic in one direction of a proxied connection. It can delay or hold back data, but never reorders
 * it.
 */
export class Lane {
  readonly #isSilent: () => boolean;
  readonly #waiting: { readonly dueMs: number; readonly arrive: () => void }[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(isSilent: () => boolean) {
    this.#isSilent = isSilent;
  }

  send(delayMs: number, arrive: () => void): void {
    this.#waiting.push({ dueMs: performance.now() + delayMs, arrive });
    if (this.#waiting.length === 1) this.flush();
  }

  /** Schedules a `flush` in `ms` milliseconds, unless the queue is empty or a flush is already scheduled. */
  resumeIn(ms: number): void {
    if (this.#waiting.length === 0) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.flush();
    }, ms);
  }

  clear(): void {
    this.#waiting.length = 0;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Delivers the queued data whose delay has passed. Delivers nothing while the `isSilent` callback returns true. */
  flush(): void {
    for (let next = this.#waiting[0]; next !== undefined && !this.#isSilent(); next = this.#waiting[0]) {
      const waitMs = next.dueMs - performance.now();
      if (waitMs > 0) {
        this.resumeIn(Math.ceil(waitMs));
        return;
      }
      this.#waiting.shift();
      next.arrive();
    }
  }
}
