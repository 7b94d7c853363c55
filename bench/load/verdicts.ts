import { medianOf } from '../figures';
import type { Verdict } from '../targets/verdicts';
import { LOAD_TARGETS, type LoadClient } from './plan';
import type { FetchRun, LoadFigures } from './results';

/** The median of a figure over the rounds. */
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

export function loadVerdictsOf(results: LoadFigures): Verdict[] {
  const { otherConnections, idleBytes } = LOAD_TARGETS;
  const ours = results.connections.find(({ client }) => client === 'connector');
  const others = Math.max(...(ours?.toJoin.map((opened) => opened.others) ?? [NaN]));
  const verdicts = [
    atMost(
      `At most ${otherConnections} connections per broker besides the fetchers'`,
      others,
      otherConnections,
    ),
    atMost('No new connection in a steady state', ours?.steady ?? NaN, 0),
    atMost('No new connection while a partition has no leader', ours?.withoutLeader ?? NaN, 0),
  ];
  for (const partitions of partitionCountsOf(results)) {
    const of = `${partitions.toLocaleString('en-US')} partitions`;
    const bytes = figureOf(results, 'connector', partitions, ({ idle }) => idle.bytesPerFetch);
    verdicts.push(atMost(`An idle fetch of ${of} has at most ${idleBytes} bytes`, bytes, idleBytes));
  }
  return verdicts;
}

function atMost(target: string, measured: number, limit: number): Verdict {
  return { target, measured: measured.toFixed(0), isMet: measured <= limit };
}
