import { silentLogger } from '../../../lib/common/logger';
import type { KafkaStream, Message } from '../../../lib/common/types';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { decoders } from '../../../lib/stream/decoders';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';
import { encodeBatch } from '../../support/records/encodeBatch';
import { GZIP } from '../kafka/support/encodeMessageSet';
import { parts } from './support/messageStreams';
import { feed, infoOf, streamOf } from './support/parts';
import { passUntil, sleep, useStoppedClock } from './support/stoppedClock';

type Items = AsyncIterable<{ readonly partition: number }>;

const LOOPS: Record<string, (stream: KafkaStream) => Items> = {
  'for await': (stream) => stream,
  batches: (stream) => stream.batches({ maxMessages: 1 }),
  'a pipeline': (stream) => stream.toReadable() as Items,
};

useStoppedClock();

/** The partitions of the first `count` items, each of which takes `ms`. */
function partitionsOf(items: Items, count: number, ms: number): Promise<string> {
  const read = async (): Promise<string> => {
    let partitions = '';
    for await (const { partition } of items) {
      partitions += String(partition);
      await sleep(ms);
      if (partitions.length === count) break;
    }
    return partitions;
  };
  return passUntil(read());
}

describe.each(Object.entries(LOOPS))('a partition in %s', (_, itemsOf) => {
  it('yields to another partition after 100 ms, and continues if no other has messages', async () => {
    const { stream, a, b } = parts();
    feed(a, 100);
    feed(b, 4);
    expect(await partitionsOf(itemsOf(stream), 16, 40)).toBe('0001110001000000');
  });

  it('does not waste its turn on a chunk that it has already read', async () => {
    const { stream, a, b } = parts();
    feed(a, 100);
    for (let chunks = 0; chunks < 3; chunks += 1) feed(b, 1);
    expect(await partitionsOf(itemsOf(stream), 6, 500)).toBe('010101');
  });

  it('counts the time of an asynchronous decoder towards its turn', async () => {
    const valueDecoder = decoders.awaited((bytes) => sleep(60).then(() => bytes));
    const { stream, a, b } = parts({ valueDecoder });
    for (const partition of [a, b]) feed(partition, 100);
    expect(await partitionsOf(itemsOf(stream), 6, 1)).toBe('001100');
  });
});

it('a partition yields to another even if each message is read by a new loop', async () => {
  const { stream, a, b } = parts();
  for (const partition of [a, b]) feed(partition, 100);
  let partitions = '';
  const readOne = async (): Promise<void> => {
    const ending = new AbortController();
    for await (const { partition } of stream.messages({ signal: ending.signal })) {
      partitions += String(partition);
      await sleep(60);
      ending.abort();
    }
  };
  for (let loops = 0; loops < 6; loops += 1) await passUntil(readOne());
  expect(partitions).toBe('001100');
});

it('100 partitions that take turns in large compressed batches stay within queued.max.bytes', async () => {
  const limitBytes = 200_000;
  const budget = new MemoryBudget(limitBytes, silentLogger);
  const { stream } = streamOf({ budget });
  const partitions = Array.from({ length: 100 }, (_, partition) => infoOf(stream.queue, { partition }));
  budget.divideAmong(partitions);
  const valueAt = (offset: number): Buffer => Buffer.alloc(1_000, offset);
  const records = Array.from({ length: 100 }, (_, n) => ({ offsetDelta: n, value: valueAt(n) }));
  const batch = encodeBatch({ baseOffset: 0, codec: GZIP, records });
  for (const info of partitions) {
    const memory = info.memory.hold(batch.length);
    const cursor = new MessageCursor(batch, 0, info.topic, info.partition, { memory });
    info.reader.add({ kind: 'messages', cursor, memory, nextOffset: records.length });
  }
  const messages: Message[] = [];
  let peakBytes = 0;
  for await (const message of stream) {
    peakBytes = Math.max(peakBytes, budget.fetchedBytes + budget.inflatedBytes);
    if (messages.push(message) === 300) break;
    jest.advanceTimersByTime(100);
  }
  expect(peakBytes).toBeLessThan(limitBytes);
  expect(
    messages.map(({ partition, offset, value }) => [partition, offset, value?.equals(valueAt(offset))]),
  ).toEqual([0, 1, 2].flatMap((offset) => partitions.map(({ partition }) => [partition, offset, true])));
});
