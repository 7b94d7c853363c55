import { History, nowMs, type Entry, type Fact, type Rules } from '../check/History';

/** Collects the events ("facts") of a run for the checker. Facts from other processes may arrive out of order. */
export class Journal {
  readonly rules: Rules;
  readonly #entries: Entry[] = [];
  readonly #listeners = new Set<(fact: Fact) => void>();

  constructor(rules: Rules) {
    this.rules = rules;
  }

  get history(): History {
    return new History(this.#entries, this.rules);
  }

  readonly record = (fact: Fact, atMs = nowMs()): void => {
    this.#entries.push({ atMs, ...fact });
    for (const listener of this.#listeners) listener(fact);
  };

  onFact(listener: (fact: Fact) => void): void {
    this.#listeners.add(listener);
  }

  /** Resolves with the next fact that matches, or with null when the signal is aborted. */
  next(matches: (fact: Fact) => boolean, signal: AbortSignal): Promise<Fact | null> {
    if (signal.aborted) return Promise.resolve(null);
    return new Promise((resolve) => {
      const end = (fact: Fact | null): void => {
        this.#listeners.delete(listener);
        resolve(fact);
      };
      const listener = (fact: Fact): void => {
        if (matches(fact)) end(fact);
      };
      this.#listeners.add(listener);
      signal.addEventListener('abort', () => end(null), { once: true });
    });
  }
}
