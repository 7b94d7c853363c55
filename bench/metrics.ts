/** What metrics cost per message. Copies of the package with and without them take turns in this process. Needs a JDK and Maven. */
import { createRequire } from 'node:module';
import { loadavg } from 'node:os';
import path from 'node:path';

import { RealCluster } from '../spec/support/cluster/RealCluster';
import { Producer } from '../spec/support/produce/Producer';
import { buildClients, CLIENTS_FOLDER } from './build';
import type * as Reader from './clients/meteredReader';
import { writeResultPage } from './resultPage';

const KAFKA = '3.9.1';
const TOPIC = 'metered';
const BATCH = 1_000;
const MESSAGES = 100_000;
/** The compiler treats equal copies differently, so there are several pairs. */
const PAIRS = 8;
const WARM_UPS = 5;
const ROUNDS = 40;
const LIMIT_PERCENT = 2;

const load = createRequire(__filename);
const meanOf = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

let copies = 0;

function newCopy({ zookeeperConnect }: RealCluster, hasMetrics: boolean): Promise<Reader.MeteredReader> {
  const built = path.join(__dirname, 'build', path.sep);
  for (const file of Object.keys(load.cache))
    if (file.startsWith(built)) Reflect.deleteProperty(load.cache, file);
  const { meteredReader } = load(path.join(CLIENTS_FOLDER, 'meteredReader.js')) as typeof Reader;
  return meteredReader(
    { 'zookeeper.connect': zookeeperConnect, 'group.id': `copy-${++copies}` },
    TOPIC,
    MESSAGES,
    hasMetrics,
  );
}

async function measure(cluster: RealCluster, loop: 'for await' | 'batches'): Promise<string> {
  const pairs: { on: number; off: number }[] = [];
  for (let pair = 0; pair < PAIRS; pair += 1) {
    await using on = await newCopy(cluster, true);
    await using off = await newCopy(cluster, false);
    const ns = { on: 0, off: 0 };
    for (let round = -WARM_UPS; round < ROUNDS; round += 1) {
      for (const side of round % 2 === 0 ? (['on', 'off'] as const) : (['off', 'on'] as const)) {
        const took = await { on, off }[side].read(loop);
        if (round >= 0) ns[side] += took / ROUNDS;
      }
    }
    pairs.push(ns);
  }
  const percents = pairs.map(({ on, off }) => (on / off - 1) * 100);
  const mean = meanOf(percents);
  const error = Math.sqrt(meanOf(percents.map((percent) => (percent - mean) ** 2)) / (PAIRS - 1));
  if (mean >= LIMIT_PERCENT) process.exitCode = 1;
  const times = (['off', 'on'] as const).map((side) => meanOf(pairs.map((ns) => ns[side])).toFixed(0));
  return `| \`${loop}\` | ${times.join(' | ')} | ${mean.toFixed(1)} ± ${error.toFixed(1)} | under ${LIMIT_PERCENT} %: ${mean < LIMIT_PERCENT ? 'met' : 'missed'} |`;
}

async function main(): Promise<void> {
  const loadBefore = loadavg();
  await buildClients();
  await using cluster = await RealCluster.start({ kafka: KAFKA });
  await cluster.createTopic(TOPIC);
  const producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const batch = Array.from({ length: BATCH }, () => ({ value: Buffer.alloc(100) }));
  for (let sent = 0; sent < MESSAGES; sent += BATCH) await producer.send(TOPIC, 0, batch);
  producer.close();
  await writeResultPage('metrics', 'The cost of metrics', loadBefore, [
    `Two copies of the package take turns in one process, ${ROUNDS} times. Each reads ${MESSAGES} messages of 100 bytes from Kafka ${KAFKA}, and only counts them.`,
    'In one copy the code for metrics is removed; the other is scraped through prom-client once per second.',
    `The figures are CPU time per message: the mean of ${PAIRS} such pairs, and its standard error.`,
    '',
    '| Loop | Without, ns | With, ns | Overhead, % | Target |',
    '| - | - | - | - | - |',
    await measure(cluster, 'for await'),
    await measure(cluster, 'batches'),
  ]);
}

void main();
