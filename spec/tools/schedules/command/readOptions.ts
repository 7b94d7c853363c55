import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';

import {
  ALL_SEEDS,
  BACKLOGS,
  CONSUMER_PROTOCOL,
  DEFAULT_GROUPS,
  hasWindows,
  MIGRATIONS,
  WITHOUT_GROUP,
} from '../plan/scheduleOf';
import { ROOT } from './bundle';
import { DEFECTS } from './defects';
import { seedRange, type Run } from './runSeeds';

const DEFAULT_SEEDS = { embedded: 40, real: 5 };
const LARGEST_SEED = 1_000_000_000;
const MAX_SEEDS = 1_000_000;
const MAX_PARALLEL = 256;
const SERIES = {
  defaults: DEFAULT_GROUPS,
  migrations: MIGRATIONS,
  consumer: CONSUMER_PROTOCOL,
  alone: WITHOUT_GROUP,
  backlogs: BACKLOGS,
};

export const HELP = `Plays random faults against a consumer group, and checks what its members delivered and committed.

  npm run schedules -- [--seeds N] [--seed N] [--defaults | --migrations | --consumer | --alone | --backlogs]
                       [--windows] [--real] [--parallel N] [--trace] [--situations] [--commit REF | --defect NAME]

  --seeds N      how many seeds to play (default ${DEFAULT_SEEDS.embedded}; ${DEFAULT_SEEDS.real} with --real; 1 with --seed)
  --seed N       the first seed (default 1). Apart from the series below, odd seeds have a ZooKeeper group, and even
                 ones a coordinator group
  --defaults     plays only the seeds with a group that has default settings: ${DEFAULT_GROUPS.first} and every ${DEFAULT_GROUPS.step}th after it
  --migrations   plays only the seeds with a group that migrates: the multiples of ${MIGRATIONS.step}
  --consumer     plays only the seeds with members that have group.protocol=consumer: those that end in ${CONSUMER_PROTOCOL.first}
  --alone        plays only the seeds with members that have no group: ${WITHOUT_GROUP.first} and every ${WITHOUT_GROUP.step}th after it
  --backlogs     plays only the seeds that end with a backlog on embedded servers: ${BACKLOGS.first} and every ${BACKLOGS.step}th after it
  --windows      leaves out the seeds in which no member reads with forEachWindow; goes with each series
  --real         real servers and a process for each member; needs a JDK and Maven
  --parallel N   how many seeds to play at once (default: the number of cores)
  --trace        also saves the traces of seeds that pass
  --situations   prints how often the seeds have reached each situation, and needed each exception of the checker
  --commit REF   lets the members run the package of another Git commit, to see that a bug of that time is found.
                 If that package has no forEachWindow, the seeds with windows are left out
  --defect NAME  puts a bug into the package, to see that it is found:
${DEFECTS.map(({ name }) => `                   "${name}"`).join('\n')}
  --help         prints this text

Traces are saved in build/schedules. Exit codes: 0 all seeds passed, 1 one has failed, 2 wrong options.
`;

export interface Options extends Run {
  readonly printsSituations: boolean;
}

/** Throws an error for the user if an option is wrong. */
export function readOptions(args: string[]): Options | 'help' {
  const { values } = parseArgs({
    args,
    options: {
      seeds: { type: 'string' },
      seed: { type: 'string' },
      defaults: { type: 'boolean', default: false },
      migrations: { type: 'boolean', default: false },
      consumer: { type: 'boolean', default: false },
      alone: { type: 'boolean', default: false },
      backlogs: { type: 'boolean', default: false },
      windows: { type: 'boolean', default: false },
      real: { type: 'boolean', default: false },
      parallel: { type: 'string' },
      trace: { type: 'boolean', default: false },
      situations: { type: 'boolean', default: false },
      commit: { type: 'string' },
      defect: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const numberOf = (name: 'seeds' | 'seed' | 'parallel', most: number): number | undefined => {
    const text = values[name];
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= most) return Number(text);
    throw new Error(`--${name} must be a whole number from 1 to ${most}, not "${text}"`);
  };
  const defect = DEFECTS.find(({ name }) => name === values.defect);
  if (values.defect !== undefined && defect === undefined)
    throw new Error(`Unknown defect "${values.defect}"`);
  if (defect && values.commit !== undefined) throw new Error('Pass only one of --commit and --defect');
  const cluster = values.real ? 'real' : 'embedded';
  const [series, other] = (Object.keys(SERIES) as (keyof typeof SERIES)[]).filter((name) => values[name]);
  if (series && other) throw new Error(`Pass only one of --${series} and --${other}`);
  const { first, step } = series ? SERIES[series] : ALL_SEEDS;
  const from = first + Math.ceil(((numberOf('seed', LARGEST_SEED) ?? 1) - first) / step) * step;
  const count = numberOf('seeds', MAX_SEEDS) ?? (values.seed === undefined ? DEFAULT_SEEDS[cluster] : 1);
  const commit = values.commit === undefined ? undefined : hashOf(values.commit);
  const wanted = values.windows ? seedsWithWindows(from, count, step) : seedRange(from, count, step);
  const seeds =
    commit === undefined || hasForEachWindow(commit) ? wanted : wanted.filter((seed) => !hasWindows(seed));
  if (seeds.length === 0)
    throw new Error(`These seeds need forEachWindow, which commit ${commit} does not have`);
  return {
    cluster,
    seeds,
    parallel: numberOf('parallel', MAX_PARALLEL) ?? availableParallelism(),
    keepsTraces: values.trace,
    printsSituations: values.situations,
    countsExceptions: values.situations,
    commit,
    defect,
  };
}

function seedsWithWindows(from: number, count: number, step: number): number[] {
  const seeds: number[] = [];
  for (let seed = from; seeds.length < count; seed += step) if (hasWindows(seed)) seeds.push(seed);
  return seeds;
}

function hasForEachWindow(commit: string): boolean {
  return (
    spawnSync('git', ['grep', '--quiet', 'forEachWindow', commit, '--', 'lib/index.ts'], { cwd: ROOT })
      .status === 0
  );
}

function hashOf(ref: string): string {
  const args = ['rev-parse', '--verify', '--short', '--end-of-options', `${ref}^{commit}`];
  const { status, stdout } = spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new Error(`--commit must name a commit of this repository, not "${ref}"`);
  return stdout.trim();
}
