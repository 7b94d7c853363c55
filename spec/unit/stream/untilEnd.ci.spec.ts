import type { KafkaStream, LoopOptions, Message } from '../../../lib/common/types';
import { TOPIC_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { END_UNKNOWN, NO_END } from '../../../lib/stream/partition/PartitionTopicInfo';
import { brokerWith, range, until } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf, values } from '../fetch/support/parts';
import { SkippingClock } from '../fetch/support/SkippingClock';
import { CRC_AT, damaged, entry } from '../kafka/support/encodeMessageSet';
import { isPending } from './support/parts';

type Loop = (stream: KafkaStream, see: (message: Message) => void, end?: LoopOptions) => Promise<void>;

const END: LoopOptions = { until: 'end' };
const NOT_LEADER = 6;
const LOOPS: Record<string, Loop> = {
  messages: async (stream, see, end = END) => {
    for await (const message of stream.messages(end)) see(message);
  },
  batches: async (stream, see, end = END) => {
    for await (const { messages } of stream.batches(end)) messages.forEach(see);
  },
  forEach: (stream, see, end = END) => stream.forEach(see, { ...end, concurrency: 4, order: 'none' }),
  forEachBatch: (stream, see, end = END) => stream.forEachBatch(({ messages }) => messages.forEach(see), end),
};

it.each(Object.entries(LOOPS))(
  '%s with a list of offsets ends before them, or at the end if that comes first',
  async (_, loop) => {
    await using broker = await brokerWith(5, 4);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/3', 4);
    // Partition 1 is shorter than its limit, 2 is not listed, 3 is past its limit, and 7 is not this stream's.
    const limits = [
      [0, 2],
      [1, 100],
      [3, 1],
      [7, 1],
    ] as const;
    const list = limits.map(([partition, nextOffset]) => ({ topic: 'orders', partition, nextOffset }));
    const seen: string[] = [];
    const see = ({ partition, offset }: Message): void => void seen.push(`${partition}@${offset}`);
    const reading = loop(member.stream, see, { until: list });
    await member.claim([0, 1, 2, 3]);
    await reading;
    expect(seen.splice(0).sort()).toEqual([...range(0, 0, 1), ...range(1, 0, 4), ...range(2, 0, 4)]);
    await loop(member.stream, see);
    expect(seen.sort()).toEqual([...range(0, 2, 4), '3@4']);
  },
);

it.each(Object.entries(LOOPS))(
  '%s stops at its listed offset if the log is truncated above it',
  async (_, loop) => {
    await using broker = await brokerWith(8);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.offset.reset': 'largest' },
    });
    member.store.stored.set('orders/0', 0);
    await member.claim([0]);
    await until('the queued messages', () => member.stream.queue.size === 1);
    broker.log('orders', 0).truncate(5);
    await until('the reset', () => member.recorded.some(([event]) => event === 'offset:reset'));
    const seen: number[] = [];
    const see = ({ offset }: Message): void => void seen.push(offset);
    await loop(member.stream, see, { until: [{ ...member.at(0), nextOffset: 2 }] });
    expect(seen.splice(0)).toEqual([0, 1]);
    // The log has lost 5 to 7, so this is the only chance to deliver them.
    await loop(member.stream, see);
    expect(seen).toEqual([2, 3, 4, 5, 6, 7]);
  },
);

describe.each(Object.entries(LOOPS))("%s with until: 'end'", (_, loop) => {
  async function readAll({ stream }: MemberUnderTest, seen: string[] = []): Promise<string[]> {
    await loop(stream, ({ partition, offset }) => seen.push(`${partition}@${offset}`));
    return seen.sort();
  }

  it('waits for the first assignment, reads to the ends, and counts all messages as processed', async () => {
    await using broker = await brokerWith(3, 2);
    broker.log('orders', 2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const seen = readAll(member);
    expect(await isPending(seen)).toBe(true);
    await member.claim([0, 1, 2]);
    expect(await seen).toEqual([...range(0, 0, 2), ...range(1, 0, 2)]);
    await member.stream.commitOffsets();
    expect(Object.fromEntries(member.store.stored)).toEqual({ 'orders/0': 3, 'orders/1': 3, 'orders/2': 0 });
    expect(await readAll(member)).toEqual([]);
  });

  it('ends on a stream without partitions', async () => {
    await using member = new MemberUnderTest(clusterOf([]));
    await member.claim([]);
    expect(await readAll(member)).toEqual([]);
  });

  it('leaves later messages to the next loop, even in the same chunk, and is not blocked by them', async () => {
    await using broker = await brokerWith(1, 4);
    broker.produce('orders', 3, ...values(6));
    broker.log('orders', 0).end += 2; // a gap before the end
    const settings = { 'fetch.message.max.bytes': 80, 'queued.max.message.chunks': 1 };
    await using member = new MemberUnderTest(clusterOf([broker]), { settings });
    const all = [0, 1, 2, 3].map((partition) => member.at(partition));
    for (const { partition } of all) member.store.stored.set(`orders/${partition}`, 0);
    await member.claim([0, 1, 2, 3]);
    member.controls.pause(all);
    const seen = readAll(member);
    await until('the ends are known', () =>
      member.stream.queue.partitions.every(({ endOffset }) => ![END_UNKNOWN, NO_END].includes(endOffset)),
    );
    for (const { partition } of all) broker.produce('orders', partition, 'later');
    member.controls.resume(all);
    expect(await seen).toEqual(['0@0', '1@0', '2@0', ...range(3, 0, 6)]);
    expect(await readAll(member)).toEqual(['0@3', '1@1', '2@1', '3@7']);
  });

  it('ends if compaction has removed the last messages', async () => {
    await using broker = await brokerWith(2);
    broker.log('orders', 0).end = 9;
    using clock = new SkippingClock();
    broker.onFetch = () => clock.skip(1_000);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    expect(await readAll(member)).toEqual(range(0, 0, 1));
  });

  it('ends if the log becomes shorter', async () => {
    await using broker = await brokerWith(2);
    broker.log('orders', 0).end = 9;
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 0);
    await member.claim([0]);
    member.controls.pause([member.at(0)]);
    const seen = readAll(member);
    await until('the end is known', () => broker.listed.length);
    broker.log('orders', 0).end = 2;
    member.controls.resume([member.at(0)]);
    expect(await seen).toEqual(range(0, 0, 1));
  });

  it('does not take a full response for the end of a partition', async () => {
    await using broker = await brokerWith(0, 3);
    for (const partition of [0, 1, 2]) broker.produce('orders', partition, 'x'.repeat(500), 'y'.repeat(500));
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'fetch.message.max.bytes': 80 },
    });
    await member.claim([0, 1, 2]);
    expect(await readAll(member)).toEqual([0, 1, 2].flatMap((partition) => range(partition, 0, 1)));
  });

  it('does not take a stored offset that is out of range for the end', async () => {
    await using broker = await brokerWith(2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 99);
    await member.claim([0]);
    expect(await readAll(member)).toEqual(range(0, 0, 1));
  });

  it('ends after the log has become shorter than the messages in the queue', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    await until('the queued messages', () => member.stream.queue.size === 1);
    const ending = new AbortController();
    for await (const { offset } of member.stream.messages({ signal: ending.signal }))
      if (offset === 2) ending.abort();
    broker.log('orders', 0).truncate(1);
    await until(
      'the reset',
      () => member.recorded.filter(([event]) => event === 'offset:reset').length === 2,
    );
    expect(await readAll(member)).toEqual(['0@0', '0@3', '0@4']);
  });

  it('reads other partitions while an end is unknown, and keeps known ends in a rebalance', async () => {
    await using broker = await brokerWith(1, 3);
    broker.log('orders', 1).listErrorCode = NOT_LEADER;
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0, 1]);
    const seen: string[] = [];
    const all = readAll(member, seen);
    await until('the first message', () => seen.length);
    for (const partition of [0, 2]) broker.produce('orders', partition, 'later');
    await member.rebalance([0, 1, 2]);
    await until('the new partition', () => seen.length === 3);
    broker.log('orders', 1).listErrorCode = 0;
    expect(await all).toEqual(['0@0', '1@0', '2@0', '2@1']);
  });

  it('rejects instead of waiting for a partition that has stopped', async () => {
    await using broker = await brokerWith(1);
    broker.log('orders', 0).appendRaw(1, damaged(entry({ offset: 1 }), CRC_AT));
    broker.produce('orders', 0, 'after');
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    await expect(readAll(member)).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
    await expect(readAll(member)).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
    await member.controls.seek({ ...member.at(0), nextOffset: 2 });
    expect(await readAll(member)).toEqual(['0@2']);
  });

  it('rejects if the end is too large for a number', async () => {
    await using broker = await brokerWith(0);
    broker.log('orders', 0).end = Infinity;
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    await expect(readAll(member)).rejects.toMatchObject({ code: 'OFFSET_INVALID' });
  });

  it('rejects without the permission to read the topic', async () => {
    await using broker = await brokerWith(1);
    broker.topicErrors.set('orders', TOPIC_AUTHORIZATION_FAILED);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    await expect(readAll(member)).rejects.toMatchObject({
      context: { brokerCode: TOPIC_AUTHORIZATION_FAILED },
    });
  });
});
