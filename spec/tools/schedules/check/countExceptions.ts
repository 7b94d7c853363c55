import { checksOf, type Check } from './checkHistory';
import type { Exception } from './Exception';
import * as exported from './exceptions';
import type { History } from './History';
import type { Violation } from './Violation';

/** All exceptions, by name. */
export const EXCEPTIONS: ReadonlyMap<string, Exception> = new Map(
  Object.entries<unknown>(exported).filter((entry): entry is [string, Exception] => isException(entry[1])),
);

function isException(value: unknown): boolean {
  return typeof value === 'function' && 'isException' in value;
}

/**
 * Returns how often each exception was needed: the number of additional violations that the checker finds if only that
 * exception is turned off. To save time, it repeats only the checks in which the exception has applied.
 */
export function countExceptions(history: History): Record<string, number> {
  const { exceptions } = history;
  const setup = exceptions.track(() => checksOf(history));
  const checks = setup.result.map((check) => ({ check, ...exceptions.track(() => violationsOf([check])) }));
  const known = new Set(checks.flatMap(({ result }) => result.map(keyOf)));

  const timesNeeded = (exception: Exception): number => {
    const violations = exceptions.without(exception, () =>
      violationsOf(
        // An exception that has shaped the partition histories can affect every check.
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

/** Leaves out the text, which may quote a limit that the exception changes. */
function keyOf({ rule, atMs }: Violation): string {
  return `${rule} ${atMs}`;
}
