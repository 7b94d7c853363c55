import { CELLS, type Cell } from '../cells';
import { clientNamed, type ClientName } from '../clientTable';
import type { Check } from '../limits';
import type { CellResult } from '../results';
import { processorTime, ratioIn, type Figure } from './medians';

/** The minimum number of runs per client before a comparison of two clients is checked against its limit. */
export const MIN_ROUNDS = 3;
/**
 * The number of rounds for a published comparison of the connector with franz-go. Their speeds are so close that fewer
 * rounds cannot tell which is faster.
 */
export const FRANZ_GO_ROUNDS = 9;

const FIGURES = {
  'processor time': processorTime,
  "broker's processor time": (run) => run.brokerCpuMicros,
  duration: (run) => run.tookMs,
} satisfies Record<string, Figure>;

type Pair = readonly [ours: ClientName, theirs: ClientName];

/**
 * Describes how two clients are compared: the median of `figure` for the first client in `pair` is divided by the
 * median for the second.
 */
interface Comparison {
  /** The name of the workload (cell) on which the two clients are compared. */
  readonly place: string;
  readonly pair: Pair;
  readonly figure: keyof typeof FIGURES;
}

const LIMITS: readonly (Comparison & { readonly limit: number })[] = [
  { place: 'keys', pair: ['hot-key', 'many-keys'], figure: 'processor time', limit: 1.6 },
  { place: 'seeks', pair: ['seek-time', 'seek-offset'], figure: 'duration', limit: 2.9 },
  {
    place: 'backlog-100-none',
    pair: ['connector-foreach', 'connector-foreach-100'],
    figure: 'processor time',
    limit: 1.4,
  },
];

/**
 * Ratios between the connector and other clients that the report shows for information only. They depend too much on
 * the machine to have a pass/fail limit.
 */
const PEER_RATIOS: readonly Comparison[] = [
  ...CELLS.filter(({ kind }) => kind === 'live').flatMap(({ name }) =>
    (['connector-await', 'connector-foreach'] as const).flatMap((ours): Comparison[] => [
      { place: name, pair: [ours, 'franz-go'], figure: 'processor time' },
      { place: name, pair: [ours, 'franz-go'], figure: "broker's processor time" },
    ]),
  ),
  { place: 'large', pair: ['connector-decoder', 'franz-go'], figure: 'processor time' },
];

const appliesTo = ({ place }: Comparison, cell: Cell): boolean => cell.name === place;

const titleOf = ({ place, figure, pair }: Comparison): string =>
  `${place}: ${figure} of ${pair.map((name) => clientNamed(name).title).join(' / ')}`;

export const clientsWithLimitIn = (cell: Cell): ClientName[] =>
  LIMITS.flatMap((one) => (appliesTo(one, cell) ? one.pair : []));

export const clientsWithRatioIn = (cell: Cell): ClientName[] =>
  PEER_RATIOS.flatMap((one) => (appliesTo(one, cell) ? one.pair : []));

/** Computes the ratio that `one` describes. Returns null if `cells` has no results for its workload or clients. */
function valueOf(one: Comparison, cells: readonly CellResult[]): number | null {
  const cell = cells.find((measured) => appliesTo(one, measured));
  return cell === undefined ? null : ratioIn(cell, ...one.pair, FIGURES[one.figure]);
}

export function peerRatiosOf(cells: readonly CellResult[]): Pick<Check, 'title' | 'value'>[] {
  return PEER_RATIOS.flatMap((one) => {
    const value = valueOf(one, cells);
    return value === null ? [] : { title: titleOf(one), value };
  });
}

export function throughputChecksOf(cells: readonly CellResult[]): Check[] {
  return LIMITS.flatMap((one) => {
    const value = valueOf(one, cells);
    const isTooShort = !cells.some((cell) => appliesTo(one, cell) && isComplete(cell));
    const target = { bound: 'at most', limit: one.limit } as const;
    return value === null ? [] : { title: titleOf(one), target, value, digits: 2, isTooShort };
  });
}

function isComplete({ name, messages, clients }: CellResult): boolean {
  const isFullSize = CELLS.some((whole) => whole.name === name && messages >= whole.messages);
  return isFullSize && clients.every(({ runs }) => runs.length >= MIN_ROUNDS);
}
