import { once } from 'node:events';
import { Writable, type WritableOptions } from 'node:stream';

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
  const { stream, a } = parts();
  feed(a, 5);
  const readable = stream.toReadable();
  expect(readable.pipe(sink, options)).toBe(sink);
  return { stream, readable, positions: () => [a.reader.processedOffset, a.reader.deliveredOffset] };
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
