import { clientNamed } from './clientTable';
import type { Percentiles } from './clients/job';
import { isRed, medianOf, spreadOf, type RunFigures, type Spread } from './figures';
import type { CellResult, ClientResult, RunFacts } from './results';

/**
 * The report warns that speeds are unreliable if other processes kept more than this many cores busy. On a two-core
 * machine, too little CPU is then left for the client and the broker.
 */
const QUIET_CORES = 0.25;

/** Returns the report lines that state the command, date, commit and machine of a benchmark run. */
export function factLines({ command, date, commit, tookMinutes, machine }: RunFacts): string[] {
  const minutes = Math.max(1, Math.round(tookMinutes));
  return [
    `Measured with \`${command}\` on ${date} at commit ${commit}; it took ${minutes} ${minutes === 1 ? 'minute' : 'minutes'}.`,
    '',
    `- Machine: ${machine.cores} cores (${machine.processor}), ${machine.memoryGib} GiB, ${machine.system}; load average ${loads(machine.loadBefore)} before and ${loads(machine.loadAfter)} after.`,
    `- Node ${machine.node}, Java ${machine.java}.`,
  ];
}

/** Returns a sentence for the report that says how many cores other processes kept busy during the runs in `cells`. */
export function othersText(cells: readonly CellResult[]): string {
  const runs = cells.flatMap(({ clients }) => clients.flatMap((client) => client.runs));
  const cores = medianOf(runs.flatMap((run) => (isRed(run) ? [] : [run.otherCores])));
  const text = `In the median run other processes kept ${cores.toFixed(2)} cores busy`;
  return cores > QUIET_CORES ? `**${text}: compare processor times, not speeds.**` : `${text}.`;
}

const CELL_HEADINGS = [
  'client',
  'messages × rounds',
  'ms',
  'msg/s, median',
  'min to max',
  'CPU µs/msg, steady',
  'min to max',
  'with start',
  'peak MiB',
  'latency ms: p50, p99, max',
  'delay ms: p50, p99, max',
  'work ms',
  'broker µs/msg',
  'other cores',
];

function cellTable({ clients }: CellResult): string[] {
  const rows = clients.map(clientRow);
  const filled = (row: readonly string[]): string[] => row.filter((_, at) => rows.some((one) => one[at]));
  return table(filled(CELL_HEADINGS), rows.map(filled));
}

export const cellSections = (cells: readonly CellResult[]): string[] => [
  '### All figures',
  '',
  'Delay is how late a timer of 1 ms fires. Work is the processor time between two turns of the event loop, which other processes cannot add to.',
  ...cells.flatMap((cell) => ['', `#### ${cell.name}`, '', ...cellTable(cell)]),
];

/** Returns a client's table row, which shows either its figures or the reason why a run failed. */
function clientRow(result: ClientResult): string[] {
  const { title } = clientNamed(result.client);
  const { runs } = result;
  const start = [title, `${count(result.messages)} × ${runs.length}`];
  const red = runs.find(isRed);
  if (red !== undefined) return [...start, `**RED: ${red.red}**`];
  const good = runs as readonly RunFigures[];
  const spread = (figure: (run: RunFigures) => number) => spreadOf(good.map(figure));
  const speed = spread((run) => run.messagesPerSecond);
  const cpu = spread((run) => run.steadyCpuMicros);
  return [
    ...start,
    spread((run) => run.tookMs).median.toFixed(0),
    rate(speed.median),
    `${rate(speed.min)} to ${rate(speed.max)}`,
    cpu.median.toFixed(2),
    `${cpu.min.toFixed(2)} to ${cpu.max.toFixed(2)}`,
    spread((run) => run.cpuMicros).median.toFixed(2),
    (spread((run) => run.maxRssBytes).median / 2 ** 20).toFixed(0),
    percentilesText(good.flatMap((run) => run.latencyMs ?? [])),
    percentilesText(good.flatMap((run) => run.eventLoop?.delayMs ?? [])),
    percentilesText(good.flatMap((run) => run.eventLoop?.workMs ?? [])),
    spread((run) => run.brokerCpuMicros).median.toFixed(2),
    spread((run) => run.otherCores).median.toFixed(1),
  ];
}

/** Takes the percentiles of each benchmark round, and formats their medians as "P50, P99, MAX". */
function percentilesText(rounds: readonly Percentiles[]): string {
  if (rounds.length === 0) return '';
  const names = ['p50', 'p99', 'max'] as const;
  return names.map((name) => medianOf(rounds.map((round) => round[name])).toFixed(1)).join(', ');
}

export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const widths = headings.map((heading, at) =>
    Math.max(3, ...[heading, ...rows.map((row) => row[at] ?? '')].map((text) => text.length)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${widths.map((width, at) => (cells[at] ?? '').padEnd(width)).join(' | ')} |`;
  return [line(headings), line(widths.map((width) => '-'.repeat(width))), ...rows.map(line)];
}

/** Formats a spread as "MEDIAN (MIN to MAX)", or as a single number if all values are equal. */
export function spreadText({ median, min, max }: Spread): string {
  return min === max ? String(median) : `${Math.round(median)} (${min} to ${max})`;
}

/** Formats values as "MIN to MAX", or as a single number if both ends are equal after rounding. */
export function rangeText(values: readonly number[], digits = 0): string {
  const ends = [Math.min(...values), Math.max(...values)].map((value) => value.toFixed(digits));
  return [...new Set(ends)].join(' to ');
}

const TWO_DIGITS = { minimumSignificantDigits: 2, maximumSignificantDigits: 2 } as const;

/** Formats a value with two significant digits, which is all the precision that a few rounds give: 0.83, 1.0, 150. */
export const rough = (value: number): string => value.toLocaleString('en-US', TWO_DIGITS);

/** Formats a rate with two significant digits: 1.6M, 370k. */
export const roughRate = (perSecond: number): string =>
  perSecond.toLocaleString('en-US', { ...TWO_DIGITS, notation: 'compact' }).replace('K', 'k');

export const roughRange = (values: readonly number[]): string =>
  [...new Set([Math.min(...values), Math.max(...values)].map(rough))].join(' to ');

export const listText = (items: readonly string[]): string => new Intl.ListFormat('en-US').format(items);
export const count = (value: number): string => value.toLocaleString('en-US');
const loads = (values: readonly number[]): string => values.map((value) => value.toFixed(1)).join(', ');

/** Formats a rate with three digits: 3.87M, 412k. */
export function rate(perSecond: number): string {
  if (perSecond < 1e3) return perSecond.toFixed(0);
  if (perSecond >= 1e6) return `${(perSecond / 1e6).toFixed(2)}M`;
  return `${(perSecond / 1e3).toFixed(perSecond < 1e5 ? 1 : 0)}k`;
}
