import { medianOf } from '../figures';
import type { Verdict } from '../targets/verdicts';
import { LOAD, LOAD_TARGETS, type LoadClient } from './plan';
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
    if (results.baseline === null) continue;
    for (const [state, when] of [
      ['idle', 'idle'],
      ['busy', `at ${LOAD.messagesPerSecond} messages/s`],
    ] as const) {
      const brokerMs = (client: LoadClient): number =>
        figureOf(results, client, partitions, (run) => run[state].brokerMsPerSecond);
      const ratio = brokerMs('connector') / brokerMs('baseline');
      const target = `The broker needs no more processor time than for the baseline: ${of}, ${when}`;
      verdicts.push({ target, measured: `${ratio.toFixed(2)} times`, isMet: ratio <= 1 });
    }
  }
  return verdicts;
}

function atMost(target: string, measured: number, limit: number): Verdict {
  return { target, measured: measured.toFixed(0), isMet: measured <= limit };
}
