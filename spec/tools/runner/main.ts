import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import path from 'node:path';

import { Code } from './Code';
import { HELP, readOptions, type Options } from './options';
import type { Run } from './plan';
import { runsFirst, SLICES, type Command } from './release';
import { usesJava, whatLacks } from './requirements';
import { Results, type Step } from './Results';
import { runProgram } from './runProgram';
import { belowSpec, idlePatterns, selectCommands, selectRuns } from './select';

const ROOT = path.resolve(__dirname, '../../..');
const MAX_WORKERS = 12;
/** The timeout of a command such as the fuzzer or the soak test. It is generous, because it only has to end a hang. */
const COMMAND_LIMIT_MS = 4 * 3_600_000;
const RUNS_NO_TESTS = ['listTests', 'collectTests', 'showConfig', 'clearCache'];

const folder = mkdtempSync(path.join(tmpdir(), 'specs-'));
const temporaryResults = path.join(folder, 'results.jsonl');

const isWatching = ({ jest }: Options): boolean => jest.watch === true || jest.watchAll === true;

async function runJest(runs: readonly Run[], options: Options, results: Results): Promise<boolean> {
  const { tier, kinds, full, patterns, jest, jestArgs } = options;
  const planFile = path.join(folder, 'plan.json');
  writeFileSync(planFile, JSON.stringify(runs));
  // Use fewer workers if the specs start JVMs or coverage is on, because both need extra CPU time.
  const perCore = runs.some(usesJava) || jest.coverage ? 2.5 : 4;
  const workers = Math.min(MAX_WORKERS, Math.ceil(perCore * availableParallelism()));
  // Normally, this runner gives jest a fixed list of spec files. In watch mode, jest selects the files itself, because
  // a fixed list would miss new files and patterns typed while watching. With --tier or real servers, the list is
  // needed even in watch mode.
  const isPlanned = !isWatching(options) || tier !== undefined || kinds.includes('real');
  return runProgram(
    process.execPath,
    [
      ...[
        require.resolve('jest/bin/jest'),
        '--ci',
        '--config',
        path.join(isPlanned ? __dirname : ROOT, 'jest.config.js'),
      ],
      ...(jest.runInBand || jest.maxWorkers !== undefined ? [] : [`--maxWorkers=${workers}`]),
      // This runner ignores a leading "spec/" in a path pattern, so "spec/fetch" also selects spec/unit/fetch. Jest
      // would filter those files out again, so also give it each such pattern without the prefix.
      ...patterns.map(belowSpec).filter((pattern) => !patterns.includes(pattern)),
      ...jestArgs,
      // Jest's --reporters option replaces the configured reporters. Add reporter.js back to record the results.
      ...(jest.reporters && isPlanned ? ['--reporters', require.resolve('./reporter.js')] : []),
    ],
    'SIGKILL',
    {
      ...(isWatching(options) && { stdio: 'inherit' }),
      env: {
        ...process.env,
        SPEC_PLAN: planFile,
        SPEC_RESULTS: results.file,
        ...((full || tier === 'release') && { INTEROP: 'full' }),
      },
    },
  );
}

async function runCommand({ name, code, args }: Command, results: Results): Promise<void> {
  console.log(`\n== ${name} ==`);
  const startedMs = performance.now();
  // SIGTERM, unlike SIGKILL, lets a command kill the process groups that it has started.
  const passed = Number(await runProgram('npm', args, 'SIGTERM', { timeout: COMMAND_LIMIT_MS }));
  results.add({ name, code, passed, failed: 1 - passed, skipped: 0, ms: performance.now() - startedMs });
}

function stepOf(run: Run): Run & Step {
  const part = run.file.replace(/\/.*/, run.clusters === 'real' ? '/ (real)' : '/');
  return { ...run, part, name: `${run.file} (${run.clusters})`, sources: [`spec/${run.file}`] };
}

/**
 * Runs the specs and commands that have not passed yet, and prints the totals at exit. Returns whether all have passed.
 */
async function runAndCount(options: Options): Promise<boolean> {
  const isRelease = options.tier === 'release' && !options.isPartial;
  if (options.tier === 'release' && !isRelease)
    console.error('With these options of jest, only specs run, and their results are not recorded.');
  const code = isRelease ? new Code(ROOT) : null;
  const withCode = <T extends Step>(step: T): T => ({ ...step, code: code?.hashOf(step.sources) });
  const commands = isRelease ? selectCommands(options).map(withCode) : [];
  const specs = selectRuns(options).map(stepOf).map(withCode);
  const steps = [...specs, ...commands];
  // A pattern that matches nothing is an error. `npm run test:release` selects its specs by pattern, so it would
  // otherwise silently skip a renamed spec.
  const idle = isRelease ? idlePatterns(options, specs, commands) : [];
  if (idle.length > 0) throw new Error(`No step of the release tier matches ${idle.join(' or ')}`);
  if (steps.length === 0 && !options.jest['passWithNoTests'])
    throw new Error(`No spec file matches ${options.patterns.join(' or ')}`);

  const results = new Results(
    code === null ? temporaryResults : path.join(ROOT, 'build', 'release', `${code.hashOf([])}.jsonl`),
  );
  const open = results.open(specs);
  const possible = open.filter((run) => whatLacks(run) === null);
  const counted = (): Step[] => {
    // Files that a jest option has left out do not count as skipped.
    if (options.isPartial)
      return [...results.ended(possible), ...open.filter((run) => !possible.includes(run))];
    // Hash the code again, because a step's code may have been edited after the step passed.
    const now = code && new Code(ROOT);
    return steps.map((step) => ({ ...step, code: now?.hashOf(step.sources) }));
  };
  const print = options.jest.json ? console.error : console.log;
  let running: readonly Step[] = [];
  /**
   * Discards the result of each running step whose code has been edited since the run began, because the step may have
   * tested either the old or the new code.
   */
  const dropEdited = (): void => {
    const now = code && new Code(ROOT);
    const edited = running.filter((step) => step.code !== now?.hashOf(step.sources));
    for (const step of edited) results.drop(step);
    if (edited.length > 0)
      console.error(`The code has changed, so ${edited.length} of the steps must run again.`);
    running = [];
  };
  const watched = async <T>(next: readonly Step[], start: () => Promise<T>): Promise<T> => {
    if (code !== null && code.hashOf([]) !== new Code(ROOT).hashOf([]))
      throw new Error('Code that all steps share has changed during the run');
    running = next;
    return start().finally(dropEdited);
  };
  // Print the totals in an exit handler, so that they also appear after Ctrl-C.
  process.prependOnceListener('exit', (status) => {
    dropEdited();
    if (isRelease)
      console.log(`\nResults in ${path.relative(ROOT, results.file)}\n\n${results.table(counted())}`);
    const { passed, failed, skipped } = results.total(counted());
    const hasOtherFailure = status !== 0 && failed + skipped === 0;
    // Other programs parse this summary, so it must be the last line of the output.
    print(`${passed} passed, ${hasOtherFailure ? 1 : failed} failed, ${skipped} skipped`);
  });

  let hasJestPassed = true;
  for (const isFirst of [true, false]) {
    const isDue = (step: Step): boolean => (isRelease && runsFirst(step)) === isFirst;
    const due = possible.filter(isDue);
    if (due.length > 0 && !(await watched(due, () => runJest(due, options, results)))) hasJestPassed = false;
    for (const command of results.open(commands).filter(isDue))
      await watched([command], () => runCommand(command, results));
  }
  for (const lack of new Set(open.flatMap((run) => whatLacks(run) ?? []))) {
    const files = open.filter((run) => whatLacks(run) === lack).map(({ file }) => `  ${file}`);
    print(['\nSkipped:', ...files, lack].join('\n'));
  }
  return hasJestPassed && results.open(counted()).length === 0;
}

async function main(): Promise<void> {
  const options = await readOptions(process.argv.slice(2));
  if (options.help || options.slices) {
    console.log(options.help ? HELP : JSON.stringify(SLICES));
    return;
  }
  const hasNoTotals = isWatching(options) || RUNS_NO_TESTS.some((name) => options.jest[name]);
  const hasPassed = hasNoTotals
    ? await runJest(selectRuns(options), options, new Results(temporaryResults))
    : await runAndCount(options);
  process.exitCode = hasPassed ? 0 : 1;
}

process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
});
