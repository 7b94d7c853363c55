/** Lets one loop sleep until there is work. A wake-up that comes while the loop is busy is remembered. */
export class Wakeup {
  /** A wake-up that no wait has used yet. */
  #pending = false;
  /** Wakes the loop; null while it is awake. */
  #resolve: (() => void) | null = null;

  /** Can be passed as a callback. */
  readonly wake = (): void => {
    this.#pending = true;
    this.#resolve?.();
  };

  /**
   * Resolves at the next wake-up (or at once if one is remembered), after `timeoutMs`, or when the signal is aborted.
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
