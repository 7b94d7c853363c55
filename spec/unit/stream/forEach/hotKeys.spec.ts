import type { ForEachOptions, Message } from '../../../../lib/common/types';
import { feedKeys } from '../support/ManualWork';
import { parts } from '../support/messageStreams';
import { passUntil, sleep, useStoppedClock } from '../support/stoppedClock';

const everyFifth = (n: number): string => (n % 5 === 0 ? 'hot' : `k${n}`);

useStoppedClock();

/** Reads for `ms`. Returns how many messages have finished, and how far the newest started one is from the commit. */
async function read(
  ms: number,
  keyOf: (n: number) => string,
  work: (message: Message) => Promise<void>,
  options: ForEachOptions = {},
  { groupId = 'g', count = 3_000 } = {},
): Promise<{ finished: number; ahead: number }> {
  const { stream, a } = parts({ groupId });
  a.fetch.foundEnds(count, count);
  feedKeys(
    a,
    Array.from({ length: count }, (_, n) => keyOf(n)),
  );
  let [finished, newest] = [0, 0];
  const counted = async (message: Message): Promise<void> => {
    newest = Math.max(newest, message.offset);
    await work(message);
    finished += 1;
  };
  void stream.forEach(counted, { concurrency: 10, order: 'key', ...options });
  await passUntil(sleep(ms));
  stream.close();
  return { finished, ahead: newest - (a.reader.processedOffset ?? 0) };
}

describe('forEach by key', () => {
  it.each([
    [50, 20],
    [500, 4],
    [3_000, 4],
  ])('with calls of %i ms reads ahead until %i messages wait for a hot key', async (ms, waiting) => {
    const { finished, ahead } = await read(100 * ms, everyFifth, () => sleep(ms));
    expect(Math.round(ahead / 5)).toBe(waiting);
    expect(finished).toBeGreaterThanOrEqual(500);
  });

  it('limits the read-ahead by the processing time of all messages if a hot key comes in short runs', async () => {
    const keyOf = (n: number): string => (n % 20 < 4 ? 'hot' : `k${n}`);
    const { ahead } = await read(10_000, keyOf, () => sleep(50));
    expect(Math.round(ahead / 20)).toBe(5);
  });

  it.each([
    ['at a lag of maxAhead', { count: 1_000 }],
    ['without group.id', { groupId: '' }],
  ])('does not let a hot key hold up the others %s', async (_, reading) => {
    const { finished } = await read(5_000, everyFifth, () => sleep(50), {}, reading);
    expect(finished).toBeGreaterThan(880);
  });

  it('reads on as soon as the lag has fallen to maxAhead', async () => {
    const aheadAfter = async (ms: number): Promise<number> =>
      (await read(ms, everyFifth, () => sleep(50), {}, { count: 1_300 })).ahead;
    expect(await aheadAfter(2_900)).toBeLessThan(110);
    expect(await aheadAfter(3_900)).toBeGreaterThan(170);
  });

  it('reads as far ahead as an explicit maxAhead allows', async () => {
    const { ahead } = await read(10_000, everyFifth, () => sleep(50), { maxAhead: 1_000 });
    expect(ahead).toBeGreaterThan(990);
  });

  it.each<[string, () => Promise<void>]>([
    ['hangs', () => sleep(60_000)],
    ['is being retried', () => Promise.reject(new Error('failed'))],
  ])('keeps reading up to the default maxAhead past a message that %s', async (how, first) => {
    const work = ({ offset }: Message): Promise<void> => (offset === 0 ? first() : sleep(5));
    const { ahead } = await read(how === 'hangs' ? 2_000 : 900, everyFifth, work, { retries: Infinity });
    expect(ahead).toBeGreaterThan(990);
  });

  it.each<[string, (n: number) => string]>([
    ['runs of one key', (n) => `k${Math.floor(n / 40)}`],
    ['runs of three interleaved keys', (n) => `k${Math.floor(n / 120)}-${n % 3}`],
  ])('keeps its slots busy with %s', async (_, keyOf) => {
    const { finished } = await read(100_000, keyOf, () => sleep(500));
    expect(finished).toBeGreaterThan(0.8 * 2_000);
  });
});
