import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';

import { ALL_SEEDS, CONSUMER_PROTOCOL, MIGRATIONS, WITHOUT_GROUP } from '../plan/scheduleOf';
import { DEFECTS } from './defects';
import type { Run } from './runSeeds';

/** The seeds that the specs play. */
export const DEFAULT_SEEDS = { embedded: 40, real: 5 };
const LARGEST_SEED = 1_000_000_000;
const MAX_PARALLEL = 256;
const SERIES = { migrations: MIGRATIONS, consumer: CONSUMER_PROTOCOL, alone: WITHOUT_GROUP };

export const HELP = `Plays random faults against a consumer group, and checks what its members delivered and committed.

  npm run schedules -- [--seeds N] [--seed N] [--migrations | --consumer | --alone] [--real] [--parallel N] [--trace] [--defect NAME]

  --seeds N      how many seeds to play (default ${DEFAULT_SEEDS.embedded}; ${DEFAULT_SEEDS.real} with --real; 1 with --seed)
  --seed N       the first seed (default 1). Multiples of ${MIGRATIONS.step} have a group that migrates. Otherwise odd seeds have a
                 ZooKeeper group or none, and even ones a coordinator group
  --migrations   plays only the seeds with a group that migrates
  --consumer     plays only the seeds with members that have group.protocol=consumer: those that end in ${CONSUMER_PROTOCOL.first}
  --alone        plays only the seeds with members that have no group: ${WITHOUT_GROUP.first} and every ${WITHOUT_GROUP.step}th after it
  --real         real servers and a process for each member; needs a JDK and Maven
  --parallel N   how many seeds to play at once (default: the number of cores)
  --trace        also saves the traces of seeds that pass
  --defect NAME  puts a bug into the package, to see that it is found:
${DEFECTS.map(({ name }) => `                   "${name}"`).join('\n')}
  --help         prints this text

Traces are saved in build/schedules. Exit codes: 0 all seeds passed, 1 one has failed, 2 wrong options.
`;

/** Throws an error for the user if an option is wrong. */
export function readOptions(args: string[]): Run | 'help' {
  const { values } = parseArgs({
    args,
    options: {
      seeds: { type: 'string' },
      seed: { type: 'string' },
      migrations: { type: 'boolean', default: false },
      consumer: { type: 'boolean', default: false },
      alone: { type: 'boolean', default: false },
      real: { type: 'boolean', default: false },
      parallel: { type: 'string' },
      trace: { type: 'boolean', default: false },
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
  const cluster = values.real ? 'real' : 'embedded';
  const [series, other] = (['migrations', 'consumer', 'alone'] as const).filter((name) => values[name]);
  if (series && other) throw new Error(`No seed has both --${series} and --${other}`);
  const { first, step } = series ? SERIES[series] : ALL_SEEDS;
  return {
    cluster,
    from: first + Math.ceil(((numberOf('seed', LARGEST_SEED) ?? 1) - first) / step) * step,
    step,
    count: numberOf('seeds', LARGEST_SEED) ?? (values.seed === undefined ? DEFAULT_SEEDS[cluster] : 1),
    parallel: numberOf('parallel', MAX_PARALLEL) ?? availableParallelism(),
    keepsTraces: values.trace,
    defect,
  };
}
