// The recipes of docs/guide/exactly-once.md. @platformatic/kafka needs a newer Node, so both come from the benchmark's packages.
import path from 'node:path';

import { Kafka, logLevel } from 'kafkajs';

import { installPeers, NODE_24 } from '../../bench/peers';
import { ZookeeperConsumerConnector } from '../../lib';
import type { KraftCluster } from '../support/cluster/KraftCluster';
import { startCluster } from '../support/cluster/startCluster';
import { GroupOffsets } from '../support/GroupOffsets';
import { LineProcess } from '../support/LineProcess';
import { range } from '../support/members/readOn';
import { blocksOf } from '../support/pageCode';
import { produceValues } from '../support/produceValues';
import { WAIT_LIMIT_MS, waitFor } from '../support/waitFor';
import { bundleProgram } from './support/bundleProgram';
import type { ExactlyOnceJob } from './support/exactlyOnceProcess';

const HEADINGS = {
  '@platformatic/kafka': 'With a producer that takes group metadata',
  kafkajs: 'With kafkajs',
};
const INPUTS = range(0, 200).map(String);
/** The last input comes after the member has woken up. Its commit shows that the old work has ended. */
const EARLY = INPUTS.length - 1;

interface Recipe {
  readonly library: keyof typeof HEADINGS;
  readonly protocol?: 'classic' | 'consumer';
  readonly change?: (code: string) => string;
}

type Scene = Recipe & Required<Pick<ExactlyOnceJob, 'continues'>>;

/** A new group with its two topics. */
interface Stage {
  readonly job: ExactlyOnceJob;
  readonly input: string;
  readonly output: string;
  readonly untilStored: (offset: number) => Promise<unknown>;
}

let cluster: KraftCluster;
let program: string;
let scenes = 0;
const children: LineProcess[] = [];

beforeAll(async () => {
  await installPeers();
  program = await bundleProgram(path.join(__dirname, 'support/exactlyOnceProcess.ts'));
  cluster = await startCluster({
    on: 'real',
    kraft: true,
    kafka: '4.4.0',
    brokers: 2,
    brokerProperties: {
      'group.consumer.min.session.timeout.ms': '6000',
      'group.consumer.session.timeout.ms': '6000',
      'group.consumer.min.heartbeat.interval.ms': '500',
      'group.consumer.heartbeat.interval.ms': '500',
    },
  });
});
afterEach(() => Promise.all(children.splice(0).map((child) => child.kill())));
afterAll(() => cluster.stop());

function start(job: ExactlyOnceJob): LineProcess {
  const child = new LineProcess({
    command: NODE_24,
    args: [program, JSON.stringify(job)],
    onLine: () => false,
  });
  children.push(child);
  return child;
}

function until(description: string, condition: () => unknown): Promise<unknown> {
  const details = (): string => children.map((child) => child.logTail()).join('\n');
  return waitFor(condition, { description, details, intervalMs: 200, timeoutMs: 2 * WAIT_LIMIT_MS });
}

async function prepare({ library, protocol = 'classic', change = String }: Recipe): Promise<Stage> {
  const group = `g${(scenes += 1)}`;
  const [input, output] = [`orders_${group}`, `invoices_${group}`];
  for (const topic of [input, output]) await cluster.createTopic(topic, { assignment: [[1, 2]] });
  const recipe = ['Into Kafka', HEADINGS[library]].flatMap((heading) =>
    blocksOf('guide/exactly-once.md', heading),
  );
  const code = change(recipe.join('')).replaceAll('orders', input).replaceAll('invoices', output);
  const brokers = cluster.brokers.map(({ host, port }) => `${host}:${port}`);
  const settings = {
    'group.membership': 'coordinator',
    'group.protocol': protocol,
    'group.id': group,
    'bootstrap.servers': brokers,
    'session.timeout.ms': 6_000,
    'heartbeat.interval.ms': 500,
  } as const;
  const offsets = new GroupOffsets(cluster.brokers, group);
  const untilStored = (offset: number): Promise<unknown> =>
    until(`offset ${offset}`, async () => (await offsets.stored(input, 0)) === offset);
  return { job: { code, library, settings, brokers }, input, output, untilStored };
}

async function stopCleanly(child: LineProcess): Promise<void> {
  await child.stop(WAIT_LIMIT_MS);
  expect(child.end).toBe('exit code 0');
}

async function outputsOf({ continues, ...recipe }: Scene): Promise<string[]> {
  const { job, input, output, untilStored } = await prepare(recipe);
  await produceValues(cluster, input, INPUTS.slice(0, EARLY));
  const frozen = start({ ...job, continues });
  frozen.guard();
  await until('the freeze', () => frozen.logTail().includes('frozen'));
  const replacement = start(job);
  await untilStored(EARLY);
  await stopCleanly(replacement);
  frozen.resume();
  await produceValues(cluster, input, INPUTS.slice(EARLY));
  await untilStored(INPUTS.length);
  await stopCleanly(frozen);
  return committedValues(job.brokers, output, String(EARLY));
}

async function committedValues(brokers: readonly string[], topic: string, last: string): Promise<string[]> {
  await using reader = new ZookeeperConsumerConnector({
    'group.membership': 'none',
    'bootstrap.servers': brokers,
    'auto.offset.reset': 'earliest',
    'isolation.level': 'read_committed',
  });
  const stream = (await reader.createMessageStreams({ [topic]: 1 })).get(topic)?.[0];
  const values: string[] = [];
  await until('the last output', async () => {
    await stream?.forEach(({ value }) => values.push(String(value)), { until: 'end' });
    return values.includes(last);
  });
  return values;
}

/** A member can also freeze where it cannot notice, so the brokers alone must be enough. */
function withoutSignal(code: string): string {
  expect(code).toContain('signal.throwIfAborted();');
  return code.replace('signal.throwIfAborted();', '');
}

describe('a member freezes in a batch, is replaced and wakes up', () => {
  it.each<Scene>([
    { library: '@platformatic/kafka', continues: 'at once' },
    { library: 'kafkajs', continues: 'after joining again' },
  ])('200 inputs give 200 outputs: %j', async (scene) => {
    expect(await outputsOf(scene)).toEqual(INPUTS);
  });

  it.each<Scene>([
    { library: '@platformatic/kafka', continues: 'after joining again' },
    { library: '@platformatic/kafka', continues: 'after joining again', protocol: 'consumer' },
    { library: 'kafkajs', continues: 'at once' },
  ])('also if the work ignores its signal: %j', async (scene) => {
    expect(await outputsOf({ ...scene, change: withoutSignal })).toEqual(INPUTS);
  });

  it('metadata that is taken too late lets the old work through', async () => {
    const outputs = await outputsOf({
      library: '@platformatic/kafka',
      continues: 'after joining again',
      change: (code) => withoutSignal(code).replace('...member', '...connector.groupMetadata()'),
    });
    expect(outputs.length).toBeGreaterThan(INPUTS.length);
  });
});

const LIBRARIES = ['@platformatic/kafka', 'kafkajs'] as const;

describe('the leader of the input changes just before the last commit of a member', () => {
  async function outputsAcrossLeaders(recipe: Recipe): Promise<string[]> {
    const { job, input, output, untilStored } = await prepare(recipe);
    const admin = new Kafka({ brokers: [...job.brokers], logLevel: logLevel.NOTHING }).admin();
    const first = start(job);
    await admin.connect();
    try {
      await produceValues(cluster, input, ['a']);
      await untilStored(1);
      const partitionAssignment = [{ partition: 0, replicas: [2] }];
      await admin.alterPartitionReassignments({ topics: [{ topic: input, partitionAssignment }] });
      await until('the new leader', async () => {
        const { topics } = await admin.fetchTopicMetadata({ topics: [input] });
        return topics[0]?.partitions[0]?.leader === 2;
      });
    } finally {
      await admin.disconnect();
    }
    await produceValues(cluster, input, ['b', 'c']);
    await untilStored(3);
    await stopCleanly(first);
    const second = start(job);
    await produceValues(cluster, input, ['d']);
    await untilStored(4);
    await stopCleanly(second);
    return committedValues(job.brokers, output, 'd');
  }

  it.each(LIBRARIES)('the next member repeats nothing: %s', async (library) => {
    expect(await outputsAcrossLeaders({ library })).toEqual(['a', 'b', 'c', 'd']);
  });

  // By default the cache lasts 5 s, which a busy machine could outlast.
  it('a producer that caches metadata makes the next member go back', async () => {
    const change = (code: string): string => code.replace('metadataMaxAge: 0', 'metadataMaxAge: 600_000');
    const outputs = await outputsAcrossLeaders({ library: '@platformatic/kafka', change });
    expect(outputs).toEqual(['a', 'b', 'c', 'b', 'c', 'd']);
  });
});

it.each(LIBRARIES)(
  'slow batches are written once, even one that outlasts a rebalance: %s',
  async (library) => {
    const inputs = ['first', 'slow', 'stuck', 'last'];
    const { job, input, output, untilStored } = await prepare({ library });
    const settings = { ...job.settings, 'rebalance.drain.timeout.ms': 1_000 };
    const first = start({ ...job, settings, outlastsRebalance: 'stuck' });
    for (const [offset, value] of inputs.entries()) {
      await produceValues(cluster, input, [value]);
      if (value === 'stuck') {
        await until('the stuck batch', () => first.logTail().includes('waiting'));
        start({ ...job, settings });
      }
      await untilStored(offset + 1);
    }
    await Promise.all(children.map(stopCleanly));
    expect(await committedValues(job.brokers, output, 'last')).toEqual(inputs);
  },
);
