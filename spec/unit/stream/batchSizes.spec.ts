import { performance } from 'node:perf_hooks';

import { silentLogger } from '../../../lib/common/logger';
import type { BatchOptions, KafkaStream, MessageBatch } from '../../../lib/common/types';
import { BatchLimits } from '../../../lib/stream/batches/BatchLimits';
import { TimeSlicer } from '../../../lib/stream/TimeSlicer';
import { forEachWindow } from '../../../lib/stream/window/forEachWindow';
import { parts } from './support/messageStreams';
import { feed } from './support/parts';
import { rebalance } from './support/recordingParts';
import { passUntil, sleep, useStoppedClock } from './support/stoppedClock';

const TIMES = { dangerousMs: 1_000, drainMs: 2_000, drainLimit: 'the drain timeout', pollMs: 300_000 };

type Work = (batch: MessageBatch) => Promise<void> | undefined;
type Read = (stream: KafkaStream, work: Work, options: BatchOptions) => Promise<void>;

const LOOPS: Record<string, Read> = {
  async batches(stream, work, options) {
    for await (const batch of stream.batches(options)) await work(batch);
  },
  forEachBatch: (stream, work, options) => stream.forEachBatch(work, options),
};

let blockedMs = 0;
let idleMs = 0;
const warn = jest.fn<undefined, [string]>();

useStoppedClock();
beforeEach(() => {
  blockedMs = idleMs = 0;
  warn.mockClear();
  jest.spyOn(performance, 'now').mockImplementation(() => globalThis.performance.now() + blockedMs);
  jest
    .spyOn(performance, 'eventLoopUtilization')
    .mockImplementation(() => ({ idle: idleMs, active: 0, utilization: 0 }));
});
afterEach(() => jest.restoreAllMocks());

/** Moves both clocks, and lets no timer fire. */
function block(ms: number): undefined {
  blockedMs += ms;
  jest.setSystemTime(Date.now() + ms);
}

const limitsOf = (): BatchLimits => new BatchLimits(TIMES, { ...silentLogger, warn });

describe.each(Object.entries(LOOPS))('the size of batches in %s', (_, read) => {
  /** The sizes of the first batches of a long backlog. */
  async function sizesOf(
    count: number,
    work: (size: number, index: number) => ReturnType<Work>,
    options: BatchOptions = { maxMessages: 400 },
    settings: Parameters<typeof parts>[0] = {},
  ): Promise<number[]> {
    const { stream, a } = parts({ batchLimits: limitsOf(), ...settings });
    feed(a, 6_000);
    const sizes: number[] = [];
    const measure: Work = ({ messages }) => {
      if (sizes.push(messages.length) === count) stream.close();
      return work(messages.length, sizes.length - 1);
    };
    await passUntil(read(stream, measure, options));
    return sizes;
  }

  it('shrinks until a batch blocks for half the time that endangers the session, with one warning, and stays there', async () => {
    expect(await sizesOf(5, (size) => block(10 * size))).toEqual([400, 50, 50, 50, 50]);
    expect(warn.mock.calls).toEqual([
      [
        expect.stringMatching(
          /blocked for 4000 ms .* orders\/0 \(size 400\).* limited to 50 .*forEachInThread/,
        ),
      ],
    ]);
  });

  it('grows back when the work gets faster, and shrinks again without a second warning', async () => {
    const sizes = await sizesOf(8, (size, index) => block([0, 6].includes(index) ? 10 * size : 0));
    expect(sizes).toEqual([400, 50, 100, 200, 400, 400, 400, 50]);
    expect(warn).toHaveBeenCalledTimes(1);
  });

  it('is restored if smaller batches block the event loop just as long', async () => {
    expect(await sizesOf(8, () => block(1_250))).toEqual([400, 160, 64, 25, 10, 4, 400, 400]);
  });

  it('starts at 32, and grows by the measured time', async () => {
    expect(await sizesOf(2, (size) => sleep(10 * size), {})).toEqual([32, 80]);
  });

  it('shrinks in one step to fit the drain timeout, with one warning that gives the new size', async () => {
    const sizes = await sizesOf(5, (size, index) => sleep(index === 0 ? 0 : 10 * size), {});
    expect(sizes).toEqual([32, 1_000, 80, 100, 100]);
    expect(warn.mock.calls).toEqual([
      [expect.stringMatching(/took 10000 ms.*drain.*Set maxMessages to 80$/)],
    ]);
  });

  it('is restored if smaller batches take just as long', async () => {
    expect(await sizesOf(5, () => sleep(4_000), {})).toEqual([32, 32, 6, 64, 128]);
  });

  it('does not fall below minMessages, or below one message', async () => {
    const options = { minMessages: 120, maxMessages: 400 };
    expect(await sizesOf(3, (size) => block(10 * size), options)).toEqual([400, 120, 120]);
    expect(await sizesOf(3, (size) => sleep(10 * size), { minMessages: 300 })).toEqual([300, 300, 300]);
    expect(await sizesOf(3, (size) => block(2_000 * size))).toEqual([400, 1, 1]);
  });

  it('shrinks if the handler blocks the event loop between two awaits', async () => {
    const sizes = await sizesOf(2, async (size) => {
      await sleep(200);
      block(10 * size);
      await sleep(200);
    });
    expect(sizes[1]).toBeGreaterThan(45);
    expect(sizes[1]).toBeLessThanOrEqual(50);
  });

  it.each<[string, () => Promise<void>]>([
    ['awaiting', () => sleep(3_000)],
    [
      'many short blocks',
      async () => {
        for (let step = 0; step < 10; step += 1) await sleep(150).then(() => block(300));
      },
    ],
    [
      'a suspension of the idle process',
      async () => {
        await sleep(10);
        block(5_000);
        idleMs += 5_000;
      },
    ],
  ])('does not shrink because of %s', async (_what, work) => {
    expect(await sizesOf(2, work)).toEqual([400, 400]);
    expect(warn).not.toHaveBeenCalled();
  });

  it('does not shrink because another stream blocks the event loop', async () => {
    const timeSlicer = new TimeSlicer();
    const other = parts({ timeSlicer });
    const computing = other.stream.forEach(() => block(5_000));
    const work = (): Promise<void> => {
      feed(other.a, 1);
      return sleep(300);
    };
    expect(await sizesOf(2, work, { maxMessages: 400 }, { timeSlicer })).toEqual([400, 400]);
    expect(blockedMs).toBeGreaterThanOrEqual(5_000);
    other.stream.close();
    await computing;
  });

  it('keeps its limit through a rebalance, for the next loop and for other partitions', async () => {
    const tested = parts({ batchLimits: limitsOf() });
    const sizes: number[] = [];
    for (const partition of [tested.a, tested.b]) {
      const ending = new AbortController();
      feed(partition, 400);
      const work: Work = ({ messages }) => {
        sizes.push(messages.length);
        ending.abort();
        block(10 * messages.length);
        return undefined;
      };
      await read(tested.stream, work, { maxMessages: 400, signal: ending.signal } as BatchOptions);
      await rebalance(tested);
    }
    expect(sizes).toEqual([400, 50]);
  });

  it.each<[BatchOptions, number]>([
    [{}, 30],
    [{ maxMessages: 70 }, 70],
    [{ minMessages: 10 }, 30],
    [{ minMessages: 60 }, 60],
  ])('with max.poll.records=30 and the options %j is %i', async (options, size) => {
    expect(await sizesOf(1, () => undefined, options, { maxPollRecords: 30 })).toEqual([size]);
  });
});

it('a loop that marks its messages is not told that its slow batches are repeated', async () => {
  const { stream, a } = parts({ batchLimits: limitsOf() });
  feed(a, 1_500);
  const loop = stream.forEachBatch(async ({ messages, nextOffset }, { markProcessed }) => {
    for (const message of messages) await sleep(10).then(() => markProcessed(message));
    if (nextOffset === 1_500) stream.close();
  });
  await passUntil(loop);
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/Other partitions.*Set maxMessages to 80$/)]]);
  expect(warn).not.toHaveBeenCalledWith(expect.stringContaining('repeat'));
});

it.each<[string, (size: number) => ReturnType<Work>, RegExp]>([
  ['takes too long', (size) => sleep(10 * size), /Set max.poll.records to 80$/],
  ['blocks', (size) => block(10 * size), /move it to a worker thread$/],
])('a window whose reader %s gets advice that it can follow', async (_, work, advice) => {
  const { stream, a } = parts({ batchLimits: limitsOf() });
  feed(a, 1_500);
  const loop = forEachWindow(
    stream,
    async (window) => {
      for await (const { messages, nextOffset } of window.batches()) {
        if (nextOffset > 32) await work(messages.length);
        if (nextOffset === 1_500) stream.close();
      }
    },
    { periodMs: 3_600_000 },
  );
  await passUntil(loop);
  expect(warn.mock.calls).toEqual([[expect.stringMatching(advice)]]);
});
