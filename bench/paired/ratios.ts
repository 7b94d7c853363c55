import { isRed, type Run } from '../figures';
import { speed, type Figure } from '../throughput/medians';
import type { Pair, Sides } from './results';

/** A figure of the working tree, divided by that of the commit. */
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

/** The mean ratio of a figure over the cells, or null if the figure applies to none of them. */
export function meanRatioOf(pairs: readonly Pair[], figure: Figure): Ratio | null {
  // Speed does not apply to live traffic, where the producer sets the rate.
  const cells = pairs
    .filter(({ cell }) => figure !== speed || cell.kind !== 'live')
    .map(({ before, now }) => ({ before: valuesOf(before, figure), now: valuesOf(now, figure) }));
  return cells.length === 0 ? null : pairedRatioOf(cells);
}

/**
 * The geometric mean over the cells, each of which is the geometric mean of its rounds' ratios. Unlike a ratio of medians,
 * it only compares runs that followed each other.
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
