import { CELLS, isMainCell, isNamed, type Cell } from '../cells';
import { clientNamed, type ClientName } from '../clientTable';
import type { Check, Target } from '../limits';
import { rangeText } from '../markdown';
import { runsOf, type CellResult } from '../results';
import { processorTime, ratioIn, speed, type Figure } from './medians';

/** Of both sides, for a verdict. */
export const MIN_ROUNDS = 3;

const FIGURES = {
  speed,
  'processor time': processorTime,
  "broker's processor time": (run) => run.brokerCpuMicros,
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

/** Ratios to other programs depend too much on the machine to have a limit. Load time has one, since no other check covers it. */
function compare(
  place: string,
  pair: Pair,
  figure: Comparison['figure'],
  goal: number,
  limit?: number,
): Comparison {
  const target: Target = {
    bound: figure === 'speed' ? 'at least' : 'at most',
    goal,
    ...(limit !== undefined && { limit }),
  };
  return { place, appliesTo: (cell) => isNamed(cell, place), pair, figure, target };
}

function live({ name }: Cell): Comparison[] {
  return (['connector-await', 'connector-foreach'] as const).flatMap((ours) => [
    compare(name, [ours, 'franz-go'], 'processor time', 1.2),
    compare(name, [ours, 'franz-go'], "broker's processor time", 1),
  ]);
}

const COMPARISONS: readonly Comparison[] = [
  ...CELLS.filter(({ kind }) => kind === 'live').flatMap(live),
  compare('tiny-none', FRANZ_GO, 'processor time', 1),
  compare('tiny-gzip', FRANZ_GO, 'processor time', 1.5),
  compare('tiny-snappy', FRANZ_GO, 'processor time', 1.5),
  compare('tiny-lz4', FRANZ_GO, 'processor time', 1.5),
  compare('tiny-zstd', FRANZ_GO, 'processor time', 1.5),
  compare('headers', FRANZ_GO, 'processor time', 1),
  compare('large', ['connector-decoder', 'franz-go'], 'processor time', 1.4),
  compare('keys', ['hot-key', 'many-keys'], 'processor time', 1.4, 1.6),
  compare('seeks', ['seek-time', 'seek-offset'], 'duration', 2, 2.9),
  compare('require', ['require-connector', 'require-kafkajs'], 'duration', 2, 2.4),
  compare('backlog-100-none', ['connector-foreach', 'connector-foreach-100'], 'processor time', 1.25, 1.4),
  compare('backlog-100-none', ['connector-await', 'bare-await'], 'speed', 0.6),
  {
    ...compare('backlog, geometric mean', FRANZ_GO, 'speed', 1.15),
    appliesTo: isMainCell,
    isMean: true,
  },
  {
    ...compare('backlog without gzip, geometric mean', FRANZ_GO, 'speed', 1),
    appliesTo: (cell) => isMainCell(cell) && cell.codec !== 'gzip',
    isMean: true,
  },
  compare('backlog', FRANZ_GO, 'speed', 0.8),
  {
    ...compare('backlog, except 1024-zstd', JAVA, 'speed', 1.5),
    appliesTo: (cell) => isMainCell(cell) && cell.name !== 'backlog-1024-zstd',
  },
  compare('backlog-1024-zstd', JAVA, 'speed', 1.1),
  compare('backlog', JAVA, 'processor time', 1),
  compare('distant', JAVA, 'speed', 3),
  compare('old', JAVA, 'speed', 1.3),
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
