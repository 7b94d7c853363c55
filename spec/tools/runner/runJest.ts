import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { REPORT_MARK } from '../../support/report';
import { CommandRun, type Exit } from './CommandRun';
import { failuresIn, jestCounts, readJestResults, type JestResults } from './jestResults';
import type { Outcome } from './outcome';

/** For one process. It only stops hangs, since other processes may keep the machine busy. */
export const PROCESS_LIMIT_MS = 1_800_000;

const ROOT = path.resolve(__dirname, '../../..');
const POLL_MS = 50;
/** How many lines are shown of a process that ended without results. */
const OUTPUT_LINES = 60;

export interface JestOptions {
  /** The time limit of the whole process. */
  readonly overallMs: number;
  /** The time limit from the results, which jest writes after the last test, to the end of the process. */
  readonly endMs: number;
  /** jest's configuration file. */
  readonly config: string;
  /** Added to the environment of this process. */
  readonly env: Readonly<Record<string, string>>;
}

const DEFAULTS: JestOptions = {
  overallMs: PROCESS_LIMIT_MS,
  endMs: 30_000,
  env: {},
  config: path.join(ROOT, 'jest.config.js'),
};

/** A project of the configuration, or files: paths below spec/ or absolute ones. */
export type Selection = { readonly project: string } | { readonly files: readonly string[] };

/**
 * Runs jest in one process, which must end without help. Whatever is left open after the last test (a socket,
 * a timer, a child process) would also keep an application alive, so it counts as a failure. That is why jest
 * runs without --forceExit.
 */
export async function runJest(
  name: string,
  selection: Selection,
  options: Partial<JestOptions> = {},
): Promise<Outcome> {
  const { overallMs, endMs, config, env } = { ...DEFAULTS, ...options };
  const startedAt = performance.now();
  const folder = await mkdtemp(path.join(tmpdir(), 'jest-run-'));
  try {
    const resultsFile = path.join(folder, 'results.json');
    const run = new CommandRun(process.execPath, jestArguments(selection, config, resultsFile), env);
    const faults: string[] = [];
    const exit = await untilEnd(run, resultsFile, { overallMs, endMs }, faults);
    const results = readJestResults(resultsFile);
    return { ...judge(name, results, exit, run.output, faults), durationMs: performance.now() - startedAt };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function jestArguments(selection: Selection, config: string, resultsFile: string): string[] {
  const selected =
    'project' in selection
      ? ['--selectProjects', selection.project]
      : ['--runTestsByPath', ...selection.files.map((file) => path.resolve(ROOT, 'spec', file))];
  return [
    ...[require.resolve('jest/bin/jest'), '--config', config, '--runInBand', '--ci', '--colors=false'],
    ...['--json', `--outputFile=${resultsFile}`, ...selected],
  ];
}

/** Jest writes its results when all tests and hooks have finished, and then waits for the process to end. */
async function untilEnd(
  run: CommandRun,
  resultsFile: string,
  { overallMs, endMs }: Pick<JestOptions, 'overallMs' | 'endMs'>,
  faults: string[],
): Promise<Exit> {
  let callOff = run.killAfter(overallMs, () => faults.push(tooLong(overallMs)));
  while (!run.hasEnded) {
    if (readJestResults(resultsFile) !== null) {
      callOff();
      callOff = run.killAfter(endMs, () => faults.push(keptAlive(endMs)));
      break;
    }
    await Promise.race([delay(POLL_MS), run.exited]);
  }
  const exit = await run.exited;
  callOff();
  return exit;
}

function tooLong(overallMs: number): string {
  return `the process did not end within ${overallMs / 1000} s and was killed`;
}

function keptAlive(endMs: number): string {
  return (
    `the process was still there ${endMs / 1000} s after its last test and was killed. Usually something is left ` +
    'open: a connector without shutdown(), a ZooKeeper client, a cluster or a JVM member without stop(), a socket, ' +
    'a server or an interval. "npx jest --detectOpenHandles" with the file may name it.'
  );
}

function reportsIn(output: string): string[] {
  return output
    .split('\n')
    .filter((line) => line.startsWith(REPORT_MARK))
    .map((line) => line.slice(REPORT_MARK.length).trimEnd());
}

function judge(
  name: string,
  results: JestResults | null,
  exit: Exit,
  output: string,
  faults: readonly string[],
): Omit<Outcome, 'durationMs'> {
  const counts = results === null ? { passed: 0, failed: 0, skipped: 0 } : jestCounts(results);
  const failures = results === null ? [] : failuresIn(results);
  const all = [...faults];
  if (results === null) {
    const tail = output.trimEnd().split('\n').slice(-OUTPUT_LINES).join('\n');
    all.push(`jest ended with ${exit.text} and left no results:\n${tail}`);
  } else if (counts.passed + counts.failed + counts.skipped === 0) {
    all.push('the file contains no tests');
  } else if (counts.failed === 0 && all.length === 0 && exit.code !== 0) {
    all.push(`jest ended with ${exit.text} although no test failed:\n${output.slice(-4000)}`);
  }
  // A failed process counts as a failure even if all its tests passed.
  if (counts.failed === 0 && all.length > 0) counts.failed = 1;
  return { name, counts, faults: all, failures, reports: reportsIn(output) };
}
