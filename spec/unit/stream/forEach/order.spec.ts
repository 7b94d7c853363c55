import { silentLogger } from '../../../../lib/common/logger';
import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { waitFor } from '../../../support/waitFor';
import { messageSet } from '../../kafka/support/encodeMessageSet';
import { feedKeys, ManualWork } from '../support/ManualWork';
import { parts, read, readAndFinish } from '../support/messageStreams';
import { FakeLease, feed, feedRecords, isPending, startStream } from '../support/parts';

/** Fails only if the partition stands still, because the time for thousands of messages depends on the machine. */
async function untilProcessed({ reader }: PartitionTopicInfo, endOffset: number): Promise<void> {
  while (reader.processedOffset !== endOffset) {
    const offset = reader.processedOffset;
    await waitFor(() => reader.processedOffset !== offset, { description: `progress from offset ${offset}` });
  }
}

describe('forEach', () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (text: string) => warnings.push(text) };
  let { stream, a, b } = parts();
  let calls: ManualWork;

  beforeEach(() => {
    ({ stream, a, b } = parts({ logger }));
    calls = new ManualWork();
    warnings.length = 0;
  });
  afterEach(() => {
    jest.restoreAllMocks();
    stream.close();
  });

  it.each([
    { options: {}, running: ['0@0'] },
    { options: { concurrency: 10 }, running: ['0@0', '1@0'] },
    { options: { concurrency: 10, order: 'key' }, running: ['0@0', '0@2', '1@0'] },
    { options: { concurrency: 4, order: 'none' }, running: ['0@0', '0@1', '1@0', '1@1'] },
  ] as const)('runs $running at once with $options', async ({ options, running }) => {
    feedKeys(a, 'xxy');
    feed(b, 3);
    void stream.forEach(calls.work, options);
    expect(await calls.settled()).toEqual(running);
  });

  it.each([
    { order: 'partition', workMs: 0, turn: 64 },
    { order: 'partition', workMs: 1, turn: 1 },
    { order: 'key', workMs: 1, turn: 1 },
  ] as const)(
    'switches partitions after $turn calls of $workMs ms, with order $order',
    async ({ order, workMs, turn }) => {
      let nowMs = Date.now();
      jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
      for (const info of [a, b]) feedKeys(info, 'x'.repeat(2 * turn));
      let partitions = '';
      await new Promise<void>((resolve) => {
        const work = ({ partition }: { partition: number }): void => {
          nowMs += workMs;
          if ((partitions += String(partition)).length === 4 * turn) resolve();
        };
        void stream.forEach(work, { order });
      });
      expect(partitions).toBe(('0'.repeat(turn) + '1'.repeat(turn)).repeat(2));
    },
  );

  it('continues with other keys while messages of a hot key are queued', async () => {
    // Otherwise the turns of the event loop would decide how many calls run at once.
    jest.spyOn(Date, 'now').mockReturnValue(Date.now());
    feedKeys(a, `${'x'.repeat(300)}y`);
    const offsets: number[] = [];
    void stream.forEach(({ offset }) => offsets.push(offset), {
      concurrency: 2,
      order: 'key',
      maxAhead: 200,
    });
    await waitFor(() => a.reader.processedOffset === 301, { description: 'all messages' });
    expect(offsets.filter((offset) => offset < 300)).toEqual([...Array(300).keys()]);
    expect(offsets.indexOf(300)).toBeLessThan(170);
  });

  it('keeps the position at the oldest unfinished message, also at the end of a chunk', async () => {
    feedRecords(a, messageSet([{ offset: 0 }, { offset: 1 }, { offset: 4 }]), 9);
    void stream.forEach(calls.work, { concurrency: 10, order: 'none' });
    await calls.finish('0@4');
    expect([a.reader.processedOffset, a.reader.deliveredOffset]).toEqual([0, 0]);
    await calls.finish('0@0');
    expect([a.reader.processedOffset, a.reader.deliveredOffset]).toEqual([1, 1]);
    await calls.finish('0@1');
    expect([a.reader.processedOffset, a.reader.deliveredOffset]).toEqual([9, 9]);
  });

  it('applies an offset reset only after the earlier messages are done', async () => {
    feed(a, 1);
    a.reset(50, a.reader.history);
    feed(a, 1);
    void stream.forEach(calls.work, { concurrency: 10, order: 'none' });
    expect([await calls.settled(), a.reader.processedOffset]).toEqual([['0@0'], 0]);
    expect([await calls.finish('0@0'), a.reader.processedOffset]).toEqual([['0@50'], 50]);
  });

  it('pauses the partition of a message that hangs, names the message, and continues with other partitions', async () => {
    for (const info of [a, b]) for (let chunk = 0; chunk < 2; chunk += 1) feed(info, 5000);
    let later = 0;
    void stream.forEach(
      (message, context) => {
        if (message.partition === 1) return null;
        return message.offset === 7 ? calls.work(message, context) : (later += Number(message.offset > 7));
      },
      { concurrency: 2, order: 'none' },
    );
    await untilProcessed(b, 10_000);
    await waitFor(() => warnings.length > 0, { description: 'a warning' });
    expect(warnings).toEqual([expect.stringMatching(/orders\/0 at offset 7 .* paused .*maxAhead/)]);
    expect([later, a.reader.processedOffset]).toEqual([1000, 7]);
    expect([a, b].map((info) => stream.queue.accepts(info))).toEqual([false, true]);
    await calls.finish('0@7');
    await untilProcessed(a, 10_000);
  });

  it.each([
    { limit: 'number', maxAhead: 5, valueBytes: 1, workMs: 0 },
    { limit: 'number', maxAhead: 5, valueBytes: 1, workMs: 1 },
    { limit: 'size', maxAhead: 1000, valueBytes: 1_000_000, workMs: 0 },
    { limit: 'size', maxAhead: 1000, valueBytes: 1_000_000, workMs: 1 },
  ])(
    'limits the $limit of messages that wait for a call of $workMs ms',
    async ({ maxAhead, valueBytes, workMs }) => {
      let nowMs = Date.now();
      jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
      feedKeys(a, 'xxxxxxy', valueBytes);
      void stream.forEach(calls.work, { concurrency: 10, order: 'key', maxAhead });
      expect(await calls.settled()).toEqual(['0@0']);
      nowMs += workMs;
      expect(await calls.finish('0@0')).toEqual(['0@1', '0@6']);
    },
  );

  it('does not let a slow partition occupy all concurrency slots while another one is waiting', async () => {
    feed(a, 100);
    void stream.forEach(calls.work, { concurrency: 2, order: 'none' });
    await calls.settled();
    feed(b, 3);
    expect(await calls.finish('0@0', '1@0', '1@1', '1@2')).toEqual(['0@1', '0@2']);
  });

  it('applies a seek once the running call has returned, and ignores the result of that call', async () => {
    feed(a, 5);
    void stream.forEach(calls.work, { concurrency: 10 });
    await calls.finish('0@0', '0@1');
    a.seek(0);
    feed(a, 5);
    expect(await calls.settled()).toEqual(['0@2']);
    expect([await calls.finish('0@2'), a.reader.processedOffset]).toEqual([['0@0'], 0]);
  });

  it('starts nothing for a paused partition or stream', async () => {
    feedKeys(a, 'xx');
    feed(b, 3);
    void stream.forEach(calls.work, { concurrency: 10, order: 'key' });
    await calls.settled();
    a.setPaused(true);
    expect(await calls.finish('0@0', '1@0')).toEqual(['1@1']);
    stream.pause();
    a.setPaused(false);
    expect(await calls.finish('1@1')).toEqual([]);
    stream.resume();
    expect(await calls.settled()).toEqual(['0@1', '1@2']);
  });

  it('starts nothing while the lease has expired', async () => {
    const lease = new FakeLease(Infinity);
    startStream(stream, lease);
    feed(a, 2);
    void stream.forEach(calls.work);
    await calls.settled();
    lease.endsAtMs = Date.now();
    expect(await calls.finish('0@0')).toEqual([]);
    lease.extend(Infinity);
    expect(await calls.settled()).toEqual(['0@1']);
  });

  it('yields to the event loop even while messages are ready', async () => {
    feed(a, 20);
    const atFirstTurn = new Promise((resolve) => setImmediate(() => resolve(a.reader.processedOffset)));
    void stream.forEach(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2));
    expect(await atFirstTurn).toBeLessThan(20);
  });

  it('continues where the previous loop stopped, and leaves the remaining messages to the next loop after an abort', async () => {
    feed(a, 5);
    expect(await readAndFinish(stream, 1)).toEqual(['0']);
    const ending = new AbortController();
    const loop = stream.forEach(calls.work, { signal: ending.signal });
    await expect(stream.forEach(calls.work)).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    await calls.settled();
    ending.abort();
    expect(await isPending(loop)).toBe(true);
    expect(await calls.finish('0@1')).toEqual([]);
    await loop;
    expect([a.reader.processedOffset, await read(stream, 3)]).toEqual([2, ['2', '3', '4']]);
  });

  it('counts as waiting for messages only while a concurrency slot is free', async () => {
    feed(a, 1);
    void stream.forEach(calls.work);
    expect([await calls.settled(), stream.isWaiting]).toEqual([['0@0'], false]);
    expect([await calls.finish('0@0'), stream.isWaiting]).toEqual([[], true]);
  });

  it('rejects after consumer.timeout.ms without work', async () => {
    ({ stream, a } = parts({ timeoutMs: 1 }));
    feed(a, 2);
    const slow = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 20));
    await expect(stream.forEach(slow)).rejects.toMatchObject({ code: 'CONSUMER_TIMEOUT' });
    expect(a.reader.processedOffset).toBe(2);
  });

  it.each([
    [{ concurrency: 0 }, 'concurrency must be a whole number from 1, not 0'],
    [{ concurrency: '10' }, 'not "10" (string)'],
    [{ concurency: 2 }, 'concurrency'],
    [{ order: 'keys' }, "order must be 'partition' or 'key' or 'none'"],
    [{ retries: -1 }, 'retries must be a whole number from 0'],
    [{ maxAhead: Infinity }, 'maxAhead must be'],
    [{ onFailure: 'skip' }, 'onFailure must be a function'],
    [{ until: 'latest' }, "until must be 'end'"],
  ])('rejects the options %j', async (options, text) => {
    await expect(stream.forEach(calls.work, options as never)).rejects.toThrow(text);
  });

  it('rejects work that is not a function', async () => {
    await expect(stream.forEachBatch({} as never)).rejects.toThrow('forEachBatch takes a function');
  });
});
