/**
 * Measures the run time and memory of `zkconsumer` on real servers with 10,000 partitions in 500 groups. Needs a JDK
 * and Maven.
 */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { inParallel } from '../lib/common/inParallel';
import { RealCluster } from '../spec/support/cluster/RealCluster';
import { GroupOffsets } from '../spec/support/GroupOffsets';
import { Producer } from '../spec/support/produce/Producer';
import { rowsOf } from '../spec/support/zkconsumer';
import { BUILD } from './build';
import { medianOf, spreadOf } from './figures';
import type { Check } from './limits';
import { rangeText, spreadText } from './markdown';
import type { BenchOptions } from './options';
import { alternateTimes } from './paired/alternate';
import { buildCommit } from './paired/buildCommit';
import { timeCheckOf } from './paired/checks';
import { SIDES, type Side, type Sides } from './paired/results';
import type { Report } from './results';
import { bootstrapServersOf } from './surroundings';

const KAFKA = '3.9.1';
const GROUPS = 500;
const PARTITIONS = 20;
const MESSAGES = 20;
const COMMITTED = 5;
const PRINT_MEMORY =
  'data:text/javascript,process.on("exit",()=>console.error(String(process.resourceUsage().maxRSS)))';

const COMMANDS = [
  { name: 'groups', args: [], rows: GROUPS, lag: (MESSAGES - COMMITTED) * PARTITIONS },
  { name: 'describe', args: ['--group', 'group-7'], rows: PARTITIONS, lag: MESSAGES - COMMITTED },
] as const;

const MEMORY_TARGETS = {
  groups: { bound: 'at most', limit: 190 },
  describe: { bound: 'at most', limit: 150 },
} as const;

interface CommandFigures {
  readonly name: (typeof COMMANDS)[number]['name'];
  /** Where the groups have their offsets. */
  readonly store: 'ZooKeeper' | 'Kafka' | 'both';
  readonly ms: Sides<number>;
  /**
   * The command's peak resident memory in MB over all rounds, for the working tree's build (not the baseline commit's).
   */
  readonly mb: number;
}

interface AdminFigures {
  readonly against: string;
  readonly commands: readonly CommandFigures[];
}

/** Calls `work` for each partition of each group. Group n reads topic n. */
async function forEachPartition(
  work: (group: string, topic: string, partition: number) => Promise<unknown>,
): Promise<void> {
  for (let n = 0; n < GROUPS; n += 1)
    await inParallel(Array(PARTITIONS).keys(), (partition) => work(`group-${n}`, `topic-${n}`, partition));
}

async function load(cluster: RealCluster): Promise<void> {
  for (let n = 0; n < GROUPS; n += 1) await cluster.createTopic(`topic-${n}`, { partitions: PARTITIONS });
  const producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const batch = Array.from({ length: MESSAGES }, () => ({ value: Buffer.alloc(100), timestamp: Date.now() }));
  await forEachPartition((_, topic, partition) => producer.send(topic, partition, batch));
  producer.close();
}

async function runCommand(
  build: string,
  { name, args, rows, lag }: (typeof COMMANDS)[number],
  address: readonly string[],
): Promise<{ ms: number; mb: number }> {
  const command = ['--import', PRINT_MEMORY, path.join(build, 'lib/cli/main.js'), name, ...args, ...address];
  const startedMs = performance.now();
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { timeout: 240_000 });
  const ms = Math.round(performance.now() - startedMs);
  const right = rowsOf(stdout).filter((row) => row['LAG'] === String(lag) && Number(row['LAG-SECONDS']) > 0);
  if (right.length !== rows) throw new Error(`${name} printed ${right.length} correct rows of ${rows}`);
  return { ms, mb: Math.ceil((Number(stderr.trim().split('\n').at(-1)) * 1024) / 1e6) };
}

export async function measureAdmin({ against, rounds }: BenchOptions): Promise<AdminFigures> {
  const { commit, build } = await buildCommit(against);
  const builds: Record<Side, string> = { before: build, now: BUILD };
  const commands: CommandFigures[] = [];
  const measure = async (store: CommandFigures['store'], address: readonly string[]): Promise<void> => {
    for (const command of COMMANDS) {
      // Warm up ZooKeeper and the broker, because cold servers would slow down the build that is measured first.
      for (const side of SIDES) await runCommand(builds[side], command, address);
      let mb = 0;
      const ms = await alternateTimes(rounds, async (side) => {
        const run = await runCommand(builds[side], command, address);
        if (side === 'now') mb = Math.max(mb, run.mb);
        return run.ms;
      });
      commands.push({ name: command.name, store, ms, mb });
    }
  };
  await using cluster = await RealCluster.start({ kafka: KAFKA, jvmFlags: ['-Xmx2g', '-Xms1g'] });
  await load(cluster);
  await using zookeeper = await cluster.zookeeper();
  await forEachPartition(async (group, topic, partition) => {
    await zookeeper.mkdirp(`/consumers/${group}/offsets/${topic}`);
    await zookeeper.create(`/consumers/${group}/offsets/${topic}/${partition}`, String(COMMITTED));
  });
  const withZookeeper = ['--zookeeper', cluster.zookeeperConnect];
  await measure('ZooKeeper', withZookeeper);
  await forEachPartition((group, topic, partition) =>
    new GroupOffsets(cluster.brokers, group).store(topic, partition, COMMITTED),
  );
  await measure('Kafka', ['-b', bootstrapServersOf(cluster)]);
  await measure('both', withZookeeper);
  return { against: commit, commands };
}

export function adminReport({ against, commands }: AdminFigures): Report {
  const details = [
    `ZooKeeper and one broker of Kafka ${KAFKA} run on the same machine. Each of ${GROUPS} stopped groups has its own topic with ${PARTITIONS} partitions.`,
    `Each partition has one batch of ${MESSAGES} messages of 100 bytes and is behind, so the timestamps of all are fetched.`,
    "The figures are for the whole process, with Node's start: the median and range of the rounds, and the largest resident size.",
    '',
    '| Command | Offsets in | Time, ms | Memory, MB |',
    '| - | - | - | - |',
    ...commands.map(
      ({ name, store, ms, mb }) => `| \`${name}\` | ${store} | ${spreadText(spreadOf(ms.now))} | ${mb} |`,
    ),
  ];
  const cost = (name: CommandFigures['name']): string => {
    const own = commands.filter((one) => one.name === name);
    const seconds = own.map(({ ms }) => medianOf(ms.now) / 1_000);
    return `${rangeText(seconds, 1)} s and up to ${Math.max(...own.map(({ mb }) => mb))} MB`;
  };
  const summary = [
    `With ${GROUPS} groups of ${PARTITIONS} partitions each, \`zkconsumer groups\` takes ${cost('groups')} of memory. Describing one group takes ${cost('describe')}.`,
  ];
  return { summary, details, raw: [`"Before" is commit ${against}.`], checks: commands.flatMap(checksOf) };
}

function checksOf({ name, store, ms, mb }: CommandFigures): Check[] {
  const command = `\`${name}\`, offsets in ${store}`;
  return [
    timeCheckOf(command, ms),
    { title: `${command}: memory, MB`, target: MEMORY_TARGETS[name], value: mb, digits: 0 },
  ];
}
