// The recipes of docs/guide/recipes.md. @platformatic/kafka needs a newer Node, so both come from the benchmark's packages.
import path from 'node:path';

import { installPeers, NODE_24 } from '../../bench/peers';
import { ZookeeperConsumerConnector } from '../../lib';
import { KraftCluster } from '../support/cluster/KraftCluster';
import { GroupOffsets } from '../support/GroupOffsets';
import { LineProcess } from '../support/LineProcess';
import { range } from '../support/members/readOn';
import { blocksOf } from '../support/pageCode';
import { produceValues } from '../support/produceValues';
import { WAIT_LIMIT_MS, waitFor } from '../support/waitFor';
import type { ExactlyOnceJob } from './support/exactlyOnceProcess';

const HEADINGS = {
  '@platformatic/kafka': 'With a producer that takes group metadata',
  kafkajs: 'With kafkajs',
};
const INPUTS = range(0, 200).map(String);
/** The last input comes after the member has woken up. Its commit shows that the old work has ended. */
const EARLY = INPUTS.length - 1;

interface Scene extends Required<Pick<ExactlyOnceJob, 'continues'>> {
  readonly library: keyof typeof HEADINGS;
  readonly protocol?: 'classic' | 'consumer';
  readonly change?: (code: string) => string;
}

let cluster: KraftCluster;
let scenes = 0;
const children: LineProcess[] = [];

beforeAll(async () => {
  await installPeers();
  cluster = await KraftCluster.start({
    kafka: '4.4.0',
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
  const args = [
    '--import',
    'tsx',
    path.join(__dirname, 'support/exactlyOnceProcess.ts'),
    JSON.stringify(job),
  ];
  const child = new LineProcess({ command: NODE_24, args, onLine: () => false });
  children.push(child);
  return child;
}

function until(description: string, condition: () => unknown): Promise<unknown> {
  const details = (): string => children.map((child) => child.logTail()).join('\n');
  return waitFor(condition, { description, details, intervalMs: 200, timeoutMs: 2 * WAIT_LIMIT_MS });
}

async function outputsOf({
  library,
  continues,
  protocol = 'classic',
  change = String,
}: Scene): Promise<string[]> {
  const group = `g${(scenes += 1)}`;
  const [input, output] = [`orders_${group}`, `invoices_${group}`];
  for (const topic of [input, output]) await cluster.createTopic(topic, { partitions: 1 });
  await produceValues(cluster, input, INPUTS.slice(0, EARLY));
  const recipe = ['Exactly once', HEADINGS[library]].flatMap((heading) =>
    blocksOf('guide/recipes.md', heading),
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

  const frozen = start({ code, library, settings, brokers, continues });
  frozen.guard();
  await until('the freeze', () => frozen.logTail().includes('frozen'));
  const replacement = start({ code, library, settings, brokers });
  await untilStored(EARLY);
  await replacement.stop(WAIT_LIMIT_MS);
  frozen.resume();
  await produceValues(cluster, input, INPUTS.slice(EARLY));
  await untilStored(INPUTS.length);
  await frozen.stop(WAIT_LIMIT_MS);
  expect([frozen.end, replacement.end]).toEqual(['exit code 0', 'exit code 0']);
  return committedValues(brokers, output);
}

async function committedValues(brokers: readonly string[], topic: string): Promise<string[]> {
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
    return values.includes(String(EARLY));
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
