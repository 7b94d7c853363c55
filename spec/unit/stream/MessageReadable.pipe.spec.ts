import { once } from 'node:events';
import { Writable, type WritableOptions } from 'node:stream';

import { silentLogger } from '../../../lib/common/logger';
import type { Message } from '../../../lib/common/types';
import { waitFor, WAIT_LIMIT_MS, withDeadline } from '../../support/waitFor';
import { parts } from './support/messageStreams';
import { feed, isPending } from './support/parts';

const NEVER = new Promise<never>(() => undefined);

/** A Writable with Node's default `highWaterMark`, whose writes end when the spec says. */
class Sink extends Writable {
  readonly offsets: number[] = [];
  #callback: (error?: Error) => void = () => undefined;

  constructor(options: WritableOptions = {}) {
    super({ objectMode: true, ...options });
  }

  override _write({ offset }: Message, _: unknown, callback: (error?: Error) => void): void {
    this.offsets.push(offset);
    this.#callback = callback;
  }

  /** Waits for the write of this offset, and for anything that would wrongly follow it. */
  async received(offset: number): Promise<void> {
    await waitFor(() => this.offsets.includes(offset), { intervalMs: 1, description: `offset ${offset}` });
    await isPending(NEVER);
  }

  async finishWrite(offset: number, error?: Error): Promise<void> {
    await this.received(offset);
    this.#callback(error);
    await isPending(NEVER);
  }
}

function piped(sink: Writable, options?: { end: boolean }) {
  const warn = jest.fn();
  const { stream, a } = parts({ commitsAutomatically: true, logger: { ...silentLogger, warn } });
  feed(a, 5);
  const readable = stream.toReadable();
  expect(readable.pipe(sink, options)).toBe(sink);
  return { stream, readable, warn, positions: () => [a.reader.processedOffset, a.reader.deliveredOffset] };
}

describe('toReadable(), piped to a Writable that buffers', () => {
  it('takes the next message only after each write', async () => {
    const sink = new Sink();
    const { positions } = piped(sink);
    await sink.received(0);
    expect(positions()).toEqual([0, 1]);
    await sink.finishWrite(0);
    await sink.received(1);
    expect(positions()).toEqual([1, 2]);
  });

  it('waits for the slower of two', async () => {
    const [fast, slow] = [new Sink(), new Sink()];
    const { readable, positions } = piped(fast);
    readable.pipe(slow);
    await fast.finishWrite(0);
    expect(positions()).toEqual([0, 1]);
    await slow.finishWrite(0);
    await Promise.all([fast.received(1), slow.received(1)]);
  });

  it.each([true, false])('stops at a write that fails (autoDestroy: %s)', async (autoDestroy) => {
    const sink = new Sink({ autoDestroy });
    const errors: unknown[] = [];
    sink.on('error', (error) => errors.push(error));
    const { positions } = piped(sink);
    const failure = new Error('the database is down');
    await sink.finishWrite(0, failure);
    expect([positions(), errors]).toEqual([[0, 1], [failure]]);
  });

  it.each([true, false])('emits pipe and unpipe, and leaves no listeners (end: %s)', async (end) => {
    const sink = new Sink();
    const events: unknown[] = [];
    for (const event of ['pipe', 'unpipe']) sink.on(event, (source) => events.push(event, source));
    const { stream, readable } = piped(sink, { end });
    await sink.received(0);
    stream.close();
    await sink.finishWrite(0);
    await waitFor(() => events.length === 4, { description: 'the event unpipe' });
    expect(events.map((one) => (one === readable ? 'source' : one))).toEqual([
      'pipe',
      'source',
      'unpipe',
      'source',
    ]);
    expect([sink.writableEnded, sink.listenerCount('close'), sink.listenerCount('finish')]).toEqual([
      end,
      0,
      0,
    ]);
  });

  it.each(['unpipe', 'destroy'] as const)('stops reading after %s', async (how) => {
    const sink = new Sink();
    const { readable, positions } = piped(sink);
    await sink.received(0);
    const unpiped = once(sink, 'unpipe');
    if (how === 'unpipe') readable.unpipe(sink);
    else sink.destroy();
    await withDeadline(unpiped, WAIT_LIMIT_MS, 'the event unpipe');
    await sink.finishWrite(0);
    expect([positions(), sink.offsets]).toEqual([[0, 1], [0]]);
  });
});

it('toReadable() is piped directly to a Writable with highWaterMark: 1', async () => {
  const sink = new Sink({ highWaterMark: 1 });
  piped(sink);
  await sink.received(0);
  expect(sink.listenerCount('drain')).toBe(1);
});

describe.each([1, 16])('toReadable(), piped to a Writable with highWaterMark: %d', (highWaterMark) => {
  const sinkOf = (options?: WritableOptions) =>
    new Sink({ highWaterMark, ...options }).on('error', () => undefined);
  const DESTROYED = [[expect.stringMatching(/has failed or closed, so the Readable is destroyed/)]];

  it.each(['an error', 'an error without autoDestroy', 'destroy()'])(
    'is destroyed by %s, says so, and cannot be piped again',
    async (how) => {
      const sink = sinkOf({ autoDestroy: !how.endsWith('autoDestroy') });
      const { stream, readable, warn, positions } = piped(sink);
      // A listener keeps the Readable flowing after Node has unpiped the destination.
      readable.on('data', () => undefined);
      await sink.finishWrite(0);
      await sink.received(1);
      if (how === 'destroy()') sink.destroy();
      await sink.finishWrite(1, how === 'destroy()' ? undefined : new Error('the disk is full'));
      expect([positions(), stream.hasLoop, warn.mock.calls]).toEqual([[1, 2], false, DESTROYED]);
      expect(() => readable.pipe(sinkOf())).toThrow(/pipe a new stream.toReadable\(\)/);
    },
  );

  it('is destroyed, and says so, if the Writable has closed before', async () => {
    const sink = sinkOf();
    await once(sink.destroy(), 'close');
    const { readable, warn, positions } = piped(sink);
    await isPending(NEVER);
    expect([readable.destroyed, positions(), warn.mock.calls]).toEqual([true, [0, 0], DESTROYED]);
  });

  it.each([false, true])(
    'goes on with another Writable after the last write (ended: %s)',
    async (isEnded) => {
      const [old, next] = [sinkOf(), sinkOf()];
      const { readable, warn, positions } = piped(old);
      await old.received(0);
      readable.unpipe(old).pipe(next);
      if (isEnded) old.end();
      await isPending(NEVER);
      expect([positions(), next.offsets]).toEqual([[0, 1], []]);
      await old.finishWrite(0);
      await next.received(1);
      expect([positions(), old.listenerCount('close'), warn.mock.calls]).toEqual([[1, 2], 0, []]);
    },
  );

  it('does not go on with another Writable if the last write fails', async () => {
    const [old, next] = [sinkOf(), sinkOf()];
    const { readable, warn, positions } = piped(old);
    await old.received(0);
    readable.unpipe(old).pipe(next);
    await old.finishWrite(0, new Error('the disk is full'));
    expect([positions(), next.offsets, warn.mock.calls]).toEqual([[0, 1], [], DESTROYED]);
  });
});
