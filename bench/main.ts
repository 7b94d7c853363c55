import { writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

import { buildClients, javaClasspath, ROOT } from './build';
import { KAFKAS, LATENCIES, TOPIC_KIND } from './cells';
import { canRead, clientNamed, type Client } from './clientTable';
import { isRed } from './figures';
import { loadMarkdown } from './load/markdown';
import { measureConnections } from './load/measureConnections';
import { measureFetches } from './load/measureFetches';
import { KAFKA, loadPlanOf } from './load/plan';
import { loadVerdictsOf } from './load/verdicts';
import { currentCommit, machineFacts } from './machine';
import { measureCell } from './measureCell';
import { migrationMarkdown } from './migration/markdown';
import { measureMigrations } from './migration/measureMigrations';
import { DEFAULT_ROUNDS as MIGRATION_ROUNDS } from './migration/plan';
import { deliveryVerdictsOf, migrationVerdictsOf } from './migration/verdicts';
import { HELP, readOptions, UsageError, type BenchOptions, type Part } from './options';
import { buildGoClient, installPeers, peerVersions } from './peers';
import { profile } from './profile';
import { rebalanceMarkdown } from './rebalance/markdown';
import { measureAssignor } from './rebalance/measureAssignor';
import { measureGroups } from './rebalance/measureGroups';
import { rebalancePlanOf } from './rebalance/plan';
import { rebalanceVerdictsOf } from './rebalance/verdicts';
import type { BenchResults, CellResult, RunFacts } from './results';
import { withCluster } from './surroundings';
import { compare } from './targets/compare';
import { targetsMarkdown } from './targets/markdown';
import { DEFAULT_ROUNDS as TARGET_ROUNDS } from './targets/plan';
import { verdictsOf, type Verdict } from './targets/verdicts';
import { CHART_FILE, chartSvg, hasChart } from './throughput/chart';
import { throughputMarkdown } from './throughput/markdown';
import { entriesOf } from './throughput/plan';
import { MIN_ROUNDS, throughputVerdictsOf } from './throughput/verdicts';

const RESULTS = path.join(__dirname, 'results');

const log = (line: string): void => void process.stderr.write(`${line}\n`);

/** Each part prints its page, and resolves with whether it has passed. */
const MEASURE: Readonly<Record<Part, (options: BenchOptions) => Promise<boolean>>> = {
  throughput: measureThroughput,
  targets: measureTargets,
  load: measureLoad,
  rebalance: measureRebalances,
  migration: measureMigration,
};

/** Returns a function that describes the run from now until it is called. */
async function beginRun(rounds: number): Promise<() => Promise<RunFacts>> {
  const [startedMs, loadBefore] = [performance.now(), os.loadavg()];
  const commit = await currentCommit(ROOT);
  return async () => ({
    date: new Date().toISOString().slice(0, 10),
    commit,
    command: commandText(process.argv.slice(2)),
    rounds,
    tookMinutes: (performance.now() - startedMs) / 60_000,
    machine: await machineFacts(loadBefore),
  });
}

function commandText(args: readonly string[]): string {
  return ['npm run bench', ...(args.length > 0 ? ['--', ...args] : [])].join(' ');
}

async function measureThroughput(options: BenchOptions): Promise<boolean> {
  const planned = options.cells.filter((cell) => entriesOf(cell, options).length > 0);
  if (planned.length === 0)
    throw new UsageError('These options leave no cell that one of the clients can read');
  if (options.clients?.includes('franz-go') ?? true) await buildGoClient();
  const facts = await beginRun(options.rounds ?? MIN_ROUNDS);
  const cells: CellResult[] = [];
  const measured = { peers: peerVersions(), cells };
  for (const kafka of KAFKAS) {
    for (const latencyMs of LATENCIES) {
      const here = planned.filter((cell) => cell.kafka === kafka && cell.latencyMs === latencyMs);
      if (here.length === 0) continue;
      await withCluster({ kafka, latencyMs }, log, async (surroundings) => {
        for (const cell of here) {
          log(cell.name);
          cells.push(await measureCell(surroundings, cell, entriesOf(cell, options)));
          // A full run takes long. Save after each cell, so that an interrupted run keeps its results.
          if (options.isSaved) await saveThroughput({ ...(await facts()), ...measured });
        }
      });
    }
  }
  process.stdout.write(throughputMarkdown({ ...(await facts()), ...measured }));
  if (cells.some((cell) => cell.clients.some(({ runs }) => runs.some(isRed)))) return false;
  return areMet(throughputVerdictsOf(cells));
}

async function saveThroughput(results: BenchResults): Promise<void> {
  await save('latest', throughputMarkdown(results), results);
  if (hasChart(results.cells)) await writeFile(path.join(RESULTS, CHART_FILE), chartSvg(results));
}

async function measureTargets(options: BenchOptions): Promise<boolean> {
  const rounds = options.rounds ?? TARGET_ROUNDS;
  const facts = await beginRun(rounds);
  const comparisons = await withCluster(TOPIC_KIND, log, (surroundings) =>
    compare(surroundings, rounds, options.percent),
  );
  const results = { ...(await facts()), ...comparisons };
  const page = targetsMarkdown(results);
  process.stdout.write(page);
  if (options.isSaved) await save('targets', page, results);
  return areMet(verdictsOf(results));
}

async function measureLoad(options: BenchOptions): Promise<boolean> {
  const plan = loadPlanOf(options.isQuick);
  const facts = await beginRun(plan.rounds);
  const surroundings = { plan, javaClasspath: await javaClasspath(KAFKA), log };
  const figures = {
    windowMs: plan.windowMs,
    connections: await measureConnections(surroundings),
    fetches: await measureFetches(surroundings),
  };
  const results = { ...(await facts()), ...figures };
  const page = loadMarkdown(results);
  process.stdout.write(page);
  if (options.isSaved) await save('load', page, results);
  return areMet(loadVerdictsOf(results));
}

async function measureRebalances(options: BenchOptions): Promise<boolean> {
  const plan = rebalancePlanOf(options.isQuick, options.rounds);
  const facts = await beginRun(plan.rounds);
  const assignor = await measureAssignor();
  const groups = await measureGroups(plan, log);
  const results = { ...(await facts()), plan, groups, assignor };
  const page = rebalanceMarkdown(results);
  process.stdout.write(page);
  if (options.isSaved) await save('rebalance', page, results);
  // The targets are for groups of the full size.
  return options.isQuick ? !Object.values(groups).some(isRed) : areMet(rebalanceVerdictsOf(results));
}

async function measureMigration(options: BenchOptions): Promise<boolean> {
  const rounds = options.rounds ?? MIGRATION_ROUNDS;
  const facts = await beginRun(rounds);
  const kind = { ...TOPIC_KIND, hasInitialDelay: true };
  const groups = await withCluster(kind, log, (surroundings) => measureMigrations(surroundings, rounds));
  const results = { ...(await facts()), groups };
  const page = migrationMarkdown(results);
  process.stdout.write(page);
  if (options.isSaved) await save('migration', page, results);
  // A quick run must also pass on a busy machine.
  return areMet(options.isQuick ? deliveryVerdictsOf(groups) : migrationVerdictsOf(groups));
}

/** Logs those that are not. */
function areMet(verdicts: readonly Verdict[]): boolean {
  const missed = verdicts.filter(({ isMet }) => isMet === false);
  for (const { target, measured } of missed) log(`MISSED: ${target} (${measured})`);
  return missed.length === 0;
}

/** The single runs go to build/, which git ignores. */
async function save(name: string, page: string, results: RunFacts): Promise<void> {
  await writeFile(path.join(__dirname, 'build', `${name}.json`), `${JSON.stringify(results, null, 1)}\n`);
  await writeFile(path.join(RESULTS, `${name}.md`), page);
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

async function main(): Promise<number> {
  // Exit explicitly, so that the exit handler also ends the running client.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
  try {
    const options = readOptions(process.argv.slice(2));
    if (options === 'help') {
      process.stdout.write(HELP);
      return 0;
    }
    await installPeers();
    if (!options.isBuilt) await buildClients();
    if (options.profile !== null) return await profileOne(options, clientNamed(options.profile));
    let exitCode = 0;
    for (const part of options.parts) if (!(await MEASURE[part](options))) exitCode = 1;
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
