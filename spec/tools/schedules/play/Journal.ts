import { History, nowMs, type Entry, type Fact, type Rules } from '../check/History';

/** Collects the facts of a run. Those of other processes may arrive out of order. */
export class Journal {
  readonly rules: Rules;
  readonly #entries: Entry[] = [];

  constructor(rules: Rules) {
    this.rules = rules;
  }

  get history(): History {
    return new History(this.#entries, this.rules);
  }

  readonly record = (fact: Fact, atMs = nowMs()): void => {
    this.#entries.push({ atMs, ...fact });
  };
}
