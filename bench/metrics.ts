/** Measures the CPU time that metrics add per message. Needs a JDK and Maven. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';

import { RealCluster } from '../spec/support/cluster/RealCluster';
import { Producer } from '../spec/support/produce/Producer';
import { CLIENTS_FOLDER } from './build';
import type { OverheadJob, OverheadRound } from './clients/metricsOverhead';
import type { Target } from './limits';
import { listText } from './markdown';
import type { Report } from './results';

const KAFKA = '3.9.1';
const TOPIC = 'metered';
const BATCH = 1_000;
const MESSAGES = 50_000;
const ROUNDS = 2_000;
const SCRAPE_MS = 5_000;
/** The limit for the overhead of metrics, in percent. */
const TARGET: Target = { bound: 'at most', limit: 7.2 };

interface LoopFigures {
  readonly loop: OverheadJob['loop'];
  readonly offNs: number;
  readonly onNs: number;
  /** The overhead and its standard error, in percent. */
  readonly mean: number;
  readonly error: number;
}

interface MetricsFigures {
  readonly loops: readonly LoopFigures[];
}

const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

async function measure({ zookeeperConnect }: RealCluster, loop: OverheadJob['loop']): Promise<LoopFigures> {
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
  const offNs = meanOf(pairs.map(({ off }) => off));
  const percents = pairs.map(({ on, off }) => ((on - off) / offNs) * 100);
  const mean = meanOf(percents);
  const error = Math.sqrt(meanOf(percents.map((percent) => (percent - mean) ** 2)) / (ROUNDS - 1));
  return { loop, offNs, onNs: meanOf(pairs.map(({ on }) => on)), mean, error };
}

export async function measureMetrics(): Promise<MetricsFigures> {
  await using cluster = await RealCluster.start({ kafka: KAFKA });
  await cluster.createTopic(TOPIC);
  const producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const batch = Array.from({ length: BATCH }, () => ({ value: Buffer.alloc(100) }));
  for (let sent = 0; sent < MESSAGES; sent += BATCH) await producer.send(TOPIC, 0, batch);
  producer.close();
  return { loops: [await measure(cluster, 'for await'), await measure(cluster, 'batches')] };
}

export function metricsReport({ loops }: MetricsFigures): Report {
  const overhead = ({ mean, error }: LoopFigures): string => `${mean.toFixed(1)} ± ${error.toFixed(1)}`;
  const details = [
    `One connector reads ${MESSAGES} messages of 100 bytes from Kafka ${KAFKA} again and again, and only counts them. In each of ${ROUNDS} rounds,`,
    `the code for metrics and health is switched on once and off once, in random order. While it is on, prom-client scrapes every ${SCRAPE_MS / 1000} s.`,
    'The change of the mean CPU time per message is given with its standard error.',
  ];
  const raw = [
    '| Loop | Without, ns | With, ns | Overhead, % |',
    '| - | - | - | - |',
    ...loops.map(
      (one) => `| \`${one.loop}\` | ${one.offNs.toFixed(0)} | ${one.onNs.toFixed(0)} | ${overhead(one)} |`,
    ),
  ];
  const changes = loops.map((one) => `${overhead(one)} % with \`${one.loop}\``);
  return {
    summary: [`Collecting metrics changes the processor time per message by ${listText(changes)}.`],
    details,
    raw,
    checks: loops.map(({ loop, mean }) => ({
      title: `\`${loop}\`: overhead, %`,
      target: TARGET,
      value: mean,
      digits: 1,
    })),
  };
}
