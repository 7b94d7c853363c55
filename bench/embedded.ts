/**
 * Compares the embedded cluster with a real one: how long three brokers take to start, and how many messages per second
 * one broker serves. The clients run in separate processes; the embedded cluster runs in this one. Needs a JDK and
 * Maven.
 */
import { EmbeddedTestCluster } from '../spec/support/cluster/EmbeddedTestCluster';
import { RealCluster } from '../spec/support/cluster/RealCluster';
import type { TestCluster, TestClusterOptions } from '../spec/support/cluster/TestCluster';
import { javaClasspath } from './build';
import { KAFKAS, TOPIC_KIND, type Cell, type KafkaVersion } from './cells';
import { clientNamed, type Client } from './clientTable';
import { isRed, medianOf } from './figures';
import { loadTopic, type LoadedTopic } from './loadTopic';
import { jobFor } from './measureCell';
import { rangeText, rate } from './markdown';
import type { Report } from './results';
import { runClient } from './runClient';

const ROUNDS = 3;
const EMBEDDED_STARTS = 20;
const REAL_STARTS = 3;
const MESSAGES = 1_000_000;
const NAMES: readonly Client['name'][] = ['bare', 'connector-batches', 'java'];

/** One figure for both kinds of cluster. */
interface Sides {
  readonly embedded: number;
  readonly real: number;
}

type ClientRates = Sides & { readonly client: Client['name'] };

interface ReleaseFigures {
  readonly kafka: KafkaVersion;
  readonly readyMs: Sides;
  /** In messages per second. */
  readonly served: readonly ClientRates[];
}

interface EmbeddedFigures {
  readonly releases: readonly ReleaseFigures[];
}

async function startMs(
  start: (options: TestClusterOptions) => Promise<TestCluster>,
  kafka: KafkaVersion,
  times: number,
): Promise<number> {
  const took: number[] = [];
  for (let round = 0; round < times; round++) {
    const beginMs = performance.now();
    const cluster = await start({ kafka, brokers: 3 });
    took.push(performance.now() - beginMs);
    await cluster.stop();
  }
  return medianOf(took);
}

async function measureStarts(kafka: KafkaVersion): Promise<Sides> {
  // The first start also loads the code and resolves the jars.
  await startMs((options) => RealCluster.start(options), kafka, 1);
  const embedded = await startMs((options) => EmbeddedTestCluster.start(options), kafka, EMBEDDED_STARTS);
  const real = await startMs((options) => RealCluster.start(options), kafka, REAL_STARTS);
  return { embedded, real };
}

interface Served {
  readonly cluster: TestCluster;
  /** The process that runs the brokers. */
  readonly pid: number;
  readonly loaded: LoadedTopic;
}

/** Messages per second, the median of all rounds. */
async function servedTo(client: Client, { cluster, pid, loaded }: Served, cell: Cell): Promise<number> {
  const classpath = await javaClasspath(cell.kafka);
  const rates: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const job = jobFor(cluster, cell, client, loaded);
    const run = await runClient({ cell, client, job, loaded, brokerPid: pid, javaClasspath: classpath });
    if (isRed(run)) throw new Error(`${client.name}: ${run.red}`);
    rates.push(run.messagesPerSecond);
  }
  return medianOf(rates);
}

async function measureServed(kafka: KafkaVersion): Promise<ClientRates[]> {
  const cell: Cell = { ...TOPIC_KIND, kafka, messages: MESSAGES };
  await using embedded = await EmbeddedTestCluster.start({ kafka });
  await using real = await RealCluster.start({ kafka, jvmFlags: ['-Xmx1g', '-XX:TieredStopAtLevel=4'] });
  const classpath = await javaClasspath(kafka);
  const [ofReal, ofEmbedded] = [
    { cluster: real, pid: real.pid, loaded: await loadTopic(real, classpath, cell, MESSAGES) },
    { cluster: embedded, pid: process.pid, loaded: await loadTopic(embedded, classpath, cell, MESSAGES) },
  ];
  const served: ClientRates[] = [];
  for (const client of NAMES.map(clientNamed)) {
    const fromReal = await servedTo(client, ofReal, cell);
    const fromEmbedded = await servedTo(client, ofEmbedded, cell);
    served.push({ client: client.name, embedded: fromEmbedded, real: fromReal });
  }
  return served;
}

export async function measureEmbedded(): Promise<EmbeddedFigures> {
  const releases: ReleaseFigures[] = [];
  for (const kafka of KAFKAS)
    releases.push({ kafka, readyMs: await measureStarts(kafka), served: await measureServed(kafka) });
  return { releases };
}

export function embeddedReport({ releases }: EmbeddedFigures): Report {
  const details = [
    'The embedded cluster beside a real one, whose servers share one JVM. The clients run in separate processes.',
    `The figures are medians of ${EMBEDDED_STARTS} embedded starts, ${REAL_STARTS} real starts, and ${ROUNDS} rounds of ${rate(MESSAGES)} messages.`,
    '',
    ...releases.flatMap(releaseLines),
  ];
  const embeddedMs = releases.map(({ readyMs }) => readyMs.embedded);
  const realMs = releases.map(({ readyMs }) => readyMs.real);
  const ratios = releases.flatMap(({ served }) => served.map(({ embedded, real }) => embedded / real));
  const summary = [
    `An embedded test cluster with three brokers starts in ${rangeText(embeddedMs, 1)} ms, and a real one in ${rangeText(realMs)} ms. It serves messages ${rangeText(ratios, 2)} times as fast as a real broker.`,
  ];
  return { summary, details, checks: [] };
}

function releaseLines({ kafka, readyMs, served }: ReleaseFigures): string[] {
  return [
    `- Kafka ${kafka}, ZooKeeper and three brokers: embedded ready after ${readyMs.embedded.toFixed(1)} ms, real after ` +
      `${Math.round(readyMs.real)} ms (${Math.round(readyMs.real / readyMs.embedded)} times as long)`,
    ...served.map(
      ({ client, embedded, real }) =>
        `- Kafka ${kafka}, 100 B, ${client}: embedded serves ${rate(embedded)} msg/s, real ${rate(real)}: ` +
        `ratio ${(embedded / real).toFixed(2)}`,
    ),
  ];
}
