/**
 * In the checker, an "exception" is not a thrown error. It is a case in which behaviour is allowed although a rule in
 * docs/internals/schedules.md forbids it. The exceptions are defined in the folder `exceptions`.
 *
 * Rules call an exception like any other function. The wrappers below exist only for countExceptions.ts, which turns
 * off one exception at a time to find out which ones a run needs in order to pass.
 */
import type { History } from './History';

export interface Exception<Args extends unknown[] = never, Result = unknown> {
  (history: History, ...args: Args): Result;
  readonly isException: true;
}

/** Defines a case in which a rule is waived. `applies` must return true if that case has occurred in the run. */
export function exception<Args extends unknown[]>(
  applies: (history: History, ...args: Args) => boolean,
): Exception<Args, boolean> {
  return switchable(applies, false);
}

/** Defines a case in which a rule's time limit is extended. `extraMs` returns the milliseconds to add, or 0. */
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

/** Records which exceptions to the rules have applied to one history, and can turn off one exception at a time. */
export class ExceptionState {
  applied = new Set<Exception>();
  disabled: Exception | null = null;

  /** Calls `run`, and returns its result together with the exceptions to the rules that applied during the call. */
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
