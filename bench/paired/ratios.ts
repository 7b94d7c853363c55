import { isRed, type Run } from '../figures';
import { speed, type Figure } from '../throughput/medians';
import type { Pair, Sides } from './results';

/** A measurement (such as speed) of the working tree, divided by the same measurement of the baseline commit. */
export interface Ratio {
  /** The ratio, or NaN if a run has failed. */
  readonly value: number;
  /** The relative standard error of `value`: 0.02 means 2%. NaN if only one round has run. */
  readonly error: number;
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const meanOf = (values: readonly number[]): number => sumOf(values) / values.length;

export const valuesOf = (runs: readonly Run[], figure: Figure): number[] =>
  runs.map((run) => (isRed(run) ? NaN : figure(run)));

/**
 * Returns the working tree's value of `figure` divided by the baseline commit's, as a geometric mean over the workloads
 * in `pairs`. Returns null if `figure` applies to none of them.
 */
export function meanRatioOf(pairs: readonly Pair[], figure: Figure): Ratio | null {
  // Speed does not apply to live traffic, where the producer sets the rate.
  const cells = pairs
    .filter(({ cell }) => figure !== speed || cell.kind !== 'live')
    .map(({ before, now }) => ({ before: valuesOf(before, figure), now: valuesOf(now, figure) }));
  return cells.length === 0 ? null : pairedRatioOf(cells);
}

/**
 * Divides each `now` value by the `before` value of the same round. Returns the geometric mean of these ratios, taken
 * first within each workload in `cells` and then across the workloads. Unlike a ratio of medians, this compares only
 * runs that were made back to back.
 */
export function pairedRatioOf(cells: readonly Sides<number>[]): Ratio {
  const logs = cells.map(({ before, now }) =>
    now.map((value, round) => Math.log(value / (before[round] ?? NaN))),
  );
  return {
    value: Math.exp(meanOf(logs.map(meanOf))),
    error: Math.sqrt(sumOf(logs.map(varianceOfMean))) / logs.length,
  };
}

function varianceOfMean(values: readonly number[]): number {
  const mean = meanOf(values);
  return meanOf(values.map((value) => (value - mean) ** 2)) / (values.length - 1);
}
