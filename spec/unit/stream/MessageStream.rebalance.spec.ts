import { ALL } from '../../../lib/stream/partition/PartitionTopicInfo';
import { DONE, parts, read } from './support/messageStreams';
import { FakeLease, feed, halt, isPending, restart, startStream, VALID_LEASE } from './support/parts';

describe('MessageStream, in a rebalance', () => {
  it('does not resolve a waiting next() between stop and start', async () => {
    const { stream, a } = parts();
    const reading = read(stream, 1);
    const partitions = halt(stream);
    feed(a, 1);
    expect(await isPending(reading)).toBe(true);
    restart(stream, partitions);
    feed(a, 1);
    expect(await reading).toEqual(['0']);
  });

  it('does not resolve a waiting next() after the lease has expired, even if no timer has fired', async () => {
    const { stream, a } = parts();
    const lease = new FakeLease(Date.now() + 60_000);
    startStream(stream, lease);
    const reading = read(stream, 1);
    expect(await isPending(reading)).toBe(true);
    lease.endsAtMs = Date.now();
    feed(a, 1);
    expect(await isPending(reading)).toBe(true);
    expect(a.reader.deliveredOffset).toBe(0);
    startStream(stream, VALID_LEASE);
    expect(await reading).toEqual(['0']);
  });

  it('continues when an expired lease is valid again, even without a new chunk', async () => {
    const { stream, a } = parts();
    const lease = new FakeLease(0);
    startStream(stream, lease);
    feed(a, 1);
    const reading = read(stream, 1);
    expect(await isPending(reading)).toBe(true);
    lease.extend(Date.now() + 60_000);
    expect(await reading).toEqual(['0']);
  });

  it('delivers nothing after a turn of the event loop if only the monotonic clock says that the lease has expired', async () => {
    const { stream, a } = parts();
    const lease = new FakeLease(Date.now() + 60_000);
    startStream(stream, lease);
    const reading = read(stream, 1);
    expect(await isPending(reading)).toBe(true);
    lease.isValid = false;
    feed(a, 1);
    expect(await isPending(reading)).toBe(true);
    lease.extend(Date.now() + 60_000);
    expect(await reading).toEqual(['0']);
  });

  it.each([
    ['forwards', 3_600_000],
    ['backwards', -3_600_000],
  ])('yields to the event loop if the clock jumps %s between two messages', async (_name, byMs) => {
    const { stream, a } = parts();
    const lease = new FakeLease(Number.POSITIVE_INFINITY);
    startStream(stream, lease);
    feed(a, 2);
    const loop = stream.messages();
    expect(await loop.next()).toMatchObject({ value: { offset: 0 } });
    const nowMs = Date.now() + byMs;
    const clock = jest.spyOn(Date, 'now').mockReturnValue(nowMs);
    try {
      lease.isValid = false;
      const next = loop.next();
      expect(await isPending(next)).toBe(true);
      lease.extend(Number.POSITIVE_INFINITY);
      expect(await next).toMatchObject({ value: { offset: 1 } });
    } finally {
      clock.mockRestore();
      await loop.return?.();
    }
  });

  it("does not end a loop with until: 'end' before the rebalance has ended", async () => {
    const { stream } = parts();
    startStream(stream); // now with its partitions, whose ends never arrive
    const reading = read(stream.messages({ until: 'end' }), 1);
    halt(stream);
    expect(await isPending(reading)).toBe(true);
    stream.settle();
    expect(await reading).toEqual([]);
  });

  it('is drained at once if no message is in progress, or no loop runs', async () => {
    const { stream, a } = parts();
    await stream.drained(ALL);
    const waiting = stream.messages();
    const next = waiting.next();
    await stream.drained(ALL);
    feed(a, 2);
    await next;
    await waiting.return?.();
    await stream.drained(ALL);
    expect([a.reader.deliveredOffset, a.reader.processedOffset]).toEqual([1, 0]);
  });

  it('is drained when the application requests the next message', async () => {
    const { stream, a } = parts();
    feed(a, 2);
    const loop = stream.messages();
    await loop.next();
    halt(stream);
    const drained = stream.drained(ALL);
    expect(await isPending(drained)).toBe(true);
    const next = loop.next();
    await drained;
    expect(a.reader.processedOffset).toBe(1);
    expect(await isPending(next)).toBe(true);
  });

  it.each(['break', 'close'] as const)('is drained by %s, without processing anything', async (how) => {
    const { stream, a } = parts();
    feed(a, 2);
    const loop = stream.messages();
    await loop.next();
    halt(stream);
    const drained = stream.drained(ALL);
    expect(await isPending(drained)).toBe(true);
    if (how === 'break') await loop.return?.();
    else stream.close();
    await drained;
    expect(a.reader.processedOffset).toBe(0);
  });

  it('ends every loop when it is closed, now and later', async () => {
    const { stream, a } = parts();
    const waiting = read(stream, 1);
    stream.close();
    expect(await waiting).toEqual([]);
    feed(a, 1);
    startStream(stream, VALID_LEASE);
    expect(await read(stream, 1)).toEqual([]);
    const other = stream.batches();
    expect([await other.next(), await other.next()]).toEqual([DONE, DONE]);
  });
});
