import { checksOf, type Check } from './checkHistory';
import type { Exception } from './Exception';
import * as exported from './exceptions';
import type { History } from './History';
import type { Violation } from './Violation';

/** All exceptions (cases in which one of the checker's rules is relaxed), by function name. */
export const EXCEPTIONS: ReadonlyMap<string, Exception> = new Map(
  Object.entries<unknown>(exported).filter((entry): entry is [string, Exception] => isException(entry[1])),
);

function isException(value: unknown): boolean {
  return typeof value === 'function' && 'isException' in value;
}

/**
 * Returns how often each exception to the rules was needed: the number of additional violations that the checker finds
 * if only that exception is turned off. To save time, only the checks in which the exception applied are run again.
 */
export function countExceptions(history: History): Record<string, number> {
  const { exceptions } = history;
  const setup = exceptions.track(() => checksOf(history));
  const checks = setup.result.map((check) => ({ check, ...exceptions.track(() => violationsOf([check])) }));
  const known = new Set(checks.flatMap(({ result }) => result.map(keyOf)));

  const timesNeeded = (exception: Exception): number => {
    const violations = exceptions.without(exception, () =>
      violationsOf(
        // If the exception applied while the partition histories were built, it can affect any check, so run them all.
        setup.applied.has(exception)
          ? checksOf(history)
          : checks.filter(({ applied }) => applied.has(exception)).map(({ check }) => check),
      ),
    );
    return violations.filter((one) => !known.has(keyOf(one))).length;
  };
  return Object.fromEntries(Array.from(EXCEPTIONS, ([name, exception]) => [name, timesNeeded(exception)]));
}

function violationsOf(checks: readonly Check[]): Violation[] {
  return checks.flatMap((check) => [...check()]);
}

/**
 * Identifies a violation by rule and time. The text is left out, because it may quote a time limit that changes when an
 * exception is turned off.
 */
function keyOf({ rule, atMs }: Violation): string {
  return `${rule} ${atMs}`;
}
