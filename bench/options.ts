import { existsSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';

import { CODECS, KAFKAS, LATENCIES, SIZES, type CellChoice } from './cells';
import {
  CLIENT_NAMES,
  clientNamed,
  TARGET_CLIENT_NAMES,
  type ClientName,
  type ThroughputClientName,
} from './clientTable';

const PARTS = ['throughput', 'targets', 'load', 'rebalance', 'migration'] as const;
/** Options that do not apply to the other parts, whose clients and topics are fixed. */
const THROUGHPUT_OPTIONS = ['kafka', 'size', 'codec', 'latency', 'clients'] as const;

export type Part = (typeof PARTS)[number];

export interface BenchOptions extends CellChoice {
  readonly parts: readonly Part[];
  /** null: all. */
  readonly clients: readonly ThroughputClientName[] | null;
  /** null: each part's default. */
  readonly rounds: number | null;
  readonly isQuick: boolean;
  /** The folder of another build of this package. */
  readonly baseline: string | null;
  /** Whether to write results/ even for a partial run. */
  readonly isSaved: boolean;
  /** Whether to use the existing build. */
  readonly isBuilt: boolean;
  /** The client to profile instead of measuring. */
  readonly profile: ClientName | null;
}

export const HELP = `Compares this package with other clients on real clusters and writes bench/results/. Needs a JDK, Maven and Go.

  npm run bench -- [options]

  --part NAMES                       only these parts: ${PARTS.join(', ')}
  --kafka ${KAFKAS.join(',')}             only these releases
  --size ${SIZES.join(',')}                    only values of these sizes in bytes
  --codec ${CODECS.join(',')}  only these codecs
  --latency ${LATENCIES.join(',')}                     only cells with this round trip in milliseconds
  --clients NAMES                    only these clients, but in every cell and round:
                                     ${CLIENT_NAMES.join(', ')}
  --rounds N                         runs of each client in each cell (default 3; for "targets" 5, for "rebalance" 10,
                                     for "migration" 4)
  --messages N                       number of messages for fast clients (default: enough for a second or two)
  --baseline FOLDER                  also run the package that is built in this checkout, in "throughput" and "load"
  --quick                            a quick check that everything works: one round, few messages, few cells
  --save                             write bench/results/ even for a partial run
  --no-build                         use the existing build
  --profile NAME                     profile one run of this client instead, in the first chosen cell;
                                     also takes ${TARGET_CLIENT_NAMES.join(', ')}
  --help                             print this text

The part "throughput" compares the clients on each release, size and codec, writes latest.md and latest.svg, and fails
if a target is missed. Clients that no target depends on get fewer messages, cells and rounds. --kafka, --size, --codec,
--latency and --clients select from this part, and leave out the others.
The part "targets" measures rebalances and speeds that have a target, writes targets.md, and fails if one is missed.
The part "load" counts connections, and the bytes and the broker's processor time for fetches of up to 10,000
partitions, for which the broker needs as many open files. It writes load.md, and fails if a target is missed.
The part "rebalance" lets a member join and leave ten others on 1,000 partitions, and measures silences with both
group protocols, writes to ZooKeeper and the sticky assignor. It writes rebalance.md, and fails if a target is missed.
The part "migration" switches a group on 100 partitions from ZooKeeper to the coordinator and back, and measures
silences and durations. It writes migration.md, and fails if a target is missed.
Only a full run of a part writes its page, unless --save is given.
`;

/** Invalid arguments. The message is meant for the user. */
export class UsageError extends Error {}

const QUICK = { sizes: [100], codecs: ['none', 'snappy'], messages: 300_000, rounds: 1 } as const;

export function readOptions(args: string[]): BenchOptions | 'help' {
  const { values } = parse(args);
  if (values.help) return 'help';
  const isQuick = values.quick;
  const clients = chosen('--clients', values.clients, CLIENT_NAMES) ?? null;
  const profile = chosen('--profile', values.profile, [...CLIENT_NAMES, ...TARGET_CLIENT_NAMES]) ?? [];
  if (profile.length > 1) throw new UsageError('--profile takes one client');
  const ofBaseline = [...(clients ?? []), ...profile].find((name) => clientNamed(name).isBaseline);
  if (ofBaseline !== undefined && values.baseline === undefined)
    throw new UsageError(`The client ${ofBaseline} needs --baseline FOLDER`);
  const filter = THROUGHPUT_OPTIONS.find((option) => values[option] !== undefined);
  const parts: readonly Part[] =
    chosen('--part', values.part, PARTS) ?? (filter === undefined ? PARTS : ['throughput']);
  const fixed = parts.find((part) => part !== 'throughput');
  if (filter !== undefined && fixed !== undefined)
    throw new UsageError(`--${filter} does not apply to the part "${fixed}"`);
  const isWhole = !isQuick && (filter ?? values.rounds ?? values.messages) === undefined;
  return {
    parts,
    kafkas: chosen('--kafka', values.kafka, KAFKAS) ?? KAFKAS,
    sizes: chosen('--size', values.size, SIZES) ?? (isQuick ? QUICK.sizes : SIZES),
    codecs: chosen('--codec', values.codec, CODECS) ?? (isQuick ? QUICK.codecs : CODECS),
    latencies: chosen('--latency', values.latency, LATENCIES) ?? LATENCIES,
    messages: wholeNumber('--messages', values.messages) ?? (isQuick ? QUICK.messages : null),
    rounds: wholeNumber('--rounds', values.rounds) ?? (isQuick ? QUICK.rounds : null),
    clients,
    isQuick,
    baseline: values.baseline === undefined ? null : builtFolder(values.baseline),
    isSaved: values.save || isWhole,
    isBuilt: values['no-build'],
    profile: profile[0] ?? null,
  };
}

function parse(args: string[]) {
  try {
    return parseArgs({
      args,
      options: {
        part: { type: 'string' },
        kafka: { type: 'string' },
        size: { type: 'string' },
        codec: { type: 'string' },
        latency: { type: 'string' },
        clients: { type: 'string' },
        rounds: { type: 'string' },
        messages: { type: 'string' },
        baseline: { type: 'string' },
        quick: { type: 'boolean', default: false },
        save: { type: 'boolean', default: false },
        'no-build': { type: 'boolean', default: false },
        profile: { type: 'string' },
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

function builtFolder(text: string): string {
  const folder = path.resolve(text);
  if (!existsSync(path.join(folder, 'dist', 'index.js')))
    throw new UsageError(
      `--baseline: ${folder} has no dist/index.js. Run \`npm ci\` and \`npm run build\` there`,
    );
  return folder;
}

function wholeNumber(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new UsageError(`${option} must be a whole number of at least 1, not "${text}"`);
  return Number(text);
}
