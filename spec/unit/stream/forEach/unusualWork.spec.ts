import type { Message, MessageBatch } from '../../../../lib/common/types';
import { parts } from '../support/messageStreams';
import { feed } from '../support/parts';

const offsetsOf = ({ messages }: MessageBatch): number[] => messages.map(({ offset }) => offset);

describe('onFailure, after the work has taken messages off its array', () => {
  it.each([
    ['the whole batch', false, [0, 1, 2, 3, 4]],
    ['all that is not marked', true, [2, 3, 4]],
  ])('gets %s', async (_, marks, expected) => {
    const { stream, a } = parts();
    const ending = new AbortController();
    const failed: number[][] = [];
    feed(a, 5);
    await stream.forEachBatch(
      ({ messages }, { markProcessed }) => {
        const [, second] = (messages as Message[]).splice(0);
        if (marks && second !== undefined) markProcessed(second);
        throw new Error('the insert has failed');
      },
      {
        signal: ending.signal,
        onFailure: (batch, __, { raw }) => {
          failed.push(offsetsOf(batch), offsetsOf(raw));
          ending.abort();
        },
      },
    );
    expect(failed).toEqual([expected, expected]);
  });
});

function* plain(): Generator<number> {
  yield 1;
}

async function* asynchronous(): AsyncGenerator<number> {
  yield await Promise.resolve(1);
}

describe.each([
  ['a generator function', plain],
  ['an async generator function', asynchronous],
  ['a bound generator function', asynchronous.bind(null)],
])('%s', (_, generator) => {
  const REFUSAL = { code: 'CONFIG_INVALID', message: expect.stringContaining('would never run') as string };
  /** A loop that accepts the function ends at once. */
  const signal = AbortSignal.abort();

  it.each(['forEach', 'forEachBatch'] as const)('is refused as the work of %s', async (loop) => {
    await expect(parts().stream[loop](generator, { signal })).rejects.toMatchObject(REFUSAL);
  });

  it('is refused as onFailure', async () => {
    const loop = parts().stream.forEach(() => undefined, { signal, onFailure: generator });
    await expect(loop).rejects.toMatchObject(REFUSAL);
  });
});
