import { silentLogger } from '../../../../lib/common/logger';
import type { BatchContext, ForEachBatchOptions, MessageBatch } from '../../../../lib/common/types';
import { MemoryBudget } from '../../../../lib/stream/memory/MemoryBudget';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { feed, isPending } from '../support/parts';
import { nameOf, rebalance, recordingParts } from '../support/recordingParts';
import { pass, useStoppedClock } from '../support/stoppedClock';

interface Call extends BatchContext {
  readonly mark: (offset: number) => void;
  readonly end: (error?: Error) => Promise<void>;
}

/** A loop whose calls end when the spec says. */
function start(options: ForEachBatchOptions = {}, settings: Parameters<typeof recordingParts>[0] = {}) {
  const parts = recordingParts(settings);
  const started: string[] = [];
  const calls = new Map<string, Call>();
  const work = (batch: MessageBatch, context: BatchContext): Promise<void> =>
    new Promise((resolve, reject) => {
      started.push(nameOf(batch));
      calls.set(nameOf(batch), {
        ...context,
        mark: (offset) => context.markProcessed({ ...batch, offset }),
        end: (error) => {
          if (error === undefined) resolve();
          else reject(error);
          return pass();
        },
      });
    });
  const call = async (name: string): Promise<Call> => {
    await pass();
    const found = calls.get(name);
    if (found === undefined) throw new Error(`${name} is not among ${started.join(' ')}`);
    return found;
  };
  const loop = parts.stream.forEachBatch(work, options).catch((error: unknown) => error);
  return { ...parts, started, call, loop, work };
}

useStoppedClock();

describe('markProcessed in forEachBatch', () => {
  it('moves the position at once and never back, and the unmarked messages start the next batch', async () => {
    const { a, call, started } = start({ maxMessages: 4 });
    feed(a, 7);
    const first = await call('0@0,1,2,3');
    first.mark(1);
    first.mark(0);
    expect([a.reader.processedOffset, a.reader.deliveredOffset]).toEqual([2, 2]);
    await first.end();
    const rest = await call('0@2,3,4,5');
    rest.mark(5);
    await rest.end();
    expect(a.reader.processedOffset).toBe(6);
    const last = await call('0@6');
    last.mark(6);
    expect(a.reader.processedOffset).toBe(7);
    await last.end();
    expect(started).toHaveLength(3);
  });

  it('must also be called for the redelivered rest of a batch before the partition moves on', async () => {
    const { stream, a, call } = start({ maxMessages: 2 });
    feed(a, 2);
    const first = await call('0@0,1');
    first.mark(0);
    await first.end();
    await (await call('0@1')).end();
    expect([a.reader.processedOffset, stream.oldestTasks]).toMatchObject([1, [{ partition: 0, offset: 1 }]]);
    await pass(100);
    const again = await call('0@1');
    again.mark(1);
    await again.end();
    feed(a, 1);
    await (await call('0@2')).end();
    expect(a.reader.processedOffset).toBe(3);
  });

  it('is refused for a message of another batch', async () => {
    const { a, call } = start({ maxMessages: 2 });
    feed(a, 6);
    await (await call('0@0,1')).end();
    const { markProcessed, mark } = await call('0@2,3');
    expect(() => mark(4)).toThrow('its own batch (orders/0, offsets 2 to 3), not offset 4 of orders/0');
    expect(() => mark(1)).toThrow('not offset 1 of orders/0');
    expect(() => markProcessed({ topic: 'orders', partition: 1, offset: 2 })).toThrow('of orders/1');
    expect(() => markProcessed(2 as never)).toThrow(
      expect.objectContaining({ code: 'CONFIG_INVALID' }) as Error,
    );
    expect(a.reader.processedOffset).toBe(2);
  });

  it('is ignored with one warning after the handler has returned', async () => {
    const { a, call, warnings } = start();
    feed(a, 3);
    const first = await call('0@0,1,2');
    first.mark(0);
    await first.end();
    first.mark(1);
    first.mark(2);
    expect(a.reader.processedOffset).toBe(1);
    expect(warnings).toEqual([expect.stringContaining('markProcessed was ignored')]);
  });

  it('is ignored while a retry waits', async () => {
    const { a, call } = start({ retries: 1 });
    feed(a, 3);
    const first = await call('0@0,1,2');
    await first.end(new Error('broken'));
    first.mark(1);
    expect(a.reader.processedOffset).toBe(0);
  });

  it.each(['seek', 'loss'])('is ignored after a %s', async (what) => {
    const { stream, a, call, started } = start();
    feed(a, 3);
    const first = await call('0@0,1,2');
    if (what === 'seek') a.seek(0);
    else {
      a.enter('lost');
      stream.stop();
      stream.interrupt(ALL, 'the session was lost');
    }
    first.mark(1);
    await first.end();
    expect([a.reader.processedOffset, started.length]).toEqual([0, 1]);
  });

  it('makes retries and onFailure start after the marked message, and resets the retry count', async () => {
    const failed: string[] = [];
    const { a, call, started } = start({
      retries: 1,
      onFailure: (batch, _, { raw }) => failed.push(nameOf(batch), nameOf(raw)),
    });
    feed(a, 4);
    for (const [name, offset] of [
      ['0@0,1,2,3', 0],
      ['0@1,2,3', 1],
      ['0@2,3', null],
    ] as const) {
      const one = await call(name);
      if (offset !== null) one.mark(offset);
      await one.end(new Error('broken'));
      await pass(100);
    }
    expect([started.length, failed, a.reader.processedOffset]).toEqual([3, ['0@2,3', '0@2,3'], 4]);
  });

  it('excludes the marked messages from the batch passed to onFailure', async () => {
    const failed: string[] = [];
    const { a, call } = start({ onFailure: (batch, _, { raw }) => failed.push(nameOf(batch), nameOf(raw)) });
    feed(a, 3);
    const first = await call('0@0,1,2');
    first.mark(0);
    await first.end(new Error('broken'));
    expect(failed).toEqual(['0@1,2', '0@1,2']);
  });

  it.each([
    [0, '0@1,2,3'],
    [2, '0@3'],
  ])('at offset %d, followed by a failure, makes the next loop start with %s', async (offset, next) => {
    const { stream, a, call, loop, work, started } = start();
    feed(a, 3);
    const first = await call('0@0,1,2');
    feed(a, 1);
    first.mark(offset);
    await first.end(new Error('broken'));
    expect([await loop, a.reader.processedOffset]).toEqual([new Error('broken'), offset + 1]);
    void stream.forEachBatch(work);
    await pass();
    expect(started[1]).toBe(next);
  });

  it('on the last message leaves nothing to retry, so an error is logged', async () => {
    const { a, call, started, warnings } = start({ retries: 3 });
    feed(a, 2);
    const first = await call('0@0,1');
    first.mark(1);
    await first.end(new Error('broken'));
    await pass(1000);
    expect([started.length, a.reader.processedOffset]).toEqual([1, 2]);
    expect(warnings).toEqual([expect.stringContaining('failed after it had marked its whole batch')]);
  });

  it("never moves the position past an unfinished earlier batch with order: 'none'", async () => {
    const { a, call } = start({ order: 'none', concurrency: 2, maxMessages: 2 });
    feed(a, 4);
    (await call('0@2,3')).mark(2);
    expect(a.reader.processedOffset).toBe(0);
    await (await call('0@0,1')).end();
    expect(a.reader.processedOffset).toBe(3);
  });

  it('counts as progress', async () => {
    const { stream, a, call, warnings } = start();
    feed(a, 4);
    const first = await call('0@0,1,2,3');
    const polls = stream.pollCount;
    for (const offset of [0, 1, 2]) {
      await pass(6000);
      first.mark(offset);
    }
    expect([stream.pollCount - polls, warnings]).toEqual([3, []]);
  });
});

describe('forEachBatch with autoMark: false', () => {
  it('backs off and warns if nothing is marked, while other partitions go on and nothing times out', async () => {
    const { a, b, call, started, warnings, loop } = start({ autoMark: false }, { timeoutMs: 50 });
    feed(a, 2);
    await (await call('0@0,1')).end();
    feed(b, 1);
    const other = await call('1@0');
    other.mark(0);
    await other.end();
    await pass(99);
    expect(started).toEqual(['0@0,1', '1@0']);
    for (const ms of [1, 200, 400]) {
      expect(warnings).toEqual([]);
      await pass(ms);
      await (await call('0@0,1')).end();
    }
    await pass(600);
    expect([started.length, a.reader.processedOffset, await isPending(loop)]).toEqual([5, 0, true]);
    expect(warnings).toEqual([
      expect.stringMatching(/orders\/0 is stuck at offset 0.* 4 times without marking/),
    ]);
  });
});

describe('the draining signal', () => {
  it.each(['partition', 'none'] as const)(
    'is aborted by a rebalance, which keeps the marked position and does not deliver the rest of the batch (order %s)',
    async (order) => {
      const parts = start({ order, concurrency: 2, maxMessages: 3 });
      const { a, call, started } = parts;
      feed(a, 4);
      const first = await call('0@0,1,2');
      if (order === 'none') await (await call('0@3')).end();
      const count = started.length;
      expect(first.draining.aborted).toBe(false);
      const rebalanced = rebalance(parts);
      expect([first.draining.aborted, first.signal.aborted]).toEqual([true, false]);
      first.mark(0);
      await first.end();
      await rebalanced;
      expect([a.reader.processedOffset, started.length]).toEqual([1, count]);
      expect(parts.warnings.map((text) => text.includes('did not call markProcessed'))).toEqual(
        order === 'none' ? [true] : [],
      );
      feed(a, 1);
      expect((await call('0@1')).draining.aborted).toBe(false);
    },
  );

  it('makes a batch come again if its function took the signal, and returns after the abort without a mark', async () => {
    const parts = start();
    const { a, call, warnings } = parts;
    feed(a, 3);
    const first = await call('0@0,1,2');
    const rebalanced = rebalance(parts);
    await first.end();
    await rebalanced;
    expect([a.reader.processedOffset, a.fetch.offset]).toEqual([0, 0]);
    expect(warnings).toEqual([
      expect.stringContaining('the batch at offset 0 of orders/0 will be delivered again'),
    ]);
  });

  it('causes no warning about a batch that a seek has replaced', async () => {
    const parts = start();
    const { a, call, warnings } = parts;
    feed(a, 3);
    const first = await call('0@0,1,2');
    a.seek(7);
    await pass();
    const rebalanced = rebalance(parts);
    await first.end();
    await rebalanced;
    expect([first.draining.aborted, a.reader.processedOffset, warnings]).toEqual([true, 7, []]);
  });

  it('does not affect a batch whose function has not taken it, even if it took that of an earlier batch', async () => {
    const parts = recordingParts();
    const { stream, a, warnings } = parts;
    feed(a, 4);
    let rebalanced: Promise<void> | undefined;
    const work = ({ nextOffset }: MessageBatch, context: BatchContext): void => {
      if (nextOffset === 2) context.draining.throwIfAborted();
      else rebalanced = rebalance(parts);
    };
    void stream.forEachBatch(work, { maxMessages: 2 });
    await pass();
    await rebalanced;
    expect([a.reader.processedOffset, warnings]).toEqual([4, []]);
  });

  it("is aborted with the loop's signal, and the next loop gets the rest of the batch", async () => {
    const stop = new AbortController();
    const { stream, a, call, loop, work, started } = start({ signal: stop.signal });
    feed(a, 3);
    const first = await call('0@0,1,2');
    stop.abort();
    expect(first.draining.aborted).toBe(true);
    first.mark(0);
    await first.end();
    await loop;
    void stream.forEachBatch(work);
    await pass();
    expect(started).toEqual(['0@0,1,2', '0@1,2']);
  });
});

describe('the unprocessed rest of a batch', () => {
  /** Batches may take six bytes, and each message has one. Partition 0 holds a rest of five. */
  async function withRest(): Promise<ReturnType<typeof start>> {
    const tested = start({ autoMark: false }, { budget: new MemoryBudget(48, silentLogger) });
    for (const partition of [tested.a, tested.b]) feed(partition, 10);
    const first = await tested.call('0@0,1,2,3,4,5');
    first.mark(0);
    tested.a.setPaused(true);
    await first.end();
    return tested;
  }

  it('limits the batches of other partitions to their share of the memory, until it is gone', async () => {
    const { a, call, started } = await withRest();
    const second = await call('1@0,1,2');
    second.mark(0);
    await second.end();
    const third = await call('1@1,2,3');
    a.seek(0);
    await pass();
    third.mark(3);
    await third.end();
    expect(started.slice(1)).toEqual(['1@0,1,2', '1@1,2,3', '1@4,5,6,7,8,9']);
  });

  it('does not stop the batch of another partition from growing if its handler has marked nothing', async () => {
    const { call, started } = await withRest();
    await (await call('1@0,1,2')).end();
    await pass(100);
    expect(started.slice(1)).toEqual(['1@0,1,2', '1@0,1,2,3,4,5']);
  });
});
