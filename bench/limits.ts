/** How every part judges its figures. The section "Benchmarks" of docs/internals/contributing.md explains the rule. */

export interface Target {
  readonly bound: 'at least' | 'at most' | 'under';
  /** What we aim for. Missing it does not fail a run. */
  readonly goal: number;
  /** The worst value with which a run still passes. */
  readonly limit: number;
}

/** A measured figure with its target. */
export interface Check {
  readonly title: string;
  readonly target: Target;
  /** NaN if it could not be measured, whichever client failed. */
  readonly value: number;
  /** How many decimal places the pages show. */
  readonly digits: number;
  /** Shown next to the value, for example the two sides of a ratio. */
  readonly detail?: string | undefined;
  /** Whether the run had too few rounds, messages or cells for a verdict. */
  readonly isTooShort?: boolean;
}

type Verdict =
  'goal reached' | 'within limit, goal not reached' | 'too short to tell' | 'past limit' | 'not measured';

/** A few runs do not show all of the noise, so a limit is at least this factor away from the worst of them. */
const MIN_MARGIN = 1.25;

/**
 * Derives the limit from the values that full runs have recorded. Without them, the limit is the goal, which suits counts
 * that do not depend on the speed of the machine.
 */
export function targetOf(bound: Target['bound'], goal: number, recorded: readonly number[] = []): Target {
  if (recorded.length === 0) return { bound, goal, limit: goal };
  const [lowest, highest] = [Math.min(...recorded), Math.max(...recorded)];
  const range = highest - lowest;
  const limit =
    bound === 'at least'
      ? Math.min(goal, toTwoDigits(Math.min(lowest / MIN_MARGIN, lowest - range), Math.floor))
      : Math.max(goal, toTwoDigits(Math.max(highest * MIN_MARGIN, highest + range), Math.ceil));
  return { bound, goal, limit };
}

function toTwoDigits(value: number, round: (value: number) => number): number {
  const [mantissa = '', exponent] = value.toExponential(6).split('e');
  return Number(`${round(Number(`${mantissa}e1`))}e${Number(exponent) - 1}`);
}

export function verdictOf({ target: { bound, goal, limit }, value, isTooShort }: Check): Verdict {
  // The maximum of no values is -Infinity, which would be below any limit.
  if (!Number.isFinite(value)) return 'not measured';
  if (isTooShort === true) return 'too short to tell';
  if (bound === 'at least' ? value < limit : value > limit) return 'past limit';
  const isReached = { 'at least': value >= goal, 'at most': value <= goal, under: value < goal }[bound];
  return isReached ? 'goal reached' : 'within limit, goal not reached';
}

export function failsRun(check: Check): boolean {
  const verdict = verdictOf(check);
  return verdict === 'past limit' || verdict === 'not measured';
}
