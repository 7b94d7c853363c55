/** A handle for an error that `failNextRequest` or `failNextOperation` has scheduled for upcoming requests. */
export interface PlannedFailure extends Disposable {
  /** How many of the scheduled failures have not happened yet. Calling `cancel` does not set this to 0. */
  readonly timesLeft: number;
  /** Cancels the failures that have not happened yet. */
  cancel(): void;
}

interface Planned<T> {
  readonly failure: T;
  timesLeft: number;
}

/** A list of errors that tests have scheduled for upcoming requests, oldest first. */
export class PlannedFailures<T> {
  #planned: readonly Planned<T>[] = [];

  get isEmpty(): boolean {
    return this.#planned.length === 0;
  }

  add(failure: T, times: number): PlannedFailure {
    const planned = { failure, timesLeft: times };
    this.#planned = [...this.#planned, planned];
    const cancel = (): void => this.#remove(planned);
    return {
      get timesLeft() {
        return planned.timesLeft;
      },
      cancel,
      [Symbol.dispose]: cancel,
    };
  }

  clear(): void {
    this.#planned = [];
  }

  /**
   * Returns the first scheduled failure that matches and decrements its remaining count. Returns null if none matches.
   */
  take(isMeant: (failure: T) => boolean): T | null {
    const due = this.#planned.find(({ failure }) => isMeant(failure));
    if (due === undefined) return null;
    due.timesLeft -= 1;
    if (due.timesLeft === 0) this.#remove(due);
    return due.failure;
  }

  #remove(planned: Planned<T>): void {
    this.#planned = this.#planned.filter((one) => one !== planned);
  }
}
