import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';

import { CLUSTER_KINDS } from '../../support/cluster/clusterKinds';
import { allRuns, isInTier, onClusters, type Run } from './plan';
import { usesJava, whatLacks } from './requirements';
import { tierOf } from './tiers';

/** The programs in spec/tools that `npm run test:release` runs after the specs. Each counts as one test. */
const RELEASE_TOOLS = ['matrix', 'mutations'];
const MAX_WORKERS = 12;

const total = { passed: 0, failed: 0, skipped: 0 };

/** Runs Node, and then kills whatever it has left behind. Returns whether it succeeded. */
async function runNode(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<boolean> {
  const hasGroups = process.platform !== 'win32';
  const child = spawn(process.execPath, args, {
    detached: hasGroups,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...env },
  });
  const killAll = (): void => {
    try {
      if (child.pid !== undefined) process.kill(hasGroups ? -child.pid : child.pid, 'SIGKILL');
    } catch {
      // Nothing was left.
    }
  };
  process.once('exit', killAll);
  await once(child, 'exit');
  process.off('exit', killAll);
  killAll();
  return child.exitCode === 0;
}

async function runJest(runs: readonly Run[], options: readonly string[], isFull: boolean): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'specs-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const [planFile, resultsFile] = [path.join(folder, 'plan.json'), path.join(folder, 'results.json')];
  writeFileSync(planFile, JSON.stringify(runs));
  // Most specs wait more than they compute. JVMs need more of the processor.
  const perCore = runs.some(usesJava) ? 2.5 : 4;
  const workers = Math.min(MAX_WORKERS, Math.ceil(perCore * availableParallelism()));
  const hasPassed = await runNode(
    [
      ...[require.resolve('jest/bin/jest'), '--config', path.join(__dirname, 'jest.config.js'), '--ci'],
      ...[`--maxWorkers=${workers}`, '--json', `--outputFile=${resultsFile}`, ...options],
    ],
    { SPEC_PLAN: planFile, ...(isFull && { INTEROP: 'full' }) },
  );
  const results: unknown = existsSync(resultsFile) ? JSON.parse(readFileSync(resultsFile, 'utf8')) : {};
  const count = (name: string): number => (results as Partial<Record<string, number>>)[name] ?? 0;
  total.passed += count('numPassedTests');
  total.failed += Math.max(count('numFailedTests') + count('numRuntimeErrorTestSuites'), hasPassed ? 0 : 1);
  total.skipped += count('numPendingTests') + count('numTodoTests');
}

/** The commands and their options are described in docs/contributing.md. */
async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    options: {
      tier: { type: 'string' },
      clusters: { type: 'string', default: 'embedded' },
      full: { type: 'boolean', default: false },
      coverage: { type: 'boolean', default: false },
    },
    allowPositionals: true,
  });
  const { tier, clusters, full, coverage } = values;
  if (tier !== undefined && tier !== 'ci' && tier !== 'release') throw new Error(`Unknown tier "${tier}"`);
  const kinds = CLUSTER_KINDS.filter((kind) => clusters === kind || clusters === 'both');
  if (kinds.length === 0) throw new Error(`--clusters must be embedded, real or both, not "${clusters}"`);
  const patterns = positionals.map((pattern) => pattern.replace(/^(\.\/)?spec\//, ''));
  const matches = (name: string): boolean =>
    patterns.length === 0 || patterns.some((one) => name.includes(one));

  const matching = allRuns().filter(({ file }) => matches(file));
  const runs = tier
    ? matching.filter((run) => isInTier(run, tier))
    : onClusters(matching, kinds).filter(({ file }) => patterns.length > 0 || tierOf(file) === 'test');
  const tools = tier === 'release' ? RELEASE_TOOLS.filter(matches) : [];
  if (runs.length + tools.length === 0) throw new Error(`No spec file matches ${patterns.join(' or ')}`);

  const possible = runs.filter((run) => whatLacks(run) === null);
  if (possible.length > 0)
    await runJest(possible, coverage ? ['--coverage'] : [], full || tier === 'release');
  for (const tool of tools) {
    const hasPassed = await runNode(['--import', 'tsx', path.join(__dirname, '..', tool, 'run.ts')]);
    total[hasPassed ? 'passed' : 'failed'] += 1;
  }
  for (const lack of new Set(runs.flatMap((run) => whatLacks(run) ?? []))) {
    const files = runs.filter((run) => whatLacks(run) === lack).map(({ file }) => `  ${file}`);
    console.log(['\nSkipped:', ...files, lack].join('\n'));
    total.skipped += files.length;
  }
  // Other programs read this line, which is the last one.
  console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
  process.exitCode = total.failed + total.skipped > 0 ? 1 : 0;
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
});
