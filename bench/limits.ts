/**
 * The types and functions with which every benchmark checks its figures against pass/fail limits. See
 * docs/internals/benchmarks.md for the rule behind the limits.
 */

export interface Target {
  readonly bound: 'at least' | 'at most';
  /** The worst value with which a run still passes. */
  readonly limit: number;
}

/** A measured figure and the pass/fail limit that it must meet. */
export interface Check {
  readonly title: string;
  readonly target: Target;
  /** The measured value. NaN if one of the client runs that are needed to compute the value has failed. */
  readonly value: number;
  /** How many decimal places of the value the reports show. */
  readonly digits: number;
  /** Shown next to the value, for example the two sides of a ratio. */
  readonly detail?: string | undefined;
  /** Whether the run had too few rounds, messages or workloads to decide if the check passes. */
  readonly isTooShort?: boolean;
}

type Verdict = 'within limit' | 'too short to tell' | 'past limit' | 'not measured';

export function verdictOf({ target: { bound, limit }, value, isTooShort }: Check): Verdict {
  // The maximum of no values is -Infinity, which would be below any limit.
  if (!Number.isFinite(value)) return 'not measured';
  if (isTooShort === true) return 'too short to tell';
  return (bound === 'at least' ? value < limit : value > limit) ? 'past limit' : 'within limit';
}

export function failsRun(check: Check): boolean {
  const verdict = verdictOf(check);
  return verdict === 'past limit' || verdict === 'not measured';
}
