import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { from, lastValueFrom, map, take } from 'rxjs';

import { forEachWindow, type Message, type MessageBatch, type MessageWindow } from '../../../../lib';
import { feed } from '../support/parts';
import { pass, passUntil, useStoppedClock } from '../support/stoppedClock';
import { windowParts } from '../support/windowParts';
import { LONG_PERIOD_MS } from '../support/WindowSink';

type Item = Message | MessageBatch;
type See = (item: Item) => void;

const DISK_FULL = new Error('the disk is full');
const UNFINISHED = { error: { code: 'WINDOW_UNFINISHED' }, processed: [0, 0] };
const FINISHED = { error: undefined, seen: ['0@0', '0@1', '1@0'], processed: [2, 1] };

useStoppedClock();

const sinkOf = (see: See, errors: { write?: Error; final?: Error } = {}) =>
  new Writable({
    objectMode: true,
    write(item: Item, _, done) {
      see(item);
      done(errors.write);
    },
    final: (done) => done(errors.final),
  });

/** Reads a window with two messages of partition 0, and one of partition 1. */
async function outcomeOf(
  read: (window: MessageWindow, see: See) => unknown,
  options: Parameters<typeof forEachWindow>[2] = { until: 'end' },
) {
  const { stream, a, b, processed, endAt, warnings } = windowParts();
  endAt(2, 1);
  feed(a, 2);
  feed(b, 1);
  const seen: string[] = [];
  const see: See = (item) => {
    for (const one of 'messages' in item ? item.messages : [item])
      seen.push(`${one.partition}@${one.offset}`);
  };
  const loop = forEachWindow(stream, (window) => read(window, see), options);
  const error: unknown = await passUntil(loop.catch((one: unknown) => one));
  const { failedCalls } = stream.settings.workFailures.totals;
  return { error, seen, processed: processed(), warnings, failedCalls };
}

describe.each(['messages', 'batches'] as const)('the reader of window.%s()', (method) => {
  type Read = (open: () => AsyncIterable<Item>, see: See, window: MessageWindow) => unknown;
  const outcomeWith = (read: Read) => outcomeOf((window, see) => read(window[method], see, window));

  it.each<[string, Read]>([
    ['a pipeline', (open, see) => pipeline(open(), sinkOf(see))],
    ['Readable.from', (open, see) => pipeline(Readable.from(open()), sinkOf(see))],
    ['flatMap', (open, see) => pipeline(Readable.from([1]).flatMap(open), sinkOf(see))],
    ['RxJS', (open, see) => lastValueFrom(from(open()).pipe(map(see)))],
    [
      'a loop that calls end() after each item',
      async (open, see, window) => {
        for await (const item of open()) {
          see(item);
          window.end();
        }
      },
    ],
  ])('may be %s', async (_, read) => {
    expect(await outcomeWith(read)).toMatchObject({ ...FINISHED, warnings: [], failedCalls: 0 });
  });

  it.each<[string, Read]>([
    ['is missing', () => undefined],
    [
      'breaks',
      async (open) => {
        for await (const _ of open()) break;
      },
    ],
    [
      'breaks at the last item',
      async (open) => {
        for await (const { partition } of open()) if (partition === 1) break;
      },
    ],
    ['is not awaited', (open, see) => void pipeline(open(), sinkOf(see)).catch(() => undefined)],
    ['fails unnoticed', (open, see) => pipeline(open(), sinkOf(see, { write: DISK_FULL })).catch(() => null)],
    [
      'is retried',
      (open, see) =>
        pipeline(open(), sinkOf(see, { final: DISK_FULL })).catch(() => pipeline(open(), sinkOf(see))),
    ],
    [
      'follows an abandoned reader of messages',
      async (open, see, window) => {
        await window.messages().next();
        await pipeline(open(), sinkOf(see)).catch(() => null);
      },
    ],
    ['takes only the first item', (open) => lastValueFrom(from(open()).pipe(take(1)))],
  ])('leaves the window unprocessed, as a failed call, if it %s', async (_, read) => {
    const warnings = [expect.stringContaining('has failed') as unknown];
    expect(await outcomeWith(read)).toMatchObject({ ...UNFINISHED, warnings, failedCalls: 1 });
  });

  it('refuses a call of next() while another one waits', async () => {
    const outcome = await outcomeWith((open) => {
      const reader = open()[Symbol.asyncIterator]();
      return Promise.all([reader.next(), reader.next()]);
    });
    expect(outcome).toMatchObject({ error: { code: 'STREAM_BUSY' }, processed: [0, 0], failedCalls: 1 });
  });

  it('leaves the window unprocessed if it is a Readable that is destroyed while it waits', async () => {
    const read = async (window: MessageWindow): Promise<void> => {
      const readable = Readable.from(window[method](), { highWaterMark: 100 }).on('readable', () => null);
      await pass();
      expect(readable.readableLength).toBe(method === 'messages' ? 3 : 2);
      readable.destroy();
      window.end();
      await pass();
    };
    const { stream, a, b, processed } = windowParts();
    feed(a, 2);
    feed(b, 1);
    const error = await forEachWindow(stream, read, { periodMs: LONG_PERIOD_MS }).catch(
      (one: unknown) => one,
    );
    expect({ error, processed: processed() }).toMatchObject(UNFINISHED);
  });
});

it('a window is not iterable itself, so a loop that takes its batches for messages commits nothing', async () => {
  const outcome = await outcomeOf(async (window, see) => {
    for await (const message of window as unknown as AsyncIterable<Message>) see(message);
  });
  expect(outcome).toMatchObject({ error: { name: 'TypeError' }, seen: [], processed: [0, 0] });
});
