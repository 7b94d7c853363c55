import { availableParallelism } from 'node:os';

import { CommandRun } from './CommandRun';
import { describeFailures } from './failures';
import { inLanes, type Task } from './inLanes';
import { describeLeftOut } from './leftOut';
import { countsLine, describeOutcome, sum, type Outcome } from './outcome';
import { plannedRuns, type PlannedRun } from './plannedRuns';
import { usesJava, whatLacks } from './requirements';
import { PROCESS_LIMIT_MS, runJest } from './runJest';
import { readArguments, UsageError, type RunnerArguments } from './runnerArguments';
import { projectOf } from './specFiles';

async function runCheck(): Promise<Outcome> {
  const startedAt = performance.now();
  const run = new CommandRun('npm', ['run', '--silent', 'check']);
  const faults: string[] = [];
  const callOff = run.killAfter(PROCESS_LIMIT_MS, () =>
    faults.push(`the checks did not finish within ${PROCESS_LIMIT_MS / 1000} s`),
  );
  const exit = await run.exited;
  callOff();
  if (exit.code !== 0) faults.push(`"npm run check" ended with ${exit.text}:\n${run.output.trimEnd()}`);
  const counts = { passed: 0, failed: faults.length > 0 ? 1 : 0, skipped: 0 };
  return {
    name: 'check',
    counts,
    faults,
    failures: [],
    reports: [],
    durationMs: performance.now() - startedAt,
  };
}

/** Returns the outcomes in the order in which the processes ended. */
async function runAll(runs: readonly PlannedRun[], withCheck: boolean): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const taskOf = (run: () => Promise<Outcome>): Task => {
    return async () => {
      const outcome = await run();
      outcomes.push(outcome);
      console.log(describeOutcome(outcome));
    };
  };
  const tasksOf = (some: readonly PlannedRun[]): Task[] =>
    some.map(({ name, selection, env }) => taskOf(() => runJest(name, selection, { env })));
  // The checks and the package specs all write dist/, so they are one task, which other lanes cannot split.
  const packing = runs.filter(({ name }) => projectOf(name) === 'package');
  const building: Task = async () => {
    if (withCheck) await taskOf(runCheck)();
    for (const task of tasksOf(packing)) await task();
  };
  const withoutJava = tasksOf(runs.filter((run) => !usesJava(run.needs) && !packing.includes(run)));
  const withJava = tasksOf(runs.filter(({ needs }) => usesJava(needs)));
  // Most specs wait for timeouts more than they compute, so two cores serve five lanes. The empty ones help the others.
  const lanes = [[building], withoutJava, withJava, [], []];
  await inLanes(availableParallelism() > 1 ? lanes : [lanes.flat()]);
  return outcomes;
}

/**
 * `npm test [PATTERN...] [-- --clusters embedded|real|both] [--full]` runs everything that must pass. Without
 * patterns these are the checks of the sources and of the package, the unit project in one jest process, and
 * each spec file of the other projects in its own process. With patterns it runs only the spec files whose
 * path, such as integration/zookeeperGroup/ownership.spec.ts, contains one of them. Integration specs run on embedded
 * clusters by default, on real ones, or on both. With `--full`, the interop specs run all combinations of
 * releases. With two or more cores, five processes run in parallel. Specs that cannot
 * run on this machine are left out and listed at the end; with CI=true they count as failed.
 */
async function main(args: RunnerArguments): Promise<number> {
  const { patterns } = args;
  const runs = await plannedRuns(args);
  const leftOut = runs.flatMap(({ name, needs }) => {
    const lack = whatLacks(needs);
    return lack === null ? [] : [{ name, lack }];
  });
  const outcomes = await runAll(
    runs.filter(({ needs }) => whatLacks(needs) === null),
    patterns.length === 0,
  );

  const total = sum(outcomes.map(({ counts }) => counts));
  if (total.passed + total.failed + total.skipped === 0) {
    if (runs.length === 0) console.log(`No tests were run: no spec file matches ${patterns.join(' or ')}`);
    total.failed = 1;
  }
  if (leftOut.length > 0) {
    console.log(describeLeftOut(leftOut));
    if (process.env['CI'] === 'true') total.failed += leftOut.length;
  }
  if (outcomes.some(({ counts }) => counts.failed + counts.skipped > 0))
    console.log(describeFailures(outcomes));
  console.log(`\n${countsLine(total)}`);
  return total.failed === 0 && total.skipped === 0 ? 0 : 1;
}

async function start(args: readonly string[]): Promise<number> {
  try {
    return await main(readArguments(args));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    console.error(error.message);
    return 2;
  }
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    process.exit(1);
  });
}
process.on('exit', () => {
  CommandRun.killAll();
});
void start(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
