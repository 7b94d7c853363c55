/** One direction of a connection. Frames may be delayed or held back, but keep their order. */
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

  /** Lets frames that were held back arrive after this time, as TCP does when it sends them again. */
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

  /** Lets the frames arrive that are due, unless the lane is silent. */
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
