import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { forEachWindow, type KafkaStream } from '../../../lib';
import { ConnectorError } from '../../../lib/common/errors';
import { streamSymptoms } from '../../../lib/monitoring/partitionSymptoms';
import { ALL } from '../../../lib/stream/partition/PartitionTopicInfo';
import { feed, halt, infoOf, restart } from '../stream/support/parts';
import { recordingParts } from '../stream/support/recordingParts';
import { pass, useStoppedClock } from '../stream/support/stoppedClock';
import { LONG_PERIOD_MS, WindowSink } from '../stream/support/WindowSink';

const fail = (): never => {
  throw new Error('the disk is full');
};

type Loop = (stream: KafkaStream, work: () => void) => Promise<void>;

const LOOPS = {
  forEach: (stream, work) => stream.forEach(work),
  'forEach, in its notBefore': (stream, work) =>
    stream.forEach(() => undefined, {
      notBefore: () => {
        work();
        return 0;
      },
    }),
  forEachBatch: (stream, work) => stream.forEachBatch(work),
  'for await': async (stream, work) => {
    for await (const _ of stream) work();
  },
  'for await over batches()': async (stream, work) => {
    for await (const _ of stream.batches()) work();
  },
  'toReadable()': (stream, work) => {
    const write = (_: unknown, __: unknown, done: (error?: Error) => void): void =>
      void Promise.resolve()
        .then(work)
        .then(() => done(), done);
    return pipeline(stream.toReadable(), new Writable({ objectMode: true, write }));
  },
  forEachWindow: (stream, work) =>
    forEachWindow(
      stream,
      async (window) => {
        for await (const _ of window.messages()) work();
      },
      { periodMs: LONG_PERIOD_MS },
    ),
} satisfies Record<string, Loop>;

useStoppedClock();

function setUp(loop: Loop = LOOPS.forEachWindow) {
  const parts = recordingParts({ commitsAutomatically: true });
  const { stream, a } = parts;
  /** Starts a loop, and gives it the next message of partition 0. */
  const runLoop = async (work: () => void): Promise<void> => {
    const position = a.finishedOffset;
    void loop(stream, work).catch(() => null);
    await pass();
    if (a.fetch.offset === position) feed(a, 1);
    await pass();
  };
  return {
    ...parts,
    runLoop,
    /** A loop fails now, and another one after each of these waits. */
    failAfter: async (...waitsMs: number[]): Promise<void> => {
      await runLoop(fail);
      for (const ms of waitsMs) {
        await pass(ms);
        await runLoop(fail);
      }
    },
    reported: () =>
      [...streamSymptoms([stream], stream.queue.partitions)].filter(({ message }) =>
        message.includes('keep failing'),
      ),
  };
}

const seconds = (count: number): number[] => Array<number>(count).fill(1_000);

describe.each(Object.entries(LOOPS))('new loops of %s that keep failing at the same message', (_, loop) => {
  it('are STREAM_STALLED after 30 s, until the message is processed', async () => {
    const { stream, a, failAfter, runLoop, reported } = setUp(loop);
    const startMs = performance.now();
    await failAfter(...seconds(29));
    expect(reported()).toEqual([]);
    await failAfter(...seconds(3));
    expect(reported()).toMatchObject([
      {
        code: 'STREAM_STALLED',
        message: 'the loops of stream g_a-0 of topic "orders" keep failing at the same messages of orders/0',
        partitions: [{ partition: 0 }],
      },
    ]);
    // A for await loop counts as failed only when the next one starts.
    expect([0, 1_000]).toContain(Number(reported()[0]?.sinceMs) - startMs);

    await runLoop(() => undefined);
    stream.close('shutdown');
    await pass();
    expect([a.finishedOffset, reported()]).toEqual([1, []]);
  });

  it('are not STREAM_STALLED if the program seeks past each failed message', async () => {
    const { a, runLoop, reported } = setUp(loop);
    for (let offset = 1; offset <= 40; offset += 1) {
      await runLoop(fail);
      a.seek(offset);
      await pass(1_000);
    }
    expect(reported()).toEqual([]);
  });
});

/** A stream whose partitions all have messages, so that a new loop may begin with any of them. */
function setUpBacklog(loop: Loop, partitionCount: number) {
  const parts = setUp(loop);
  const { queue } = parts.stream;
  for (let partition = 2; partition < partitionCount; partition += 1) infoOf(queue, { partition });
  for (const partition of queue.partitions) feed(partition, 1);
  return parts;
}

describe('new loops that fail in changing partitions', () => {
  const failsAtOnce: Loop = (stream, work) => forEachWindow(stream, work, { periodMs: LONG_PERIOD_MS });

  it.each([
    ['for await', LOOPS['for await']],
    ['forEachWindow', failsAtOnce],
  ])('are STREAM_STALLED after 30 s of %s', async (_, loop) => {
    const { failAfter, reported } = setUpBacklog(loop, 50);
    await failAfter(...seconds(29));
    expect(reported()).toEqual([]);
    await failAfter(...seconds(2));
    expect(reported()).toHaveLength(1);
  });

  it('are no longer STREAM_STALLED 30 s after the last failure', async () => {
    const { stream, failAfter, reported } = setUpBacklog(failsAtOnce, 31);
    await failAfter(...seconds(31));
    void LOOPS.forEachWindow(stream, () => undefined);
    await pass(29_999);
    expect(reported()).toHaveLength(1);
    await pass(1);
    expect(reported()).toEqual([]);
  });

  it('are not STREAM_STALLED before their third failure', async () => {
    const { failAfter, reported } = setUpBacklog(failsAtOnce, 50);
    await failAfter(31_000);
    expect(reported()).toEqual([]);
    await failAfter();
    expect(reported()).toHaveLength(1);
  });

  it('are not STREAM_STALLED if the stream finishes messages between the failures', async () => {
    const { runLoop, reported, warnings } = setUpBacklog(LOOPS['for await'], 50);
    for (let loops = 0; loops < 10; loops += 1) {
      await runLoop(jest.fn(fail).mockImplementationOnce(() => undefined as never));
      await pass(10_000);
      expect(reported()).toEqual([]);
    }
    expect(warnings).toEqual([expect.stringContaining('was left at offset 0')]);
  });
});

describe('the report of failing loops', () => {
  type Parts = ReturnType<typeof setUp>;

  it.each<[string, (parts: Parts) => void, (parts: Parts) => void]>([
    ['a pause of the stream', ({ stream }) => stream.pause(), ({ stream }) => stream.resume()],
    ['a pause of the partition', ({ a }) => a.setPaused(true), ({ a }) => a.setPaused(false)],
    ['a seek to the same offset', ({ a }) => a.seek(0), () => undefined],
  ])('ends at %s, and the 30 s start again', async (_, begin, end) => {
    const parts = setUp();
    await parts.failAfter(30_000);
    expect(parts.reported()).toHaveLength(1);
    begin(parts);
    expect(parts.reported()).toEqual([]);
    end(parts);
    await parts.failAfter(29_000);
    expect(parts.reported()).toEqual([]);
  });

  it('outlasts a rebalance, and a resume without a pause', async () => {
    const { stream, a, failAfter, reported } = setUp();
    await failAfter(30_000);
    restart(stream, halt(stream));
    stream.resume();
    a.setPaused(false);
    expect(reported()).toHaveLength(1);
  });

  it.each([
    { waitsMs: seconds(30), lastsMs: 30_000 },
    { waitsMs: [3_600_000], lastsMs: 7_200_000 },
  ])('ends when the next failure is overdue, after $lastsMs ms', async ({ waitsMs, lastsMs }) => {
    const { failAfter, runLoop, reported } = setUp();
    await failAfter(...waitsMs);
    await runLoop(() => undefined);
    await pass(lastsMs - 1);
    expect(reported()).toHaveLength(1);
    await pass(1);
    expect(reported()).toEqual([]);
  });

  it('does not come during a long window after a short outage', async () => {
    const { failAfter, runLoop, reported } = setUp();
    await failAfter(10_000);
    await runLoop(() => undefined);
    await pass(25_000);
    expect(reported()).toEqual([]);
  });

  it('does not count a partition that cannot be read, which each rebalance tries again', async () => {
    const { stream, a, reported } = setUp();
    for (const ms of [31_000, 0]) {
      a.fail(new ConnectorError('MESSAGE_CORRUPT', 'the checksum is wrong'));
      await expect(stream.forEach(fail)).rejects.toThrow('checksum');
      restart(stream, halt(stream));
      await pass(ms);
    }
    expect(reported()).toEqual([]);
  });

  it('does not count windows that a rebalance has interrupted', async () => {
    const { stream, a, reported } = setUp();
    const sink = new WindowSink(stream);
    for (const ms of [31_000, 0]) {
      feed(a, 1);
      await pass();
      const partitions = halt(stream);
      stream.interrupt(ALL, 'the time is up');
      sink.last.finish(new Error('aborted'));
      await pass();
      restart(stream, partitions);
      await pass(ms);
    }
    expect([sink.seen, reported()]).toEqual([[['0@0'], ['0@0']], []]);
  });
});
