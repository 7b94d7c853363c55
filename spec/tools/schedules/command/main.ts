import path from 'node:path';

import { errorText } from '../../../../lib/common/errorText';
import { whatJavaLacks } from '../../../support/cluster/javaTools';
import { scheduleOf } from '../plan/scheduleOf';
import type { Result } from '../play/serveSeeds';
import { HELP, readOptions, type Options } from './readOptions';
import { hasFailed, runSeeds, type Run } from './runSeeds';

const PROGRESS_MS = 15_000;

function describe(result: Result, { cluster, defect, commit }: Run): string {
  const { seed, error, violations, deliveries, traceFile } = result;
  const { kafka, group } = scheduleOf(seed, cluster);
  const kind = `${group.membership === 'none' ? 'no' : group.membership} group${group.hasConsumerProtocol === true ? ' with group.protocol=consumer' : ''}`;
  const options = `--seed ${seed}${cluster === 'real' ? ' --real' : ''}${defect ? ` --defect "${defect.name}"` : ''}${commit === undefined ? '' : ` --commit ${commit}`}`;
  return [
    `seed ${seed} ${hasFailed(result) ? 'FAILED' : 'passed'} (${kind}, offsets: ${group.store}, reset: ${group.reset}, commits: ${group.commits}, Kafka ${kafka})`,
    ...(error === null ? [] : [`could not be played: ${error}`]),
    ...(error === null && deliveries === 0 ? ['no message was delivered'] : []),
    ...violations.map(({ rule, atMs, text }) => `breaks "${rule}" at ${Math.floor(atMs)} ms: ${text}`),
    ...(traceFile === null ? [] : [`trace: ${path.relative(process.cwd(), traceFile)}`]),
    ...(hasFailed(result) ? [`repeat: npm run schedules -- ${options}`] : []),
  ].join('\n  ');
}

function addCounts(totals: Map<string, number>, counts: Readonly<Record<string, number>>): void {
  for (const [name, times] of Object.entries(counts)) totals.set(name, (totals.get(name) ?? 0) + times);
}

function printCounts(totals: ReadonlyMap<string, number>): void {
  for (const [name, times] of totals) console.log(`${String(times).padStart(8)}  ${name}`);
}

async function play(run: Options): Promise<number> {
  const { seeds } = run;
  const totals = { played: 0, failed: 0, punctual: 0, deliveries: 0 };
  const situations = new Map<string, number>();
  const exceptions = new Map<string, number>();
  const progress = (): string =>
    `${totals.played} of ${seeds.length} seeds played, ${totals.failed} failed (${Math.round(process.uptime())} s)`;
  const range = `${seeds.length} seeds from ${seeds[0]} to ${seeds.at(-1)}`;
  console.log(`Playing ${seeds.length === 1 ? `seed ${seeds[0]}` : range} on ${run.cluster} servers`);
  setInterval(() => console.log(`... ${progress()}`), PROGRESS_MS).unref();
  // Print the totals on exit, so that they also appear after Ctrl-C.
  process.on('exit', () => {
    if (run.printsSituations) {
      printCounts(situations);
      console.log('Violations that each exception has excused (see spec/tools/schedules/check/exceptions):');
      printCounts(exceptions);
    }
    console.log(
      `${progress()}; deliveries: ${totals.deliveries}; settled within two session timeouts: ${totals.punctual}`,
    );
  });
  await runSeeds({
    ...run,
    onResult(result) {
      totals.played += 1;
      totals.failed += Number(hasFailed(result));
      totals.punctual += Number(result.isPunctual);
      totals.deliveries += result.deliveries;
      addCounts(situations, result.situations);
      addCounts(exceptions, result.exceptions);
      if (hasFailed(result) || result.traceFile !== null) console.log(describe(result, run));
      return 'continue';
    },
  });
  return totals.failed === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  let run: Options | 'help';
  try {
    run = readOptions(process.argv.slice(2));
  } catch (error) {
    console.error(`${errorText(error)}\nOptions follow "--". To list them: npm run schedules -- --help`);
    return 2;
  }
  if (run === 'help') {
    console.log(HELP);
    return 0;
  }
  const lack = run.cluster === 'real' ? whatJavaLacks(process.env) : null;
  if (lack === null) return play(run);
  console.error(lack);
  return 2;
}

// Exit normally on these signals, so that the exit listeners run. The workers end with this process.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
void main().then((code) => (process.exitCode = code));
