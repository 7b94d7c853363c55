import type { ForEachOptions, KafkaStream, Message } from '../../../../lib/common/types';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { parts, read } from '../support/messageStreams';
import { feed, halt, isPending } from '../support/parts';
import { nameOf, rebalance } from '../support/recordingParts';
import { pass, useStoppedClock } from '../support/stoppedClock';

const DAY_MS = 86_400_000;

type Options = Pick<ForEachOptions, 'notBefore' | 'signal' | 'onFailure'>;
type Loop = (stream: KafkaStream, see: (message: Message) => void, options: Options) => Promise<void>;

const LOOPS: Record<string, Loop> = {
  forEach: (stream, see, options) => stream.forEach(see, options),
  'forEach by key': (stream, see, options) =>
    stream.forEach(see, { ...options, order: 'key', concurrency: 4 }),
  'forEach without order': (stream, see, options) =>
    stream.forEach(see, { ...options, order: 'none', concurrency: 4 }),
  forEachBatch: (stream, see, { onFailure, ...options }) =>
    stream.forEachBatch(({ messages }) => messages.forEach(see), {
      ...options,
      ...(onFailure && { onFailure: jest.fn() }),
    }),
};

useStoppedClock();

/** Offset 2 of partition 0 is due after this time, and all other messages at once. */
function delayOfThird(ms: number): (raw: Message) => number {
  const dueMs = Date.now() + ms;
  return ({ partition, offset }) => (partition === 0 && offset === 2 ? dueMs : 0);
}

describe.each(Object.entries(LOOPS))('%s with notBefore', (_, loop) => {
  function start(notBefore: (raw: Message) => number, settings: Parameters<typeof parts>[0] = {}) {
    const tested = parts(settings);
    const seen: string[] = [];
    const ending = new AbortController();
    feed(tested.a, 4);
    const see = ({ partition, offset }: Message): void => void seen.push(`${partition}@${offset}`);
    const ended = loop(tested.stream, see, { notBefore, signal: ending.signal, onFailure: jest.fn() });
    ended.catch(() => undefined);
    return { ...tested, seen, ending, ended, [Symbol.dispose]: () => tested.stream.close() };
  }

  it('holds a partition back until its message is due, while the others go on', async () => {
    using tested = start(delayOfThird(25_000));
    const { a, b, seen, stream } = tested;
    await pass();
    feed(b, 1);
    await pass(24_999);
    expect([seen, a.reader.processedOffset]).toEqual([['0@0', '0@1', '1@0'], 2]);
    expect([stream.isWaiting, stream.oldestTasks, stream.activityOf(a)]).toEqual([true, [], 'idle']);
    await pass(1);
    expect([seen.slice(3), a.reader.processedOffset]).toEqual([['0@2', '0@3'], 4]);
  });

  it('waits for months without a timeout or a fetch, and follows the wall clock', async () => {
    const wakeFetchers = jest.fn();
    using tested = start(delayOfThird(90 * DAY_MS), { timeoutMs: 1_000, wakeFetchers });
    for (const ms of [2_000, 2_000, 20_000]) await pass(ms);
    expect([tested.seen, tested.a.hasSpace, await isPending(tested.ended)]).toEqual([
      ['0@0', '0@1'],
      false,
      true,
    ]);
    wakeFetchers.mockClear();
    jest.setSystemTime(Date.now() + 90 * DAY_MS);
    for (let seconds = 0; seconds < 10 && tested.seen.length === 2; seconds += 1) await pass(1_000);
    expect([tested.seen.length, tested.a.hasSpace]).toEqual([4, true]);
    expect(wakeFetchers).toHaveBeenCalled();
  });

  it('restarts consumer.timeout.ms after a rebalance has discarded the delayed message', async () => {
    using tested = start(delayOfThird(DAY_MS), { timeoutMs: 1_000 });
    await pass(900);
    await rebalance(tested);
    await pass(999);
    expect(await isPending(tested.ended)).toBe(true);
    await pass(1);
    await expect(tested.ended).rejects.toMatchObject({ code: 'CONSUMER_TIMEOUT' });
  });

  it('calls notBefore once per message, even for a delayed one', async () => {
    const notBefore = jest.fn(() => Date.now() + 100);
    using tested = start(notBefore);
    for (let steps = 0; steps < 4; steps += 1) await pass(100);
    expect([tested.seen.length, notBefore.mock.calls.length]).toEqual([4, 4]);
  });

  it('ends the wait at a seek', async () => {
    using tested = start(delayOfThird(DAY_MS));
    await pass();
    tested.a.seek(3);
    expect(tested.a.hasSpace).toBe(true);
    feed(tested.a, 1);
    await pass();
    expect(tested.seen).toEqual(['0@0', '0@1', '0@3']);
  });

  it('delivers nothing from the old position if notBefore itself seeks', async () => {
    using tested = start(({ offset }) => {
      if (offset === 0) tested.a.seek(10);
      return 0;
    });
    await pass();
    expect([tested.seen, tested.a.reader.processedOffset]).toEqual([[], 10]);
  });

  it('holds up no rebalance', async () => {
    using tested = start(delayOfThird(DAY_MS));
    await pass();
    halt(tested.stream);
    expect(await isPending(tested.stream.drained(ALL))).toBe(false);
    expect(tested.a.reader.processedOffset).toBe(2);
  });

  it('ends at its signal, leaves no timer, and leaves the message to the next loop', async () => {
    using tested = start(delayOfThird(DAY_MS));
    await pass();
    tested.ending.abort();
    await tested.ended;
    expect(jest.getTimerCount()).toBe(0);
    expect(await read(tested.stream, 2)).toEqual(['2', '3']);
  });

  it.each<[string, () => unknown]>([
    ['no header', () => JSON.parse('no header') as unknown],
    ['returned NaN (number) for offset 2 of orders/0', () => NaN],
    ['returned undefined', () => undefined],
    ['returned a promise', () => Promise.reject(new Error('late'))],
    ['must return a number, the milliseconds since 1970', () => new Date()],
  ])(
    'delivers the earlier messages and then rejects if notBefore fails, even with onFailure: %s',
    async (text, result) => {
      using tested = start(({ offset }) => (offset === 2 ? (result() as number) : 0));
      await expect(tested.ended).rejects.toThrow(text);
      expect([tested.seen, tested.a.reader.processedOffset]).toEqual([['0@0', '0@1'], 2]);
      expect(await read(tested.stream, 1)).toEqual(['2']);
    },
  );
});

describe('a batch with notBefore', () => {
  it.each([{}, { minMessages: 3, maxWaitMs: 50 }])(
    'ends before the first message that is not due: %j',
    async (options) => {
      const { stream, a } = parts({ valueDecoder: () => Buffer.from('decoded') });
      const batches: string[] = [];
      const third = delayOfThird(1_000);
      const notBefore = jest.fn(third);
      feed(a, 3);
      feed(a, 1);
      void stream.forEachBatch((batch) => batches.push(nameOf(batch)), { ...options, notBefore });
      await pass(999);
      expect(batches).toEqual(['0@0,1']);
      expect(notBefore.mock.calls[0]?.[0].value).toEqual(Buffer.from('0'));
      for (const ms of [1, 50]) await pass(ms);
      expect(batches.slice(1).join().replaceAll('0@', '')).toBe('2,3');
      expect(a.hasSpace).toBe(true);
      stream.close();
    },
  );

  it('is not topped up with messages that are not due', async () => {
    const { stream, a } = parts();
    const batches: string[] = [];
    feed(a, 4);
    void stream.forEachBatch(
      (batch, { markProcessed }) => {
        batches.push(nameOf(batch));
        batch.messages.slice(0, 1).forEach(markProcessed);
      },
      { maxMessages: 2, notBefore: delayOfThird(1_000) },
    );
    await pass(999);
    expect(batches).toEqual(['0@0,1', '0@1']);
    stream.close();
  });
});
