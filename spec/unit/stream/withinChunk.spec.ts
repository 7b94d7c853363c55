import { setImmediate as turn } from 'node:timers/promises';

import type { Message } from '../../../lib/common/types';
import type { MessageStream } from '../../../lib/stream/MessageStream';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { FakeLease, feed, halt, infoOf, isPending, startStream, streamOf } from './support/parts';

type Stream = MessageStream<Buffer, Buffer>;

interface Scene {
  readonly stream: Stream;
  readonly info: PartitionTopicInfo;
  readonly lease: FakeLease;
}

const NOW_MS = 1_000;

const LOOPS = {
  async 'for await'(stream: Stream, work: (message: Message) => void) {
    for await (const message of stream) work(message);
  },
  forEach: (stream: Stream, work: (message: Message) => void) => stream.forEach(work),
};

/** A stream with one chunk of ten messages. */
function sceneOf(): Scene {
  const { stream } = streamOf();
  const lease = new FakeLease(NOW_MS + 60_000);
  startStream(stream, lease);
  const info = infoOf(stream.queue);
  feed(info, 10);
  return { stream, info, lease };
}

// With a clock that stands still, no turn of the event loop is due, so these loops take their short way.
beforeEach(() => jest.spyOn(Date, 'now').mockReturnValue(NOW_MS));
afterEach(() => jest.restoreAllMocks());

describe.each(['for await', 'forEach'] as const)('in the middle of a chunk, %s', (name) => {
  it.each<[string, (scene: Scene) => void, number]>([
    ['the lease ends', ({ lease }) => (lease.endsAtMs = NOW_MS), 4],
    ['the stream is paused', ({ stream }) => stream.pause(), 4],
    ['the partition is paused', ({ info }) => info.setPaused(true), 4],
    ['a rebalance begins', ({ stream }) => halt(stream), 4],
    ['the application seeks', ({ info }) => info.seek(100), 100],
  ])('delivers nothing more when %s', async (_, interrupt, position) => {
    const scene = sceneOf();
    const offsets: number[] = [];
    const loop = LOOPS[name](scene.stream, ({ offset }) => {
      if (offsets.push(offset) === 4) interrupt(scene);
    });
    expect(await isPending(loop)).toBe(true);
    expect([offsets, scene.info.reader.processedOffset]).toEqual([[0, 1, 2, 3], position]);
    scene.stream.close();
    await loop;
  });

  it('moves the position and counts a poll for each message', async () => {
    const { stream, info } = sceneOf();
    const seen: unknown[] = [];
    const loop = LOOPS[name](stream, () => seen.push([info.reader.processedOffset, stream.pollCount]));
    await isPending(loop);
    expect(seen).toEqual(Array.from({ length: 10 }, (_, offset) => [offset, offset + 1]));
    stream.close();
    await loop;
  });
});

describe('in the middle of a chunk, forEach', () => {
  it('starts nothing more once another partition has failed', async () => {
    const { stream } = sceneOf();
    feed(infoOf(stream.queue, { partition: 1 }), 10);
    let calls = 0;
    const loop = stream.forEach(
      ({ partition }) => {
        calls += 1;
        return partition === 0 ? Promise.reject(new Error('broken')) : turn();
      },
      { concurrency: 2 },
    );
    await expect(loop).rejects.toThrow('broken');
    expect(calls).toBe(2);
  });

  it('gives each message all its retries, and a signal of its own', async () => {
    const { stream } = sceneOf();
    const calls: [number, AbortSignal][] = [];
    await stream.forEach(
      ({ offset }, { signal }) => {
        if (offset === 2) stream.close();
        else if (calls.push([offset, signal]) % 2 === 1) throw new Error('the first attempt fails');
      },
      { retries: 1 },
    );
    expect(calls.map(([offset, { aborted }]) => [offset, aborted])).toEqual(
      [0, 0, 1, 1].map((at) => [at, false]),
    );
  });

  it('still yields to the event loop after an iteration in which no task could start', async () => {
    const { stream } = sceneOf();
    feed(infoOf(stream.queue, { partition: 1 }), 1);
    let nowMs = NOW_MS;
    jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
    let hasTurned = false;
    const seen: boolean[] = [];
    await stream.forEach(
      async ({ partition, offset }) => {
        if (partition === 1) nowMs += 10;
        else if (offset === 0) for (let turns = 0; turns < 3; turns++) await turn();
        else if (offset === 1) {
          nowMs += 10;
          void turn().then(() => (hasTurned = true));
        } else if (seen.push(hasTurned) > 0) stream.close();
      },
      { concurrency: 2 },
    );
    expect(seen).toEqual([true]);
  });
});
