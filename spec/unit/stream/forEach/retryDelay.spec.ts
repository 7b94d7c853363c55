import type { AttemptContext, ForEachOptions } from '../../../../lib/common/types';
import { parts } from '../support/messageStreams';
import { feed } from '../support/parts';

const ERROR = new Error('no database');
let { stream, a } = parts();

beforeEach(() => {
  ({ stream, a } = parts());
  jest.useFakeTimers({ now: 0 });
});
afterEach(() => {
  stream.close();
  jest.useRealTimers();
});

describe.each(['forEach', 'forEachBatch'] as const)('retryDelayMs of %s', (loop) => {
  /** Fails each attempt for a minute. Calls are "attempt@second". */
  async function play(
    options: ForEachOptions<unknown, unknown>,
  ): Promise<{ calls: string[]; error: unknown }> {
    const calls: string[] = [];
    let error: unknown;
    const work = (_: unknown, { attempt }: AttemptContext): never => {
      calls.push(`${attempt}@${Math.round(Date.now() / 1000)}`);
      throw ERROR;
    };
    feed(a, 1);
    stream[loop](work, options).catch((thrown: unknown) => (error = thrown));
    await jest.advanceTimersByTimeAsync(60_000);
    return { calls, error };
  }

  it('sets the delays, while retries limits the attempts', async () => {
    const retryDelayMs = jest.fn((_: unknown, attempt: number) => attempt * 5_000);
    expect(await play({ retries: 2, retryDelayMs })).toEqual({ calls: ['1@0', '2@5', '3@15'], error: ERROR });
    expect(retryDelayMs.mock.calls).toEqual([1, 2].map((attempt) => [ERROR, attempt]));
  });

  it('keeps the default delay by returning undefined', async () => {
    const timesMs: number[] = [];
    const retryDelayMs = (_: unknown, attempt: number): null | undefined => {
      timesMs.push(Date.now());
      return attempt < 4 ? undefined : null;
    };
    expect((await play({ retries: Infinity, retryDelayMs })).error).toBe(ERROR);
    const delaysMs = timesMs.slice(1).map((ms, at) => ms - (timesMs[at] ?? 0));
    // The delays have up to 20% jitter.
    expect(delaysMs.map((ms) => 100 * 2 ** Math.round(Math.log2(ms / 100)))).toEqual([100, 200, 400]);
  });

  it('stops the retries by returning null', async () => {
    const onFailure = jest.fn();
    const { calls } = await play({
      retries: Infinity,
      retryDelayMs: (_, n) => (n < 2 ? 0 : null),
      onFailure,
    });
    expect([calls, a.reader.processedOffset]).toEqual([['1@0', '2@0'], 1]);
    expect(onFailure.mock.calls).toMatchObject([[{}, ERROR, { attempt: 2 }]]);
  });

  it('does not retry at once after a delay that is too long for a timer', async () => {
    expect(await play({ retries: 1, retryDelayMs: () => 2 ** 40 })).toEqual({ calls: ['1@0'] });
  });

  it.each<[string, object, RegExp]>([
    ['returns NaN', { retryDelayMs: () => NaN }, /a number, null or undefined.*no database/],
    ['throws', { retryDelayMs: () => BigInt('x') }, /SyntaxError/],
    ['is a number', { retryDelayMs: 5 }, /must be a function/],
    ['rejects', { retryDelayMs: () => Promise.reject(ERROR) as never }, /not a promise/],
    ['comes without retries', { retryDelayMs: () => 5, retries: undefined }, /needs retries/],
  ])('ends the loop, and skips nothing, if it %s', async (_, options, text) => {
    const { error } = await play({ retries: 1, onFailure: () => undefined, ...options });
    expect(String(error)).toMatch(text);
    expect(a.reader.processedOffset).toBe(0);
  });
});

it('counts the attempts of each message from 1', async () => {
  const attempts: number[] = [];
  feed(a, 2);
  void stream.forEach(
    (_, { attempt }) => {
      attempts.push(attempt);
      if (attempt === 1) throw ERROR;
    },
    { retries: 1 },
  );
  await jest.advanceTimersByTimeAsync(1_000);
  expect(attempts).toEqual([1, 2, 1, 2]);
});

it('a call that fails after markProcessed counts as the first attempt for the rest of the batch', async () => {
  const attempts: number[] = [];
  feed(a, 2);
  void stream.forEachBatch(
    ({ topic, partition }, { attempt, markProcessed }) => {
      if (attempts.push(attempt) === 3) markProcessed({ topic, partition, offset: 0 });
      throw ERROR;
    },
    { retries: 2, onFailure: () => undefined },
  );
  await jest.advanceTimersByTimeAsync(5_000);
  expect(attempts).toEqual([1, 2, 3, 2, 3]);
});
