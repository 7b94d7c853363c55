import type { BatchOptions, KafkaStream, LoopOptions, MessageBatch } from '../../../lib/common/types';
import { LogHistory } from '../../../lib/stream/partition/LogHistory';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { entry, wrapper } from '../kafka/support/encodeMessageSet';
import { feedCorrupt, parts } from './support/messageStreams';
import { feed, feedRecords, startStream, VALID_LEASE } from './support/parts';
import { nameOf } from './support/recordingParts';
import { pass, useStoppedClock } from './support/stoppedClock';

type Options = BatchOptions & LoopOptions;
type Read = (stream: KafkaStream, see: (batch: MessageBatch) => void, options: Options) => Promise<void>;

const LOOPS = {
  batches: async (stream, see, options) => {
    for await (const batch of stream.batches(options)) see(batch);
  },
  forEachBatch: (stream, see, options) => stream.forEachBatch(see, options),
} satisfies Record<string, Read>;
const MESSAGE_BYTES = entry({ offset: 0, value: Buffer.from('0') }).length;

useStoppedClock();

/** Queues one fetch result for each count. */
function feedAll(partition: PartitionTopicInfo, ...counts: number[]): void {
  for (const count of counts) feed(partition, count);
}

/** Returns the batches that the loop has delivered, and the code of its error. */
async function seenBy(
  read: Read,
  { stream }: ReturnType<typeof parts>,
  options: Options = {},
): Promise<string[]> {
  const seen: string[] = [];
  const loop = read(stream, (batch) => seen.push(nameOf(batch)), options).catch((error: unknown) =>
    seen.push((error as { code: string }).code),
  );
  await pass();
  stream.close();
  await loop;
  return seen;
}

describe.each(Object.entries(LOOPS))('a batch of %s', (_, read) => {
  it('spans fetch results while they together fit fetch.message.max.bytes', async () => {
    const tested = parts({ fetchBytes: 4 * MESSAGE_BYTES });
    feedAll(tested.a, 1, 0, 2, 1, 1, 4, 1);
    expect(await seenBy(read, tested)).toEqual(['0@0,1,2,3', '0@4', '0@5,6,7,8', '0@9']);
  });

  it('counts the fetched size of compressed results', async () => {
    const results = [0, 1, 2].map((offset) =>
      wrapper({ offset }, entry({ offset: 0, value: Buffer.alloc(10_000) })),
    );
    const tested = parts({ fetchBytes: Buffer.concat(results).length - 1 });
    for (const [offset, records] of results.entries()) feedRecords(tested.a, records, offset + 1);
    expect(await seenBy(read, tested)).toEqual(['0@0,1', '0@2']);
  });

  it('stops at maxMessages', async () => {
    const tested = parts();
    feedAll(tested.a, 2, 2, 1);
    expect(await seenBy(read, tested, { maxMessages: 3 })).toEqual(['0@0,1,2', '0@3,4']);
  });

  it.each([
    [2, '0@0,1'],
    [3, '0@0,1,2'],
  ])('stops at an until of %i', async (nextOffset, batch) => {
    const tested = parts();
    feedAll(tested.a, 1, 1, 2);
    startStream(tested.stream, VALID_LEASE, {
      async lookUpOffsets(partitions, { onOffset }) {
        await Promise.resolve();
        for (const at of partitions) onOffset(at, at.partition === 0 ? 4 : 0, -1);
      },
    });
    expect(await seenBy(read, tested, { until: [{ topic: 'orders', partition: 0, nextOffset }] })).toEqual([
      batch,
    ]);
  });

  it.each([
    ['a reset', 7],
    ['a truncation', 1],
  ])('stops at %s', async (_what, offset) => {
    const tested = parts();
    feedAll(tested.a, 1, 1);
    tested.a.reset(offset, new LogHistory(null));
    feed(tested.a, 1);
    expect(await seenBy(read, tested)).toEqual(['0@0,1', `0@${offset}`]);
  });

  it('stops at an error', async () => {
    const tested = parts();
    feedAll(tested.a, 1, 1);
    feedCorrupt(tested.a);
    feed(tested.a, 1);
    expect(await seenBy(read, tested)).toEqual(['0@0,1', 'MESSAGE_CORRUPT']);
  });
});

it('a batch stops at a message of a later fetch result that is not due', async () => {
  const tested = parts();
  feedAll(tested.a, 1, 1, 1, 1);
  const read: Read = (stream, see) =>
    stream.forEachBatch(see, { notBefore: ({ offset }) => (offset === 2 ? Date.now() + 60_000 : 0) });
  expect(await seenBy(read, tested)).toEqual(['0@0,1']);
});

it('a batch stops when a decoder seeks', async () => {
  const tested = parts({
    valueDecoder(value) {
      if (String(value) === '1') tested.a.seek(7);
      return value;
    },
  });
  feedAll(tested.a, 1, 1, 1);
  expect(await seenBy(LOOPS.batches, tested)).toEqual(['0@0,1']);
  expect(tested.a.reader.processedOffset).toBe(7);
});
