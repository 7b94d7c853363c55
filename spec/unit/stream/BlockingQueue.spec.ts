import fc from 'fast-check';

import { ConnectorError } from '../../../lib/common/errors';
import type { Message } from '../../../lib/common/types';
import type { BlockingQueue } from '../../../lib/stream/BlockingQueue';
import { MessageDecoder } from '../../../lib/stream/decoders';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { takeAll } from '../fetch/support/parts';
import { feed, infoOf, queueOf } from './support/parts';

const FAILURE = new ConnectorError('MESSAGE_CORRUPT', 'for a spec');

/** Reads the next chunk, as a loop does. Returns its first message. */
function takeChunk(queue: BlockingQueue): Message | undefined {
  for (let info = queue.nextTurn(); info !== undefined; info = queue.nextTurn()) {
    if (info.isDeliveryPaused || !info.reader.open()) continue;
    const messages = info.reader.take(new MessageDecoder<Buffer, Buffer>({}), Infinity, Infinity);
    queue.lineUp(info);
    return messages?.[0];
  }
  return undefined;
}

function infosOf(queue: BlockingQueue, count: number): PartitionTopicInfo[] {
  return Array.from({ length: count }, (_, partition) => infoOf(queue, { partition }));
}

describe('BlockingQueue', () => {
  it('serves partitions in turn, in the order in which their data arrived, and keeps the order within each', () => {
    const queue = queueOf();
    const [a, b] = infosOf(queue, 2) as [PartitionTopicInfo, PartitionTopicInfo];
    takeAll(queue);
    feed(b, 2);
    b.reset(70, b.reader.history);
    feed(b, 1);
    feed(a, 1);
    a.fail(FAILURE);
    expect(takeAll(queue)).toEqual(['1@0', '1@1', '1>70', '0@0', '0!MESSAGE_CORRUPT', '1@70']);
  });

  it('accepts two chunks of each partition by default, including the one that is being read', () => {
    const queue = queueOf();
    const infos = infosOf(queue, 3);
    for (const [count, info] of infos.entries()) for (let n = 0; n < count; n += 1) feed(info, 1);
    for (const { reader } of infos) reader.open();
    expect(infos.map((info) => queue.accepts(info))).toEqual([true, true, false]);
  });

  it('accepts only partitions without data once queued.max.message.chunks is reached', () => {
    const queue = queueOf({ maxChunks: 2 });
    const infos = infosOf(queue, 3);
    for (const info of infos) feed(info, 1);
    expect(infos.map((info) => queue.accepts(info))).toEqual([false, false, false]);
    takeChunk(queue);
    expect(infos.map((info) => queue.accepts(info))).toEqual([true, false, false]);
    takeChunk(queue);
    expect(infos.map((info) => queue.accepts(info))).toEqual([true, true, true]);
  });

  it('gives an equal share to a partition whose fetcher never asks while there is space', () => {
    const queue = queueOf({ maxChunks: 2 });
    const [busy, quick] = infosOf(queue, 2) as [PartitionTopicInfo, PartitionTopicInfo];
    const taken: (number | undefined)[] = [];
    for (let round = 0; round < 40; round += 1) {
      while (queue.accepts(quick)) feed(quick, 1);
      if (queue.accepts(busy)) feed(busy, 1);
      expect(queue.size).toBeLessThanOrEqual(3);
      taken.push(takeChunk(queue)?.partition);
    }
    expect(taken.filter((partition) => partition === busy.partition)).toHaveLength(20);
  });

  it('wakes the fetchers only when there is space, not for each of many chunks', () => {
    const wakeFetchers = jest.fn();
    const queue = queueOf({ wakeFetchers });
    const info = infoOf(queue);
    for (let chunks = 0; chunks < 10; chunks += 1) feed(info, 1);
    wakeFetchers.mockClear();
    for (let taken = 0; taken < 8; taken += 1) takeChunk(queue);
    expect([wakeFetchers.mock.calls.length, queue.size]).toEqual([0, 2]);
    takeChunk(queue);
    expect(wakeFetchers).toHaveBeenCalled();
  });

  it('discards chunks from before a seek', () => {
    const queue = queueOf({ maxChunks: 4 });
    const [a, b] = infosOf(queue, 2) as [PartitionTopicInfo, PartitionTopicInfo];
    feed(a, 1);
    feed(b, 1);
    feed(a, 1);
    a.seek(40);
    feed(a, 1);
    expect(takeAll(queue)).toEqual(['0@40', '1@0']);
    expect(queue.size).toBe(0);
  });

  it('has space after a seek has discarded its chunks, and wakes a waiting fetcher', () => {
    const wakeFetchers = jest.fn();
    const queue = queueOf({ wakeFetchers });
    const info = infoOf(queue);
    feed(info, 1);
    feed(info, 1);
    expect(queue.accepts(info)).toBe(false);
    wakeFetchers.mockClear();
    info.seek(40);
    expect(wakeFetchers).toHaveBeenCalled();
    expect(queue.accepts(info)).toBe(true);
  });

  it('skips paused partitions, and continues with them at the same position', () => {
    const queue = queueOf({ maxChunks: 4 });
    const [a, b] = infosOf(queue, 2) as [PartitionTopicInfo, PartitionTopicInfo];
    feed(a, 1);
    feed(b, 1);
    feed(a, 1);
    a.setPaused(true);
    expect(takeAll(queue)).toEqual(['1@0']);
    a.setPaused(false);
    expect(takeAll(queue)).toEqual(['0@0', '0@1']);
  });

  it('has space for the others when it is full of paused partitions', () => {
    const queue = queueOf({ maxChunks: 2 });
    const [a, b, c] = infosOf(queue, 3) as [PartitionTopicInfo, PartitionTopicInfo, PartitionTopicInfo];
    feed(a, 1);
    feed(a, 1);
    a.setPaused(true);
    expect([b, c].map((info) => queue.accepts(info))).toEqual([true, true]);
    feed(b, 1);
    feed(c, 1);
    expect([a, b, c].map((info) => queue.accepts(info))).toEqual([false, false, false]);
    expect(takeAll(queue)).toEqual(['1@0', '2@0']);
    expect([a, b, c].map((info) => queue.accepts(info))).toEqual([false, true, true]);
  });

  it('is filled to at most its limit and one chunk per partition, not counting paused ones, and loses nothing', () => {
    const step = fc.oneof(
      { weight: 3, arbitrary: fc.constant('fetch' as const) },
      { weight: 3, arbitrary: fc.constant('take' as const) },
      { weight: 1, arbitrary: fc.record({ pause: fc.nat(4) }) },
      { weight: 1, arbitrary: fc.record({ resume: fc.nat(4) }) },
    );
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 4 }), fc.array(step, { maxLength: 60 }), (capacity, steps) => {
        const queue = queueOf({ maxChunks: capacity });
        const infos = infosOf(queue, 5);
        const put = infos.map(() => 0);
        const taken = infos.map((): number[] => []);
        const take = (): boolean => {
          const message = takeChunk(queue);
          if (message === undefined) return false;
          expect(infos[message.partition]?.isPaused).toBe(false);
          taken[message.partition]?.push(message.offset + 1);
          return true;
        };
        for (const one of steps) {
          const sizeBefore = queue.size;
          if (one === 'take') take();
          else if (one === 'fetch') {
            const asked = infos.filter((info) => !info.isPaused && queue.accepts(info));
            for (const info of asked) {
              feed(info, 1);
              put[info.partition] = (put[info.partition] ?? 0) + 1;
            }
          } else {
            const info = infos['pause' in one ? one.pause : one.resume];
            if (info !== undefined) info.setPaused('pause' in one);
          }
          // A resume may add more, but then nothing is fetched.
          const waiting = infos.reduce(
            (sum, { isPaused, reader }) => sum + (isPaused ? 0 : reader.waitingChunks),
            0,
          );
          expect(queue.size > sizeBefore ? waiting : 0).toBeLessThan(capacity + infos.length);
          for (const { reader } of infos) expect(reader.waitingChunks).toBeLessThanOrEqual(capacity);
          // A partition that is not accepted waits for a chunk that can be taken.
          const isQueued = ({ partition }: PartitionTopicInfo): boolean =>
            (put[partition] ?? 0) > (taken[partition]?.length ?? 0);
          const running = infos.filter((info) => !info.isPaused);
          expect(running.every((info) => queue.accepts(info)) || running.some(isQueued)).toBe(true);
        }
        for (const info of infos) info.setPaused(false);
        while (take());
        expect(taken).toEqual(put.map((count) => Array.from({ length: count }, (_, index) => index + 1)));
      }),
    );
  });

  it('looks at each of 20,000 partitions only a few times', () => {
    const queue = queueOf();
    const infos = infosOf(queue, 20_000);
    for (const info of infos) feed(info, 1);
    let looks = 0;
    for (const info of infos) {
      const { reader } = info;
      Object.defineProperty(info, 'reader', {
        get: () => {
          looks += 1;
          return reader;
        },
      });
    }
    for (const info of infos) queue.accepts(info);
    expect(takeAll(queue)).toHaveLength(20_000);
    expect(looks).toBeLessThan(20_000 * 20);
  });
});
