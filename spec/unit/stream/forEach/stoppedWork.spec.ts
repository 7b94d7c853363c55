import { once } from 'node:events';

import { silentLogger } from '../../../../lib/common/logger';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { ManualWork } from '../support/ManualWork';
import { parts, read } from '../support/messageStreams';
import { feed, halt, isPending } from '../support/parts';
import { rebalance } from '../support/recordingParts';

/** Like a request that was given this signal. */
async function rejectedBy(signal: AbortSignal): Promise<never> {
  if (!signal.aborted) await once(signal, 'abort');
  throw new Error('cancelled');
}

describe('a handler that throws after it was told to stop', () => {
  const info = jest.fn<undefined, [string, object?]>();
  const logger = { ...silentLogger, info };
  beforeEach(() => info.mockClear());

  it.each([jest.fn(), undefined])(
    'by a rebalance keeps its marked position, and the rest of the batch is fetched again (onFailure: %p)',
    async (onFailure) => {
      const tested = parts({ logger });
      feed(tested.a, 5);
      const loop = tested.stream.forEachBatch(({ messages }, { markProcessed, draining }) => {
        messages.slice(0, 2).forEach(markProcessed);
        return rejectedBy(draining);
      }, onFailure && { onFailure });
      expect(await isPending(loop)).toBe(true);
      await rebalance(tested);
      expect([tested.a.reader.processedOffset, tested.a.fetch.offset]).toEqual([2, 2]);
      expect(await isPending(loop)).toBe(true);
      expect(onFailure?.mock.calls ?? []).toEqual([]);
      expect(info.mock.calls).toEqual([
        [
          expect.stringContaining('orders/0 at offset 2 has thrown after it was told to stop'),
          { error: new Error('cancelled') },
        ],
      ]);
      tested.stream.close();
      await loop;
    },
  );

  it.each([
    ['the loop', 'the work'],
    ['the streams', 'the work'],
    ['the loop', 'onFailure'],
  ])(
    'by the signal of %s, in %s, leaves its message unprocessed, and the loop resolves',
    async (owner, where) => {
      const ending = new AbortController();
      const { signal } = ending;
      const { stream, a } = parts(owner === 'the streams' ? { signal } : {});
      feed(a, 3);
      const onFailure = jest.fn(() => rejectedBy(signal));
      const work = (): Promise<never> =>
        where === 'the work' ? rejectedBy(signal) : Promise.reject(new Error('bad'));
      const loop = stream.forEach(work, { onFailure, ...(owner === 'the loop' && { signal }) });
      expect(await isPending(loop)).toBe(true);
      ending.abort();
      await loop;
      expect(onFailure).toHaveBeenCalledTimes(where === 'the work' ? 0 : 1);
      expect(a.reader.processedOffset).toBe(0);
      expect(a.reader.buffered.first?.offset).toBe(0);
    },
  );

  it('counts as finished if it had marked its whole batch', async () => {
    const { stream, a } = parts();
    feed(a, 2);
    const ending = new AbortController();
    await stream.forEachBatch(
      ({ messages }, { markProcessed, draining }) => {
        messages.forEach(markProcessed);
        ending.abort();
        draining.throwIfAborted();
      },
      { signal: ending.signal },
    );
    feed(a, 1);
    expect(await read(stream, 1)).toEqual(['2']);
  });
});

describe('a handler that throws without being told to stop', () => {
  it('counts as failed, even if it throws an AbortError of its own', async () => {
    const { stream, a } = parts();
    feed(a, 1);
    const onFailure = jest.fn(() => stream.close());
    await stream.forEach(() => AbortSignal.abort().throwIfAborted(), { onFailure });
    expect(onFailure).toHaveBeenCalledTimes(1);
  });

  it('counts as failed, even while another partition is being drained', async () => {
    const { stream, a, b } = parts();
    const calls = new ManualWork();
    const onFailure = jest.fn();
    feed(a, 1);
    feed(b, 1);
    const loop = stream.forEach(calls.work, { concurrency: 2, onFailure });
    await calls.settled();
    b.enter('draining');
    stream.stop();
    await calls.fail('1@0');
    await calls.fail('0@0');
    expect(onFailure.mock.calls).toMatchObject([[{ partition: 0 }, expect.anything(), expect.anything()]]);
    halt(stream);
    await stream.drained(ALL);
    stream.close();
    await loop;
  });
});
