import { parseArgs } from 'node:util';

import { PREVIOUS_RELEASE } from '../spec/support/previousRelease';
import { CELLS, isMainCell, isNamed, scaled, type Cell } from './cells';
import { CLIENT_NAMES, type ClientName } from './clientTable';
import { JOBS, type TimedJob } from './jobs/plan';
import { PAIRED_CLIENTS, SHORT_CELLS, TOLERANCE } from './paired/plan';
import { FRANZ_GO_ROUNDS } from './throughput/checks';
import { clientsIn } from './throughput/plan';

const CELL_PARTS = ['throughput', 'workloads', 'brokers'] as const;
const QUICK_PARTS = [...CELL_PARTS, 'threads', 'targets', 'load', 'rebalance', 'migration'] as const;
/**
 * The benchmarks ("parts") that `npm run bench` runs by default. `npm run test:all` also runs all of them, while `npm
 * run test:release` runs only "regression".
 */
export const PARTS = [
  ...QUICK_PARTS,
  'regression',
  'deploys',
  'metrics',
  'admin',
  'monitor',
  'jobs',
] as const;
/** The benchmarks that --compare runs, to compare this package with other Kafka clients. */
export const COMPARISONS: readonly Part[] = ['peers', ...CELL_PARTS, 'threads', 'load'];
/**
 * These command-line options apply only to the benchmarks in CELL_PARTS. All other benchmarks have fixed clients and
 * topics.
 */
const THROUGHPUT_OPTIONS = ['cells', 'clients'] as const;
const NOT_WITH_AGAINST = ['part', 'compare', 'quick', 'save', 'profile'] as const;

export type Part = (typeof PARTS)[number] | 'peers';

export function partOf(cell: Cell): Part {
  if (isNamed(cell, 'old') || isNamed(cell, 'distant')) return 'brokers';
  return isMainCell(cell) || cell.perSecond === 2000 ? 'throughput' : 'workloads';
}

export interface BenchOptions {
  readonly parts: readonly Part[];
  readonly cells: readonly Cell[];
  /** The workloads of the "regression" benchmark. */
  readonly pairedCells: readonly Cell[];
  /** What the "jobs" benchmark times. */
  readonly jobs: readonly TimedJob[];
  /** Scales each workload's message count (100 is full size). `cells` and `pairedCells` are already scaled. */
  readonly percent: number;
  /**
   * True if --compare or --clients is given. If false, the benchmarks run only the clients that their pass/fail checks
   * need.
   */
  readonly isCompared: boolean;
  /** The clients chosen with --clients, or null to let each benchmark run its default clients. */
  readonly clients: readonly ClientName[] | null;
  /** How many times each measurement is run (--rounds), or null to use each benchmark's default. */
  readonly rounds: number | null;
  readonly isQuick: boolean;
  /** Whether to write the Markdown reports in results/. True for a full run, or if --save is given. */
  readonly isSaved: boolean;
  /** Whether to skip compiling and reuse the output of an earlier build (--no-build). */
  readonly isBuilt: boolean;
  /** The client to run under Node's CPU profiler (--profile), or null to run the benchmarks as usual. */
  readonly profile: ClientName | null;
  /** The earlier commit that the benchmarks "regression", "admin" and "jobs" use as their baseline. */
  readonly against: string;
}

export const HELP = `Checks this package against its limits on real clusters, and writes bench/results/. Needs a JDK and Maven.

  npm run bench -- [options]

  --part NAMES                       only these parts: ${PARTS.join(', ')}
  --compare                          compare with other clients, which also needs Go; its parts: ${COMPARISONS.join(', ')}
  --cells NAMES                      only these cells; the start of a name, such as live-500, selects several
  --clients NAMES                    only these clients, but in every cell that they can read
  --jobs NAMES                       only these jobs of the part "jobs"; the start of a name selects several
  --rounds N                         runs of each client in each cell (the default depends on the part)
  --percent N                        this share of the usual number of messages (default 100)
  --quick                            a quick check that everything works: one round, few messages, few cells
  --save                             write bench/results/ even for a partial run
  --no-build                         use the existing build
  --profile NAME                     profile one run of this client instead, in the first chosen cell that it can read
  --against COMMIT                   run only "regression", or the jobs of --jobs, against this commit
  --help                             print this text

Cells: ${CELLS.map(({ name }) => name).join(', ')}

Clients: ${CLIENT_NAMES.join(', ')}

Jobs: ${JOBS.map(({ name }) => name).join(', ')}

"throughput" has the cells backlog and those with 2,000 live messages per second, "brokers" the cells old and distant,
and "workloads" the rest. --cells and --clients apply to these three. "peers" tunes the other Node clients, and compares
all clients in the two uncompressed backlogs, so "throughput" compares them there only with --clients. --quick leaves
out the last six parts. "monitor" needs Chromium, and "jobs" needs Go, kcat and bash. A broker with 10,000 partitions
needs as many open files.

A part fails if a figure is past its limit or could not be measured. A full run, or one with --save, rewrites the part's
sections in bench/results/. Only --compare and --clients replace the figures of a comparison.

"regression" compares the working tree with the previous release (${PREVIOUS_RELEASE}). It runs each loop in three shortened cells
until the verdict is clear, and fails if a loop's speed, processor time or peak memory is more than ${TOLERANCE * 100}% worse with
live traffic, or in the geometric mean of the backlogs.
With --against, it also takes --cells (at their full size) and --clients, and saves nothing.
`;

/** An error in the command-line arguments. Its message is meant for the user. */
export class UsageError extends Error {}

const QUICK = {
  cells: 'live-12-100,tiny-none,headers,large,keys,backlog-100-none,backlog-100-snappy,seeks,old-100-none',
  percent: 6,
  rounds: 1,
} as const;

export function readOptions(args: string[]): BenchOptions | 'help' {
  const { values } = parse(args);
  if (values.help) return 'help';
  const isQuick = values.quick;
  const isPaired = values.against !== undefined;
  const unfit = NOT_WITH_AGAINST.find((option) => values[option]);
  if (isPaired && unfit !== undefined) throw new UsageError(`--${unfit} cannot be combined with --against`);
  const clients = chosen('--clients', values.clients, isPaired ? PAIRED_CLIENTS : CLIENT_NAMES) ?? null;
  const profile = chosen('--profile', values.profile, CLIENT_NAMES) ?? [];
  if (profile.length > 1) throw new UsageError('--profile takes one client');
  const filter = THROUGHPUT_OPTIONS.find((option) => values[option] !== undefined);
  const cells = named('--cells', values.cells ?? (isQuick ? QUICK.cells : undefined), CELLS);
  const hasJobs = values.jobs !== undefined;
  const known = values.compare ? COMPARISONS : PARTS;
  const usual = isQuick && !values.compare ? QUICK_PARTS : known;
  const isCompared = values.compare || clients !== null;
  const filtered = [
    ...new Set(cells.filter((cell) => clientsIn(cell, { clients, isCompared }).length > 0).map(partOf)),
  ];
  if (filtered.length === 0)
    throw new UsageError('These options leave no cell that one of the clients can read');
  const parts: readonly Part[] =
    chosen('--part', values.part, known) ?? (hasJobs ? ['jobs'] : filter === undefined ? usual : filtered);
  if (hasJobs && !parts.includes('jobs')) throw new UsageError('--jobs applies only to the part "jobs"');
  const fixed = parts.find((part) => !CELL_PARTS.some((one) => one === part));
  if (filter !== undefined && fixed !== undefined)
    throw new UsageError(`--${filter} does not apply to the part "${fixed}"`);
  const isWhole =
    !isQuick && !isPaired && (filter ?? values.jobs ?? values.rounds ?? values.percent) === undefined;
  const percent = wholeNumber('--percent', values.percent) ?? (isQuick ? QUICK.percent : 100);
  const rounds = wholeNumber('--rounds', values.rounds) ?? (isQuick ? QUICK.rounds : null);
  const hasFranzGo = (cell: Cell): boolean =>
    parts.includes(partOf(cell)) &&
    clientsIn(cell, { clients, isCompared }).some(({ name }) => name === 'franz-go');
  const isTooShort = rounds !== null && rounds < FRANZ_GO_ROUNDS;
  if (values.save && isTooShort && (parts.includes('peers') || cells.some(hasFranzGo)))
    throw new UsageError(`--save needs at least ${FRANZ_GO_ROUNDS} rounds for a comparison with franz-go`);
  return {
    parts: isPaired && !hasJobs ? ['regression'] : parts,
    cells: cells.map((cell) => scaled(cell, percent)),
    pairedCells: (values.cells === undefined ? SHORT_CELLS : cells).map((cell) => scaled(cell, percent)),
    jobs: named('--jobs', values.jobs, JOBS),
    percent,
    isCompared,
    rounds,
    clients,
    isQuick,
    isSaved: values.save || isWhole,
    isBuilt: values['no-build'],
    profile: profile[0] ?? null,
    against: values.against ?? PREVIOUS_RELEASE,
  };
}

function parse(args: string[]) {
  try {
    return parseArgs({
      args,
      options: {
        part: { type: 'string' },
        compare: { type: 'boolean', default: false },
        cells: { type: 'string' },
        clients: { type: 'string' },
        jobs: { type: 'string' },
        rounds: { type: 'string' },
        percent: { type: 'string' },
        quick: { type: 'boolean', default: false },
        save: { type: 'boolean', default: false },
        'no-build': { type: 'boolean', default: false },
        profile: { type: 'string' },
        against: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** Parses a comma-separated list. Returns the values in the order of `known`. */
function chosen<T extends string | number>(
  option: string,
  text: string | undefined,
  known: readonly T[],
): readonly T[] | undefined {
  if (text === undefined) return undefined;
  const names = text.split(',');
  const wrong = names.find((name) => !known.some((one) => String(one) === name));
  if (wrong !== undefined)
    throw new UsageError(`Unknown value "${wrong}" of ${option}. Valid values: ${known.join(', ')}`);
  return known.filter((one) => names.includes(String(one)));
}

/** Parses a comma-separated list of names, or starts of names. Returns all of `known` if there is no list. */
function named<T extends Pick<Cell, 'name'>>(
  option: string,
  text: string | undefined,
  known: readonly T[],
): readonly T[] {
  if (text === undefined) return known;
  const names = text.split(',');
  const wrong = names.find((name) => !known.some((one) => isNamed(one, name)));
  if (wrong !== undefined) throw new UsageError(`Unknown value "${wrong}" of ${option}`);
  return known.filter((one) => names.some((name) => isNamed(one, name)));
}

function wholeNumber(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new UsageError(`${option} must be a whole number of at least 1, not "${text}"`);
  return Number(text);
}
