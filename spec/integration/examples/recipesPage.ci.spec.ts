// The code of docs/guide/recipes.md. Exactly once needs a real broker: see spec/real/exactlyOnce.spec.ts.
import {
  decoders,
  Whitelist,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type Message,
} from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { EmbeddedCluster } from '../../../lib/testing';
import { range } from '../../support/members/readOn';
import { blocksOf, run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

let cluster: EmbeddedCluster;
const connectors: ZookeeperConsumerConnector[] = [];

class Connector extends ZookeeperConsumerConnector {
  constructor(settings: ConnectorSettings) {
    super(settings, { logger: silentLogger });
    connectors.push(this);
  }
}

const LIBRARY = { ZookeeperConsumerConnector: Connector, decoders, Whitelist };
const recipe = (heading: string): string => blocksOf('guide/recipes.md', heading).join('');
const shutDown = (): Promise<unknown> => Promise.all(connectors.splice(0).map((one) => one.shutdown()));
const inGroup = (): ConnectorSettings => ({
  'group.membership': 'coordinator',
  'group.id': 'g',
  'bootstrap.servers': cluster.bootstrapServers,
  'auto.offset.reset': 'earliest',
  'heartbeat.interval.ms': 50,
});

beforeEach(async () => {
  cluster = await EmbeddedCluster.start({ kafka: '4' });
});
afterEach(async () => {
  await shutDown();
  await cluster.stop();
});

it('a retry topic gives a failed message a second attempt a minute later, and then sends it to the dead letters', async () => {
  for (const topic of ['orders', 'orders.retry', 'orders.dead']) cluster.createTopic(topic);
  cluster.produce('orders', ['flaky', 'good', 'bad']);
  const attempts: string[] = [];
  const sent: string[] = [];
  const dueMs = Date.now() + 1_000;
  let retriedMs = 0;
  const store = ({ topic, value }: Message): void => {
    attempts.push(`${topic} ${String(value)}`);
    if (topic === 'orders.retry') retriedMs ||= Date.now();
    if (String(value) === 'bad' || attempts.length === 1) throw new Error('no database');
  };
  const producer = {
    send({ topic, messages }: { topic: string; messages: Pick<Message, 'key' | 'value'>[] }): void {
      // Most of the minute has passed already.
      cluster.produce(
        topic,
        messages.map((one) => ({ ...one, timestampMs: dueMs - 60_000 })),
      );
      sent.push(`${topic} ${String(messages[0]?.value)}`);
    },
  };
  const running = run(recipe('Retry topics'), { connector: new Connector(inGroup()), store, producer });
  await waitFor(() => sent.length === 3, { description: 'the dead letter' });
  await Promise.all([shutDown(), running]);
  expect(attempts.sort()).toEqual([
    'orders bad',
    'orders flaky',
    'orders good',
    'orders.retry bad',
    'orders.retry flaky',
  ]);
  expect(sent).toEqual(['orders.retry flaky', 'orders.retry bad', 'orders.dead bad']);
  expect(retriedMs).toBeGreaterThanOrEqual(dueMs);
});

describe('bulk inserts', () => {
  /** The first insert fails. Returns the sizes of the others. */
  async function insert(count: number, waitMs: number): Promise<number[]> {
    cluster.createTopic('orders', { partitions: 24 });
    cluster.produce(
      'orders',
      range(0, count).map((n) => ({ partition: n % 24, value: String(n) })),
    );
    const stream = (await new Connector(inGroup()).createMessageStreams({ orders: 1 })).get('orders')?.[0];
    const inserts: number[][] = [];
    const storeAll = jest
      .fn((messages: Message[]) => Promise.resolve(inserts.push(messages.map(({ value }) => Number(value)))))
      .mockRejectedValueOnce(new Error('no database'));
    const running = run(recipe('Bulk inserts over many partitions'), {
      stream,
      storeAll,
      setTimeout: (close: () => void) => setTimeout(close, waitMs),
    });
    await waitFor(() => inserts.flat().length >= count, { description: 'the inserts' });
    await Promise.all([shutDown(), running]);
    expect(inserts.flat().sort((a, b) => a - b)).toEqual(range(0, count));
    return inserts.map(({ length }) => length);
  }

  it('are shared by all partitions', async () => {
    expect(await insert(4_000, 600_000)).toEqual(Array(8).fill(500));
  });

  it('do not have to be full', async () => {
    expect(await insert(1, 10)).toEqual([1]);
  });

  it('store the rows beside a bad one', async () => {
    cluster.createTopic('orders', { partitions: 1 });
    cluster.produce('orders', ['a', 'b', 'bad']);
    const stream = (await new Connector(inGroup()).createMessageStreams({ orders: 1 })).get('orders')?.[0];
    const stored: string[] = [];
    const storeAll = (messages: Message[]): void => {
      const rows = messages.map(({ value }) => String(value));
      if (rows.includes('bad')) throw new Error('a bad row');
      stored.push(...rows);
    };
    const running = run(recipe('Bulk inserts over many partitions'), { stream, storeAll });
    await expect(running).rejects.toThrow('a bad row');
    expect(stored.sort()).toEqual(['a', 'b']);
  });
});

describe('the cache', () => {
  const start = (onReady: (cache: Map<string, string>) => void, more = {}): Promise<unknown> =>
    run(recipe('A cache from a compacted topic'), {
      ...LIBRARY,
      settings: { 'bootstrap.servers': cluster.bootstrapServers, 'group.id': 'of-the-first-program' },
      onReady,
      ...more,
    });
  const put = (key: string, value: string | null): unknown => cluster.produce('prices', [{ key, value }]);

  it('is complete when it is ready, also after a restart, and follows the topic', async () => {
    cluster.createTopic('prices', { partitions: 3 });
    for (const key of 'abc') put(key, '1');
    put('a', '2');
    put('b', null);
    let live = new Map<string, string>();
    let first: unknown;
    const running = start((cache) => (first = Object.fromEntries((live = cache))));
    expect(await waitFor(() => first, { description: 'the cache' })).toEqual({ a: '2', c: '1' });
    put('c', '3');
    await waitFor(() => live.get('c') === '3', { description: 'the change' });
    await Promise.all([shutDown(), running]);

    let second: unknown;
    const restarted = start((cache) => (second = Object.fromEntries(cache)));
    expect(await waitFor(() => second, { description: 'the next cache' })).toEqual({ a: '2', c: '3' });
    await Promise.all([shutDown(), restarted]);
  });

  it('is not ready if the topic is missing', async () => {
    const onReady = jest.fn(() => void shutDown());
    await expect(start(onReady)).rejects.toThrow('was not read');
    expect(onReady).not.toHaveBeenCalled();
  });

  it('is not ready after a shutdown in the middle', async () => {
    cluster.createTopic('prices', { partitions: 1 });
    for (const key of 'abc') put(key, '1');
    const utf8 = (bytes: Buffer): string => (void connectors[0]?.shutdown(), String(bytes));
    await expect(start(jest.fn(), { decoders: { utf8 } })).rejects.toThrow('was not read');
  });
});

describe('the join', () => {
  it.each([
    ['range', ['0', '1', '2']],
    ['roundrobin', []],
  ])('with %s, members that share nothing join the keys %j', async (strategy, expected) => {
    const topics = ['orders', 'payments'];
    for (const topic of topics) cluster.createTopic(topic, { partitions: 3 });
    const code = recipe('A join of two topics').replace("'range'", `'${strategy}'`);
    const joined: Record<string, unknown> = {};
    const onJoined = (key: string, pair: unknown): unknown => (joined[key] = pair);
    const running = [0, 1].map(() =>
      run(code, { ...LIBRARY, settings: inGroup(), pairs: new Map(), onJoined }),
    );
    const untilAllAt = (offset: number): Promise<unknown> =>
      waitFor(
        () =>
          connectors
            .map((one) => one.ownedPartitions())
            .every((owned) => owned.length > 0 && owned.every(({ nextOffset }) => nextOffset === offset)),
        { description: `both members at offset ${offset}` },
      );
    await untilAllAt(0);
    for (const topic of topics)
      cluster.produce(
        topic,
        range(0, 3).map((partition) => ({ partition, key: String(partition), value: topic })),
      );
    await untilAllAt(1);
    await Promise.all([shutDown(), ...running]);
    expect(Object.entries(joined)).toEqual(
      expected.map((key) => [key, { orders: 'orders', payments: 'payments' }]),
    );
  });
});
