import { CELLS, isMainCell, isNamed, type Cell } from '../cells';
import { clientNamed, type ClientName } from '../clientTable';
import { targetOf, type Check, type Target } from '../limits';
import { rangeText } from '../markdown';
import { runsOf, type CellResult } from '../results';
import { processorTime, ratioIn, speed, type Figure } from './medians';

/** Of both sides, for a verdict. */
export const MIN_ROUNDS = 3;

const FIGURES = {
  speed,
  'processor time': processorTime,
  "broker's processor time": (run) => run.brokerCpuMicros,
  'p99 latency': (run) => run.latencyMs?.p99 ?? NaN,
  duration: (run) => run.tookMs,
} satisfies Record<string, Figure>;

type Pair = readonly [ours: ClientName, theirs: ClientName];

/** A target for our median divided by theirs: a lower bound for speed, and otherwise an upper one. */
interface Comparison {
  readonly place: string;
  readonly appliesTo: (cell: Cell) => boolean;
  readonly pair: Pair;
  readonly figure: keyof typeof FIGURES;
  readonly target: Target;
  /** The target is for the geometric mean, and not for the worst cell. */
  readonly isMean?: true;
}

const JAVA: Pair = ['connector-batches', 'java'];
const FRANZ_GO: Pair = ['connector-batches', 'franz-go'];

function compare(
  place: string,
  pair: Pair,
  figure: Comparison['figure'],
  goal: number,
  recorded: readonly number[],
): Comparison {
  const target = targetOf(figure === 'speed' ? 'at least' : 'at most', goal, recorded);
  return { place, appliesTo: (cell) => isNamed(cell, place), pair, figure, target };
}

/** With live traffic, fetching dominates the cost of both loops, so they share their recorded values. */
function live(place: string, recorded: Readonly<Record<'cpu' | 'p99' | 'broker', number[]>>): Comparison[] {
  return (['connector-await', 'connector-foreach'] as const).flatMap((ours) => [
    compare(place, [ours, 'franz-go'], 'processor time', 1.2, recorded.cpu),
    compare(place, [ours, 'franz-go'], 'p99 latency', 1.2, recorded.p99),
    compare(place, [ours, 'franz-go'], "broker's processor time", 1, recorded.broker),
  ]);
}

const COMPARISONS: readonly Comparison[] = [
  ...live('live-12-2000', {
    cpu: [0.93, 0.92, 0.78, 0.88],
    p99: [0.18, 0.25, 0.43, 0.94],
    broker: [0.99, 0.95, 0.85, 0.89],
  }),
  ...live('live-12-100', {
    cpu: [1.23, 1.35, 1.17, 1.35],
    p99: [1.08, 1.05, 0.84, 1.41],
    broker: [1.04, 1.08, 0.94, 1.02],
  }),
  ...live('live-500-2000', {
    cpu: [0.57, 0.75, 0.72, 0.71],
    // This load can saturate two slow cores. The p99 of each client then varies widely between runs.
    p99: [0.24, 0.71, 0.79, 0.72, 0.42, 3.25],
    broker: [0.79, 0.92, 0.9, 0.88],
  }),
  ...live('live-500-100', {
    cpu: [0.85, 0.93, 0.79, 0.84],
    p99: [0.2, 1.02, 1.39, 1.48],
    broker: [1.02, 1.02, 0.94, 0.92],
  }),
  compare('tiny-none', FRANZ_GO, 'processor time', 1, [1, 0.93, 1.35]),
  compare('tiny-gzip', FRANZ_GO, 'processor time', 1.5, [0.84, 0.96]),
  compare('tiny-snappy', FRANZ_GO, 'processor time', 1.5, [1.57, 1.61, 2.27]),
  compare('tiny-lz4', FRANZ_GO, 'processor time', 1.5, [1.56, 1.5]),
  compare('tiny-zstd', FRANZ_GO, 'processor time', 1.5, [1.86, 1.78]),
  compare('headers', FRANZ_GO, 'processor time', 1, [1.21, 1.01]),
  compare('large', ['connector-decoder', 'franz-go'], 'processor time', 1.4, [1.25, 1.24, 1.79]),
  compare('keys', ['hot-key', 'many-keys'], 'processor time', 1.4, [1.27]),
  compare('seeks', ['seek-time', 'seek-offset'], 'duration', 2, [2.31, 2.07]),
  compare('require', ['require-connector', 'require-kafkajs'], 'duration', 2, [1.91, 1.82]),
  compare(
    'backlog-100-none',
    ['connector-foreach', 'connector-foreach-100'],
    'processor time',
    1.25,
    [1.07, 0.8],
  ),
  compare('backlog-100-none', ['connector-await', 'bare-await'], 'speed', 0.6, [0.45, 0.49]),
  {
    ...compare('backlog, geometric mean', FRANZ_GO, 'speed', 1.15, [1.13, 1.14]),
    appliesTo: isMainCell,
    isMean: true,
  },
  compare('backlog', FRANZ_GO, 'speed', 0.8, [0.66, 0.63]),
  {
    ...compare('backlog, except 1024-zstd', JAVA, 'speed', 1.5, [1.21, 1.33]),
    appliesTo: (cell) => isMainCell(cell) && cell.name !== 'backlog-1024-zstd',
  },
  compare('backlog-1024-zstd', JAVA, 'speed', 1.1, [1.39, 1.18]),
  compare('backlog', JAVA, 'processor time', 1, [0.6, 0.64]),
  compare('distant', JAVA, 'speed', 3, [6.01, 5.36]),
  compare('old', JAVA, 'speed', 1.3, [1.66, 1.61, 1.17]),
];

/** The clients that the targets compare in this cell. */
export function pairsIn(cell: Cell): Pair[] {
  return COMPARISONS.filter(({ appliesTo }) => appliesTo(cell)).map(({ pair }) => pair);
}

/** A comparison is left out if the run has none of its cells or clients. */
export function throughputChecksOf(cells: readonly CellResult[]): Check[] {
  return COMPARISONS.flatMap((one) => {
    const own = cells.filter((cell) => one.appliesTo(cell) && roundsOf(cell, one.pair) > 0);
    return own.length === 0 ? [] : [checkOf(one, own)];
  });
}

function roundsOf(cell: CellResult, pair: Pair): number {
  return Math.min(...pair.map((client) => runsOf(cell, client)?.length ?? 0));
}

function checkOf(
  { place, appliesTo, pair, figure, target, isMean }: Comparison,
  cells: readonly CellResult[],
): Check {
  const ratios = cells.map((cell) => ratioIn(cell, ...pair, FIGURES[figure]) ?? NaN);
  const worst = figure === 'speed' ? Math.min(...ratios) : Math.max(...ratios);
  const range = `${cells[ratios.indexOf(worst)]?.name ?? ''}; all cells: ${rangeText(ratios, 2)}`;
  const isComplete = CELLS.filter(appliesTo).every(({ name, messages }) =>
    cells.some(
      (cell) => cell.name === name && cell.messages >= messages && roundsOf(cell, pair) >= MIN_ROUNDS,
    ),
  );
  return {
    title: `${place}: ${figure} of ${pair.map((name) => clientNamed(name).title).join(' / ')}`,
    target,
    value: isMean ? ratios.reduce((product, one) => product * one) ** (1 / ratios.length) : worst,
    digits: 2,
    detail: isMean || cells.length === 1 ? undefined : range,
    isTooShort: !isComplete,
  };
}
