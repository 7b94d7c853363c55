/** Lets `performance.now()` jump ahead. Timers are not affected. */
export class SkippingClock implements Disposable {
  #skippedMs = 0;
  readonly #spy: { mockRestore(): void };

  constructor() {
    const now = performance.now.bind(performance);
    this.#spy = jest.spyOn(performance, 'now').mockImplementation(() => now() + this.#skippedMs);
  }

  skip(ms: number): void {
    this.#skippedMs += ms;
  }

  [Symbol.dispose](): void {
    this.#spy.mockRestore();
  }
}
