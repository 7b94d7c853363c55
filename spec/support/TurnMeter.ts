/** Blocks the event loop for at least this time. */
export function holdUp(ms: number): void {
  const endMs = performance.now() + ms;
  while (performance.now() < endMs);
}

/**
 * Measures how long work blocks the event loop, by counting the units of work (calls to `add`) between two turns of the
 * loop. If each unit takes a fixed minimum time, a slower machine can only lower the count, so a spec can assert an
 * upper limit on any machine.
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
