/** How every part judges its figures. docs/internals/benchmarks.md explains the rule. */

export interface Target {
  readonly bound: 'at least' | 'at most' | 'under';
  /** What we aim for. Missing it does not fail a run. */
  readonly goal: number;
  /** The worst value with which a run still passes. Without one, any measured value does. */
  readonly limit?: number;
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
  | 'goal reached'
  | 'goal not reached'
  | 'within limit, goal not reached'
  | 'too short to tell'
  | 'past limit'
  | 'not measured';

export function verdictOf({ target: { bound, goal, limit }, value, isTooShort }: Check): Verdict {
  // The maximum of no values is -Infinity, which would be below any limit.
  if (!Number.isFinite(value)) return 'not measured';
  if (isTooShort === true) return 'too short to tell';
  if (limit !== undefined && (bound === 'at least' ? value < limit : value > limit)) return 'past limit';
  const isReached = { 'at least': value >= goal, 'at most': value <= goal, under: value < goal }[bound];
  if (isReached) return 'goal reached';
  return limit === undefined ? 'goal not reached' : 'within limit, goal not reached';
}

export function failsRun(check: Check): boolean {
  const verdict = verdictOf(check);
  return verdict === 'past limit' || verdict === 'not measured';
}
