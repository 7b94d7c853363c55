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
import { targetOf, type Check } from './limits';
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

/** `describe` does almost the same work for each store, so the stores share its recorded values. */
const DESCRIBE_MS = targetOf('at most', 1_000, [419, 440, 360, 972, 869, 1004, 552, 519, 538]);
const TIME_TARGETS = {
  ZooKeeper: { groups: targetOf('at most', 3_000, [2406, 4531, 2560]), describe: DESCRIBE_MS },
  Kafka: { groups: targetOf('at most', 3_000, [1297, 3223, 1849]), describe: DESCRIBE_MS },
  both: { groups: targetOf('at most', 3_000, [2390, 4306, 2753]), describe: DESCRIBE_MS },
};
/** The recorded values are the highest of each run. */
const MEMORY_TARGETS = {
  groups: targetOf('under', 150, [136, 150, 150]),
  describe: targetOf('under', 150, [84, 94, 95]),
};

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
