import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

import type { ClusterKind } from '../../support/cluster/clusterKinds';
import { REPEATED_SPECS } from './repeatedSpecs';
import { REAL_IN_CI, tierOf, type Tier } from './tiers';

const SPEC = path.resolve(__dirname, '../..');
const RELATIVE_IMPORT = /\b(?:from |import |import\()'(\.[^']*)'/g;

/**
 * The order in which specs start, by path prefix. Slow specs come first, so that the other workers do not sit idle at
 * the end while one finishes a slow spec.
 */
const START_ORDER = [
  'interop/scala/releases',
  'package/checks',
  'integration/schedules',
  'package/',
  'checkers/',
  'real/',
  'interop/',
  'differential/',
  'browser/',
  'integration/',
  'unit/zookeeper/',
  'unit/',
  'repository/',
];
const startRank = (file: string): number => START_ORDER.findIndex((start) => file.startsWith(start));

/** One run of a spec file. */
export interface Run {
  /** The path of the spec file, relative to spec/. */
  readonly file: string;
  /** The kind of cluster (embedded or real) that this run gives to tests that call `startCluster` with `on: 'both'`. */
  readonly clusters: ClusterKind;
}

/** The paths of all specs below spec/, in the order in which they start. */
export function specFiles(): string[] {
  return readdirSync(SPEC, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.spec.ts'))
    .map((file) => file.replaceAll(path.sep, '/'))
    .sort((a, b) => startRank(a) - startRank(b) || a.localeCompare(b));
}

/**
 * Lists every run of every spec file. Each file runs once, and the files in `REPEATED_SPECS` run a second time on real
 * servers.
 */
export function allRuns(): Run[] {
  const files = specFiles();
  const repeated = files.filter((file) => file.startsWith('integration/') && REPEATED_SPECS.includes(file));
  const stale = REPEATED_SPECS.filter((file) => !repeated.includes(file));
  if (stale.length > 0) {
    throw new Error(
      'spec/tools/runner/repeatedSpecs.ts lists files that no longer exist or are not integration specs: ' +
        `${stale.join(', ')}. Correct or remove these entries.`,
    );
  }
  const unlisted = REAL_IN_CI.filter((file) => !repeated.includes(file));
  if (unlisted.length > 0) {
    throw new Error(
      `REAL_IN_CI in spec/tools/runner/tiers.ts lists files that repeatedSpecs.ts lacks: ${unlisted.join(', ')}`,
    );
  }
  return [
    ...repeated.map((file): Run => ({ file, clusters: 'real' })),
    ...files.map((file): Run => ({ file, clusters: 'embedded' })),
  ];
}

/**
 * Whether `tier` includes the given run of a spec file. Normally, each run belongs to exactly one tier. A spec that
 * imports support/isFull.ts also runs in the release tier, where it tests all Kafka releases and clients instead of
 * only a few.
 */
export function isInTier({ file, clusters }: Run, tier: Tier): boolean {
  if (clusters === 'real') return tier === (REAL_IN_CI.includes(file) ? 'ci' : 'release');
  return (
    tier === tierOf(file) || (tier === 'release' && modulesOf(file).has(path.join(SPEC, 'support/isFull.ts')))
  );
}

/**
 * Filters `runs` by kind of cluster (embedded or real). The filter applies only to spec files that run on both kinds.
 * The runs of all other files are kept.
 */
export function onClusters(runs: readonly Run[], kinds: readonly ClusterKind[]): Run[] {
  const hasChoice = (file: string): boolean => runs.filter((run) => run.file === file).length > 1;
  return runs.filter(({ file, clusters }) => kinds.includes(clusters) || !hasChoice(file));
}

/** The full paths of a file below spec/, and of all helpers that it imports directly or indirectly. */
function modulesOf(file: string): Set<string> {
  const reached = new Set([path.join(SPEC, file)]);
  for (const module of reached)
    for (const target of importsOf(module)) if (target.startsWith(SPEC + path.sep)) reached.add(target);
  return reached;
}

/** The full paths of the TypeScript files of this repository that a file imports directly. */
export function importsOf(file: string): string[] {
  return [...readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT)].flatMap(([, name = '']) => {
    const target = path.resolve(path.dirname(file), name);
    return [`${target}.ts`, path.join(target, 'index.ts')].find((one) => existsSync(one)) ?? [];
  });
}
