/**
 * Tells a blocked event loop from one that is only busy. Its owner calls `note` from a timer: work in short turns lets
 * that timer fire, and so is split into many short stretches.
 */
export class EventLoopBlocks {
  /** How long the event loop was active between two calls of `note`. */
  readonly #stretchesMs: number[] = [];
  #noted = performance.eventLoopUtilization();

  note(): void {
    this.#stretchesMs.push(this.#currentMs());
    this.#noted = performance.eventLoopUtilization();
  }

  /** The sum of the stretches of at least this length, including the current one. */
  totalMs(minMs: number): number {
    const blocks = [...this.#stretchesMs, this.#currentMs()].filter((ms) => ms >= minMs);
    return blocks.reduce((sum, ms) => sum + ms, 0);
  }

  #currentMs(): number {
    return performance.eventLoopUtilization(this.#noted).active;
  }
}
