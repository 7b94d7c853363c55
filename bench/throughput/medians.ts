import type { ClientName } from '../clientTable';
import { isRed, medianOf, type RunFigures } from '../figures';
import { runsOf, type CellResult } from '../results';

export type Figure = (run: RunFigures) => number;

export const speed: Figure = (run) => run.messagesPerSecond;
export const processorTime: Figure = (run) => run.steadyCpuMicros;
export const peakMib: Figure = (run) => run.maxRssBytes / 2 ** 20;

/**
 * Returns the median of `figure` over the runs of `client` on the workload `cell`. Returns null if the client did not
 * run, and NaN if one of its runs failed.
 */
export function medianIn(cell: CellResult, client: ClientName, figure: Figure): number | null {
  const runs = runsOf(cell, client);
  if (runs === undefined) return null;
  const values = runs.flatMap((run) => (isRed(run) ? [] : [figure(run)]));
  return values.length === runs.length ? medianOf(values) : NaN;
}

/**
 * Returns the median of `figure` for the client `first`, divided by the median for `second`. Returns null if either
 * client did not run, and NaN if a run failed.
 */
export function ratioIn(
  cell: CellResult,
  first: ClientName,
  second: ClientName,
  figure: Figure,
): number | null {
  const [above, below] = [medianIn(cell, first, figure), medianIn(cell, second, figure)];
  return above === null || below === null ? null : above / below;
}

/** The client's latency in each round, with NaN for a round that failed. */
export function latenciesIn(cell: CellResult, client: ClientName, percentile: 'p50' | 'p99'): number[] {
  return (runsOf(cell, client) ?? []).flatMap((run) =>
    isRed(run) ? NaN : (run.latencyMs?.[percentile] ?? []),
  );
}
