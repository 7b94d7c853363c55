import { ConnectorError } from '../../../../lib/common/errors';
import { silentLogger } from '../../../../lib/common/logger';
import type { MessageBatch } from '../../../../lib/common/types';
import { decoders } from '../../../../lib/stream/decoders';
import { until } from '../../fetch/support/consumption';
import { feedKeys, ManualWork } from '../support/ManualWork';
import { feedCorrupt, parts, read } from '../support/messageStreams';
import { FakeLease, feed, isPending, startStream } from '../support/parts';

const UNORDERED = { concurrency: 4, order: 'none' } as const;
const fails = (): Promise<never> => Promise.reject(new Error('no database'));
const errorOf = (loop: Promise<void>): Promise<unknown> => loop.catch((error: unknown) => error);

/** Cannot decode the message at offset 1. */
function valueDecoder(bytes: Buffer): Buffer {
  if (String(bytes) === '1') throw new Error('unreadable');
  return Buffer.from(`decoded ${String(bytes)}`);
}

describe('forEach with work that fails', () => {
  let { stream, a, b, failures } = parts();
  let calls: ManualWork;

  beforeEach(() => {
    ({ stream, a, b, failures } = parts());
    calls = new ManualWork();
  });
  afterEach(() => {
    stream.close();
    jest.restoreAllMocks().useRealTimers();
  });

  it('retries with increasing delays, and waits for onFailure', async () => {
    jest.useFakeTimers();
    const noJitter = jest.spyOn(Math, 'random').mockReturnValue(0);
    feed(a, 1);
    const times: number[] = [];
    void stream.forEach(() => (times.push(Date.now()), fails()), {
      retries: 10,
      onFailure: (message, _, context) => calls.work(message, context),
    });
    await jest.advanceTimersByTimeAsync(100_000);
    noJitter.mockRestore();
    const delays = times.slice(1).map((ms, index) => ms - (times[index] ?? 0));
    expect(delays).toEqual([100, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 30_000]);
    expect(a.reader.processedOffset).toBe(0);
    await calls.finish('0@0');
    expect(a.reader.processedOffset).toBe(1);
  });

  it('does not retry while the lease has expired', async () => {
    jest.useFakeTimers();
    const lease = new FakeLease(Date.now() + 50);
    startStream(stream, lease);
    feed(a, 1);
    const work = jest.fn().mockImplementationOnce(fails);
    void stream.forEach(work, { retries: 1 });
    await jest.advanceTimersByTimeAsync(5000);
    expect(work).toHaveBeenCalledTimes(1);
    lease.extend(Infinity);
    await jest.advanceTimersByTimeAsync(200);
    expect(a.reader.processedOffset).toBe(1);
  });

  it('passes consecutive messages that fail concurrently to onFailure, each after all its attempts', async () => {
    feed(a, 2);
    const work = jest.fn(fails);
    const dead: number[] = [];
    void stream.forEach(work, { ...UNORDERED, retries: 2, onFailure: ({ offset }) => dead.push(offset) });
    await until('both are done', () => a.reader.processedOffset === 2);
    expect([dead.sort(), work.mock.calls.length]).toEqual([[0, 1], 6]);
  });

  it('rejects after running work, and the next loop starts with the lowest failed message', async () => {
    // A partition's turn also ends with time, which would change the order of messages.
    jest.spyOn(Date, 'now').mockReturnValue(Date.now());
    feed(b, 1);
    feed(a, 6);
    const error = errorOf(stream.forEach(calls.work, UNORDERED));
    await calls.finish('0@0');
    await calls.fail('0@3');
    feed(b, 1);
    expect(await calls.fail('0@1')).toEqual(['0@2', '1@0']);
    expect(await isPending(error)).toBe(true);
    await calls.finish('0@2', '1@0');
    expect([await error, a.reader.processedOffset]).toEqual([new Error('0@1 failed'), 1]);
    expect(await read(stream, 4)).toEqual(['1', '3', '4', '5']);
  });

  it('moves the position past messages that an earlier loop has finished out of order', async () => {
    feed(a, 3);
    const error = errorOf(stream.forEach(calls.work, { concurrency: 2, order: 'none' }));
    await calls.finish('0@1');
    await calls.fail('0@0');
    await calls.fail('0@2');
    await error;
    void stream.forEach(calls.work);
    expect(await calls.finish('0@0')).toEqual(['0@2']);
    expect(a.reader.processedOffset).toBe(2);
  });

  it('finishes earlier messages that wait for their key, but not later ones', async () => {
    feedKeys(a, 'xxyxy');
    const error = errorOf(stream.forEach(calls.work, { concurrency: 4, order: 'key' }));
    await calls.fail('0@2');
    expect(await calls.finish('0@0', '0@1')).toEqual([]);
    expect([await error, a.reader.processedOffset]).toEqual([new Error('0@2 failed'), 2]);
  });

  it('rejects with the error of onFailure, and keeps the message', async () => {
    feed(a, 2);
    const onFailure = (): Promise<never> => Promise.reject(new Error('no dead letter'));
    await expect(stream.forEach(fails, { onFailure })).rejects.toThrow('no dead letter');
    expect([a.reader.processedOffset, await read(stream, 1)]).toEqual([0, ['0']]);
  });

  it('stops retrying at an abort, without onFailure, and keeps the message', async () => {
    feed(a, 1);
    const ending = new AbortController();
    const onFailure = jest.fn();
    const work = jest.fn(fails);
    const loop = stream.forEach(work, { retries: Infinity, onFailure, signal: ending.signal });
    await until('an attempt', () => work.mock.calls.length);
    ending.abort();
    await loop;
    expect([onFailure.mock.calls, a.reader.processedOffset, await read(stream, 1)]).toEqual([[], 0, ['0']]);
  });

  it('gives onFailure the original bytes, whether the work or the decoder has failed', async () => {
    ({ stream, a } = parts({ valueDecoder }));
    feed(a, 2);
    const dead: unknown[] = [];
    void stream.forEach(fails, {
      onFailure: ({ value }, error, { raw }) =>
        dead.push([String(value), String(raw.value), ConnectorError.is(error) && error.code]),
    });
    await until('both are done', () => a.reader.processedOffset === 2);
    expect(dead).toEqual([
      ['decoded 0', '0', false],
      ['1', '1', 'DECODE_FAILED'],
    ]);
  });

  it('rejects and logs the offset, without calling onFailure, if the check of decoders.json returns no boolean', async () => {
    const [onFailure, warn] = [jest.fn(), jest.fn()];
    const wrong = decoders.json<Buffer>((value) => ({ value }) as never);
    ({ stream, a } = parts({ valueDecoder: wrong, logger: { ...silentLogger, warn } }));
    feed(a, 1);
    await expect(stream.forEach(calls.work, { onFailure })).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
    expect([onFailure.mock.calls, a.reader.processedOffset]).toEqual([[], 0]);
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('orders/0 at offset 0'), expect.anything());
  });

  it('splits a batch at a message that cannot be decoded', async () => {
    ({ stream, a } = parts({ valueDecoder }));
    feed(a, 5);
    const seen: string[] = [];
    const record = (name: string) => (batch: MessageBatch) =>
      seen.push(
        `${name} ${batch.messages.map(({ value }) => String(value)).join()} up to ${batch.nextOffset}`,
      );
    await expect(stream.forEachBatch(record('work'))).rejects.toMatchObject({ context: { offset: 1 } });
    expect(a.reader.processedOffset).toBe(1);
    void stream.forEachBatch(record('work'), {
      maxMessages: 3,
      retries: Infinity,
      onFailure: record('dead'),
    });
    await until('all are done', () => a.reader.processedOffset === 5);
    expect(seen).toEqual([
      'work decoded 0 up to 1',
      'dead 1 up to 2',
      'work decoded 2,decoded 3 up to 4',
      'work decoded 4 up to 5',
    ]);
  });

  it('starts the parts of a split batch like any other work, and commits each', async () => {
    ({ stream, a } = parts({ valueDecoder }));
    feed(a, 5);
    const onFailure = jest.fn();
    void stream.forEachBatch(() => stream.pause(), { onFailure });
    await calls.settled();
    expect([onFailure.mock.calls, a.reader.processedOffset]).toEqual([[], 1]);
    stream.resume();
    await until('all are done', () => a.reader.processedOffset === 5);
  });

  it('calls onFailure only with a valid lease, and with the bytes from before the work changed the message', async () => {
    const lease = new FakeLease(Infinity);
    startStream(stream, lease);
    feed(a, 1);
    const dead: string[] = [];
    void stream.forEach(
      (message, context) => calls.work(Object.assign(message, { value: null }), { ...context }),
      {
        onFailure: (_message, _error, { raw }) => dead.push(String(raw.value)),
      },
    );
    await calls.settled();
    expect(calls.running.get('0@0')?.signal.aborted).toBe(false);
    lease.isValid = false;
    await calls.fail('0@0');
    expect(dead).toEqual([]);
    lease.extend(Infinity);
    await until('the dead letter', () => a.reader.processedOffset === 1);
    expect(dead).toEqual(['0']);
  });

  it('counts as waiting for messages during a retry delay', async () => {
    feed(a, 1);
    void stream.forEach(fails, { retries: Infinity });
    await calls.settled();
    expect(stream.isWaiting).toBe(true);
  });

  it('rejects although another partition would retry forever', async () => {
    feed(a, 1);
    feedCorrupt(b);
    const loop = stream.forEach(fails, { ...UNORDERED, retries: Infinity });
    await expect(loop).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
  });

  it('ignores the failure of a message that a seek has skipped', async () => {
    feed(a, 1);
    void stream.forEach(calls.work);
    await calls.settled();
    a.seek(5);
    feed(a, 1);
    expect(await calls.fail('0@0')).toEqual(['0@5']);
  });

  it('rejects for a corrupt message once those before it are done, so that a seek skips nothing else', async () => {
    feed(a, 1);
    feedCorrupt(a);
    const error = errorOf(stream.forEach(calls.work, UNORDERED));
    expect([await calls.settled(), failures]).toEqual([['0@0'], []]);
    await calls.finish('0@0');
    expect(await error).toMatchObject({ code: 'MESSAGE_CORRUPT', context: { nextOffset: 2 } });
    expect([failures, a.reader.processedOffset]).toEqual([[await error], 1]);
  });

  it('rejects with the error that has ended the connector', async () => {
    const loop = stream.forEach(calls.work);
    stream.close(new ConnectorError('BROKER_ERROR', 'fenced'));
    await expect(loop).rejects.toThrow('fenced');
    await expect(stream.forEach(calls.work)).rejects.toThrow('fenced');
  });
});
