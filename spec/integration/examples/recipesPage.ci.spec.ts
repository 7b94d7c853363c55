// The code of docs/guide/recipes.md, except for dead letters, retry topics, the export and NestJS, which have specs of their own.
import { setTimeout as sleep } from 'node:timers/promises';

import { circuitBreaker, ConsecutiveBreaker, handleWhen, isBrokenCircuitError } from 'cockatiel';

import {
  decoders,
  Whitelist,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type Message,
} from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { range } from '../../support/members/readOn';
import { blocksOf, run } from '../../support/pageCode';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../support/waitFor';

let cluster: Started;
const connectors: ZookeeperConsumerConnector[] = [];

class Connector extends ZookeeperConsumerConnector {
  constructor(settings: ConnectorSettings) {
    super(settings, { logger: silentLogger });
    connectors.push(this);
  }
}

const LIBRARY = { ZookeeperConsumerConnector: Connector, decoders, Whitelist };
const recipe = (heading: string): string =>
  blocksOf('guide/recipes.md', heading)
    .join('')
    .replace(/^import .*/, '');
const shutDown = (): Promise<unknown> => Promise.all(connectors.splice(0).map((one) => one.shutdown()));
const inGroup = (): ConnectorSettings => ({
  'group.membership': 'coordinator',
  'group.id': 'g',
  'bootstrap.servers': cluster.bootstrapServers,
  'auto.offset.reset': 'earliest',
  'heartbeat.interval.ms': 50,
});

beforeEach(async () => {
  cluster = await startCluster({ kafka: '4' });
});
afterEach(async () => {
  await shutDown();
  await cluster.stop();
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

/** Starts a recipe on a stream of the topic orders, which has these messages in each of its two partitions. */
async function startOnOrders(
  heading: string,
  values: readonly string[],
  variables: Record<string, unknown>,
): Promise<{ connector: Connector; running: Promise<unknown> }> {
  cluster.createTopic('orders', { partitions: 2 });
  cluster.produce(
    'orders',
    range(0, 2).flatMap((partition) => values.map((value) => ({ partition, value }))),
  );
  // A rebalance or shutdown that waited for the work would outlast the test.
  const connector = new Connector({ ...inGroup(), 'rebalance.drain.timeout.ms': 200_000 });
  const stream = (await connector.createMessageStreams({ orders: 1 })).get('orders')?.[0];
  return { connector, running: run(recipe(heading), { stream, ...variables }) };
}

/** A second member gets a partition and leaves again, without reading. */
async function rebalance(first: Connector): Promise<void> {
  const second = new Connector(inGroup());
  await withDeadline(second.createMessageStreams({ orders: 1 }), WAIT_LIMIT_MS, 'the rebalance');
  expect(second.ownedPartitions()).toHaveLength(1);
  await second.shutdown();
  await waitFor(() => first.ownedPartitions().length === 2, { description: 'both partitions' });
}

const committed = (): number =>
  [...(cluster.committedOffsets('g').get('orders')?.values() ?? [])].reduce(
    (sum, { offset }) => sum + offset,
    0,
  );

it('the rate limit starts 100 messages in each interval, and holds up no rebalance or shutdown', async () => {
  let endInterval = (): void => undefined;
  const store = jest.fn(() => Promise.resolve());
  const { connector, running } = await startOnOrders('A rate limit', range(0, 500).map(String), {
    store,
    setInterval: (callback: () => void) => void (endInterval = callback),
  });
  await waitFor(() => store.mock.calls.length >= 100, { description: 'the first interval' });
  await rebalance(connector);
  expect(store).toHaveBeenCalledTimes(100);
  endInterval();
  await waitFor(() => store.mock.calls.length >= 200, { description: 'the second interval' });
  await withDeadline(Promise.all([shutDown(), running]), WAIT_LIMIT_MS, 'the shutdown');
  expect([store.mock.calls.length, committed()]).toEqual([200, 200]);
});

describe('the circuit breaker', () => {
  const OUTAGE = new Error('no database');
  const warn = jest.fn();
  beforeEach(() => void warn.mockClear());

  /** Resolves when the breaker has opened and refused a call. */
  async function startInOutage(halfOpenAfter: number): Promise<{
    connector: Connector;
    running: Promise<unknown>;
    database: { isUp: boolean; calls: number; stored: string[]; dead: string[] };
  }> {
    const database = { isUp: false, calls: 0, stored: [] as string[], dead: [] as string[] };
    let hasRefused = false;
    const started = await startOnOrders('A circuit breaker', ['a', 'bad', 'b'], {
      console: { warn },
      handleWhen,
      ConsecutiveBreaker,
      circuitBreaker: (...[policy, options]: Parameters<typeof circuitBreaker>) =>
        circuitBreaker(policy, { ...options, halfOpenAfter }),
      isBrokenCircuitError: (error: unknown) => isBrokenCircuitError(error) && (hasRefused = true),
      isOutage: (error: unknown) => error === OUTAGE,
      dead: { send: ({ value }: Message) => database.dead.push(String(value)) },
      store({ value }: Message) {
        database.calls += 1;
        if (!database.isUp) throw OUTAGE;
        if (String(value) === 'bad') throw new Error('a bad row');
        database.stored.push(String(value));
      },
    });
    await waitFor(() => hasRefused, { description: 'a refused call' });
    return { ...started, database };
  }

  it('logs the cause, spares the database, and holds up no rebalance or shutdown', async () => {
    const { connector, running, database } = await startInOutage(600_000);
    expect(warn.mock.calls).toEqual([['the circuit breaker has opened:', OUTAGE]]);
    const { calls } = database;
    await rebalance(connector);
    await withDeadline(Promise.all([shutDown(), running]), WAIT_LIMIT_MS, 'the shutdown');
    expect([database.calls, database.dead, committed()]).toEqual([calls, [], 0]);
  });

  it('opens when the database hangs', async () => {
    const { running } = await startOnOrders('A circuit breaker', ['a'], {
      console: { warn },
      AbortSignal: { timeout: () => AbortSignal.timeout(10) },
      handleWhen,
      ConsecutiveBreaker,
      circuitBreaker,
      isBrokenCircuitError,
      isOutage: ({ name }: Error) => name === 'AbortError',
      dead: { send: jest.fn() },
      store: (_: Message, options?: { signal: AbortSignal }) => sleep(2 * WAIT_LIMIT_MS, null, options),
    });
    await waitFor(() => warn.mock.calls.length > 0, { description: 'the open breaker' });
    await Promise.all([shutDown(), running]);
    expect(committed()).toBe(0);
  });

  it('sends only bad messages to the dead letters', async () => {
    const { running, database } = await startInOutage(1_500);
    database.isUp = true;
    await waitFor(() => database.stored.length >= 4, { description: 'the good messages' });
    await Promise.all([shutDown(), running]);
    expect([database.stored.sort(), database.dead, committed()]).toEqual([
      ['a', 'a', 'b', 'b'],
      ['bad', 'bad'],
      6,
    ]);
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
    await expect(start(onReady)).rejects.toThrow('does not exist');
    expect(onReady).not.toHaveBeenCalled();
  });

  it('is not ready after a shutdown in the middle, and ends without an error', async () => {
    cluster.createTopic('prices', { partitions: 1 });
    for (const key of 'abc') put(key, '1');
    const utf8 = (bytes: Buffer): string => (void connectors[0]?.shutdown(), String(bytes));
    const onReady = jest.fn();
    await start(onReady, { decoders: { utf8 } });
    expect(onReady).not.toHaveBeenCalled();
  });
});

describe('the join', () => {
  it.each([
    ['range', ['0', '1', '2']],
    ['roundrobin', []],
  ])('with %s, members that share nothing join the keys %j', async (strategy, expected) => {
    const topics = ['orders', 'payments'];
    for (const topic of topics) cluster.createTopic(topic, { partitions: 3 });
    const code = recipe('A join of two topics');
    const settings = { ...inGroup(), 'partition.assignment.strategy': strategy };
    const joined: Record<string, unknown> = {};
    const onJoined = (key: string, pair: unknown): unknown => (joined[key] = pair);
    const running = [0, 1].map(() => run(code, { ...LIBRARY, settings, pairs: new Map(), onJoined }));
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
