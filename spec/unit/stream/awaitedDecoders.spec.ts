import type { KafkaStream, Message } from '../../../lib/common/types';
import { decoders } from '../../../lib/stream/decoders';
import { feedKeys } from './support/ManualWork';
import { FakeLease, feed, isPending, startStream } from './support/parts';
import { nameOf, rebalance, recordingParts } from './support/recordingParts';
import { pass, useStoppedClock } from './support/stoppedClock';

type Loop = (stream: KafkaStream, see: (message: Message) => void, signal: AbortSignal) => Promise<void>;

const LOOPS: Record<string, Loop> = {
  messages: async (stream, see, signal) => {
    for await (const message of stream.messages({ signal })) see(message);
  },
  batches: async (stream, see, signal) => {
    for await (const { messages } of stream.batches({ signal })) messages.forEach(see);
  },
  toReadable: async (stream, see, signal) => {
    for await (const message of stream.toReadable({ signal })) see(message as Message);
  },
  forEach: (stream, see, signal) => stream.forEach(see, { signal }),
  forEachBatch: (stream, see, signal) =>
    stream.forEachBatch(({ messages }) => messages.forEach(see), { signal }),
};

/** Takes this long for the message at an offset, and fails for another one. */
function slowDecoder(msAt: (offset: number) => number, badOffset = -1) {
  return decoders.awaited(async (bytes, { offset }) => {
    const ms = msAt(offset);
    if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms));
    if (offset === badOffset) throw new Error('unknown schema');
    return Buffer.from(`decoded ${bytes.toString()}`);
  });
}
const HANGS_AT_0 = slowDecoder((offset) => (offset === 0 ? 3_600_000 : 0));

useStoppedClock();

describe.each(Object.entries(LOOPS))('%s with an awaited decoder', (_, run) => {
  function start(valueDecoder = slowDecoder(() => 100), timeoutMs = -1) {
    const parts = recordingParts({ valueDecoder, timeoutMs });
    const seen: string[] = [];
    const stop = new AbortController();
    const see = ({ value }: Message): number => seen.push(String(value));
    const loop = run(parts.stream, see, stop.signal).catch((error: unknown) => error);
    return { ...parts, seen, stop, loop };
  }

  it('delivers decoded messages in order, and does not move the position while it waits for them', async () => {
    const { a, seen } = start(slowDecoder((offset) => (offset === 0 ? 100 : 0)));
    feed(a, 2);
    feed(a, 1);
    await pass(99);
    expect([seen, a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([[], 0, 0]);
    await pass(1);
    expect([seen, a.reader.processedOffset]).toEqual([['decoded 0', 'decoded 1', 'decoded 2'], 3]);
  });

  it('delivers the earlier messages and then rejects with DECODE_FAILED if the decoder rejects', async () => {
    const { a, seen, loop } = start(slowDecoder(() => 0, 2));
    feed(a, 4);
    expect(await loop).toMatchObject({
      code: 'DECODE_FAILED',
      context: { offset: 2 },
      cause: { message: 'unknown schema' },
    });
    expect(await loop).not.toHaveProperty('context.nextOffset');
    expect([seen, a.reader.processedOffset]).toEqual([['decoded 0', 'decoded 1'], 2]);
  });

  it.each(['stream', 'partition', 'lease'])(
    'holds a message back if the %s forbids delivery after the wait',
    async (what) => {
      const { stream, a, seen } = start();
      const lease = new FakeLease(what === 'lease' ? Date.now() + 50 : Infinity);
      startStream(stream, lease);
      feed(a, 1);
      await pass();
      if (what === 'stream') stream.pause();
      a.setPaused(what === 'partition');
      await pass(100);
      await pass(100);
      expect([seen, a.reader.processedOffset]).toEqual([[], 0]);
      a.setPaused(false);
      lease.extend(Infinity);
      stream.resume();
      await pass(100);
      expect(seen).toEqual(['decoded 0']);
    },
  );

  it('does not delay a rebalance while decoding, and discards the result', async () => {
    const parts = start();
    feed(parts.a, 1);
    await pass();
    await rebalance(parts);
    await pass(100);
    expect([parts.seen, parts.a.reader.processedOffset, parts.warnings]).toEqual([[], 0, []]);
    feed(parts.a, 1);
    await pass(100);
    expect(parts.seen).toEqual(['decoded 0']);
  });

  it('reports a decoder that hangs, and goes on after a seek', async () => {
    const { stream, a, seen, warnings, loop } = start(HANGS_AT_0, 1000);
    feed(a, 1);
    await pass(11_000);
    expect(warnings).toEqual([
      expect.stringMatching(/decoding orders\/0 has not finished after 10 s.* offset 0/),
    ]);
    expect(stream.oldestTasks).toEqual([{ topic: 'orders', partition: 0, offset: 0 }]);
    expect([stream.isWaiting, await isPending(loop)]).toEqual([false, true]);
    a.seek(1);
    feed(a, 1);
    await pass();
    expect(seen).toEqual(['decoded 1']);
  });

  it('ends at shutdown although a decoder hangs', async () => {
    const { stream, a, loop } = start(HANGS_AT_0);
    feed(a, 1);
    await pass();
    stream.close();
    expect([await loop, a.reader.processedOffset]).toEqual([undefined, 0]);
  });

  it('ends with its signal, and leaves the message to the next loop', async () => {
    const { stream, a, stop, loop, seen } = start();
    feed(a, 2);
    await pass();
    stop.abort();
    await loop;
    const next = stream.messages().next();
    await pass(100);
    expect([seen, (await next).value]).toMatchObject([[], { offset: 0 }]);
  });
});

describe('decoders.awaited', () => {
  it('passes an undecodable message to onFailure with its raw bytes, and the others to the handler', async () => {
    const { stream, a } = recordingParts({ valueDecoder: slowDecoder(() => 0, 1) });
    const seen: string[] = [];
    void stream.forEachBatch((batch) => seen.push(nameOf(batch)), {
      retries: 2,
      retryDelayMs: () => 10,
      onFailure: ({ messages }, _, { attempt }) =>
        seen.push(`failed ${String(messages.map(({ value }) => value))} in attempt ${attempt}`),
    });
    feed(a, 4);
    for (let steps = 0; steps < 3; steps += 1) await pass(10);
    expect([seen, a.reader.processedOffset]).toEqual([['0@0', 'failed 1 in attempt 3', '0@2,3'], 4]);
  });

  it.each(['forEach', 'forEachBatch'])('is retried by %s until its outage is over', async (method) => {
    let isDown = true;
    const { stream, a } = recordingParts({
      valueDecoder: decoders.awaited((bytes) => (isDown ? Promise.reject(new Error('down')) : bytes)),
    });
    const seen: number[] = [];
    const see = ({ offset }: Message): number => seen.push(offset);
    const options = { retries: Infinity, retryDelayMs: jest.fn(() => 500), onFailure: jest.fn() };
    if (method === 'forEach') void stream.forEach(see, options);
    else void stream.forEachBatch(({ messages }) => messages.forEach(see), options);
    feed(a, 3);
    for (let steps = 0; steps < 4; steps += 1) await pass(500);
    expect([seen, a.reader.processedOffset]).toEqual([[], 0]);
    isDown = false;
    await pass(500);
    expect([seen, a.reader.processedOffset, options.onFailure.mock.calls]).toEqual([[0, 1, 2], 3, []]);
    expect(options.retryDelayMs).toHaveBeenLastCalledWith(
      expect.objectContaining({ code: 'DECODE_FAILED', cause: new Error('down') }),
      5,
    );
  });

  it('does not make forEach retry a plain decoder of the same stream', async () => {
    const { stream, a } = recordingParts({
      keyDecoder: slowDecoder(() => 0),
      valueDecoder: () => JSON.parse('{') as never,
    });
    const onFailure = jest.fn();
    void stream.forEach(() => undefined, { retries: 3, onFailure });
    feedKeys(a, 'x');
    await pass();
    expect(onFailure.mock.calls).toMatchObject([
      [{ offset: 0 }, { context: { nextOffset: 1 } }, { attempt: 1 }],
    ]);
  });

  it('finishes a message before a release if a later message has already been processed', async () => {
    const parts = recordingParts({ valueDecoder: slowDecoder((offset) => (offset === 0 ? 100 : 0)) });
    const seen: number[] = [];
    void parts.stream.forEach(({ offset }) => seen.push(offset), { concurrency: 2, order: 'none' });
    feed(parts.a, 2);
    await pass();
    const rebalanced = rebalance(parts);
    await pass(100);
    await rebalanced;
    expect([seen, parts.a.reader.processedOffset]).toEqual([[1, 0], 2]);
  });

  it.each([
    ['makes it if the message was overtaken', 2, ['1, attempt 1', '0, attempt 1', '0, attempt 2'], 2],
    ['otherwise drops it', 1, ['0, attempt 1'], 0],
  ])('is decoding for a retry when a release begins, and %s', async (_, count, expected, processedOffset) => {
    const parts = recordingParts({ valueDecoder: slowDecoder((offset) => (offset === 0 ? 100 : 0)) });
    const calls: string[] = [];
    void parts.stream.forEach(
      ({ offset }, { attempt }) => {
        calls.push(`${offset}, attempt ${attempt}`);
        if (offset === 0 && attempt === 1) throw new Error('not yet');
      },
      { concurrency: 2, order: 'none', retries: 1, retryDelayMs: () => 10 },
    );
    feed(parts.a, count);
    // The first decoding, and then the delay before the retry.
    await pass(100);
    await pass(10);
    const rebalanced = rebalance(parts);
    await pass(100);
    await rebalanced;
    expect(calls).toEqual(expected);
    expect(parts.a.reader.processedOffset).toBe(processedOffset);
  });

  it('keeps the attempt count if the lease expires just before a retry', async () => {
    let decoded = Promise.resolve();
    const { stream, a } = recordingParts({
      valueDecoder: decoders.awaited((bytes) => decoded.then(() => bytes)),
    });
    const lease = new FakeLease(Infinity);
    startStream(stream, lease);
    const calls: string[] = [];
    void stream.forEach(
      ({ offset }, { attempt }) => {
        calls.push(`${offset}, attempt ${attempt}`);
        // Both retries finish decoding at the same moment, and the first of them makes the lease run out.
        if (calls.length === 2) decoded = new Promise((resolve) => setTimeout(resolve, 100));
        if (calls.length <= 2) throw new Error('not yet');
        if (calls.length === 3) lease.isValid = false;
      },
      { concurrency: 2, order: 'none', retries: 1, retryDelayMs: () => 10 },
    );
    feed(a, 2);
    await pass(1000);
    expect(calls).toEqual(['0, attempt 1', '1, attempt 1', '0, attempt 2']);
    lease.extend(Infinity);
    await pass(1000);
    expect([calls.slice(3), a.reader.processedOffset]).toEqual([['1, attempt 2'], 2]);
  });

  it('decodes keys beside a plain value decoder', async () => {
    const { stream, a } = recordingParts({
      keyDecoder: slowDecoder(() => 0),
      valueDecoder: () => Buffer.from('plain'),
    });
    feedKeys(a, 'x');
    feed(a, 1);
    const { messages } = (await stream.batches({ minMessages: 2 }).next()).value as { messages: Message[] };
    expect(messages.map(({ key }) => key?.toString())).toEqual(['decoded x', undefined]);
    expect(messages[0]?.value).toEqual(Buffer.from('plain'));
  });

  it('takes only a function', () => {
    expect(() => decoders.awaited(Promise.resolve() as never)).toThrow('decoders.awaited takes a function');
  });
});
