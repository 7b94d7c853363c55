import { decoders, forEachWindow } from '../../../../lib';
import { LogHistory } from '../../../../lib/stream/partition/LogHistory';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { messageSet } from '../../kafka/support/encodeMessageSet';
import { feedCorrupt } from '../support/messageStreams';
import { feed, feedRecords, halt, isPending, restart } from '../support/parts';
import { pass, sleep, useStoppedClock } from '../support/stoppedClock';
import { windowParts } from '../support/windowParts';
import { WindowSink } from '../support/WindowSink';

const DISK_FULL = new Error('the disk is full');
const MINUTE = { periodMs: 60_000 };

useStoppedClock();
beforeEach(() => jest.setSystemTime(new Date('2026-01-01T10:00:20Z')));

/** An open window with two messages of partition 0, and one of partition 1. */
async function opened(options = {}, settings: Parameters<typeof windowParts>[0] = {}) {
  const parts = windowParts(settings);
  const sink = new WindowSink(parts.stream, { ...MINUTE, ...options });
  feed(parts.a, 2);
  feed(parts.b, 1);
  await pass();
  expect(sink.seen).toEqual([['0@0', '0@1', '1@0']]);
  return { ...parts, sink };
}

describe('a window', () => {
  it('begins with its first message, ends on the clock, and is processed only when its call resolves', async () => {
    const { stream, a, b, processed, commits } = windowParts();
    const sink = new WindowSink(stream, MINUTE);
    await pass(60_000);
    expect(sink.calls).toEqual([]);
    feed(a, 2);
    await pass(39_999);
    feed(b, 1);
    await pass();
    expect(sink.last).toMatchObject({ seen: ['0@0', '0@1', '1@0'], isRead: false });
    expect(sink.last.window.periodStart).toEqual(new Date('2026-01-01T10:01:00Z'));
    await pass(1);
    feed(a, 1);
    await pass();
    expect([sink.calls.length, sink.last.isRead, processed(), commits]).toEqual([1, true, [0, 0], []]);
    sink.last.finish();
    await pass();
    expect([sink.last.seen, processed(), commits]).toEqual([['0@2'], [2, 1], [[2, 1]]]);
  });

  it('ends on the clock during a pause', async () => {
    const { stream, sink } = await opened();
    stream.pause();
    await pass(40_000);
    expect(sink.last.isRead).toBe(true);
  });

  it('does not end before its period if the timer is ahead of the clock', async () => {
    const { sink } = await opened();
    jest.setSystemTime(Date.now() - 5);
    await pass(40_004);
    expect(sink.last.isRead).toBe(false);
    await pass(1);
    expect(sink.last.isRead).toBe(true);
  });

  it.each([120_000, -120_000])(
    'ends before its next batch after the clock has moved by %i ms',
    async (stepMs) => {
      const { sink, a } = await opened();
      jest.setSystemTime(Date.now() + stepMs);
      feed(a, 1);
      await pass();
      sink.last.finish();
      await pass();
      expect(sink.seen).toEqual([['0@0', '0@1', '1@0'], ['0@2']]);
      expect(Number(sink.last.window.periodStart)).toBe(Date.parse('2026-01-01T10:00:00Z') + stepMs);
    },
  );

  it('without periodMs starts when it began, and passes a marker at the end only when it is processed', async () => {
    const { stream, a, processed, endAt } = windowParts();
    endAt(3, 0);
    const sink = new WindowSink(stream, { until: 'end' });
    await pass(1_234);
    feedRecords(a, messageSet([{ offset: 0 }, { offset: 1 }]), 3);
    await pass();
    expect([sink.seen, sink.last.isRead, processed()]).toEqual([[['0@0', '0@1']], true, [0, 0]]);
    expect(sink.last.window.periodStart).toEqual(new Date('2026-01-01T10:00:21.234Z'));
    sink.last.finish();
    expect([await sink.outcome, processed()]).toEqual(['ended', [3, 0]]);
  });

  it('comes again in a new loop if its call rejects', async () => {
    const { stream, sink, a, b, processed, commits, warnings } = await opened();
    sink.last.window.end();
    sink.last.finish(DISK_FULL);
    expect([await sink.outcome, processed(), commits]).toEqual([DISK_FULL, [0, 0], []]);
    expect([a.fetch.offset, b.fetch.offset, stream.hasLoop, jest.getTimerCount()]).toEqual([0, 0, false, 0]);
    expect(warnings).toEqual([
      expect.stringMatching(/^forEachWindow ends, because its window of orders\/0, orders\/1 has failed/),
    ]);
    expect(stream.settings.workFailures.totals.failedCalls).toBe(1);
  });

  it('that fails is logged with the offsets of the batch that was read last', async () => {
    const { stream, a, b, warnings } = windowParts({ maxPollRecords: 3 });
    feed(a, 2);
    feed(b, 9);
    const loop = forEachWindow(
      stream,
      async (window) => {
        for await (const { offset } of window.messages()) if (offset === 4) throw DISK_FULL;
      },
      MINUTE,
    );
    await expect(loop).rejects.toBe(DISK_FULL);
    expect(warnings).toEqual([
      expect.stringMatching(/failed\. The batch that was read last has the offsets 3 to 5 of orders\/1$/),
    ]);
  });

  it("is finished before the loop's signal ends the loop", async () => {
    const stop = new AbortController();
    const { sink, processed } = await opened({ signal: stop.signal });
    stop.abort();
    expect([await isPending(sink.outcome), sink.last.isRead, sink.last.signal.aborted]).toEqual([
      true,
      true,
      false,
    ]);
    sink.last.finish();
    expect([await sink.outcome, processed(), jest.getTimerCount()]).toEqual(['ended', [2, 1], 0]);
  });

  it('is finished before consumer.timeout.ms ends the loop', async () => {
    const { sink, processed } = await opened({}, { timeoutMs: 500 });
    await pass(500);
    expect(sink.last.isRead).toBe(true);
    sink.last.finish();
    expect([await sink.outcome, processed()]).toMatchObject([{ code: 'CONSUMER_TIMEOUT' }, [2, 1]]);
  });

  it("is finished before a partition's error, which is thrown before a backlog can open the next one", async () => {
    const { sink, a, b, processed, commits, failures } = await opened();
    feedCorrupt(b);
    await pass();
    feed(a, 5);
    await pass();
    expect([sink.last.isRead, failures]).toEqual([true, []]);
    sink.last.finish();
    expect(await sink.outcome).toMatchObject({ code: 'MESSAGE_CORRUPT', context: { partition: 1 } });
    expect([sink.calls.length, processed(), commits]).toEqual([1, [2, 1], [[2, 1]]]);
  });

  it.each([
    { error: undefined, afterwards: [10, 1] },
    { error: DISK_FULL, afterwards: [0, 0] },
  ])('is finished before an offset reset moves the position: %j', async ({ error, afterwards }) => {
    const { sink, a, processed } = await opened();
    a.reset(10, new LogHistory(null));
    await pass();
    expect([sink.last.isRead, processed()]).toEqual([true, [0, 0]]);
    sink.last.finish(error);
    await pass();
    expect(processed()).toEqual(afterwards);
  });

  it('counts as idle while it is open, and as work while it is being finished', async () => {
    const { stream, sink, a } = await opened();
    expect([stream.activityOf(a), stream.isWaiting, a.reader.isEmpty]).toEqual(['idle', true, true]);
    await pass(40_000);
    expect([sink.last.isRead, stream.activityOf(a), stream.isWaiting]).toEqual([true, 'exclusive', false]);
  });

  it('finds a partition by its name, without looking at its other partitions', async () => {
    const { stream, a, b } = await opened();
    await pass(40_000);
    const topicOf = jest.fn(() => 'orders');
    for (const one of [a, b]) Object.defineProperty(one, 'topic', { get: topicOf });
    const activities = [1, 2].map((partition) => stream.activityOf({ topic: 'orders', partition }));
    expect([activities, topicOf.mock.calls.length]).toEqual([['exclusive', 'idle'], 0]);
  });

  it('is part of stream.commitOffsets() only once it has been read to its end', async () => {
    const { stream, sink, processed } = await opened();
    await stream.commitOffsets();
    expect(processed()).toEqual([0, 0]);
    sink.last.window.end();
    await pass();
    await stream.commitOffsets();
    expect(processed()).toEqual([2, 1]);
  });
});

describe('a rebalance', () => {
  it('ends the window, and waits for its call', async () => {
    const { stream, sink, processed } = await opened();
    halt(stream);
    const drained = stream.drained(ALL);
    expect([await isPending(drained), sink.last.isRead]).toEqual([true, true]);
    sink.last.finish();
    await drained;
    expect(processed()).toEqual([2, 1]);
  });

  it('of a partition without messages in the window leaves it open', async () => {
    const { stream, a, b } = windowParts();
    const sink = new WindowSink(stream, MINUTE);
    feed(a, 1);
    await pass();
    b.enter('draining');
    stream.stop();
    await stream.drained((one) => one === b);
    await pass();
    expect(sink.last).toMatchObject({ seen: ['0@0'], isRead: false });
  });

  it.each([undefined, DISK_FULL])(
    'that stops waiting ignores the result %s, and repeats the window',
    async (error) => {
      const { stream, sink, a, b, processed, commits, warnings } = await opened();
      const partitions = halt(stream);
      stream.interrupt(ALL, 'the time is up');
      stream.interrupt(ALL, 'the time is up again');
      restart(stream, partitions);
      await pass();
      expect(sink.last.signal.reason).toMatchObject({ code: 'NOT_OWNED' });
      await stream.commitOffsets();
      sink.last.finish(error);
      await pass();
      feed(a, 1);
      feed(b, 1);
      await pass();
      expect([sink.seen.at(1), processed(), commits]).toEqual([['0@0', '1@0'], [0, 0], []]);
      expect(warnings).toEqual([
        expect.stringMatching(/window.*orders\/0, orders\/1.*repeated: the time is up$/),
      ]);
    },
  );

  it('repeats a partition that stays, and lets no message that was being decoded overtake it', async () => {
    const valueDecoder = decoders.awaited((bytes) => sleep(10).then(() => bytes));
    const { stream, a, b } = windowParts({ valueDecoder });
    const sink = new WindowSink(stream, MINUTE);
    for (const partition of [a, b]) {
      feed(partition, 1);
      await pass(10);
    }
    feed(a, 1);
    await pass();
    b.enter('lost');
    stream.stop();
    stream.interrupt((one) => one === b, 'the partition was lost');
    await pass(10);
    sink.last.finish();
    await pass(10);
    feed(a, 1);
    await pass(10);
    expect(sink.seen).toEqual([['0@0', '1@0'], ['0@0']]);
  });
});

describe('forEachWindow refuses', () => {
  const work = (): undefined => undefined;

  it.each<[string, (stream: unknown) => unknown[], RegExp]>([
    ['a missing stream', () => [undefined, work, MINUTE], /takes a stream .* not undefined/],
    ['a list of streams', (stream) => [[stream], work, MINUTE], /call it for each stream/],
    ['a Map of streams', (stream) => [new Map([['t', [stream]]]), work, MINUTE], /not a Map/],
    ['options in place of the function', (stream) => [stream, MINUTE], /a function as its second argument/],
    ['a generator function', (stream) => [stream, async function* () {}, MINUTE], /plain or async function/],
    ['missing options', (stream) => [stream, work], /periodMs.* or until/],
    ['options without an end', (stream) => [stream, work, {}], /periodMs.* or until/],
    ['a period of 0', (stream) => [stream, work, { periodMs: 0 }], /periodMs must be a whole number from 1/],
    ['a period as text', (stream) => [stream, work, { periodMs: '1h' }], /periodMs must be/],
    ['an option of batches', (stream) => [stream, work, { ...MINUTE, maxMessages: 5 }], /maxMessages/],
  ])('%s', async (_, argumentsFor, message) => {
    const call = forEachWindow as (...given: unknown[]) => Promise<void>;
    await expect(call(...argumentsFor(windowParts().stream))).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringMatching(message) as string,
    });
  });

  it('a stream that has a loop, and leaves that loop alone', async () => {
    const { stream, sink, a } = await opened();
    await expect(forEachWindow(stream, work, MINUTE)).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    feed(a, 1);
    await pass();
    expect(sink.seen).toEqual([['0@0', '0@1', '1@0', '0@2']]);
  });
});
