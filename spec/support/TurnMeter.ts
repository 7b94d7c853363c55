/** Blocks the event loop with a busy loop for at least `ms` milliseconds. */
export function holdUp(ms: number): void {
  const endMs = performance.now() + ms;
  while (performance.now() < endMs);
}

/**
 * Measures how much work runs without yielding to the event loop. A spec calls `add` for each unit of work, and asserts
 * an upper limit on `most`. If each unit takes a fixed minimum time and the code under test yields on a time budget,
 * that limit holds on any machine: a slower one only fits fewer units into a turn.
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
