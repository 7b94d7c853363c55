import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate as turn } from 'node:timers/promises';

import type { Message } from '../../../lib/common/types';
import type { MessageStream, MessageStreamSettings } from '../../../lib/stream/MessageStream';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { waitFor, WAIT_LIMIT_MS, withDeadline } from '../../support/waitFor';
import { CRC_AT, damaged, entry } from '../kafka/support/encodeMessageSet';
import { feed, feedRecords, infoOf, isPending, streamOf } from './support/parts';

const FAILED = new Error('the work has failed');

interface Parts {
  readonly stream: MessageStream<Buffer, Buffer>;
  readonly a: PartitionTopicInfo;
}

function parts(settings: Partial<MessageStreamSettings<Buffer, Buffer>> = {}): Parts {
  const { stream } = streamOf(settings);
  return { stream, a: infoOf(stream.queue) };
}

/** Processing that takes several turns of the event loop, and fails at one offset. */
class Work {
  /** Each offset, with the processed position when its processing ended. */
  readonly done: [offset: number, processed: number | null][] = [];
  readonly #info: PartitionTopicInfo;
  readonly #failsAt: number;

  constructor(info: PartitionTopicInfo, failsAt = -1) {
    this.#info = info;
    this.#failsAt = failsAt;
  }

  async on({ offset }: Message): Promise<void> {
    for (let turns = 0; turns < 5; turns += 1) await turn();
    this.done.push([offset, this.#info.reader.processedOffset]);
    if (offset === this.#failsAt) throw FAILED;
  }

  /** A Writable that processes one message after the other. */
  writable(highWaterMark: number): Writable {
    return new Writable({
      objectMode: true,
      highWaterMark,
      write: (message: Message, _encoding, callback) => {
        this.on(message).then(() => callback(), callback);
      },
    });
  }
}

async function* passedOn(messages: AsyncIterable<Message>): AsyncGenerator<Message> {
  for await (const message of messages) yield message;
}

/** The ways to read that show when a message has been processed. */
const READERS: Record<string, (stream: MessageStream<Buffer, Buffer>, work: Work) => Promise<void>> = {
  'a loop': async (stream, work) => {
    for await (const message of stream.toReadable()) await work.on(message as Message);
  },
  'a pipeline to a Writable': (stream, work) => pipeline(stream.toReadable(), work.writable(1)),
  'a pipeline to a Writable that buffers': (stream, work) => pipeline(stream.toReadable(), work.writable(16)),
  'a pipeline with an async generator in between': (stream, work) =>
    pipeline(stream.toReadable(), passedOn, work.writable(1)),
  'a pipeline to an async function': (stream, work) =>
    pipeline(stream.toReadable(), async (messages: AsyncIterable<Message>) => {
      for await (const message of messages) await work.on(message);
    }),
  'data events with a pause': (stream, work) =>
    new Promise((resolve, reject) => {
      const readable = stream.toReadable();
      readable.on('data', (message: Message) => {
        readable.pause();
        work.on(message).then(
          () => readable.resume(),
          (error: unknown) => readable.destroy(error as Error),
        );
      });
      readable.on('end', resolve);
      readable.on('error', reject);
    }),
};

describe.each(Object.entries(READERS))('MessageReadable, read by %s', (_how, read) => {
  it('counts each message as processed when its processing has finished', async () => {
    const { stream, a } = parts();
    feed(a, 4);
    const work = new Work(a);
    const reading = read(stream, work);
    await waitFor(() => a.reader.processedOffset === 4, {
      timeoutMs: WAIT_LIMIT_MS,
      description: 'the last message',
    });
    expect(await isPending(reading)).toBe(true);
    stream.close();
    await withDeadline(reading, WAIT_LIMIT_MS, 'the end');
    expect(work.done).toEqual([0, 1, 2, 3].map((offset) => [offset, offset]));
  });

  it('leaves a message unprocessed if its processing has failed', async () => {
    const { stream, a } = parts();
    feed(a, 5);
    const work = new Work(a, 2);
    await expect(withDeadline(read(stream, work), WAIT_LIMIT_MS, 'the failure')).rejects.toBe(FAILED);
    await turn();
    expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([3, 2]);
    expect(work.done.at(-1)).toEqual([2, 2]);
  });
});

describe('MessageReadable', () => {
  it('leaves a message unprocessed if the loop ends with break, and the next loop gets it again', async () => {
    const { stream, a } = parts();
    feed(a, 4);
    for await (const { offset } of stream.toReadable() as AsyncIterable<Message>) if (offset === 1) break;
    await turn();
    expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([2, 1]);
    const next = stream.messages().next();
    feed(a, 3);
    expect(await next).toMatchObject({ value: { offset: 1 } });
  });

  it('leaves a message unprocessed if its pipeline is aborted while processing it', async () => {
    const { stream, a } = parts();
    feed(a, 4);
    const controller = new AbortController();
    const writable = new Writable({
      objectMode: true,
      highWaterMark: 1,
      write: ({ offset }: Message, _encoding, callback) => (offset === 1 ? controller.abort() : callback()),
    });
    const { signal } = controller;
    const piping = pipeline(stream.toReadable(), writable, { signal });
    await expect(withDeadline(piping, WAIT_LIMIT_MS, 'the end')).rejects.toMatchObject({
      name: 'AbortError',
    });
    await turn();
    expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([2, 1]);
  });

  it('takes no message before its reader requests one', async () => {
    const { stream, a } = parts();
    feed(a, 5);
    const readable = stream.toReadable();
    expect(await isPending(new Promise((resolve) => readable.once('close', resolve)))).toBe(true);
    expect(a.reader.deliveredOffset).toBe(0);
    const callbacks: (() => void)[] = [];
    const slow = new Writable({
      objectMode: true,
      highWaterMark: 1,
      write: (_message, _encoding, callback) => callbacks.push(callback),
    });
    readable.pipe(slow);
    for (let messages = 1; messages <= 3; messages += 1) {
      await waitFor(() => callbacks.length === messages, {
        timeoutMs: WAIT_LIMIT_MS,
        description: 'a message',
      });
      expect(await isPending(new Promise((resolve) => slow.once('drain', resolve)))).toBe(true);
      expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([messages, messages - 1]);
      callbacks.at(-1)?.();
    }
    readable.destroy();
  });

  it('calls a "readable" listener again if it reads one message each time', async () => {
    const { stream, a } = parts();
    feed(a, 3);
    const readable = stream.toReadable();
    const offsets: number[] = [];
    readable.on('readable', () => {
      const message = readable.read() as Message | null;
      if (message !== null) offsets.push(message.offset);
    });
    await waitFor(() => a.reader.processedOffset === 3, { description: 'all messages' });
    feed(a, 1);
    await waitFor(() => a.reader.processedOffset === 4, { description: 'one more' });
    expect(offsets).toEqual([0, 1, 2, 3]);
    readable.destroy();
  });

  it.each(['on', 'once'] as const)(
    'stops emitting "readable" if a listener added with %s() reads only one message, and continues at the next read()',
    async (addListener) => {
      const { stream, a } = parts();
      feed(a, 3);
      const readable = stream.toReadable();
      const emit = readable.emit.bind(readable);
      let events = 0;
      // Count in emit(), because a listener would change how the stream behaves. Destroying the stream keeps an endless
      // series of events from freezing the test.
      readable.emit = (event: string | symbol, ...args: unknown[]): boolean => {
        if (event === 'readable') events += 1;
        if (events === 100) readable.destroy();
        return emit(event, ...args);
      };
      const offsets: number[] = [];
      readable[addListener]('readable', () => {
        if (offsets.length === 0) offsets.push((readable.read() as Message).offset);
      });
      await waitFor(() => offsets.length === 1, { description: 'the first message' });
      await turn();
      expect(events).toBeLessThanOrEqual(2);
      expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([1, 0]);

      expect(readable.read()).toBeNull();
      await waitFor(() => readable.readableLength === 1, { description: 'the second message' });
      expect(readable.read()).toMatchObject({ offset: 1 });
      readable.destroy();
    },
  );

  it('ends with its signal', async () => {
    const controller = new AbortController();
    const { stream, a } = parts();
    feed(a, 2);
    const offsets: number[] = [];
    const readable = stream.toReadable({ signal: controller.signal });
    for await (const { offset } of readable as AsyncIterable<Message>) {
      offsets.push(offset);
      if (offset === 1) controller.abort();
    }
    expect(offsets).toEqual([0, 1]);
    expect(await isPending(stream.messages().next())).toBe(true);
  });

  it.each([
    { how: 'without an error', error: undefined },
    { how: 'with an error', error: new Error('by the application') },
  ])('can be destroyed $how while it waits, and then another loop can start', async ({ error }) => {
    const { stream, a } = parts();
    const readable = stream.toReadable();
    const errors: unknown[] = [];
    readable.on('error', (reason) => errors.push(reason));
    readable.on('data', () => undefined);
    expect(await isPending(new Promise((resolve) => readable.once('data', resolve)))).toBe(true);
    await expect(stream.messages().next()).rejects.toMatchObject({ code: 'STREAM_BUSY' });
    readable.destroy(error);
    const closed = new Promise((resolve) => readable.on('close', resolve));
    await withDeadline(closed, WAIT_LIMIT_MS, 'the readable to be closed');
    expect(errors).toEqual(error === undefined ? [] : [error]);
    feed(a, 1);
    expect(await stream.messages().next()).toMatchObject({ value: { offset: 0 } });
  });

  it('reports to a pipeline that it was destroyed while waiting', async () => {
    const { stream, a } = parts();
    const readable = stream.toReadable();
    const piping = pipeline(readable, new Work(a).writable(1));
    expect(await isPending(piping)).toBe(true);
    readable.destroy();
    await expect(withDeadline(piping, WAIT_LIMIT_MS, 'the end')).rejects.toMatchObject({
      code: 'ERR_STREAM_PREMATURE_CLOSE',
    });
  });

  it('reports a bad message and CONSUMER_TIMEOUT as errors, and a new stream continues', async () => {
    const { stream, a } = parts({ timeoutMs: 20 });
    const b = infoOf(stream.queue, { partition: 1 });
    const failed = async (): Promise<unknown> => {
      const readable = stream.toReadable();
      const error = new Promise((resolve) => readable.on('error', resolve));
      readable.resume();
      return withDeadline(error, WAIT_LIMIT_MS, 'an error');
    };
    feedRecords(a, damaged(entry({ offset: 0 }), CRC_AT), 1);
    expect(await failed()).toMatchObject({ code: 'MESSAGE_CORRUPT' });
    expect(await failed()).toMatchObject({ code: 'CONSUMER_TIMEOUT' });
    feed(b, 1);
    const readable = stream.toReadable();
    const first = new Promise((resolve) => readable.once('data', resolve));
    expect(await first).toMatchObject({ partition: 1, offset: 0 });
    readable.destroy();
  });

  it('rejects the option highWaterMark, since it never reads ahead', () => {
    const options = { signal: undefined, highWaterMark: 16 };
    expect(connectorErrorOf(() => parts().stream.toReadable(options)).code).toBe('CONFIG_INVALID');
  });
});
