import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';

import { CompressionTypes, Kafka, logLevel, Partitioners, type Message as Outgoing } from 'kafkajs';

import { ZookeeperConsumerConnector, type Message } from '../../../lib';
import type { BrokerProperties, Brokers } from '../../support/cluster/TestCluster';
import { range } from '../../support/members/readOn';
import { blocksOf } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';
import { ROOT, run } from './commands';
import { NodeProcess } from './NodeProcess';
import { unpackInto } from './tarball';

const PAGE = 'guide/recipes.md';
const BROKER_PROPERTIES = {
  'auto.create.topics.enable': 'true',
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '1000',
};
/** These shorten the wait for a killed member, and a shutdown during an outage. */
const SHORT_WAITS = `'session.timeout.ms': 6000, 'heartbeat.interval.ms': 500,
  'rebalance.drain.timeout.ms': 500, 'offsets.channel.socket.timeout.ms': 3000,`;
/** Fails every message except "good". A message "slow" first waits for SIGUSR2. */
const STORE = `async function store({ value }, { attempt }) {
  if (String(value) === 'slow' && attempt === 1)
    await new Promise((resolve) => { process.once('SIGUSR2', resolve); console.log('waiting'); });
  if (String(value) !== 'good') throw new Error('not stored', { cause: new Error('a bad row') });
  console.log('stored good');
}`;

/** The program of production.md, with the recipe for dead letters where the guide says to put it. */
function service(): string {
  const [frame = ''] = blocksOf('guide/production.md', 'Stop cleanly');
  const [imports, ...recipe] = blocksOf(PAGE, 'Dead letters').join('').split('\n');
  const subscribe = "const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders');";
  const program = frame
    .replace('thumbnails', 'orders-service')
    .replace(/const streams = .*(?=\} catch)/s, [subscribe, ...recipe].join('\n'));
  return [imports, STORE, program].join('\n');
}

/** Runs the guide's programs for dead letters, their replay and the export, in a JavaScript project with the package. */
export function describeRecipes(start: (properties: BrokerProperties) => Promise<Brokers>): void {
  let project: string;
  let cluster: Brokers;
  /** Stands for "orders" in the names of topics, groups and files, so that each test has its own. */
  let orders: string;
  let count = 0;
  const brokers = (): string[] => cluster.brokers.map(({ host, port }) => `${host}:${port}`);

  beforeAll(async () => {
    project = await mkdtemp(path.join(tmpdir(), 'recipes-'));
    await unpackInto(project, ['kafkajs']);
    const [, copy = ''] = /^npx (.*)$/m.exec(blocksOf(PAGE, 'Dead letters', 'sh').join('')) ?? [];
    const [tool = '', ...args] = copy.split(' ');
    await run(path.join(ROOT, 'node_modules/.bin', tool), args, project);
    cluster = await start(BROKER_PROPERTIES);
  });
  beforeEach(async () => {
    orders = `orders${++count}`;
    for (const topic of [orders, `${orders}.dead`]) await cluster.createTopic(topic);
  });
  afterAll(async () => {
    await cluster.stop();
    await rm(project, { recursive: true, force: true });
  });

  async function save(code: string): Promise<string> {
    const program = code
      .replaceAll('kafka1:9092,kafka2:9092', brokers().join())
      .replaceAll("['kafka1:9092', 'kafka2:9092']", JSON.stringify(brokers()))
      .replaceAll(/orders|billing/g, orders)
      .replace("'group.id'", `${SHORT_WAITS} $&`);
    if (/(kafka|zk)\d:/.test(program)) throw new Error(`An address was not replaced:\n${program}`);
    const file = path.join(project, 'program.mjs');
    await writeFile(file, program);
    return file;
  }
  const launch = async (code: string): Promise<NodeProcess> => new NodeProcess([await save(code)], project);

  async function finish(code: string): Promise<{ status: number | string | null; output: string }> {
    await using node = await launch(code);
    return { status: (await node.exitCode()) ?? node.child.signalCode, output: node.output };
  }

  async function produce(messages: Outgoing[], topic = orders): Promise<void> {
    const kafka = new Kafka({ brokers: brokers(), logLevel: logLevel.NOTHING, retry: { retries: 10 } });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer
      .send({ topic, messages, compression: CompressionTypes.GZIP })
      .finally(() => producer.disconnect());
  }

  async function read(topic: string): Promise<Message[]> {
    await using connector = new ZookeeperConsumerConnector(
      { 'group.membership': 'none', 'bootstrap.servers': brokers(), 'auto.offset.reset': 'earliest' },
      { logger: null },
    );
    const messages: Message[] = [];
    const stream = (await connector.createMessageStreams({ [topic]: 1 })).get(topic)?.[0];
    await stream?.forEach((message) => messages.push(message), { until: 'end' });
    return messages;
  }
  const valuesOf = async (topic: string): Promise<string[]> =>
    (await read(topic)).map(({ value }) => String(value));
  const headersOf = ({ headers }: Message): string[] =>
    headers.map(({ key, value }) => `${key}=${String(value)}`);

  /** Runs the service until it has stored the message "good". Resolves with its output. */
  async function serve(): Promise<string> {
    await using node = await launch(service());
    await node.untilPrinted('stored good');
    node.child.kill('SIGTERM');
    expect(await node.exitCode()).toBe(0);
    return node.output;
  }

  describe('the service with dead letters', () => {
    const [replay = '', ownHandler = ''] = blocksOf(PAGE, 'Replay dead letters');

    it('passes on a large message with its headers, and the replay sends it back once', async () => {
      const value = 'x'.repeat(1_500_000);
      const timestamp = String(Date.now() - 60_000);
      await produce([
        { key: 'k', value, timestamp, headers: { hop: ['a', 'b'] } },
        { key: 'k', value: 'good' },
      ]);
      expect(await serve()).not.toMatch(/partitioner/i);
      expect((await read(`${orders}.dead`)).map(headersOf)).toEqual([
        [
          'hop=a',
          'hop=b',
          `dead.source=${orders}/0@0`,
          `dead.timestamp=${timestamp}`,
          `dead.topic=${orders}.dead`,
          'dead.error=Error: not stored\ncaused by Error: a bad row',
        ],
      ]);

      expect([await finish(replay), await finish(replay)]).toMatchObject([{ status: 0 }, { status: 0 }]);
      const replayed = (await read(orders)).slice(2);
      expect(replayed.map((one) => [String(one.key), String(one.value) === value, headersOf(one)])).toEqual([
        ['k', true, ['hop=a', 'hop=b']],
      ]);
    });

    it('exits with 1 if its topic is mistyped, and does not create it', async () => {
      const { status, output } = await finish(service().replace('orders.dead', 'orders.daed'));
      expect([status, output]).toEqual([1, expect.stringContaining(`cannot open the topic ${orders}.daed`)]);
      await expect(read(`${orders}.daed`)).rejects.toThrow('does not exist');
    });

    async function startOutage(node: NodeProcess): Promise<void> {
      await node.untilPrinted('waiting');
      await cluster.stopBroker(1);
      node.child.kill('SIGUSR2');
    }

    it('outlasts an outage in which kafkajs gives up', async () => {
      await produce([{ value: 'slow' }, { value: 'good' }]);
      // The session must outlast the outage, or the message would simply be delivered again.
      await using node = await launch(
        service().replace(/'auto\.commit\.interval.*/, "'session.timeout.ms': 200_000,"),
      );
      await startOutage(node);
      await waitFor(() => node.output.includes('.dead yet'), {
        description: 'the warning',
        timeoutMs: 120_000,
      });
      await cluster.startBroker(1);
      await waitFor(() => node.output.includes('stored good'), {
        description: 'the next message',
        timeoutMs: 120_000,
        details: () => node.output,
      });
      expect(await valuesOf(`${orders}.dead`)).toContain('slow');
      expect(node.child.exitCode).toBeNull();
    });

    it('ends at SIGTERM during an outage, and gets the message again', async () => {
      await produce([{ value: 'slow' }, { value: 'good' }]);
      await using node = await launch(service());
      await startOutage(node);
      await node.untilPrinted('"logger":"kafkajs"');
      node.child.kill('SIGTERM');
      expect(await node.exitCode()).toBe(0);
      await cluster.startBroker(1);

      await using next = await launch(service());
      await next.untilPrinted('waiting');
    });

    it('has a replay that exits with 1 if SIGTERM leaves it unfinished', async () => {
      await produce([{ value: 'a', headers: { 'dead.source': `${orders}.gone/0@0` } }], `${orders}.dead`);
      await using node = await launch(replay);
      await node.untilPrinted('.gone yet');
      node.child.kill('SIGTERM');
      expect(await node.exitCode()).toBe(1);
      await expect(read(`${orders}.gone`)).rejects.toThrow('does not exist');
    });

    it('can run them through its own handler instead', async () => {
      const headers = { 'dead.source': `${orders}/0@7`, 'dead.topic': `${orders}.dead` };
      await produce(
        ['"bad"', '"good"'].map((value) => ({ value, headers })),
        `${orders}.dead`,
      );
      const program = `${replay.replace(/await dead\.replay.*/, ownHandler)}\n${STORE}`;

      expect(await finish(program)).toMatchObject({
        status: 0,
        output: expect.stringContaining('stored good') as unknown,
      });
      expect(await valuesOf(orders)).toEqual([]);
      const again = (await read(`${orders}.dead`)).slice(2);
      expect(again.map((one) => [String(one.value), headersOf(one)[0]])).toEqual([
        ['"bad"', `dead.source=${orders}/0@7`],
      ]);
    });
  });

  describe('the export to a file', () => {
    const COUNT = 500;
    const [job = ''] = blocksOf(PAGE, 'Export to a file');
    const ALL = range(0, COUNT);
    /** The job, which gets the signal while it formats its 100th line. */
    const signalled = (signal: string): string => `const { stringify } = JSON;
      JSON.stringify = (...args) => {
        if (args[0]?.offset === 100) process.kill(process.pid, '${signal}');
        return stringify(...args);
      };
      ${job}`;

    const filesEndingIn = async (ending: string): Promise<string[]> =>
      (await readdir(project)).filter((name) => name.startsWith(`${orders}-`) && name.endsWith(ending));

    async function exportedOffsets(): Promise<number[]> {
      const files = await Promise.all(
        (await filesEndingIn('.gz')).map((name) => readFile(path.join(project, name))),
      );
      return files
        .flatMap((bytes) => String(gunzipSync(bytes)).split('\n').slice(0, -1))
        .map((line) => (JSON.parse(line) as Message).offset)
        .sort((a, b) => a - b);
    }

    async function expectNextRunToComplete(expected = ALL): Promise<void> {
      expect(await finish(job)).toMatchObject({ status: 0 });
      expect(await exportedOffsets()).toEqual(expected);
    }

    beforeEach(() => produce(ALL.map(() => ({ value: randomBytes(1_000).toString('base64') }))));

    it('writes each message once, over several runs on one day', async () => {
      await expectNextRunToComplete();
      await produce([{ value: null }]);
      await expectNextRunToComplete([...ALL, COUNT]);
      await expectNextRunToComplete([...ALL, COUNT]);
    });

    it('fails if the file cannot grow, and misses nothing', async () => {
      const args = ['-c', 'ulimit -f 64; exec "$0" "$1"', process.execPath, await save(job)];
      await expect(run('sh', args, project)).rejects.toThrow('EFBIG');
      expect(await filesEndingIn('')).toEqual([]);
      await expectNextRunToComplete();
    });

    it.each([
      ['SIGTERM', 1, 0],
      ['SIGKILL', 'SIGKILL', 1],
    ])('fails at %s, and misses nothing', async (signal, status, leftovers) => {
      expect(await finish(signalled(signal))).toMatchObject({ status });
      expect([await exportedOffsets(), (await filesEndingIn('.tmp')).length]).toEqual([[], leftovers]);
      await expectNextRunToComplete();
    });

    it('fails if the commit fails, and then repeats the messages in a second file', async () => {
      const late = job.replace('await connector.commitOffsets()', 'await connector.shutdown(); $&');
      expect(await finish(late)).toMatchObject({ status: 1 });
      await expectNextRunToComplete(ALL.flatMap((offset) => [offset, offset]));
    });
  });
}
