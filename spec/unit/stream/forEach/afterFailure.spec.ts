import { MAX_INT } from '../../../../lib/common/delay';
import { wrongArguments } from '../../../../lib/common/wrongArguments';
import {
  afterFailure,
  type FailedAttempt,
  type FailureOptions,
} from '../../../../lib/stream/forEach/afterFailure';

const error = new Error('broken');
const FAILED: FailedAttempt = {
  error,
  thrownBy: 'callback',
  attempt: 1,
  failedCount: 1,
  isCancelled: false,
  mayRetry: false,
};
const DEFAULTS: FailureOptions = {
  retries: 0,
  retryDelayMs: (_, attempt) => 100 * attempt,
  onFailure: undefined,
};
const onFailure = (): void => undefined;
const BOTH = { retries: 2, onFailure };
const OVERTAKEN = { isCancelled: true, mayRetry: true };

describe('afterFailure', () => {
  // A number stands for a retry after so many milliseconds.
  it.each<[string, string | number, Partial<FailedAttempt>, Partial<FailureOptions>]>([
    ['a failure with the default options', 'reject', {}, {}],
    ['a failure with onFailure', 'giveUp', {}, { onFailure }],
    ['the first of three attempts', 100, {}, BOTH],
    ['the second of three attempts', 200, { attempt: 2 }, BOTH],
    ['the last attempt with onFailure', 'giveUp', { attempt: 3 }, BOTH],
    ['the last attempt without onFailure', 'reject', { attempt: 3 }, { retries: 2 }],
    ['a delay of null with onFailure', 'giveUp', {}, { ...BOTH, retryDelayMs: () => null }],
    ['a delay of null without onFailure', 'reject', {}, { retries: 2, retryDelayMs: () => null }],
    ['a negative delay', 0, {}, { ...BOTH, retryDelayMs: () => -1 }],
    ['an infinite delay', MAX_INT, {}, { ...BOTH, retryDelayMs: () => Infinity }],
    ['an undecodable message with onFailure', 'giveUp', { thrownBy: 'decoder' }, BOTH],
    ['an undecodable message without onFailure', 'reject', { thrownBy: 'decoder' }, { retries: 2 }],
    ['a wrong decoder', 'reject', { thrownBy: 'decoder', error: wrongArguments(['x']) }, BOTH],
    ['CONFIG_INVALID from the callback', 100, { error: wrongArguments(['x']) }, BOTH],
    ['a fully marked batch with the default options', 'reject', { failedCount: 0 }, {}],
    ['a fully marked batch with retries', 'warn', { failedCount: 0 }, { retries: 1 }],
    ['a fully marked batch with onFailure', 'warn', { failedCount: 0 }, { onFailure }],
    ['a cancelled call', 'ignore', { isCancelled: true }, BOTH],
    ['a cancelled call that others have overtaken', 100, OVERTAKEN, BOTH],
    ['its last attempt with onFailure', 'ignore', { ...OVERTAKEN, attempt: 3 }, BOTH],
    ['its last attempt without onFailure', 'ignore', OVERTAKEN, {}],
    ['a cancelled decoder', 'ignore', { isCancelled: true, thrownBy: 'decoder' }, BOTH],
    ['a cancelled, fully marked batch', 'ignore', { isCancelled: true, failedCount: 0 }, {}],
  ])('given %s, chooses the action or retry delay %s', (_, expected, failed, options) => {
    expect(afterFailure({ ...FAILED, ...failed }, { ...DEFAULTS, ...options })).toEqual(
      typeof expected === 'number' ? { action: 'retry', delayMs: expected } : { action: expected },
    );
  });

  it.each([false, NaN, '5'])('refuses the delay %p, and names the original error', (ms) => {
    expect(() => afterFailure(FAILED, { ...BOTH, retryDelayMs: () => ms })).toThrow(
      /must return a number.*broken/,
    );
  });

  it('shortens a very long original error, and keeps it as the cause', () => {
    const cause = new Error('x'.repeat(5_000));
    const message = expect.stringMatching(/: x{1000}\.{3} \(5000 characters\)$/) as string;
    expect(() => afterFailure({ ...FAILED, error: cause }, { ...BOTH, retryDelayMs: () => NaN })).toThrow(
      expect.objectContaining({ message, cause }) as Error,
    );
  });
});
