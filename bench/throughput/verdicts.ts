import { CELLS, CODECS, isMainCell, isNamed, type Cell } from '../cells';
import { clientNamed, type ClientName } from '../clientTable';
import { runsOf, type CellResult } from '../results';
import { UNMEASURED, type Verdict } from '../targets/verdicts';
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

/** A limit for our median divided by theirs: a lower one for speed, and otherwise an upper one. */
interface Target {
  readonly place: string;
  readonly appliesTo: (cell: Cell) => boolean;
  readonly pair: Pair;
  readonly figure: keyof typeof FIGURES;
  readonly limit: number;
  /** The limit is for the geometric mean, and not for each cell. */
  readonly isMean?: true;
}

const JAVA: Pair = ['connector-batches', 'java'];
const FRANZ_GO: Pair = ['connector-batches', 'franz-go'];

function target(place: string, pair: Pair, figure: Target['figure'], limit: number): Target {
  return { place, appliesTo: (cell) => isNamed(cell, place), pair, figure, limit };
}

const TARGETS: readonly Target[] = [
  ...CELLS.filter(({ kind }) => kind === 'live').flatMap(({ name }) =>
    (['connector-await', 'connector-foreach'] as const).flatMap((ours) => [
      target(name, [ours, 'franz-go'], 'processor time', 1.2),
      target(name, [ours, 'franz-go'], 'p99 latency', 1.2),
      target(name, [ours, 'franz-go'], "broker's processor time", 1),
    ]),
  ),
  ...CODECS.map((codec) => target(`tiny-${codec}`, FRANZ_GO, 'processor time', codec === 'none' ? 1 : 1.5)),
  target('headers', FRANZ_GO, 'processor time', 1),
  target('large', ['connector-decoder', 'franz-go'], 'processor time', 1.4),
  target('keys', ['hot-key', 'many-keys'], 'processor time', 1.4),
  target('seeks', ['seek-time', 'seek-offset'], 'duration', 2),
  target('require', ['require-connector', 'require-kafkajs'], 'duration', 2),
  target('backlog-100-none', ['connector-foreach', 'connector-foreach-100'], 'processor time', 1.25),
  target('backlog-100-none', ['connector-await', 'bare-await'], 'speed', 0.6),
  { ...target('backlog, geometric mean', FRANZ_GO, 'speed', 1.15), appliesTo: isMainCell, isMean: true },
  target('backlog', FRANZ_GO, 'speed', 0.8),
  {
    ...target('backlog, except 1024-zstd', JAVA, 'speed', 1.5),
    appliesTo: (cell) => isMainCell(cell) && cell.name !== 'backlog-1024-zstd',
  },
  target('backlog-1024-zstd', JAVA, 'speed', 1.1),
  target('backlog', JAVA, 'processor time', 1),
  target('distant', JAVA, 'speed', 3),
  target('old', JAVA, 'speed', 1.3),
];

/** The clients that the targets compare in this cell. */
export function pairsIn(cell: Cell): Pair[] {
  return TARGETS.filter(({ appliesTo }) => appliesTo(cell)).map(({ pair }) => pair);
}

/** A target is left out if the run has none of its cells or clients. */
export function throughputVerdictsOf(cells: readonly CellResult[]): Verdict[] {
  return TARGETS.flatMap((one) => {
    const { place, appliesTo, pair, figure, limit } = one;
    const own = cells.filter((cell) => appliesTo(cell) && roundsOf(cell, pair) > 0);
    if (own.length === 0) return [];
    const sides = pair.map((name) => clientNamed(name).title).join(' / ');
    const bound = `${figure === 'speed' ? 'at least' : 'at most'} ${limit}`;
    return [{ target: `${place}: ${figure} of ${sides}: ${bound}`, ...judge(one, own) }];
  });
}

function roundsOf(cell: CellResult, pair: Pair): number {
  return Math.min(...pair.map((client) => runsOf(cell, client)?.length ?? 0));
}

function judge(
  { appliesTo, pair, figure, limit, isMean }: Target,
  cells: readonly CellResult[],
): Omit<Verdict, 'target'> {
  const ratios = cells.map((cell) => ratioIn(cell, ...pair, FIGURES[figure]) ?? NaN);
  if (ratios.some(Number.isNaN)) return UNMEASURED;
  const [lowest, highest] = [Math.min(...ratios), Math.max(...ratios)];
  const worst = figure === 'speed' ? lowest : highest;
  const ratio = isMean ? ratios.reduce((product, one) => product * one) ** (1 / ratios.length) : worst;
  const range = `${lowest.toFixed(2)} to ${highest.toFixed(2)} (worst: ${cells[ratios.indexOf(worst)]?.name ?? ''})`;
  const isComplete = CELLS.filter(appliesTo).every(({ name, messages }) =>
    cells.some(
      (cell) => cell.name === name && cell.messages >= messages && roundsOf(cell, pair) >= MIN_ROUNDS,
    ),
  );
  const isMet = figure === 'speed' ? ratio >= limit : ratio <= limit;
  return {
    measured: isMean || cells.length === 1 ? ratio.toFixed(2) : range,
    isMet: isComplete ? isMet : null,
  };
}
