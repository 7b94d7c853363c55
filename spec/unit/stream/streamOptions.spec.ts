import { decoders } from '../../../lib/stream/decoders';
import { assertLoopOptions, assertStreamOptions, signalProblem } from '../../../lib/stream/streamOptions';
import { streamOf } from './support/parts';

const LOOPS = ['messages', 'batches', 'toReadable'] as const;

describe('options of streams', () => {
  it('are rejected with all problems at once', () => {
    const options = { keyDecoder: 'utf8', valueDecoder: 7, signal: 5, valueDecorder: decoders.utf8 } as never;
    expect(() => assertStreamOptions(options)).toThrow(
      expect.objectContaining({
        code: 'CONFIG_INVALID',
        context: {
          faults: [
            expect.stringMatching(/"valueDecorder".*"valueDecoder"/),
            ...['keyDecoder', 'valueDecoder', 'signal'].map(
              (name) => expect.stringContaining(`${name} must be`) as string,
            ),
          ],
        },
      }) as Error,
    );
  });

  it('are accepted if they are valid or missing', () => {
    expect(() => assertStreamOptions({})).not.toThrow();
    const { signal } = new AbortController();
    expect(() =>
      assertStreamOptions({ keyDecoder: decoders.utf8, valueDecoder: decoders.json, signal }),
    ).not.toThrow();
  });

  it.each([null, 5, {}, { aborted: true }])('reject the signal %p', (signal) => {
    expect(signalProblem(signal)).toContain('AbortSignal');
  });
});

describe('the options', () => {
  it.each([null, 5, 'x'])('must be an object, not %p', (given) => {
    const options = given as unknown as object;
    expect(() => assertStreamOptions(options)).toThrow('the options of the streams must be an object, not ');
    for (const loop of LOOPS) {
      expect(() => assertLoopOptions(loop, options)).toThrow(
        `the options of ${loop} must be an object, not `,
      );
    }
  });

  it.each(LOOPS)('of %s accept only an AbortSignal as signal', (loop) => {
    expect(() => assertLoopOptions(loop, {})).not.toThrow();
    expect(() => assertLoopOptions(loop, { signal: AbortSignal.abort() })).not.toThrow();
    expect(() => assertLoopOptions(loop, { signal: 5 as unknown as AbortSignal })).toThrow(
      'signal must be an AbortSignal',
    );
  });

  it.each<[loop: (typeof LOOPS)[number], options: object, problem: RegExp]>([
    ['messages', { sginal: 1 }, /"sginal".*messages.*"signal"/],
    ['messages', { maxMessages: 1 }, /"maxMessages".*messages.*signal, until/],
    ['batches', { maxMesages: 1 }, /"maxMesages".*batches.*"maxMessages"/],
    ['toReadable', { highWaterMark: 1 }, /"highWaterMark".*toReadable.*signal/],
    ['batches', { maxWaitMs: 5 }, /maxWaitMs needs minMessages/],
    [
      'batches',
      { minMessages: 6, maxMessages: 5 },
      /minMessages \(6\) must not be more than maxMessages \(5\)/,
    ],
    ['batches', { minMessages: 0 }, /minMessages must be a whole number from 1/],
    ['batches', { minMessages: 2, maxWaitMs: Infinity }, /maxWaitMs must be .* to 2147483647, not Infinity/],
    ['batches', { minMessages: 2, maxWaitMs: 2 ** 31 }, /maxWaitMs must be .* to 2147483647/],
    ['batches', { autoMark: false }, /"autoMark".*batches/],
  ])('of %s cannot be %j', (loop, options, problem) => {
    expect(() => assertLoopOptions(loop, options)).toThrow(
      expect.objectContaining({
        code: 'CONFIG_INVALID',
        context: { faults: [expect.stringMatching(problem)] },
      }) as Error,
    );
  });

  it.each(LOOPS)('are checked by a stream: %s', (loop) => {
    const { stream } = streamOf();
    const unknown = { unknown: 1 } as object;
    expect(() => stream[loop](unknown)).toThrow(new RegExp(`"unknown".*${loop}.*signal`));
  });

  it('of a loop can all be used at once', () => {
    expect(() =>
      assertLoopOptions('batches', { maxMessages: 5, minMessages: 5, maxWaitMs: 0 }),
    ).not.toThrow();
    expect(() => assertLoopOptions('toReadable', { signal: new AbortController().signal })).not.toThrow();
  });
});
