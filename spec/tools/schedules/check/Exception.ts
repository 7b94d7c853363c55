/**
 * In the checker, an "exception" is not a thrown error. It is a case in which behaviour is allowed although a rule in
 * docs/internals/schedules.md forbids it. The exceptions are defined in the folder `exceptions`.
 *
 * Rules call an exception like any other function. The wrappers below let two callers override one exception at a time.
 * countExceptions.ts turns it off, to find out whether a run needs it in order to pass. checkers/nearMisses.spec.ts makes
 * it apply always, to find out whether a spec would notice that.
 */
import type { History } from './History';

export interface Exception<Args extends unknown[] = never, Result = unknown> {
  (history: History, ...args: Args): Result;
  readonly isException: true;
}

/** What a widened tolerance adds. This outlasts every history, and unlike Infinity it is safe to subtract. */
const DAY_MS = 86_400_000;

/** Defines a case in which a rule is waived. `applies` must return true if that case has occurred in the run. */
export function exception<Args extends unknown[]>(
  applies: (history: History, ...args: Args) => boolean,
): Exception<Args, boolean> {
  return switchable(applies, { off: false, widened: true });
}

/** Defines a case in which a rule's time limit is extended. `extraMs` returns the milliseconds to add, or 0. */
export function tolerance<Args extends unknown[]>(
  extraMs: (history: History, ...args: Args) => number,
): Exception<Args, number> {
  return switchable(extraMs, { off: 0, widened: DAY_MS });
}

type Override = 'off' | 'widened';

function switchable<Args extends unknown[], Result>(
  evaluate: (history: History, ...args: Args) => Result,
  results: Readonly<Record<Override, Result>>,
): Exception<Args, Result> {
  const wrapper: Exception<Args, Result> = Object.assign(
    (history: History, ...args: Args): Result => {
      const { exceptions } = history;
      if (exceptions.override?.exception === wrapper) return results[exceptions.override.to];
      exceptions.called.add(wrapper);
      const result = evaluate(history, ...args);
      if (result !== results.off) exceptions.applied.add(wrapper);
      return result;
    },
    { isException: true } as const,
  );
  return wrapper;
}

/** Records which exceptions to the rules have applied to one history, and can override one exception at a time. */
export class ExceptionState {
  /** The exceptions that a rule has called, whether they applied or not. */
  readonly called = new Set<Exception>();
  applied = new Set<Exception>();
  override: { readonly exception: Exception; readonly to: Override } | null = null;

  /** Calls `run`, and returns its result together with the exceptions to the rules that applied during the call. */
  track<Result>(run: () => Result): { result: Result; applied: ReadonlySet<Exception> } {
    this.applied = new Set();
    const result = run();
    return { result, applied: new Set(this.applied) };
  }

  without<Result>(exception: Exception, run: () => Result): Result {
    return this.#overriding(exception, 'off', run);
  }

  widening<Result>(exception: Exception, run: () => Result): Result {
    return this.#overriding(exception, 'widened', run);
  }

  #overriding<Result>(exception: Exception, to: Override, run: () => Result): Result {
    this.override = { exception, to };
    try {
      return run();
    } finally {
      this.override = null;
    }
  }
}
