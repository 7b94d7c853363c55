import type { ClientName } from '../clientTable';
import { isRed, medianOf, type RunFigures } from '../figures';
import { runsOf, type CellResult } from '../results';

export type Figure = (run: RunFigures) => number;

export const speed: Figure = (run) => run.messagesPerSecond;
export const processorTime: Figure = (run) => run.steadyCpuMicros;
export const peakMib: Figure = (run) => run.maxRssBytes / 2 ** 20;

/** The median over the rounds. Null if the client did not run in this cell, and NaN if one of its runs failed. */
export function medianIn(cell: CellResult, client: ClientName, figure: Figure): number | null {
  const runs = runsOf(cell, client);
  if (runs === undefined) return null;
  const values = runs.flatMap((run) => (isRed(run) ? [] : [figure(run)]));
  return values.length === runs.length ? medianOf(values) : NaN;
}

/** The first client's median divided by the second's. Null if either did not run, and NaN if a run failed. */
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
