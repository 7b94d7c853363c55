import { setImmediate as nextTurn } from 'node:timers/promises';

import { LINGER_MS } from '../../../lib/fetch/ResponseBuffers';
import { MessageDecoder } from '../../../lib/stream/decoders';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { holdUp, TurnMeter } from '../../support/TurnMeter';
import { POOL_BYTES } from '../../support/poolBytes';
import { isPending, queueOf } from '../stream/support/parts';
import { until } from './support/consumption';
import { FetcherUnderTest, keptBytes, takeAll, values } from './support/parts';
import { ScriptedBroker, type SeenFetch } from './support/ScriptedBroker';

/** The requested partitions, as a string. */
function askedIn({ partitions }: SeenFetch): string {
  return partitions.map(({ partition }) => partition).join();
}

/**
 * Resolves when the broker has received this many more fetches. Those that were already running have their responses
 * then.
 */
async function fetchesMore(broker: ScriptedBroker, count: number): Promise<SeenFetch[]> {
  const before = broker.fetches.length;
  await until(`${count} more fetches`, () => broker.fetches.length >= before + count);
  return broker.fetches.slice(before);
}

describe.each(['0.8', '0.10.1'] as const)('BrokerFetcher and a broker of Kafka %s', (kafka) => {
  it('fetches existing messages, then new ones, in order and once each, with one request at a time', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'a', 'b', 'c');
    broker.produce('orders', 1, 'x');
    const info = t.add(0, { stored: 1 });
    t.add(1);
    t.run();
    const got: string[] = [];
    const seen = async (count: number): Promise<void> => {
      await until(`${count} messages`, () => got.push(...takeAll(t.queue)) && got.length >= count);
    };
    await seen(3);
    expect(info.highWatermark).toBe(3);
    broker.produce('orders', 0, 'd');
    broker.produce('orders', 1, 'y');
    await seen(5);
    expect(got.filter((one) => one.startsWith('0'))).toEqual(['0@1', '0@2', '0@3']);
    expect(got.filter((one) => one.startsWith('1'))).toEqual(['1@0', '1@1']);
    expect(broker.maxInFlight).toBe(1);
    expect(new Set(broker.fetches.map(({ version }) => version))).toEqual(new Set([kafka === '0.8' ? 0 : 3]));
  });

  it('leaves out the partitions of a full stream without delaying others, and continues when there is space', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker, { 'fetch.message.max.bytes': 40, 'fetch.max.bytes': 1000 });
    for (const partition of [0, 1]) broker.produce('orders', partition, ...values(8));
    t.add(0);
    const other = t.newQueue();
    t.add(1, { queue: other });
    t.run();
    const got: string[] = [];
    await until('all of the other', () => got.push(...takeAll(other)) && got.length === 8);
    expect(got).toEqual(Array.from({ length: 8 }, (_, offset) => `1@${offset}`));
    expect(t.queue.size).toBe(2);
    // They must not wait for messages of the others, but a stream that stays full is no reason to send requests all the
    // time.
    const without = broker.fetches.filter((fetch) => askedIn(fetch) === '1').at(0);
    expect(without?.maxWaitMs).toBe(10);
    const later = (await fetchesMore(broker, 6)).at(-1);
    expect(askedIn(later as SeenFetch)).toBe('1');
    // fetch.wait.max.ms, less the jitter
    expect(later?.maxWaitMs).toBeGreaterThanOrEqual(80);
    expect(later?.maxWaitMs).toBeLessThanOrEqual(100);
    const rest: string[] = [];
    await until('all of the full one', () => rest.push(...takeAll(t.queue)) && rest.length === 8);
    const idle = (await fetchesMore(broker, 3)).at(-1);
    expect([askedIn(idle as SeenFetch), idle?.maxWaitMs]).toEqual([
      expect.stringMatching(/^(0,1|1,0)$/),
      100,
    ]);
  });

  it('sends no request while every stream is full, and queues at most the limit and one chunk per partition', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker);
    const partitions = Array.from({ length: 60 }, (_, partition) => partition);
    for (const partition of partitions) broker.produce('orders', partition, ...values(3));
    for (const partition of partitions) t.add(partition);
    t.run();
    await until('a full queue', () => t.queue.size >= 2);
    await isPending(Promise.resolve());
    const before = broker.fetches.length;
    for (const partition of partitions) broker.produce('orders', partition, 'd');
    expect(await isPending(t.running)).toBe(true);
    expect(broker.fetches.length).toBeLessThanOrEqual(before + 1);
    expect(t.queue.size).toBeLessThanOrEqual(2 + partitions.length);
    const got = new Set<string>();
    await until('everything', () => {
      for (const one of takeAll(t.queue)) got.add(one);
      return got.size === partitions.length * 4;
    });
  });

  it('does not fetch a paused partition until it is woken after the resume', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'a');
    broker.produce('orders', 1, 'x');
    const info = t.add(0);
    info.setPaused(true);
    t.add(1);
    t.run();
    await fetchesMore(broker, 3);
    expect(new Set(broker.fetches.map(askedIn))).toEqual(new Set(['1']));
    info.setPaused(false);
    t.fetcher.wake();
    const got: string[] = [];
    await until('its message', () => got.push(...takeAll(t.queue)) && got.includes('0@0'));
  });

  it('ignores the response to a fetch from before a seek', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, ...values(6));
    let open: () => void = () => undefined;
    broker.gate = new Promise((resolve) => (open = resolve));
    const info = t.add(0);
    t.run();
    await until('a fetch under way', () => broker.fetches.length === 1);
    info.seek(4);
    open();
    const got: string[] = [];
    await until('messages', () => got.push(...takeAll(t.queue)) && got.length >= 2);
    expect(got).toEqual(['0@4', '0@5']);
  });

  it('returns all partitions if the broker closes the connection during a response, and keeps their positions', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'a');
    broker.closesInResponse = true;
    const infos = [t.add(0), t.add(1)] as const;
    broker.log('orders', 1);
    t.run();
    await t.running;
    expect(t.returned).toEqual(infos);
    expect([infos[0].fetch.offset, t.queue.size]).toEqual([0, 0]);
    expect(t.recorded).toMatchObject([['fetch:failed', { error: { code: 'BROKER_UNREACHABLE' } }]]);
  });

  it('ends at once when it is stopped, during a fetch or while idle, and reports nothing', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using idle = new FetcherUnderTest(broker);
    idle.add(0).setPaused(true);
    idle.run();
    await using busy = new FetcherUnderTest(broker, { 'fetch.wait.max.ms': 25_000 });
    broker.log('orders', 0);
    busy.add(0);
    busy.run();
    await until('a fetch under way', () => broker.fetches.length === 1);
    const startedMs = performance.now();
    for (const { fetcher } of [idle, busy]) fetcher.stop();
    await Promise.all([idle.running, busy.running]);
    // The broker would respond only after 25 s.
    expect(performance.now() - startedMs).toBeLessThan(12_000);
    expect([...idle.recorded, ...busy.recorded, ...busy.returned]).toEqual([]);
  });

  it('does not spin with fetch.min.bytes=0', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker, { 'fetch.min.bytes': 0 });
    broker.log('orders', 0);
    t.add(0);
    t.run();
    await until('the first fetch', () => broker.fetches.length > 0);
    const startedMs = performance.now();
    await fetchesMore(broker, 10);
    expect(performance.now() - startedMs).toBeGreaterThan(80);
  });
});

describe('BrokerFetcher, a response with many partitions', () => {
  it('yields to the event loop while it processes the response', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    const partitions = Array.from({ length: 30 }, (_, partition) => partition);
    for (const partition of partitions) {
      broker.produce('orders', partition, 'a');
      t.add(partition);
    }
    using turns = new TurnMeter();
    t.onWakeLoop = () => {
      turns.add();
      holdUp(1);
    };
    t.run();
    await until('all messages', () => t.queue.size === partitions.length);
    expect(broker.fetches[0]?.partitions).toHaveLength(partitions.length);
    // 3 ms of work, and the partition that was started within them.
    expect(turns.most).toBeLessThanOrEqual(4);
  });
});

describe('BrokerFetcher, the size of requests', () => {
  const SIZES = { 'fetch.message.max.bytes': 100, 'fetch.max.bytes': 250 };

  it('keeps the sizes within fetch.max.bytes before version 3, and fetches every partition in turn', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker, SIZES);
    const partitions = [0, 1, 2, 3, 4, 5, 6];
    // The first ones have no messages, and must not block the others.
    for (const partition of partitions) {
      broker.log('orders', partition);
      if (partition >= 4) broker.produce('orders', partition, ...values(8));
      t.add(partition);
    }
    t.run();
    const got: string[] = [];
    await until('all messages', () => got.push(...takeAll(t.queue)) && got.length === 24);
    await fetchesMore(broker, 8);
    for (const { partitions: asked, maxWaitMs } of broker.fetches) {
      expect(asked.reduce((sum, { maxBytes }) => sum + maxBytes, 0)).toBeLessThanOrEqual(250);
      // A partition that is left out must not wait for the requested ones.
      expect(maxWaitMs).toBe(10);
    }
    const lastRound = broker.fetches.slice(-4).flatMap(({ partitions: asked }) => asked);
    expect(new Set(lastRound.map(({ partition }) => partition))).toEqual(new Set(partitions));
  });

  it('requests all partitions from version 3 on, and rotates their order', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, SIZES);
    const partitions = [0, 1, 2, 3, 4, 5];
    for (const partition of partitions) {
      broker.produce('orders', partition, ...values(26));
      t.add(partition);
    }
    t.run();
    const counts = new Map<string, number>();
    await until('three chunks of each', () => {
      for (const one of takeAll(t.queue)) {
        const partition = one.split('@')[0] ?? '';
        counts.set(partition, (counts.get(partition) ?? 0) + 1);
      }
      return counts.size === partitions.length && Math.min(...counts.values()) >= 6;
    });
    // Each has returned about as much as the others, although a response holds only two or three of the six.
    expect(Math.max(...counts.values())).toBeLessThanOrEqual(2 * Math.min(...counts.values()) + 3);
    // The first response has room for one partition. Later fetches leave out those whose chunks fill the queue.
    const [first, second] = broker.fetches.map((fetch) => fetch.partitions.map(({ partition }) => partition));
    expect([first, second?.slice(0, 5)]).toEqual([partitions, [1, 2, 3, 4, 5]]);
  });

  it('copies small unread chunks out of a large response when the next response arrives', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'small', 'too');
    broker.produce('orders', 1, 'x'.repeat(100_000));
    broker.produce('orders', 2, 'small');
    const [a, b, c] = [t.add(0), t.add(1), t.add(2)];
    t.run();
    await until('the first response', () => t.queue.size === 3);
    for (const { reader } of [a, b, c]) reader.open();
    const inResponseBytes = keptBytes(a);
    broker.produce('orders', 2, 'next');
    await until('the next response', () => t.queue.size === 1);

    expect(inResponseBytes).toBeGreaterThan(100_000);
    expect(keptBytes(a)).toBeLessThanOrEqual(POOL_BYTES);
    expect(keptBytes(b)).toBe(inResponseBytes);
    expect(keptBytes(c)).toBeLessThanOrEqual(POOL_BYTES);
  });

  it('copies queued chunks out of their response when nothing else is fetched for a while, and when the connection is lost', async () => {
    for (const ends of ['a rest', 'the broker'] as const) {
      await using broker = await ScriptedBroker.start();
      await using t = new FetcherUnderTest(broker);
      broker.produce('orders', 0, 'small');
      broker.produce('orders', 1, 'x'.repeat(100_000));
      const infos = [t.add(0), t.add(1)] as const;
      if (ends === 'the broker') {
        broker.log('orders', 2);
        t.add(2, { queue: t.newQueue() });
      }
      t.run();
      await until('the response', () => t.queue.size === 2);
      if (ends === 'a rest') {
        for (const info of infos) info.setPaused(true);
        await new Promise((resolve) => setTimeout(resolve, LINGER_MS + 300));
        for (const info of infos) info.setPaused(false);
      } else {
        broker.closesInResponse = true;
        broker.produce('orders', 2, 'lost');
        await t.running;
      }
      expect(keptBytes(infos[0])).toBeLessThanOrEqual(POOL_BYTES);
    }
  });
});

describe('BrokerFetcher with a backlog, when every partition holds two chunks of ten messages', () => {
  let broker: ScriptedBroker;
  let t: FetcherUnderTest;
  let infos: [PartitionTopicInfo, ...PartitionTopicInfo[]];

  beforeEach(async () => {
    broker = await ScriptedBroker.start();
    t = new FetcherUnderTest(broker, { 'fetch.message.max.bytes': 10_500 });
    const queue = queueOf({ maxChunks: null, wakeFetchers: (changed) => t.fetcher.wake(changed) });
    infos = [t.add(0, { queue }), t.add(1, { queue }), t.add(2, { queue })];
    for (const { partition } of infos)
      broker.produce('orders', partition, ...new Array<string>(50).fill('x'.repeat(1000)));
    t.run();
    await until('a full queue', () => queue.size === 6);
    broker.fetches.length = 0;
  });

  afterEach(async () => {
    await t[Symbol.asyncDispose]();
    await broker[Symbol.asyncDispose]();
  });

  /** Reads from the partition's current or next chunk, and lets the fetcher react. */
  async function read({ reader }: PartitionTopicInfo, count = Infinity): Promise<void> {
    reader.open();
    reader.take(new MessageDecoder({}), count, Infinity);
    await nextTurn();
  }

  async function nextFetch(): Promise<string> {
    await until('the next fetch', () => broker.fetches.length > 0);
    return askedIn(broker.fetches[0] as SeenFetch);
  }

  it('refills them with one fetch, although they get space one after the other', async () => {
    for (const info of infos) {
      await read(info);
      await read(info, 2);
    }
    expect(await nextFetch()).toBe('0,1,2');
  });

  it('refills a partition before it runs out of messages, although the others stay full', async () => {
    await read(infos[0]);
    await read(infos[0], 2);
    await read(infos[0], 5);
    expect(infos[0].reader.chunkCount).toBe(1);
    expect(await nextFetch()).toBe('0');
  });
});
