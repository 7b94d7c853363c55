/** What metrics cost per message. Needs a JDK and Maven. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { RealCluster } from '../spec/support/cluster/RealCluster';
import { Producer } from '../spec/support/produce/Producer';
import { CLIENTS_FOLDER } from './build';
import type { OverheadJob, OverheadRound } from './clients/metricsOverhead';
import type { Report } from './results';

const KAFKA = '3.9.1';
const TOPIC = 'metered';
const BATCH = 1_000;
const MESSAGES = 50_000;
const ROUNDS = 2_000;
const SCRAPE_MS = 5_000;
const LIMIT_PERCENT = 2;

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

async function measure({ zookeeperConnect }: RealCluster, loop: OverheadJob['loop']): Promise<string> {
  const job: OverheadJob = {
    zookeeperConnect,
    topic: TOPIC,
    messages: MESSAGES,
    rounds: ROUNDS,
    scrapeMs: SCRAPE_MS,
    loop,
  };
  const { stdout } = await promisify(execFile)(process.execPath, [
    path.join(CLIENTS_FOLDER, 'metricsOverhead.js'),
    JSON.stringify(job),
  ]);
  const pairs = JSON.parse(stdout) as OverheadRound[];
  const baseNs = meanOf(pairs.map(({ off }) => off));
  const percents = pairs.map(({ on, off }) => ((on - off) / baseNs) * 100);
  const mean = meanOf(percents);
  const error = Math.sqrt(meanOf(percents.map((percent) => (percent - mean) ** 2)) / (ROUNDS - 1));
  const times = (['off', 'on'] as const).map((side) => meanOf(pairs.map((ns) => ns[side])).toFixed(0));
  return `| \`${loop}\` | ${times.join(' | ')} | ${mean.toFixed(1)} ± ${error.toFixed(1)} | under ${LIMIT_PERCENT} %: ${mean < LIMIT_PERCENT ? 'met' : 'missed'} |`;
}

export async function measureMetrics(): Promise<Report> {
  await using cluster = await RealCluster.start({ kafka: KAFKA });
  await cluster.createTopic(TOPIC);
  const producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const batch = Array.from({ length: BATCH }, () => ({ value: Buffer.alloc(100) }));
  for (let sent = 0; sent < MESSAGES; sent += BATCH) await producer.send(TOPIC, 0, batch);
  producer.close();
  const text = [
    `One connector reads ${MESSAGES} messages of 100 bytes from Kafka ${KAFKA} again and again, and only counts them. In each of ${ROUNDS} rounds,`,
    `the code for metrics and health is switched on once and off once, in random order. While it is on, prom-client scrapes every ${SCRAPE_MS / 1000} s.`,
    'The figures are the mean CPU time per message, and the overhead with its standard error.',
    '',
    '| Loop | Without, ns | With, ns | Overhead, % | Target |',
    '| - | - | - | - | - |',
    await measure(cluster, 'for await'),
    await measure(cluster, 'batches'),
  ];
  return { lines: text, isMet: !text.some((line) => line.endsWith('missed |')) };
}
