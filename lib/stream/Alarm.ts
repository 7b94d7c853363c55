import type { MonotonicMs } from '../common/delay';

/**
 * A single timer that several callers share. Each caller passes its deadline to `set`. The timer fires once, at the
 * earliest deadline, and forgets all later ones. A caller whose deadline has not come yet must then call `set` again.
 */
export class Alarm {
  readonly #ring: () => void;
  #timer: NodeJS.Timeout | undefined;
  #atMs = Infinity;

  constructor(ring: () => void) {
    this.#ring = ring;
  }

  set(atMs: MonotonicMs): void {
    if (atMs >= this.#atMs) return;
    this.clear();
    this.#atMs = atMs;
    this.#timer = setTimeout(
      () => {
        this.clear();
        this.#ring();
      },
      Math.max(0, Math.ceil(atMs - performance.now())),
    );
  }

  clear(): void {
    clearTimeout(this.#timer);
    this.#atMs = Infinity;
  }
}
