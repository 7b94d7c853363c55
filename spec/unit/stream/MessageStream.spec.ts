import { getEventListeners, getMaxListeners } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';

import { silentLogger } from '../../../lib/common/logger';
import type { MessageStream } from '../../../lib/stream/MessageStream';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { holdUp } from '../../support/TurnMeter';
import { messageSet, wrapper } from '../kafka/support/encodeMessageSet';
import { DONE, feedCorrupt, parts, read, readAndFinish } from './support/messageStreams';
import { feed, feedRecords, infoOf, isPending, textOf } from './support/parts';

describe('MessageStream, its loops', () => {
  it('reports how long no loop has been reading, and 0 while it is paused', async () => {
    jest.useFakeTimers({ doNotFake: ['setImmediate', 'queueMicrotask', 'nextTick'] });
    try {
      const { stream } = parts();
      jest.advanceTimersByTime(1000);
      expect(stream.unreadMs).toBe(1000);
      stream.pause();
      expect(stream.unreadMs).toBe(0);
      stream.resume();
      const loop = stream.messages();
      const next = loop.next();
      jest.advanceTimersByTime(1000);
      expect(stream.unreadMs).toBe(0);
      await loop.return?.();
      await next;
      jest.advanceTimersByTime(500);
      expect(stream.unreadMs).toBe(500);
    } finally {
      jest.useRealTimers();
    }
  });

  it('waits for a chunk, and continues with each new one', async () => {
    const { stream, a } = parts();
    const reading = read(stream, 3);
    expect(await isPending(reading)).toBe(true);
    feed(a, 2);
    expect(await isPending(reading)).toBe(true);
    feed(a, 1);
    expect(await reading).toEqual(['0', '1', '2']);
  });

  it('allows one loop at a time, and an unused loop does not block others', async () => {
    const { stream, a } = parts();
    feed(a, 3);
    const unused = stream.messages();
    const first = stream.messages();
    expect(await first.next()).toMatchObject({ done: false });
    await expect(unused.next()).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    await expect(read(stream, 1)).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    await expect(stream.batches().next()).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    // The rejected loops have done no harm.
    expect(await first.next()).toMatchObject({ value: { offset: 1 } });
    await first.return?.();
    const next = unused.next();
    feed(a, 2);
    expect(await next).toMatchObject({ value: { offset: 1 } });
  });

  it('rejects a second next() while one waits, and still resolves the first', async () => {
    const { stream, a } = parts();
    const loop = stream.messages();
    const waiting = loop.next();
    await expect(loop.next()).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    feed(a, 1);
    expect(await waiting).toMatchObject({ value: { offset: 0 } });
  });

  it('is done after return(), which also ends a waiting next()', async () => {
    const { stream, a } = parts();
    const loop = stream.messages();
    const waiting = loop.next();
    expect(await loop.return?.()).toEqual(DONE);
    expect(await waiting).toEqual(DONE);
    feed(a, 1);
    expect([await loop.next(), await loop.next()]).toEqual([DONE, DONE]);
    expect(await loop.return?.()).toEqual(DONE);
    expect(await read(stream, 1)).toEqual(['0']);
  });

  it('does not end the current loop when a rejected one returns', async () => {
    const { stream, a } = parts();
    const loop = stream.messages();
    const waiting = loop.next();
    const refused = stream.messages();
    await expect(refused.next()).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    await refused.return?.();
    feed(a, 1);
    expect(await waiting).toMatchObject({ value: { offset: 0 } });
  });

  it('returns batches of at most maxMessages, and rejects an invalid number', async () => {
    const { stream, a } = parts();
    feed(a, 5);
    const sizes: number[] = [];
    for await (const { messages, nextOffset } of stream.batches({ maxMessages: 2 })) {
      sizes.push(messages.length);
      if (nextOffset === 5) break;
    }
    expect(sizes).toEqual([2, 2, 1]);
    for (const maxMessages of [0, -1, 1.5, Number.NaN]) {
      expect(connectorErrorOf(() => stream.batches({ maxMessages })).code).toBe('CONFIG_INVALID');
    }
  });

  it('can be paused and resumed while a loop waits', async () => {
    const { stream, a } = parts();
    stream.pause();
    const reading = read(stream, 1);
    feed(a, 1);
    expect(await isPending(reading)).toBe(true);
    stream.resume();
    expect(await reading).toEqual(['0']);
  });

  it('delivers from a compressed set only the messages from the position on, and ends when it is closed', async () => {
    const { stream } = parts();
    const info = infoOf(stream.queue, { stored: 5 });
    const inside = Array.from({ length: 10 }, (_, offset) => ({ offset, value: Buffer.from(`${offset}`) }));
    feedRecords(info, wrapper({ offset: 9 }, messageSet(inside)), 10);
    expect(await readAndFinish(stream, 5)).toEqual(['5', '6', '7', '8', '9']);
    const next = stream.messages().next();
    expect(await isPending(next)).toBe(true);
    expect(stream.queue.size).toBe(0);
    stream.close();
    expect(await next).toEqual(DONE);
    expect(info.reader.deliveredOffset).toBe(10);
  });
});

describe('MessageStream, signals', () => {
  it.each(['of the streams', 'of the loop'])(
    'ends a waiting loop when the signal %s is aborted',
    async (which) => {
      const controller = new AbortController();
      const { signal } = controller;
      const { stream } = parts(which === 'of the streams' ? { signal } : {});
      const reading = read(stream.messages(which === 'of the loop' ? { signal } : {}), 1);
      expect(await isPending(reading)).toBe(true);
      controller.abort();
      expect(await reading).toEqual([]);
      expect(await isPending(stream.messages().next())).toBe(which === 'of the loop');
    },
  );

  it('ends a busy loop when it requests the next message, which marks the last one as processed', async () => {
    const controller = new AbortController();
    const { stream, a } = parts();
    feed(a, 3);
    const values: (string | null)[] = [];
    for await (const message of stream.messages({ signal: controller.signal })) {
      values.push(textOf(message));
      controller.abort();
    }
    expect([values, a.reader.processedOffset]).toEqual([['0'], 1]);
    expect(await read(stream, 1)).toEqual(['1']);
  });

  it('starts no loop with an aborted signal', async () => {
    const { stream, a } = parts();
    feed(a, 1);
    expect(await read(stream.messages({ signal: AbortSignal.abort() }), 1)).toEqual([]);
    expect(await read(stream, 1)).toEqual(['0']);
  });

  it('leaves no listener on a signal, and causes no leak warning if many streams share one', async () => {
    const { signal } = new AbortController();
    const counts: number[] = [];
    const streams = Array.from({ length: 20 }, () => parts({ signal }));
    for (const { stream, a } of streams) {
      feed(a, 1);
      await read(stream, 1);
      counts.push(getEventListeners(signal, 'abort').length);
    }
    expect(counts).toEqual(streams.map(() => 0));
    expect(getMaxListeners(signal)).toBe(Infinity);
  });
});

describe('MessageStream, consumer.timeout.ms', () => {
  it('rejects a next() that waits too long, and continues in a new loop', async () => {
    const { stream, a } = parts({ timeoutMs: 20 });
    feed(a, 1);
    const loop = stream.messages();
    expect(await loop.next()).toMatchObject({ value: { offset: 0 } });
    await expect(loop.next()).rejects.toMatchObject({ code: 'CONSUMER_TIMEOUT', retriable: true });
    await expect(read(stream, 1)).rejects.toMatchObject({ code: 'CONSUMER_TIMEOUT' });
    feed(a, 2);
    expect(await readAndFinish(stream, 1)).toEqual(['1']);
    // The same iterator can continue, too.
    expect(await loop.next()).toMatchObject({ value: { offset: 2 } });
  });

  it('times out at once with 0, but never if there is a message', async () => {
    const { stream, a } = parts({ timeoutMs: 0 });
    feed(a, 2);
    expect(await readAndFinish(stream, 2)).toEqual(['0', '1']);
    await expect(read(stream, 1)).rejects.toMatchObject({ code: 'CONSUMER_TIMEOUT' });
  });

  it('does not time out if messages are ready but the event loop was blocked before their turn', async () => {
    const { stream, a } = parts({ timeoutMs: 5 });
    feed(a, 2);
    const loop = stream.messages();
    await loop.next();
    await turn(); // a callback that is scheduled now runs before the next immediate
    holdUp(12); // from now on a turn of the event loop is due before the next message
    const second = loop.next();
    holdUp(12); // and its timers are due, too
    expect(await second).toMatchObject({ value: { offset: 1 } });
  });
});

describe('MessageStream, messages that cannot be delivered', () => {
  it('rejects the waiting loop, and a new one continues with the other partitions', async () => {
    const { stream, a, b, failures } = parts();
    const reading = read(stream, 1);
    expect(await isPending(reading)).toBe(true);
    feedCorrupt(a);
    const error = await reading.catch((reason: unknown) => reason);
    expect(error).toMatchObject({
      code: 'MESSAGE_CORRUPT',
      context: { partition: 0, offset: 0, nextOffset: 1 },
    });
    expect(failures).toEqual([error]);
    feed(b, 1);
    expect(await read(stream, 1)).toEqual(['0']);
  });

  it('rejects a loop that requests such a message', async () => {
    const { stream, a } = parts();
    feedCorrupt(a);
    await expect(read(stream, 1)).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
    a.seek(1);
    feed(a, 1);
    expect(await read(stream, 1)).toEqual(['1']);
  });

  it('rejects only once, even if a listener wakes the stream because of the failure', async () => {
    const woken: { stream?: MessageStream<Buffer, Buffer> } = {};
    const { stream, a, b } = parts({ onFailure: () => woken.stream?.wake() });
    woken.stream = stream;
    const waiting = stream.messages().next();
    expect(await isPending(waiting)).toBe(true);
    feedCorrupt(a);
    feed(b, 1);
    await expect(waiting).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
    expect(await read(stream, 1)).toEqual(['0']);
  });
});

describe('the options of a loop', () => {
  it('are read when the loop is created, so later changes have no effect', async () => {
    const { stream, a } = parts();
    feed(a, 1);
    const options = { signal: AbortSignal.abort() };
    const loop = stream.messages(options);
    options.signal = new AbortController().signal;
    expect(await loop.next()).toEqual(DONE);
  });
});

it('pause and resume apply to the whole stream even if they get partitions, and each warns of that once', () => {
  const warnings: string[] = [];
  const { stream } = parts({ logger: { ...silentLogger, warn: (text) => warnings.push(text) } });
  stream.pause();
  stream.resume(undefined);
  expect(warnings).toEqual([]);
  for (const method of ['pause', 'resume', 'pause', 'resume'] as const) {
    stream[method]([{ topic: 'orders', partition: 0 }]);
    expect(stream.isPaused).toBe(method === 'pause');
  }
  expect(warnings).toEqual([
    expect.stringContaining('connector.pause'),
    expect.stringContaining('connector.resume'),
  ]);
});
