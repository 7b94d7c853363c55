import type { BatchOptions, KafkaStream, LoopOptions, MessageBatch } from '../../../lib/common/types';
import { messageSet } from '../kafka/support/encodeMessageSet';
import { feedKeys } from './support/ManualWork';
import { feedCorrupt } from './support/messageStreams';
import { FakeLease, feed, feedRecords, isPending, startStream, VALID_LEASE } from './support/parts';
import { nameOf, rebalance, recordingParts } from './support/recordingParts';
import { pass, useStoppedClock } from './support/stoppedClock';

type Options = BatchOptions & LoopOptions;
type Loop = (stream: KafkaStream, options: Options, see: (batch: MessageBatch) => void) => Promise<void>;

const LOOPS: Record<string, Loop> = {
  batches: async (stream, options, see) => {
    for await (const batch of stream.batches(options)) see(batch);
  },
  forEachBatch: (stream, options, see) => stream.forEachBatch(see, options),
};

useStoppedClock();

it('after a loop with minMessages, the next loop moves the position past the offset gap after the last batch', async () => {
  const { stream, a } = recordingParts();
  feedRecords(a, messageSet([{ offset: 0 }]), 3);
  const ending = new AbortController();
  for await (const _ of stream.batches({ minMessages: 1, signal: ending.signal })) ending.abort();
  expect([await isPending(stream.messages().next()), a.reader.processedOffset]).toEqual([true, 3]);
});

describe.each(Object.entries(LOOPS))('%s with minMessages', (_, run) => {
  function start(options: Options = {}, parts = recordingParts()) {
    const seen: string[] = [];
    const all = { minMessages: 4, maxWaitMs: 500, ...options };
    const loop = run(parts.stream, all, (batch) => seen.push(nameOf(batch))).catch((error: unknown) => error);
    const after = async (ms = 0): Promise<string[]> => {
      await pass(ms);
      return seen.splice(0);
    };
    return { ...parts, loop, after };
  }

  it('keeps fetching while a batch fills, and does not move the position', async () => {
    const { stream, a, after } = start({ minMessages: 6, maxMessages: 7 });
    for (let count = 0; count < 5; count += 1) {
      feed(a, 1);
      expect([
        await after(),
        stream.queue.accepts(a),
        a.reader.deliveredOffset,
        a.reader.processedOffset,
      ]).toEqual([[], true, 0, 0]);
    }
    feed(a, 3);
    expect([await after(), a.reader.processedOffset]).toEqual([['0@0,1,2,3,4,5,6'], 7]);
  });

  it('waits for maxWaitMs from the first message of each batch, and delays no other partition', async () => {
    const { a, b, after } = start();
    feed(a, 1);
    await after(300);
    feed(a, 1);
    feed(b, 4);
    expect(await after()).toEqual(['1@0,1,2,3']);
    feed(b, 1);
    expect([await after(199), await after(1), await after(299), await after(1)]).toEqual([
      [],
      ['0@0,1'],
      [],
      ['1@4'],
    ]);
  });

  it('raises the default of maxMessages, and waits for a second by default', async () => {
    const { stream, a } = recordingParts();
    const sizes: number[] = [];
    void run(stream, { minMessages: 1200 }, ({ messages }) => sizes.push(messages.length));
    feed(a, 1300);
    await pass(999);
    expect(sizes).toEqual([1200]);
    await pass(1);
    expect(sizes).toEqual([1200, 100]);
  });

  it('delivers all waiting batches when they use up the memory together, and then waits again', async () => {
    const { stream, a, b, after } = start();
    stream.queue.budget.batchBytes = 250;
    feedKeys(a, 'xx', 99);
    expect(await after()).toEqual([]);
    feedKeys(b, 'x', 99);
    expect((await after(1)).sort()).toEqual(['0@0,1', '1@0']);
    feedKeys(a, 'xx', 99);
    expect(await after(1)).toEqual([]);
  });

  it("does not wait for more messages once until: 'end' has reached the end", async () => {
    const parts = recordingParts();
    startStream(parts.stream, VALID_LEASE, {
      lookUpOffsets: async (partitions, { onOffset }) => {
        await Promise.resolve();
        for (const at of partitions) onOffset(at, at.partition === 0 ? 2 : 0, -1);
      },
    });
    const { a, after, loop } = start({ until: 'end' }, parts);
    feed(a, 1);
    expect(await after()).toEqual([]);
    feed(a, 2);
    expect([await after(), await loop, a.reader.processedOffset]).toEqual([['0@0,1'], undefined, 2]);
  });

  it('delivers the messages before an error without waiting', async () => {
    const { a, after, loop, failures } = start();
    feed(a, 2);
    await after();
    feedCorrupt(a);
    expect([await after(), a.reader.processedOffset]).toEqual([['0@0,1'], 2]);
    expect([await loop]).toEqual(failures);
    expect(failures).toMatchObject([{ code: 'MESSAGE_CORRUPT' }]);
  });

  it('leaves buffered messages to the next owner in a rebalance and at shutdown, and clears its timers', async () => {
    const parts = start();
    const { stream, a, after, loop, warnings } = parts;
    feed(a, 3);
    await after();
    await rebalance(parts);
    expect([await after(500), a.fetch.offset]).toEqual([[], 0]);
    feed(a, 2);
    expect(await after(500)).toEqual(['0@0,1']);
    feed(a, 1);
    await after();
    stream.close();
    await loop;
    expect([await after(), a.reader.processedOffset, warnings, jest.getTimerCount()]).toEqual([[], 2, [], 0]);
  });

  it('goes on with its wait after a rebalance, and starts a new one for the next batch', async () => {
    const parts = start();
    const { a, after } = parts;
    for (let rebalances = 0; rebalances < 2; rebalances += 1) {
      feed(a, 1);
      expect(await after(200)).toEqual([]);
      await rebalance(parts);
    }
    feed(a, 1);
    expect([await after(99), await after(1)]).toEqual([[], ['0@0']]);
    feed(a, 1);
    expect([await after(499), await after(1)]).toEqual([[], ['0@1']]);
  });

  it('waits anew if a batch begins with another message after a rebalance', async () => {
    const parts = start();
    const { a, after } = parts;
    feed(a, 1);
    await after(400);
    await rebalance(parts);
    a.seek(10);
    feed(a, 1);
    expect([await after(499), await after(1)]).toEqual([[], ['0@10']]);
  });

  it('leaves buffered messages to the next loop when it ends', async () => {
    const stop = new AbortController();
    const { stream, a, after, loop } = start({ signal: stop.signal });
    feed(a, 1);
    feed(a, 1);
    await after();
    stop.abort();
    await loop;
    expect((await stream.batches().next()).value).toMatchObject({ messages: [{ offset: 0 }, { offset: 1 }] });
  });

  it('drops buffered messages on a seek', async () => {
    const { a, after } = start();
    feed(a, 3);
    await after();
    a.seek(10);
    feed(a, 1);
    expect(await after(500)).toEqual(['0@10']);
  });

  it.each(['stream', 'partition', 'lease'])(
    'keeps buffered messages beyond maxWaitMs if the %s forbids delivery',
    async (what) => {
      const { stream, a, after } = start();
      const lease = new FakeLease(what === 'lease' ? Date.now() + 100 : Infinity);
      startStream(stream, lease);
      feed(a, 1);
      await after();
      if (what === 'stream') stream.pause();
      a.setPaused(what === 'partition');
      expect(await after(600)).toEqual([]);
      a.setPaused(false);
      lease.extend(Infinity);
      stream.resume();
      expect(await after()).toEqual(['0@0']);
    },
  );

  it('times out only without messages', async () => {
    const { a, after, loop } = start({}, recordingParts({ timeoutMs: 200 }));
    feed(a, 1);
    expect([await after(200), await after(200), await after(100)]).toEqual([[], [], ['0@0']]);
    await after(199);
    expect(await isPending(loop)).toBe(true);
    await after(1);
    expect(await loop).toMatchObject({ code: 'CONSUMER_TIMEOUT' });
  });
});
