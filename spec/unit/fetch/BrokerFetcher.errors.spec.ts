import { setTimeout as sleep } from 'node:timers/promises';

import {
  TOPIC_AUTHORIZATION_FAILED,
  UNSUPPORTED_COMPRESSION_TYPE,
  UNSUPPORTED_VERSION,
} from '../../../lib/kafka/protocol/errorCodes';
import { waitFor } from '../../support/waitFor';
import { APPEND_TIME, damaged, entry, messageSet, wrapper } from '../kafka/support/encodeMessageSet';
import { isPending } from '../stream/support/parts';
import { until } from './support/consumption';
import { FetcherUnderTest, takeAll, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const NOT_LEADER = 6;
const SIZES = { 'fetch.message.max.bytes': 100, 'fetch.max.bytes': 6400 };

async function nextMessages(t: FetcherUnderTest, count: number): Promise<string[]> {
  const got: string[] = [];
  await until(`${count} chunks' contents`, () => got.push(...takeAll(t.queue)) && got.length >= count);
  return got;
}

/** Resolves when partition 1, which works, has been requested this many more times. */
async function otherFetches(broker: ScriptedBroker, count: number): Promise<void> {
  const before = broker.fetches.length;
  await until(`${count} more fetches`, () => broker.fetches.length >= before + count);
}

describe('BrokerFetcher, messages that do not fit', () => {
  it('requests more until the message fits, then the usual size', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker, SIZES);
    broker.produce('orders', 0, 'x'.repeat(3000), 'small');
    t.add(0);
    t.run();
    expect(await nextMessages(t, 2)).toEqual(['0@0', '0@1']);
    const sizes = broker.fetches.map(({ partitions }) => partitions[0]?.maxBytes ?? 0);
    // The first bytes contain the size of the message.
    expect([sizes[0], Math.floor((sizes[1] ?? 0) / 100), sizes[2]]).toEqual([100, 30, 100]);
  });

  it.each([
    ['a message', (): Buffer => entry({ offset: 0, value: Buffer.alloc(9000) })],
    [
      'a message with the append time',
      (): Buffer => entry({ offset: 0, attributes: APPEND_TIME, value: Buffer.alloc(9000) }),
    ],
    [
      'a compressed set, which is named by its last offset',
      (): Buffer => {
        const inner = Array.from({ length: 300 }, (_, offset) => ({
          offset,
          value: Buffer.from(String(Math.random() * offset).repeat(3)),
        }));
        return wrapper({ offset: 299, magic: 1 }, messageSet(inner));
      },
    ],
  ])('fails with MESSAGE_TOO_LARGE if fetch.max.bytes does not hold %s', async (_, make) => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker, SIZES);
    const bytes = make();
    const last = Number(bytes.readBigInt64BE(0));
    broker.log('orders', 0).appendRaw(last, bytes);
    const info = t.add(0);
    broker.produce('orders', 1, 'fine');
    t.add(1);
    t.run();
    const got = await nextMessages(t, 2);
    expect(got.sort()).toEqual(['0!MESSAGE_TOO_LARGE', '1@0']);
    expect(info.failure?.context).toMatchObject({
      topic: 'orders',
      partition: 0,
      offset: 0,
      nextOffset: last + 1,
    });
    expect(info.failure?.message).toContain(`orders/0 offset 0 needs ${bytes.length} bytes`);
    expect(
      broker.fetches.filter(({ partitions }) => partitions.some((at) => at.partition === 0)).length,
    ).toBeLessThan(10);
    // There may be more messages after it.
    broker.produce('orders', 0, 'behind');
    info.seek(info.failure?.context.nextOffset ?? -1);
    t.fetcher.wake();
    expect(await nextMessages(t, 1)).toEqual([`0@${last + 1}`]);
  });

  it('names the offset of the message that does not fit, not that of the older one before it', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker, SIZES);
    const old = wrapper({ offset: 5 }, messageSet([{ offset: 5, value: Buffer.alloc(20) }]));
    const large = entry({ offset: 60, value: Buffer.alloc(9000) });
    broker.log('orders', 0).records = () => Buffer.concat([old, large]);
    const info = t.add(0, { stored: 50 });
    t.run();
    expect(await nextMessages(t, 1)).toEqual(['0!MESSAGE_TOO_LARGE']);
    expect(info.failure?.context).toMatchObject({ offset: 50, nextOffset: 61 });
  });

  it('sends fewer than 10 requests in 2 s if it only receives the beginning of a message', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'abcdef');
    broker.log('orders', 0).cutAtBytes = 9; // less than offset and size
    t.add(0);
    t.run();
    const startedMs = performance.now();
    await until('the failure', () => t.queue.size > 0);
    expect(takeAll(t.queue)).toEqual(['0!MESSAGE_TOO_LARGE']);
    await waitFor(() => performance.now() - startedMs > 2000, {
      description: 'two seconds',
    });
    expect(broker.fetches.length).toBeLessThan(10);
  });

  it('raises the fetch size, without queuing or busy-looping, if a response has only messages before the position', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = new FetcherUnderTest(broker, SIZES);
    const log = broker.log('orders', 0);
    // A compressed set whose last messages were compacted away.
    const old = wrapper({ offset: 5 }, messageSet([{ offset: 5, value: Buffer.alloc(200) }]));
    log.records = () => old;
    const info = t.add(0, { stored: 50 });
    t.run();
    await until('the first fetch', () => broker.fetches.length > 0);
    const startedMs = performance.now();
    await otherFetches(broker, 10);
    expect(performance.now() - startedMs).toBeGreaterThan(60);
    expect([t.queue.size, info.fetch.offset, info.failure, info.fetch.sizeBytes]).toEqual([
      0,
      50,
      null,
      6400,
    ]);
    log.records = () => Buffer.concat([old, entry({ offset: 60, value: Buffer.alloc(500) })]);
    expect(await nextMessages(t, 1)).toEqual(['0@60']);
  });
});

describe('BrokerFetcher, damaged messages', () => {
  it('delivers the messages before the damage, then the error, and does not request it again', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'good');
    broker.log('orders', 0).appendRaw(1, Buffer.alloc(40)); // a size of 0
    broker.produce('orders', 0, 'behind');
    const info = t.add(0);
    t.run();
    await until('the chunk', () => t.queue.size === 1);
    expect(await isPending(t.running)).toBe(true);
    expect(broker.fetches).toHaveLength(1);
    expect(takeAll(t.queue)).toEqual(['0@0', '0!MESSAGE_CORRUPT']);
    info.seek(2);
    t.fetcher.wake();
    expect(await nextMessages(t, 1)).toEqual(['0@2']);
  });

  it('continues after a message with a wrong checksum when a seek skips it', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.log('orders', 0).appendRaw(0, damaged(entry({ offset: 0 }), 20));
    broker.produce('orders', 0, 'behind');
    const info = t.add(0);
    t.run();
    expect((await nextMessages(t, 1))[0]).toBe('0!MESSAGE_CORRUPT');
    info.seek(1);
    t.fetcher.wake();
    expect(await nextMessages(t, 1)).toEqual(['0@1']);
  });
});

describe("BrokerFetcher, a partition's error", () => {
  it.each([
    ['CODEC_UNSUPPORTED', UNSUPPORTED_COMPRESSION_TYPE],
    ['FORMAT_UNSUPPORTED', UNSUPPORTED_VERSION],
  ])('stops that partition with one %s, while the others continue', async (code, errorCode) => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.log('orders', 0).errorCode = errorCode;
    broker.produce('orders', 1, 'fine');
    const info = t.add(0);
    t.add(1);
    t.run();
    expect((await nextMessages(t, 2)).sort()).toEqual([`0!${code}`, '1@0']);
    await otherFetches(broker, 3);
    expect(
      broker.fetches.filter(({ partitions }) => partitions.some((at) => at.partition === 0)),
    ).toHaveLength(1);
    expect(t.returned).toEqual([]);
    broker.log('orders', 0).errorCode = 0;
    broker.produce('orders', 0, 'a', 'b');
    info.seek(1);
    t.fetcher.wake();
    expect(await nextMessages(t, 1)).toEqual(['0@1']);
  });

  it('returns that partition to the leader finder if the error may be temporary, and reports it', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.log('orders', 0).errorCode = NOT_LEADER;
    broker.produce('orders', 1, 'fine');
    const info = t.add(0);
    t.add(1);
    t.run();
    expect(await nextMessages(t, 1)).toEqual(['1@0']);
    expect(t.returned).toEqual([info]);
    expect(info.reader.history.topic?.mayBeDeleted).toBe(true);
    expect(t.recorded).toHaveLength(1);
    expect(t.recorded[0]).toMatchObject([
      'fetch:failed',
      {
        error: { code: 'BROKER_UNREACHABLE', context: { partition: 0, brokerCode: NOT_LEADER } },
        retryInMs: 200,
      },
    ]);
    await otherFetches(broker, 2);
    expect(t.returned).toHaveLength(1);
  });
});

describe('BrokerFetcher, a quota', () => {
  it('may delay a response for longer than socket.timeout.ms, as long as the broker responds on other connections', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'socket.timeout.ms': 200 });
    let respond = (): void => undefined;
    broker.gate = new Promise((resolve) => (respond = resolve));
    broker.produce('orders', 0, 'a');
    t.add(0);
    t.run();
    await until('three time-outs', () => t.throttled >= 3);
    respond();
    expect(await nextMessages(t, 1)).toEqual(['0@0']);
    expect([broker.fetches.length <= 2, t.returned, t.recorded]).toEqual([true, [], []]);
  });

  it('is not assumed if the broker does not respond at all: its partitions are returned', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'socket.timeout.ms': 200 });
    broker.gate = new Promise(() => undefined);
    broker.produce('orders', 0, 'a');
    const info = t.add(0);
    t.run();
    await until('the fetch', () => broker.fetches.length > 0);
    broker.isDeaf = true;
    await until('it to be returned', () => t.returned.length > 0);
    expect([t.returned, t.throttled]).toEqual([[info], 0]);
  });

  it('makes the next fetches smaller, and no request is sent while the broker would ignore it', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.1' });
    await using t = new FetcherUnderTest(broker);
    broker.produce('orders', 0, 'x'.repeat(50_000), 'x'.repeat(50_000));
    broker.throttleMs = 1_100;
    // Slow responses must not shorten the pause after them.
    const respondedMs: number[] = [];
    broker.onFetch = () => {
      broker.gate = sleep(200).then(() => void respondedMs.push(performance.now()));
    };
    t.add(0);
    t.run();
    await until('two responses', () => respondedMs.length >= 2);
    const [first, second] = broker.fetches;
    expect(t.throttled).toBeGreaterThan(0);
    expect(second?.maxBytes).toBeLessThan(first?.maxBytes ?? 0);
    // Timers may fire a little early.
    expect((second?.atMs ?? 0) - (respondedMs[0] ?? Infinity)).toBeGreaterThan(1_090);
  });
});

describe('BrokerFetcher, missing positions', () => {
  it.each([
    ['smallest', 3],
    ['largest', 5],
  ] as const)(
    'looks up the %s offset if none was stored, and knows it before the first message',
    async (reset, to) => {
      await using broker = await ScriptedBroker.start();
      await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': reset });
      broker.produce('orders', 0, ...values(5));
      broker.log('orders', 0).deleteBelow(3);
      const info = t.add(0, { stored: null });
      t.run();
      await until('the position', () => info.fetch.offset !== null);
      expect([info.reader.deliveredOffset, info.reader.processedOffset]).toEqual([to, to]);
      expect(t.recorded).toEqual([
        ['offset:reset', { topic: 'orders', partition: 0, from: null, to, why: 'none' }],
      ]);
      // After a rebalance now, reading would continue here, whatever has been produced in the meantime.
      broker.produce('orders', 0, 'f');
      info.enter('draining');
      info.enter('stopped');
      expect(info.fetch.offset).toBe(to);
    },
  );

  it('replaces a position that becomes out of range while reading, after the queued messages have been delivered', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'smallest' });
    const log = broker.log('orders', 0);
    broker.produce('orders', 0, 'a', 'b');
    t.add(0);
    t.run();
    await until('the first chunk', () => t.queue.size === 1);
    log.deleteBelow(7);
    broker.produce('orders', 0, 'h');
    await until('the reset and what is behind', () => t.queue.size === 2 && broker.listed.length > 0);
    expect(t.recorded).toEqual([
      ['offset:reset', { topic: 'orders', partition: 0, from: 2, to: 7, why: 'out-of-range' }],
    ]);
    expect(takeAll(t.queue)).toEqual(['0@0', '0@1', '0>7']);
    expect(await nextMessages(t, 1)).toEqual(['0@7']);
  });

  it('replaces a committed offset that no longer exists at once, if everything before it has been processed', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'smallest' });
    broker.log('orders', 0).deleteBelow(7);
    const info = t.add(0, { stored: 2 });
    t.run();
    await until('the position', () => info.reader.processedOffset === 7);
    broker.produce('orders', 0, 'h');
    expect(await nextMessages(t, 1)).toEqual(['0@7']);
  });

  it('returns a partition if the broker does not report the start of its log, and retries later if the client is not authorized', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker);
    broker.log('orders', 0).listErrorCode = NOT_LEADER;
    broker.log('orders', 1).listErrorCode = TOPIC_AUTHORIZATION_FAILED;
    const moved = t.add(0, { stored: null });
    const forbidden = t.add(1, { stored: null });
    t.run();
    await until('both to be returned or reported', () => t.returned.length + t.unauthorized.length === 2);
    expect(t.returned).toEqual([moved]);
    expect(t.unauthorized).toMatchObject([
      [forbidden, { context: { brokerCode: TOPIC_AUTHORIZATION_FAILED } }],
    ]);
    expect(broker.listed).toEqual(['orders/0', 'orders/1']);
  });

  it('returns a partition if the broker rejects the position that it has just reported', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'smallest' });
    broker.log('orders', 0).errorCode = 1;
    const info = t.add(0, { stored: 5 });
    t.run();
    await until('it to be returned', () => t.returned.length > 0);
    info.bind(t.leader.topic); // its next leader may reset it again
    expect([t.returned, info.fetch.status]).toEqual([[info], 'valid']);
    expect(broker.listed).toHaveLength(3); // the start and the end of the log, and one new position
  });

  it('ignores a position that was looked up before a seek', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'largest' });
    broker.produce('orders', 0, ...values(5));
    const info = t.add(0, { stored: null });
    t.run();
    info.seek(2); // there is not even a connection
    expect(await nextMessages(t, 3)).toEqual(['0@2', '0@3', '0@4']);
    expect([t.recorded, broker.listed]).toEqual([[], []]);
  });

  it('returns all partitions if it cannot connect to the broker', async () => {
    await using broker = await ScriptedBroker.start();
    await broker.stop();
    await using t = new FetcherUnderTest(broker);
    const infos = [t.add(0), t.add(1)];
    t.run();
    await t.running;
    expect(t.returned).toEqual(infos);
    expect(t.recorded).toMatchObject([['fetch:failed', { error: { code: 'BROKER_UNREACHABLE' } }]]);
  });
});
