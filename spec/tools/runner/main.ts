import { spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';

import { CLUSTER_KINDS } from '../../support/cluster/clusterKinds';
import { allRuns, isInTier, onClusters, type Run } from './plan';
import { codeHash, COMMANDS, type Command } from './release';
import { usesJava, whatLacks } from './requirements';
import { Results, type Step } from './Results';
import { tierOf } from './tiers';

const ROOT = path.resolve(__dirname, '../../..');
const MAX_WORKERS = 12;
/** Only ends a command that hangs. */
const COMMAND_LIMIT_MS = 4 * 3_600_000;

const folder = mkdtempSync(path.join(tmpdir(), 'specs-'));

/** Runs a program, and then sends `endSignal` to whatever it has left behind. Returns whether it succeeded. */
async function runProgram(
  program: string,
  args: readonly string[],
  endSignal: NodeJS.Signals,
  options: SpawnOptions,
): Promise<boolean> {
  const hasGroups = process.platform !== 'win32';
  const child = spawn(program, args, {
    detached: hasGroups,
    stdio: ['ignore', 'inherit', 'inherit'],
    ...options,
  });
  const killAll = (): void => {
    try {
      if (child.pid !== undefined) process.kill(hasGroups ? -child.pid : child.pid, endSignal);
    } catch {
      // Nothing was left.
    }
  };
  process.prependOnceListener('exit', killAll);
  await once(child, 'exit');
  process.off('exit', killAll);
  killAll();
  return child.exitCode === 0;
}

async function runJest(
  runs: readonly Run[],
  options: readonly string[],
  isFull: boolean,
  results: Results,
): Promise<boolean> {
  const planFile = path.join(folder, 'plan.json');
  writeFileSync(planFile, JSON.stringify(runs));
  // Most specs wait more than they compute. JVMs and coverage need more processor time.
  const perCore = runs.some(usesJava) || options.includes('--coverage') ? 2.5 : 4;
  const workers = Math.min(MAX_WORKERS, Math.ceil(perCore * availableParallelism()));
  return runProgram(
    process.execPath,
    [
      ...[require.resolve('jest/bin/jest'), '--config', path.join(__dirname, 'jest.config.js'), '--ci'],
      ...[`--maxWorkers=${workers}`, ...options],
    ],
    'SIGKILL',
    {
      env: {
        ...process.env,
        SPEC_PLAN: planFile,
        SPEC_RESULTS: results.file,
        ...(isFull && { INTEROP: 'full' }),
      },
    },
  );
}

async function runCommand({ name, args }: Command, results: Results): Promise<void> {
  console.log(`\n== ${name} ==`);
  const startedMs = performance.now();
  // SIGTERM lets a command end the process groups that it has made.
  const passed = Number(await runProgram('npm', args, 'SIGTERM', { timeout: COMMAND_LIMIT_MS }));
  results.add({ name, passed, failed: 1 - passed, skipped: 0, ms: performance.now() - startedMs });
}

/** The name is the one that reporter.js gives. */
function stepOf(run: Run): Run & Step {
  const part = run.file.replace(/\/.*/, run.clusters === 'real' ? '/ (real)' : '/');
  return { ...run, part, name: `${run.file} (${run.clusters})` };
}

/** The commands and their options are described in docs/internals/contributing.md. */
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
  const isRelease = tier === 'release';
  const commands = isRelease ? COMMANDS.filter(({ name }) => matches(name)) : [];
  const specs = runs.map(stepOf);
  const steps = [...specs, ...commands];
  if (steps.length === 0) throw new Error(`No spec file matches ${patterns.join(' or ')}`);

  const code = isRelease ? codeHash(ROOT) : null;
  const results = new Results(
    code === null ? path.join(folder, 'results.jsonl') : path.join(ROOT, 'build', 'release', `${code}.jsonl`),
  );
  const isSameCode = (): boolean => code === null || code === codeHash(ROOT);
  const checkCode = (): void => {
    const isSame = isSameCode();
    results.settle(isSame);
    if (!isSame) throw new Error('The code has changed during the run');
  };
  // Also after Ctrl-C.
  process.prependOnceListener('exit', (status) => {
    results.settle(isSameCode());
    if (isRelease)
      console.log(`\nResults in ${path.relative(ROOT, results.file)}\n\n${results.table(steps)}`);
    const { passed, failed, skipped } = results.total(steps);
    const hasOtherFailure = status !== 0 && failed + skipped === 0;
    // Other programs read this line, which is the last one.
    console.log(`${passed} passed, ${hasOtherFailure ? 1 : failed} failed, ${skipped} skipped`);
  });

  const open = results.open(specs);
  const possible = open.filter((run) => whatLacks(run) === null);
  const hasJestPassed =
    possible.length === 0 ||
    (await runJest(possible, coverage ? ['--coverage'] : [], full || isRelease, results));
  checkCode();
  for (const command of results.open(commands)) {
    await runCommand(command, results);
    checkCode();
  }
  for (const lack of new Set(open.flatMap((run) => whatLacks(run) ?? []))) {
    const files = open.filter((run) => whatLacks(run) === lack).map(({ file }) => `  ${file}`);
    console.log(['\nSkipped:', ...files, lack].join('\n'));
  }
  process.exitCode = hasJestPassed && results.open(steps).length === 0 ? 0 : 1;
}

process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
});
