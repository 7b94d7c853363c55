import { PARTS } from '../../../bench/options';
import { kafkaVersions } from '../../support/cluster/kafkaJars';
import { specFiles } from './plan';
import type { Step } from './Results';
import { tierOf } from './tiers';

export interface Command extends Step {
  /** The arguments to pass to npm. */
  readonly args: readonly string[];
}

const script = (name: string, ...args: string[]): string[] => ['run', '--silent', name, '--', ...args];
const tool = (name: string): string[] => [`spec/tools/${name}/`];
const specs = (files: readonly string[]): string[] => files.map((file) => `spec/${file}`);
const whole = (part: string, sources: readonly string[], args: readonly string[]): Command => ({
  part,
  name: part,
  sources,
  args,
});

/**
 * Splits `total` items, such as seeds, into commands of at most `size` items each. `argsOf` returns the npm arguments
 * for the command that runs `count` items, starting at item `first`. Items are numbered from 1.
 */
function slices(
  part: string,
  sources: readonly string[],
  total: number,
  size: number,
  argsOf: (first: number, count: number) => string[],
): Command[] {
  return Array.from({ length: Math.ceil(total / size) }, (_, index) => {
    const [first, last] = [index * size + 1, Math.min(total, (index + 1) * size)];
    return { part, name: `${part} ${first}-${last}`, sources, args: argsOf(first, last - first + 1) };
  });
}

const seeds = (first: number, count: number): string[] =>
  script('schedules', `--seed=${first}`, `--seeds=${count}`);
const NEWEST_NODE = `node-${process.platform}-${process.arch}@latest`;

/** The commands that `npm run test:all` runs besides the specs. `npm run test:release` runs some of these commands. */
export const COMMANDS: readonly Command[] = [
  ...slices('embedded-seeds', tool('schedules'), 2000, 100, seeds),
  whole('newest-node', specs(specFiles().filter((file) => tierOf(file) === 'test')), [
    'exec',
    '--yes',
    `--package=${NEWEST_NODE}`,
    '--call',
    'node -v && npm test',
  ]),
  whole('fuzzer', tool('fuzz'), script('fuzz')),
  ...kafkaVersions().map((kafka) => ({
    part: 'matrix',
    name: `matrix ${kafka}`,
    sources: tool('matrix'),
    args: script('matrix', kafka),
  })),
  ...slices('real-seeds', tool('schedules'), 50, 10, (first, count) => [...seeds(first, count), '--real']),
  whole('network', tool('network'), script('network')),
  whole('soak', tool('soak'), script('soak')),
  ...PARTS.map((name) => ({
    part: 'benchmarks',
    name: `benchmarks ${name}`,
    sources: ['bench/', ...tool('deploys')],
    args: script('bench', '--part', name),
  })),
];

/**
 * Whether a spec or command runs at the start of `npm run test:all`. The steps that are most likely to find a bug in
 * lib/ go first, because fixing such a bug means that every step must run again.
 */
export const runsFirst = ({ name }: Step): boolean => /^embedded-seeds|schedules\.plantedDefects/.test(name);

const SHARDS = 12;

/**
 * The parallel jobs of .github/workflows/weekly.yml. Each job passes its `argument` to `npm run test:all`. The
 * benchmarks are left out, because they need a quiet machine.
 */
export const SLICES: readonly Readonly<Record<'name' | 'argument', string>>[] = [
  ...Array.from({ length: SHARDS }, (_, index) => ({
    name: `specs ${index + 1}/${SHARDS}`,
    argument: `--shard=${index + 1}/${SHARDS}`,
  })),
  ...COMMANDS.filter(({ part }) => part !== 'benchmarks').map(({ name }) => ({
    name,
    argument: `^${name}$`,
  })),
];
