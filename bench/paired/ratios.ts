import { isRed, type Run } from '../figures';
import { speed, type Figure } from '../throughput/medians';
import type { Pair, Sides } from './results';

/** A figure measured on the working tree, divided by the same figure measured on the earlier commit. */
export interface Ratio {
  /** The ratio, or NaN if a run has failed. */
  readonly value: number;
  /** The standard error, as a share of the value. NaN after a single round. */
  readonly error: number;
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const meanOf = (values: readonly number[]): number => sumOf(values) / values.length;

export const valuesOf = (runs: readonly Run[], figure: Figure): number[] =>
  runs.map((run) => (isRed(run) ? NaN : figure(run)));

/**
 * Returns the ratio now / before of a figure, averaged over the workloads (cells). Returns null if the figure applies
 * to none of the workloads.
 */
export function meanRatioOf(pairs: readonly Pair[], figure: Figure): Ratio | null {
  // Speed does not apply to live traffic, where the producer sets the rate.
  const cells = pairs
    .filter(({ cell }) => figure !== speed || cell.kind !== 'live')
    .map(({ before, now }) => ({ before: valuesOf(before, figure), now: valuesOf(now, figure) }));
  return cells.length === 0 ? null : pairedRatioOf(cells);
}

/**
 * Computes the ratio now / before for each round, then the geometric mean of these ratios for each workload (a cell),
 * and then the geometric mean over all cells. Unlike a ratio of medians, this only compares back-to-back runs.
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
