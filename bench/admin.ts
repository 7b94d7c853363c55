/** Time and memory of `zkconsumer` with 10,000 partitions in 500 groups, on real servers. Needs a JDK and Maven. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { inParallel } from '../lib/common/inParallel';
import { RealCluster } from '../spec/support/cluster/RealCluster';
import { GroupOffsets } from '../spec/support/GroupOffsets';
import { Producer } from '../spec/support/produce/Producer';
import { rowsOf } from '../spec/support/zkconsumer';
import { spreadOf } from './figures';
import type { Report } from './results';

const KAFKA = '3.9.1';
const GROUPS = 500;
const PARTITIONS = 20;
const MESSAGES = 20;
const COMMITTED = 5;
const WARM_UPS = 2;
const RUNS = 7;
const LIMIT_MB = 150;
const MAIN = path.join(__dirname, 'build', 'lib', 'cli', 'main.js');
const PRINT_MEMORY =
  'data:text/javascript,process.on("exit",()=>console.error(String(process.resourceUsage().maxRSS)))';

const COMMANDS = [
  { args: ['groups'], limitMs: 3_000, rows: GROUPS, lag: (MESSAGES - COMMITTED) * PARTITIONS },
  { args: ['describe', '--group', 'group-7'], limitMs: 1_000, rows: PARTITIONS, lag: MESSAGES - COMMITTED },
];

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

/** Returns a row of the page for each command. */
async function measure(store: string, address: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  for (const { args, limitMs, rows, lag } of COMMANDS) {
    const runs: { ms: number; mb: number }[] = [];
    for (let n = -WARM_UPS; n < RUNS; n += 1) {
      const startedMs = performance.now();
      const { stdout, stderr } = await promisify(execFile)(process.execPath, [
        '--import',
        PRINT_MEMORY,
        MAIN,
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
      if (right.length !== rows)
        throw new Error(`${args.join(' ')} printed ${right.length} correct rows of ${rows}`);
    }
    const { median, min, max } = spreadOf(runs.map(({ ms }) => ms));
    const mb = Math.ceil(Math.max(...runs.map((run) => run.mb)));
    const isMet = median <= limitMs && mb < LIMIT_MB;
    lines.push(
      `| \`${args[0]}\` | ${store} | ${median} (${min} to ${max}) | ${mb} | ${limitMs} ms, ${LIMIT_MB} MB: ${isMet ? 'met' : 'missed'} |`,
    );
  }
  return lines;
}

export async function measureAdmin(): Promise<Report> {
  await using cluster = await RealCluster.start({ kafka: KAFKA, jvmFlags: ['-Xmx2g', '-Xms1g'] });
  await load(cluster);
  await using zookeeper = await cluster.zookeeper();
  await forEachPartition(async (group, topic, partition) => {
    await zookeeper.mkdirp(`/consumers/${group}/offsets/${topic}`);
    await zookeeper.create(`/consumers/${group}/offsets/${topic}/${partition}`, String(COMMITTED));
  });
  const withZookeeper = ['--zookeeper', cluster.zookeeperConnect];
  const lines = await measure('ZooKeeper', withZookeeper);
  await forEachPartition((group, topic, partition) =>
    new GroupOffsets(cluster.brokers, group).store(topic, partition, COMMITTED),
  );
  lines.push(
    ...(await measure('Kafka', ['-b', cluster.brokers.map(({ host, port }) => `${host}:${port}`).join()])),
  );
  lines.push(...(await measure('both', withZookeeper)));
  const text = [
    `ZooKeeper and one broker of Kafka ${KAFKA} run on the same machine. Each of ${GROUPS} stopped groups has its own topic with ${PARTITIONS} partitions.`,
    `Each partition has one batch of ${MESSAGES} messages of 100 bytes and is behind, so the timestamps of all are fetched.`,
    `The figures are for the whole process, with Node's start: the median and range of ${RUNS} runs, and the largest resident size.`,
    '',
    '| Command | Offsets in | Time, ms | Memory, MB | Target |',
    '| - | - | - | - | - |',
    ...lines,
  ];
  return { lines: text, isMet: !text.some((line) => line.endsWith('missed |')) };
}
