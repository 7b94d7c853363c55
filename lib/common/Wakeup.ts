/**
 * Lets a single async loop sleep until there is work. If `wake` is called while the loop is busy, its next `wait`
 * returns immediately.
 */
export class Wakeup {
  /** True if `wake` has been called since the last `wait` returned. */
  #pending = false;
  /** Resolves the promise of the `wait` call in progress. Null if no caller is waiting. */
  #resolve: (() => void) | null = null;

  /** Wakes the loop. This is an arrow function so that it can be passed as a callback. */
  readonly wake = (): void => {
    this.#pending = true;
    this.#resolve?.();
  };

  /**
   * Resolves when `wake` is called, `timeoutMs` has passed, or the signal is aborted. Resolves immediately if `wake`
   * has been called since the previous wait.
   */
  async wait(signal: AbortSignal, timeoutMs?: number): Promise<void> {
    if (!this.#pending && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const timer = timeoutMs === undefined ? undefined : setTimeout(this.wake, Math.max(0, timeoutMs));
        this.#resolve = () => {
          this.#resolve = null;
          clearTimeout(timer);
          signal.removeEventListener('abort', this.wake);
          resolve();
        };
        signal.addEventListener('abort', this.wake);
      });
    }
    this.#pending = false;
  }
}
