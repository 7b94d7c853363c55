/** Blocks the event loop for at least this time. */
export function holdUp(ms: number): void {
  const endMs = performance.now() + ms;
  while (performance.now() < endMs);
}

/**
 * Counts the work done between two turns of the event loop. If each piece of work takes a fixed minimum time, the
 * count has an upper limit on every machine: a slower one does less.
 */
export class TurnMeter implements Disposable {
  /** The highest number of `add` calls between two turns of the event loop. */
  most = 0;
  #sinceTurn = 0;
  #next: NodeJS.Immediate;

  constructor() {
    this.#next = setImmediate(() => this.#turn());
  }

  add(): void {
    this.#sinceTurn += 1;
    this.most = Math.max(this.most, this.#sinceTurn);
  }

  [Symbol.dispose](): void {
    clearImmediate(this.#next);
  }

  #turn(): void {
    this.#sinceTurn = 0;
    this.#next = setImmediate(() => this.#turn());
  }
}
