import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

import type { KafkaStream, Message } from '../../../lib/common/types';
import { decoders } from '../../../lib/stream/decoders';
import { TimeSlicer } from '../../../lib/stream/TimeSlicer';
import { holdUp, TurnMeter } from '../../support/TurnMeter';
import { parts, read } from './support/messageStreams';
import { feed } from './support/parts';

/** Longer than the time slice. */
const SLOW_MS = 5;

type Read = (stream: KafkaStream, work: (message: Message) => void) => Promise<void>;

const LOOPS: Record<string, Read> = {
  async 'for await'(stream, work) {
    for await (const message of stream) work(message);
  },
  async batches(stream, work) {
    for await (const { messages } of stream.batches({ maxMessages: 1 })) messages.forEach(work);
  },
  async toReadable(stream, work) {
    for await (const message of stream.toReadable()) work(message as Message);
  },
  forEach: (stream, work) => stream.forEach(work, { concurrency: 4, order: 'none' }),
  'forEach that awaits first': (stream, work) =>
    stream.forEach(async (message) => work(await Promise.resolve(message))),
};

afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

describe('the event loop', () => {
  it('gets to run after a few messages if the application is slow, however many are ready', async () => {
    const { stream, a } = parts();
    feed(a, 200);
    using turns = new TurnMeter();
    for await (const { offset } of stream) {
      turns.add();
      holdUp(1);
      if (offset === 199) break;
    }
    // 3 ms of work, and the message that was requested within them.
    expect(turns.most).toBeLessThanOrEqual(4);
  });

  it.each(Object.entries(LOOPS))(
    'gets to run after each slow message of four streams, which are served in turn: %s',
    async (_, loop) => {
      const timeSlicer = new TimeSlicer();
      const all = Array.from({ length: 4 }, () => parts({ timeSlicer }));
      using turns = new TurnMeter();
      const order: number[] = [];
      const loops = all.map(({ stream }, index) =>
        loop(stream, () => {
          turns.add();
          holdUp(SLOW_MS);
          if (order.push(index) === 12) for (const one of all) one.stream.close();
        }),
      );
      // One response wakes all of them.
      await sleep(SLOW_MS);
      for (const { a } of all) feed(a, 10);
      await Promise.all(loops);
      expect(turns.most).toBe(1);
      expect(order.slice(4, 8).sort()).toEqual([0, 1, 2, 3]);
      expect(order.slice(8)).toEqual(order.slice(4, 8));
    },
  );

  it.each(['an awaited decoder', 'a retry'])(
    'gets to run after each slow call when several calls have waited for %s',
    async (cause) => {
      const decoded = sleep(SLOW_MS);
      const valueDecoder = decoders.awaited((bytes) => decoded.then(() => bytes));
      const { stream, a } = parts(cause === 'a retry' ? {} : { valueDecoder });
      feed(a, 4);
      using turns = new TurnMeter();
      let calls = 0;
      await stream.forEach(
        (_, { attempt }) => {
          if (cause === 'a retry' && attempt === 1) throw new Error('not yet');
          turns.add();
          holdUp(SLOW_MS);
          if (++calls === 4) stream.close();
        },
        { concurrency: 4, order: 'none', retries: 1, retryDelayMs: () => SLOW_MS },
      );
      expect([calls, turns.most]).toEqual([4, 1]);
    },
  );

  it('runs the timers after a long message, even if it began outside of setImmediate', async () => {
    const { stream, a } = parts();
    const log: string[] = [];
    setTimeout(() => feed(a, 2), SLOW_MS);
    for await (const { offset } of stream) {
      if (log.push(`message ${offset}`) > 1) break;
      setTimeout(() => log.push('timer'), 20);
      holdUp(30);
    }
    expect(log).toEqual(['message 0', 'timer', 'message 1']);
  });

  it('does not have to run between streams with fast handlers', async () => {
    jest.spyOn(Date, 'now').mockReturnValue(1_000);
    const timeSlicer = new TimeSlicer();
    const all = Array.from({ length: 20 }, () => parts({ timeSlicer }));
    for (const { a } of all) feed(a, 5);
    using turns = new TurnMeter();
    await Promise.all(all.map(({ stream }) => read(stream, 5).then(() => turns.add())));
    expect(turns.most).toBe(20);
  });
});

describe('TimeSlicer', () => {
  const [one, other] = [{}, {}];

  it('lets a stream run for 3 ms, or until the clock is set back', () => {
    const timeSlicer = new TimeSlicer();
    const times = [1_000, 1_002, 1_003, 999];
    expect(times.map((nowMs) => timeSlicer.admits(one, nowMs, true))).toEqual([true, true, false, false]);
  });

  it('lets a resumed stream run once, even if its time slice has already expired', async () => {
    const timeSlicer = new TimeSlicer();
    await new Promise<void>((resolve) => timeSlicer.wait(one, resolve));
    const lateMs = Date.now() + 10;
    expect([timeSlicer.admits(one, lateMs, false), timeSlicer.admits(one, lateMs, false)]).toEqual([
      true,
      false,
    ]);
  });

  it('recovers from fake timers that have dropped its callbacks', async () => {
    const timeSlicer = new TimeSlicer();
    jest.useFakeTimers();
    timeSlicer.admits(one, Date.now(), true);
    jest.useRealTimers();
    const resume = jest.fn();
    timeSlicer.wait(other, resume);
    for (let turns = 0; turns < 3; turns += 1) await nextTurn();
    expect(resume).toHaveBeenCalledTimes(1);
  });
});
