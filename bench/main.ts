import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { adminReport, measureAdmin } from './admin';
import { buildClients, javaClasspath } from './build';
import { scaled, TOPIC_KIND } from './cells';
import { canRead, clientNamed, WORK_CLIENT_NAMES, type Client } from './clientTable';
import { deploysReport } from './deploys/markdown';
import { measureDeploys } from './deploys/measureDeploys';
import { isRed } from './figures';
import { frameOf, RESULTS, type Frame } from './frame';
import { jobsReport } from './jobs/markdown';
import { measureJobs } from './jobs/measureJobs';
import { failsRun, verdictOf, type Check } from './limits';
import { loadChecksOf } from './load/checks';
import { loadReport } from './load/markdown';
import { measureConnections } from './load/measureConnections';
import { measureFetches } from './load/measureFetches';
import { KAFKA, loadPlanOf } from './load/plan';
import { measureCell } from './measureCell';
import { measureMetrics, metricsReport } from './metrics';
import { deliveryChecksOf } from './migration/checks';
import { migrationReport } from './migration/markdown';
import { measureMigrations } from './migration/measureMigrations';
import { DEFAULT_ROUNDS as MIGRATION_ROUNDS } from './migration/plan';
import { measureMonitor, monitorReport } from './monitor';
import { CHART_FILE, chartSvg } from './nodePeers/chart';
import { peersReport } from './nodePeers/markdown';
import { measurePeers } from './nodePeers/measurePeers';
import { HELP, partOf, readOptions, UsageError, type BenchOptions, type Part } from './options';
import { gateReport } from './page';
import { pairedReport } from './paired/markdown';
import { measurePairs } from './paired/measurePairs';
import { buildGoClient, installPeers, peerVersions } from './peers';
import { profile } from './profile';
import { rebalanceReport } from './rebalance/markdown';
import { measureAssignor } from './rebalance/measureAssignor';
import { measureGroups } from './rebalance/measureGroups';
import { rebalancePlanOf } from './rebalance/plan';
import { hasRedRun, type CellResult, type Report } from './results';
import { forEachCluster, withCluster } from './surroundings';
import { compare } from './targets/compare';
import { targetsReport } from './targets/markdown';
import { DEFAULT_ROUNDS as TARGET_ROUNDS } from './targets/plan';
import { threadChecksOf } from './threads/checks';
import { threadsReport } from './threads/markdown';
import { CLUSTER_KIND, SCALA_KAFKA, WORK_CELLS } from './threads/plan';
import { MIN_ROUNDS, throughputChecksOf } from './throughput/checks';
import { throughputReport } from './throughput/markdown';
import { clientsIn, roundsIn, withMaxRounds } from './throughput/plan';

const log = (line: string): void => void process.stderr.write(`${line}\n`);

/**
 * Maps each benchmark to the function that runs it. Each function prints a report, and resolves to true if the
 * benchmark passed.
 */
const MEASURE: Readonly<Record<Part, (options: BenchOptions, frame: Frame) => Promise<boolean>>> = {
  throughput: measureThroughput,
  workloads: measureThroughput,
  brokers: measureThroughput,
  threads: measureThreads,
  targets: measureTargets,
  load: measureLoad,
  rebalance: measureRebalances,
  migration: measureMigration,
  regression: reporting((options) => measurePairs(options, log), pairedReport),
  deploys: reporting(() => measureDeploys(log), deploysReport),
  metrics: reporting(measureMetrics, metricsReport),
  admin: reporting(measureAdmin, adminReport),
  monitor: reporting(measureMonitor, monitorReport),
  jobs: reporting((options) => measureJobs(options, log), jobsReport),
  peers: comparePeers,
};

function reporting<T extends object>(
  measure: (options: BenchOptions) => Promise<T>,
  reportOf: (figures: T) => Report,
): (typeof MEASURE)[Part] {
  return async (options, frame) => {
    const results = await frame.keep(await measure(options));
    const report = reportOf(results);
    await frame.publish(results, report);
    return passes(report.checks);
  };
}

async function measureThroughput(options: BenchOptions, frame: Frame): Promise<boolean> {
  const planned = options.cells.filter((cell) => clientsIn(cell, options).length > 0);
  if (planned.length === 0)
    throw new UsageError('These options leave no cell that one of the clients can read');
  if (options.clients?.includes('franz-go') ?? options.isCompared) await buildGoClient();
  const cells: CellResult[] = [];
  const rounds = Math.max(...planned.map((cell) => roundsIn(cell, options)));
  const measured = { peers: peerVersions(), rounds, cells };
  const publish = async (isFinal: boolean): Promise<void> => {
    const results = await frame.keep(measured);
    const report = options.isCompared
      ? throughputReport(results)
      : gateReport(throughputChecksOf(cells), cells);
    await frame.publish(results, report, isFinal);
  };
  await forEachCluster(planned, log, async (surroundings, here) => {
    for (const cell of here) {
      log(cell.name);
      const clients = clientsIn(cell, options).map((client) => withMaxRounds(client, options.rounds));
      cells.push(await measureCell(surroundings, cell, clients, roundsIn(cell, options)));
      // Publish after each cell, so that an interrupted run keeps its results. A write error does not end the run.
      await publish(false).catch((error: unknown) => log(String(error)));
    }
  });
  await publish(true);
  return passes(throughputChecksOf(cells)) && !cells.some(hasRedRun);
}

async function comparePeers(options: BenchOptions, frame: Frame): Promise<boolean> {
  const results = await frame.keep(await measurePeers(options, log));
  await frame.publish(results, peersReport(results));
  if (options.isSaved) await writeFile(path.join(RESULTS, CHART_FILE), chartSvg(results));
  return ![...results.sweeps, ...results.cells].some(hasRedRun);
}

async function measureThreads(options: BenchOptions, frame: Frame): Promise<boolean> {
  const rounds = options.rounds ?? MIN_ROUNDS;
  const clients = WORK_CLIENT_NAMES.map(clientNamed).filter(
    ({ program }) => options.isCompared || program !== 'scala',
  );
  const scalaClasspath = await javaClasspath(SCALA_KAFKA);
  const cells: CellResult[] = [];
  await withCluster(CLUSTER_KIND, log, async (surroundings) => {
    for (const whole of WORK_CELLS) {
      const cell = scaled(whole, options.percent);
      log(cell.name);
      cells.push(
        await measureCell({ ...surroundings, javaClasspath: scalaClasspath }, cell, clients, rounds),
      );
    }
  });
  const results = await frame.keep({ rounds, cells });
  const report = options.isCompared ? threadsReport(results) : gateReport(threadChecksOf(results), cells);
  await frame.publish(results, report);
  return passes(report.checks) && !cells.some(hasRedRun);
}

async function measureTargets(options: BenchOptions, frame: Frame): Promise<boolean> {
  const rounds = options.rounds ?? TARGET_ROUNDS;
  const comparisons = await withCluster(TOPIC_KIND, log, (surroundings) =>
    compare(surroundings, rounds, options.percent),
  );
  const results = await frame.keep({ rounds, ...comparisons });
  const report = targetsReport(results);
  await frame.publish(results, report);
  return passes(report.checks);
}

async function measureLoad(options: BenchOptions, frame: Frame): Promise<boolean> {
  const plan = loadPlanOf(options.isQuick, options.isCompared);
  const surroundings = { plan, javaClasspath: await javaClasspath(KAFKA), log };
  const figures = {
    windowMs: plan.windowMs,
    connections: await measureConnections(surroundings),
    fetches: await measureFetches(surroundings),
  };
  const results = await frame.keep({ rounds: plan.rounds, ...figures });
  const report = options.isCompared ? loadReport(results) : gateReport(loadChecksOf(results), []);
  await frame.publish(results, report);
  return passes(report.checks);
}

async function measureRebalances(options: BenchOptions, frame: Frame): Promise<boolean> {
  const plan = rebalancePlanOf(options.isQuick, options.rounds);
  const assignor = await measureAssignor();
  const groups = await measureGroups(plan, log);
  const results = await frame.keep({ plan, groups, assignor });
  const report = rebalanceReport(results);
  await frame.publish(results, report);
  // A quick run uses smaller groups, so it ignores the pass/fail limits, which are set for full-size groups.
  return (options.isQuick || passes(report.checks)) && !Object.values(groups).some(isRed);
}

async function measureMigration(options: BenchOptions, frame: Frame): Promise<boolean> {
  const rounds = options.rounds ?? MIGRATION_ROUNDS;
  const kind = { ...TOPIC_KIND, hasInitialDelay: true };
  const groups = await withCluster(kind, log, (surroundings) => measureMigrations(surroundings, rounds));
  const results = await frame.keep({ rounds, groups });
  const report = migrationReport(results);
  await frame.publish(results, report);
  // A quick run only checks for lost and repeated messages. It skips the time limits, so that it passes on a busy
  // machine.
  return passes(options.isQuick ? deliveryChecksOf(groups) : report.checks);
}

/** Returns whether all checks pass, and logs those that fail. */
function passes(checks: readonly Check[]): boolean {
  const failed = checks.filter(failsRun);
  for (const check of failed) {
    const { title, value, digits, target } = check;
    log(`FAILED, ${verdictOf(check)}: ${title} (measured ${value.toFixed(digits)}, limit ${target.limit})`);
  }
  return failed.length === 0;
}

async function profileOne(options: BenchOptions, client: Client): Promise<number> {
  const cell = options.cells.find((one) => canRead(client, one));
  if (cell === undefined) throw new UsageError(`--profile: ${client.name} can read none of the chosen cells`);
  if (client.program === 'java' || client.program === 'go')
    throw new UsageError('--profile: only clients that run in Node can be profiled');
  await withCluster(cell, log, async (surroundings) => {
    log(cell.name);
    process.stdout.write(`${await profile(surroundings, cell, client)}\n`);
  });
  return 0;
}

/**
 * Whether the run may need the packages in bench/package.json, such as other Kafka clients. They are large, so they are
 * only installed when needed.
 */
function needsPeers({ parts, clients, isCompared, profile: profiled }: BenchOptions): boolean {
  const named = profiled === null ? clients : [profiled];
  if (named === null) return isCompared || parts.includes('targets') || parts.includes('jobs');
  return named
    .map(clientNamed)
    .some(({ program, isOnNode24 }) => program !== 'connector' || isOnNode24 === true);
}

async function runPart(part: Part, options: BenchOptions): Promise<boolean> {
  const cells = options.cells.filter((cell) => partOf(cell) === part);
  const frame = await frameOf(part, options);
  try {
    return await MEASURE[part]({ ...options, cells }, frame);
  } catch (error) {
    // A failure to write the report must not hide the original error.
    await frame.publishError(error).catch((writeError: unknown) => log(String(writeError)));
    throw error;
  }
}

async function main(): Promise<number> {
  // Call process.exit on a signal, so that the 'exit' handlers run and kill any client process that is still running.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
  try {
    const options = readOptions(process.argv.slice(2));
    if (options === 'help') {
      process.stdout.write(HELP);
      return 0;
    }
    if (needsPeers(options)) await installPeers();
    if (!options.isBuilt) await buildClients();
    if (options.profile !== null) return await profileOne(options, clientNamed(options.profile));
    let exitCode = 0;
    for (const part of options.parts) if (!(await runPart(part, options))) exitCode = 1;
    return exitCode;
  } catch (error) {
    if (error instanceof UsageError) {
      process.stderr.write(`${error.message}\n\n${HELP}`);
      return 2;
    }
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    return 1;
  }
}

void main().then((code) => {
  process.exitCode = code;
});
