/**
 * An exception lets something pass that a rule in docs/internals/schedules.md forbids. The folder `exceptions` has them all.
 *
 * Rules call an exception like any other function. The wrappers below only let `countExceptions` turn it off.
 */
import type { History } from './History';

export interface Exception<Args extends unknown[] = never, Result = unknown> {
  (history: History, ...args: Args): Result;
  readonly isException: true;
}

/** Defines an exception that returns true if it applies. */
export function exception<Args extends unknown[]>(
  applies: (history: History, ...args: Args) => boolean,
): Exception<Args, boolean> {
  return switchable(applies, false);
}

/** Defines an exception that returns the milliseconds that it adds to a time limit. */
export function tolerance<Args extends unknown[]>(
  extraMs: (history: History, ...args: Args) => number,
): Exception<Args, number> {
  return switchable(extraMs, 0);
}

function switchable<Args extends unknown[], Result>(
  evaluate: (history: History, ...args: Args) => Result,
  noEffect: Result,
): Exception<Args, Result> {
  const wrapper: Exception<Args, Result> = Object.assign(
    (history: History, ...args: Args): Result => {
      const { exceptions } = history;
      if (exceptions.disabled === wrapper) return noEffect;
      const result = evaluate(history, ...args);
      if (result !== noEffect) exceptions.applied.add(wrapper);
      return result;
    },
    { isException: true } as const,
  );
  return wrapper;
}

/** Records the exceptions that apply to one history, and turns off one of them at a time. */
export class ExceptionState {
  applied = new Set<Exception>();
  disabled: Exception | null = null;

  /** Returns the result of `run`, and the exceptions that applied during it. */
  track<Result>(run: () => Result): { result: Result; applied: ReadonlySet<Exception> } {
    this.applied = new Set();
    const result = run();
    return { result, applied: new Set(this.applied) };
  }

  without<Result>(disabled: Exception, run: () => Result): Result {
    this.disabled = disabled;
    try {
      return run();
    } finally {
      this.disabled = null;
    }
  }
}
