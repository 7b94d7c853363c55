import { medianOf } from '../figures';
import type { Check, Target } from '../limits';
import { count } from '../markdown';
import { LOAD_TARGETS, type LoadClient } from './plan';
import type { FetchRun, LoadFigures } from './results';

/** Returns the median of `figure` over the runs in which `client` read a topic with `partitions` partitions. */
export function figureOf(
  { fetches }: LoadFigures,
  client: LoadClient,
  partitions: number,
  figure: (run: FetchRun) => number,
): number {
  return medianOf(
    fetches.filter((run) => run.client === client && run.partitions === partitions).map(figure),
  );
}

export function partitionCountsOf({ fetches }: LoadFigures): number[] {
  return [...new Set(fetches.map(({ partitions }) => partitions))];
}

export function loadChecksOf(results: LoadFigures): Check[] {
  const { otherConnections, newConnections, idleBytes } = LOAD_TARGETS;
  const ours = results.connections.find(({ client }) => client === 'connector');
  const others = Math.max(...(ours?.toJoin.map((opened) => opened.others) ?? []));
  const check = (title: string, target: Target, value = NaN): Check => ({ title, target, value, digits: 0 });
  return [
    check("Connections per broker besides the fetchers'", otherConnections, others),
    check('New connections in a steady state', newConnections, ours?.steady),
    check('New connections while a partition has no leader', newConnections, ours?.withoutLeader),
    ...partitionCountsOf(results).map((partitions) =>
      check(
        `Bytes in an idle fetch of ${count(partitions)} partitions`,
        idleBytes,
        figureOf(results, 'connector', partitions, ({ idle }) => idle.bytesPerFetch),
      ),
    ),
  ];
}
