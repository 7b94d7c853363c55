import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

import { PARTS } from '../../../bench/options';
import { kafkaVersions } from '../../support/cluster/kafkaJars';
import { MUTATIONS } from '../mutations/mutations';
import type { Step } from './Results';

/** Prose, and what the checks write themselves. */
const NOT_CODE = /\.md$|^docs\/|^bench\/results\/|^spec\/tools\/matrix\/results\.json$/;

export interface Command extends Step {
  /** The arguments of npm. */
  readonly args: readonly string[];
}

const script = (name: string, ...args: string[]): string[] => ['run', '--silent', name, '--', ...args];
const whole = (part: string, args: readonly string[]): Command => ({ part, name: part, args });

/** `argsOf` gets the number of a slice's first item, counted from 1, and how many it has. */
function slices(
  part: string,
  total: number,
  size: number,
  argsOf: (first: number, count: number) => string[],
): Command[] {
  return Array.from({ length: Math.ceil(total / size) }, (_, index) => {
    const [first, last] = [index * size + 1, Math.min(total, (index + 1) * size)];
    return { part, name: `${part} ${first}-${last}`, args: argsOf(first, last - first + 1) };
  });
}

const seeds = (first: number, count: number): string[] =>
  script('schedules', `--seed=${first}`, `--seeds=${count}`);
const NEWEST_NODE = `node-${process.platform}-${process.arch}@latest`;

/** What `npm run test:release` runs after the specs. */
export const COMMANDS: readonly Command[] = [
  whole('newest-node', ['exec', '--yes', `--package=${NEWEST_NODE}`, '--call', 'node -v && npm test']),
  whole('fuzzer', script('fuzz')),
  ...kafkaVersions().map((kafka) => ({
    part: 'matrix',
    name: `matrix ${kafka}`,
    args: script('matrix', kafka),
  })),
  ...slices('mutations', MUTATIONS.length, 40, (first, count) =>
    script('mutations', ...MUTATIONS.slice(first - 1, first - 1 + count).map(({ fault }) => fault)),
  ),
  ...slices('embedded-seeds', 2000, 100, seeds),
  ...slices('real-seeds', 50, 10, (first, count) => [...seeds(first, count), '--real']),
  whole('network', script('network')),
  whole('soak', script('soak')),
  ...PARTS.map((name) => ({
    part: 'benchmarks',
    name: `benchmarks ${name}`,
    args: script('bench', '--part', name),
  })),
];

const SHARDS = 12;

/** Parallel jobs, each with its argument for `npm run test:release`. Leaves out the benchmarks, which need a quiet machine. */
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

/** A hash of the code in a clone, committed or not. */
export function codeHash(root: string): string {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const hash = createHash('sha256');
  for (const name of execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').sort()) {
    const file = path.join(root, name);
    if (NOT_CODE.test(name) || !statSync(file, { throwIfNoEntry: false })?.isFile()) continue;
    hash.update(`\0${name}\0`).update(readFileSync(file));
  }
  return hash.digest('hex').slice(0, 12);
}
