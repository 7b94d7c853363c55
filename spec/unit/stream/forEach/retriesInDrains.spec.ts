import type { AttemptContext, ForEachOptions, Message } from '../../../../lib/common/types';
import { feedKeys } from '../support/ManualWork';
import { parts } from '../support/messageStreams';
import { halt } from '../support/parts';

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

describe.each(['key', 'none'] as const)("a drain with order: '%s'", (order) => {
  /**
   * Starts three messages, of which one fails so many times, with 600 ms between its attempts. The drain begins after
   * 100 ms.
   */
  async function drain(failing: number, failures: number, options: ForEachOptions = {}) {
    const { stream, a } = parts();
    const attemptsMs: number[] = [];
    const work = ({ offset }: Message, { attempt }: AttemptContext): void => {
      if (offset !== failing) return;
      attemptsMs.push(Date.now());
      if (attempt <= failures) throw new Error('no database');
    };
    feedKeys(a, 'xyz');
    const all = { concurrency: 3, order, retries: Infinity, retryDelayMs: () => 600, ...options };
    const loop = stream.forEach(work, all);
    await jest.advanceTimersByTimeAsync(100);
    halt(stream);
    const drained = stream.drained(() => true).then(() => Date.now());
    await jest.advanceTimersByTimeAsync(10_000);
    stream.close();
    await loop;
    return { attemptsMs, drainedMs: await drained, processed: a.reader.processedOffset };
  }

  it('retries a message that others have overtaken, so that all of them can be committed', async () => {
    expect(await drain(0, 2)).toEqual({ attemptsMs: [0, 600, 1_200], drainedMs: 1_200, processed: 3 });
  });

  it('gives it up as soon as its next retry would come after 2 s', async () => {
    expect(await drain(1, Infinity)).toEqual({
      attemptsMs: [0, 600, 1_200, 1_800],
      drainedMs: 1_800,
      processed: 1,
    });
  });

  it('does not wait for a retry that is due after 2 s', async () => {
    expect(await drain(1, Infinity, { retryDelayMs: () => 2_200 })).toEqual({
      attemptsMs: [0],
      drainedMs: 100,
      processed: 1,
    });
  });

  it.each([undefined, jest.fn()])(
    'leaves it unprocessed after its last attempt, without a failure',
    async (onFailure) => {
      expect(await drain(0, Infinity, { retries: 1, onFailure })).toMatchObject({
        attemptsMs: [0, 600],
        processed: 0,
      });
      expect(onFailure?.mock.calls ?? []).toEqual([]);
    },
  );

  it('does not retry a message that nothing has overtaken', async () => {
    expect(await drain(2, 1)).toEqual({ attemptsMs: [0], drainedMs: 100, processed: 2 });
  });
});
