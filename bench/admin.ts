/** Time and memory of `zkconsumer` with 10,000 partitions in 500 groups, on real servers. Needs a JDK and Maven. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { inParallel } from '../lib/common/inParallel';
import { RealCluster } from '../spec/support/cluster/RealCluster';
import { GroupOffsets } from '../spec/support/GroupOffsets';
import { Producer } from '../spec/support/produce/Producer';
import { rowsOf } from '../spec/support/zkconsumer';
import { spreadOf, type Spread } from './figures';
import type { Check } from './limits';
import { rangeText, spreadText } from './markdown';
import type { Report } from './results';

const KAFKA = '3.9.1';
const GROUPS = 500;
const PARTITIONS = 20;
const MESSAGES = 20;
const COMMITTED = 5;
const WARM_UPS = 2;
const RUNS = 7;
const MAIN = path.join(__dirname, 'build', 'lib', 'cli', 'main.js');
const PRINT_MEMORY =
  'data:text/javascript,process.on("exit",()=>console.error(String(process.resourceUsage().maxRSS)))';

const COMMANDS = [
  { name: 'groups', args: [], rows: GROUPS, lag: (MESSAGES - COMMITTED) * PARTITIONS },
  { name: 'describe', args: ['--group', 'group-7'], rows: PARTITIONS, lag: MESSAGES - COMMITTED },
] as const;

const DESCRIBE_MS = { bound: 'at most', goal: 1_000, limit: 1_700 } as const;
const TIME_TARGETS = {
  ZooKeeper: { groups: { bound: 'at most', goal: 3_000, limit: 6_700 }, describe: DESCRIBE_MS },
  Kafka: { groups: { bound: 'at most', goal: 3_000, limit: 5_200 }, describe: DESCRIBE_MS },
  both: { groups: { bound: 'at most', goal: 3_000, limit: 6_300 }, describe: DESCRIBE_MS },
} as const;
const MEMORY_TARGETS = {
  groups: { bound: 'under', goal: 150, limit: 190 },
  describe: { bound: 'under', goal: 150, limit: 150 },
} as const;

interface CommandFigures {
  readonly name: (typeof COMMANDS)[number]['name'];
  /** Where the groups have their offsets. */
  readonly store: keyof typeof TIME_TARGETS;
  readonly ms: Spread;
  readonly mb: number;
}

interface AdminFigures {
  readonly commands: readonly CommandFigures[];
}

/** Group n reads topic n. */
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

async function measure(
  store: CommandFigures['store'],
  address: readonly string[],
): Promise<CommandFigures[]> {
  const figures: CommandFigures[] = [];
  for (const { name, args, rows, lag } of COMMANDS) {
    const runs: { ms: number; mb: number }[] = [];
    for (let n = -WARM_UPS; n < RUNS; n += 1) {
      const startedMs = performance.now();
      const { stdout, stderr } = await promisify(execFile)(process.execPath, [
        '--import',
        PRINT_MEMORY,
        MAIN,
        name,
        ...args,
        ...address,
      ]);
      if (n >= 0)
        runs.push({
          ms: Math.round(performance.now() - startedMs),
          mb: (Number(stderr.trim().split('\n').at(-1)) * 1024) / 1e6,
        });
      const right = rowsOf(stdout).filter(
        (row) => row['LAG'] === String(lag) && Number(row['LAG-SECONDS']) > 0,
      );
      if (right.length !== rows) throw new Error(`${name} printed ${right.length} correct rows of ${rows}`);
    }
    const mb = Math.ceil(Math.max(...runs.map((run) => run.mb)));
    figures.push({ name, store, ms: spreadOf(runs.map(({ ms }) => ms)), mb });
  }
  return figures;
}

export async function measureAdmin(): Promise<AdminFigures> {
  await using cluster = await RealCluster.start({ kafka: KAFKA, jvmFlags: ['-Xmx2g', '-Xms1g'] });
  await load(cluster);
  await using zookeeper = await cluster.zookeeper();
  await forEachPartition(async (group, topic, partition) => {
    await zookeeper.mkdirp(`/consumers/${group}/offsets/${topic}`);
    await zookeeper.create(`/consumers/${group}/offsets/${topic}/${partition}`, String(COMMITTED));
  });
  const withZookeeper = ['--zookeeper', cluster.zookeeperConnect];
  const commands = await measure('ZooKeeper', withZookeeper);
  await forEachPartition((group, topic, partition) =>
    new GroupOffsets(cluster.brokers, group).store(topic, partition, COMMITTED),
  );
  commands.push(
    ...(await measure('Kafka', ['-b', cluster.brokers.map(({ host, port }) => `${host}:${port}`).join()])),
  );
  commands.push(...(await measure('both', withZookeeper)));
  return { commands };
}

export function adminReport({ commands }: AdminFigures): Report {
  const details = [
    `ZooKeeper and one broker of Kafka ${KAFKA} run on the same machine. Each of ${GROUPS} stopped groups has its own topic with ${PARTITIONS} partitions.`,
    `Each partition has one batch of ${MESSAGES} messages of 100 bytes and is behind, so the timestamps of all are fetched.`,
    `The figures are for the whole process, with Node's start: the median and range of ${RUNS} runs, and the largest resident size.`,
    '',
    '| Command | Offsets in | Time, ms | Memory, MB |',
    '| - | - | - | - |',
    ...commands.map(({ name, store, ms, mb }) => `| \`${name}\` | ${store} | ${spreadText(ms)} | ${mb} |`),
  ];
  const cost = (name: CommandFigures['name']): string => {
    const own = commands.filter((one) => one.name === name);
    const seconds = own.map(({ ms }) => ms.median / 1_000);
    return `${rangeText(seconds, 1)} s and up to ${Math.max(...own.map(({ mb }) => mb))} MB`;
  };
  const summary = [
    `With ${GROUPS} groups of ${PARTITIONS} partitions each, \`zkconsumer groups\` takes ${cost('groups')} of memory. Describing one group takes ${cost('describe')}.`,
  ];
  return { summary, details, checks: commands.flatMap(checksOf) };
}

function checksOf({ name, store, ms, mb }: CommandFigures): Check[] {
  const command = `\`${name}\`, offsets in ${store}`;
  return [
    { title: `${command}: median time, ms`, target: TIME_TARGETS[store][name], value: ms.median, digits: 0 },
    { title: `${command}: memory, MB`, target: MEMORY_TARGETS[name], value: mb, digits: 0 },
  ];
}
