import { ConnectorError } from '../../../lib/common/errors';
import { brokerWith, range, until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf, values } from '../fetch/support/parts';
import { damaged, entry } from '../kafka/support/encodeMessageSet';
import { MemoryOffsetStore } from '../offsets/support/MemoryOffsetStore';
import { isPending } from '../stream/support/parts';

describe('Consumption, commits', () => {
  it('stores a looked-up position at once, so that a crash does not skip the next messages', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.offset.reset': 'largest' },
    });
    await member.claim([0]);
    await until('the first position to be stored', () => member.store.writes.length > 0);
    expect(member.store.writes).toEqual(['orders/0=5']);
  });

  it('does not store a looked-up position if the application commits itself', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.commit.enable': 'false' },
    });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(5);
    expect(member.store.writes).toEqual([]);
  });

  it('waits for a commit in flight before it releases the partition', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 0);
    await member.claim([0]);
    const open = member.store.block();
    const commit = member.controls.commitExactly([{ ...member.at(0), nextOffset: 3 }]);
    const release = member.consumption.release(member.consumption.partitions);
    expect(await isPending(release)).toBe(true);
    open();
    await Promise.all([commit, release]);
    expect(member.store.stored.get('orders/0')).toBe(3);
  });

  it('stores the processed, the delivered, or explicit positions', async () => {
    await using broker = await brokerWith(5, 2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const { consumption, store } = member;
    await member.claim([0]);
    const loop = member.stream.messages();
    for (let count = 0; count < 3; count += 1) await loop.next();
    await consumption.automaticCommits.storeProcessed(consumption.partitions, { retryOnFailure: false });
    expect(store.stored.get('orders/0')).toBe(2);
    await member.stream.commitOffsets();
    expect(store.stored.get('orders/0')).toBe(3);
    await consumption.automaticCommits.storeProcessed(consumption.partitions, { retryOnFailure: false }); // positions never go back
    await member.controls.commitExactly([
      { ...member.at(0), nextOffset: 5 },
      { ...member.at(0), nextOffset: 4 },
    ]);
    expect(store.writes).toEqual(['orders/0=0', 'orders/0=2', 'orders/0=3', 'orders/0=4']);
    await expect(member.controls.commitExactly([{ ...member.at(1), nextOffset: 1 }])).rejects.toMatchObject({
      code: 'NOT_OWNED',
    });
    for (const nextOffset of [-1, 1.5, Number.NaN, 2 ** 53]) {
      await expect(member.controls.commitExactly([{ ...member.at(0), nextOffset }])).rejects.toMatchObject({
        code: 'OFFSET_INVALID',
        message: expect.stringMatching(`^commitOffsets.*orders/0.*not ${nextOffset} `) as string,
      });
    }
    await loop.return?.();
  });

  it('stores the positions from the time of the call, not those reached while it waited', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    const loop = member.stream.messages();
    await loop.next();
    const open = member.store.block();
    const commits = [member.stream.commitOffsets()];
    await loop.next();
    commits.push(member.stream.commitOffsets());
    await loop.next();
    open();
    await Promise.all(commits);
    expect(member.store.writes).toEqual(['orders/0=0', 'orders/0=1', 'orders/0=2']);
    await loop.return?.();
  });

  it('can commit a lower offset after a seek, even if the partition has moved to another thread in between', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      threads: 2,
      settings: { 'auto.commit.enable': 'false' },
    });
    const [first, second] = member.streams.map((stream) => new Reader(stream)) as [Reader, Reader];
    await member.claim([0], []);
    await first.until(10);
    await member.controls.commitAll();
    await member.controls.seek({ ...member.at(0), nextOffset: 4 });
    await member.rebalance([], [0]);
    await second.until(6);
    expect(second.seen).toEqual(range(0, 4, 9));
    await member.controls.commitExactly([{ ...member.at(0), nextOffset: 6 }]);
    expect(member.store.stored.get('orders/0')).toBe(6);
  });
});

describe('Consumption, pause and seek', () => {
  it('delivers nothing from a paused partition until it is resumed, even after rebalances and on another thread', async () => {
    await using broker = await brokerWith(3, 2);
    await using member = new MemberUnderTest(clusterOf([broker]), { threads: 2 });
    member.store.stored.set('orders/0', 1);
    const readers = member.streams.map((stream) => new Reader(stream)) as [Reader, Reader];
    await member.claim([0, 1], []);
    await readers[0].until(5);
    member.controls.pause([member.at(0)]);
    broker.produce('orders', 0, 'd');
    broker.produce('orders', 1, 'd');
    await readers[0].until(6);
    await member.rebalance([0, 1], []);
    await member.rebalance([1], [0]);
    broker.produce('orders', 1, 'e');
    await readers[0].until(7);
    expect(readers[0].seen.filter((one) => one.startsWith('0'))).toEqual(range(0, 1, 2));
    expect(readers[1].seen).toEqual([]);
    expect(member.consumption.ownedPartitions()).toContainEqual({
      ...member.at(0),
      threadId: 'g_a-1',
      nextOffset: 3,
      highWatermark: -1,
      paused: true,
    });
    member.controls.resume([member.at(0)]);
    await readers[1].until(1);
    expect(readers[1].seen).toEqual(['0@3']);
  });

  it('never goes below the committed offset, however often partitions are paused and resumed during rebalances', async () => {
    await using broker = await brokerWith(600);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 500);
    const reader = new Reader(member.stream);
    const flip = (): void => {
      try {
        member.controls.pause([member.at(0)]);
        member.controls.resume([member.at(0)]);
      } catch (error) {
        // Between two claims nothing is owned.
        if (!ConnectorError.is(error) || error.code !== 'NOT_OWNED') throw error;
      }
    };
    const timer = setInterval(flip, 1);
    await member.claim([0]);
    for (let round = 0; round < 5; round += 1) {
      flip();
      await member.rebalance([0]);
    }
    await reader.until(100);
    clearInterval(timer);
    expect(reader.seen).toEqual(range(0, 500, 599));
  });

  it('delivers from the other partitions of a stream while a paused one fills its queue', async () => {
    await using broker = await brokerWith(0, 2);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'fetch.message.max.bytes': 40 },
    });
    broker.produce('orders', 0, ...values(20));
    await member.claim([0, 1]);
    const loop = member.stream.messages();
    await loop.next();
    await until('a full queue', () => member.stream.queue.size === 2);
    member.controls.pause([member.at(0)]);
    broker.produce('orders', 1, ...values(3));
    const offsets: unknown[] = [];
    for (let count = 0; count < 3; count += 1) {
      const { value } = (await loop.next()) as { value: { partition: number; offset: number } };
      offsets.push(`${value.partition}@${value.offset}`);
    }
    expect(offsets).toEqual(range(1, 0, 2));
    member.controls.resume([member.at(0)]);
    expect(await loop.next()).toMatchObject({ value: { partition: 0, offset: 1 } });
    await loop.return?.();
  });

  it('continues at the new position after a seek in the loop, with a full queue and a fetcher that waits for space', async () => {
    await using broker = await brokerWith(30);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'fetch.message.max.bytes': 40 },
    });
    await member.claim([0]);
    const loop = member.stream.messages();
    expect(await loop.next()).toMatchObject({ value: { offset: 0 } });
    await until('a full queue', () => member.stream.queue.size === 2);
    const before = broker.fetches.length;
    expect(
      await isPending(until('no fetch', () => broker.fetches.length > before).catch(() => undefined)),
    ).toBe(true);
    await member.controls.seek({ ...member.at(0), nextOffset: 20 });
    expect(await isPending(Promise.resolve())).toBe(false); // the application is slow
    expect(await loop.next()).toMatchObject({ value: { offset: 20 } });
    await member.controls.seek({ ...member.at(0), nextOffset: 'smallest' });
    expect(await loop.next()).toMatchObject({ value: { offset: 0 } });
    await member.controls.seek({ ...member.at(0), nextOffset: 'largest' });
    broker.produce('orders', 0, 'new');
    expect(await loop.next()).toMatchObject({ value: { offset: 30 } });
    await member.controls.seek({ ...member.at(0), nextOffset: 10 });
    await member.release(); // the message being processed, which the seek has made stale
    expect(member.store.stored.get('orders/0')).toBe(10);
    await loop.return?.();
  });

  it('commits the position of a seek made while the partition is draining, and resumes there', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    const loop = member.stream.messages();
    await loop.next();
    const released = member.release();
    await member.controls.seek({ ...member.at(0), nextOffset: 7 });
    await released;
    await expect(member.controls.seek({ ...member.at(0), nextOffset: 3 })).rejects.toMatchObject({
      code: 'NOT_OWNED',
    });
    expect(member.store.stored.get('orders/0')).toBe(7);
    const next = loop.next();
    await member.claim([0]);
    expect(await next).toMatchObject({ value: { offset: 7 } });
    await loop.return?.();
  });

  it('applies a seek after the rebalance if that starts while the offset is being looked up', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 5);
    await member.claim([0]);
    const sought = member.controls.seek({ ...member.at(0), nextOffset: 'smallest' });
    member.attempt = member.rebalance([0]);
    await Promise.all([sought, member.attempt]);
    expect(await member.stream.messages().next()).toMatchObject({ value: { offset: 0 } });
  });

  it('rejects invalid positions, and partitions of other members', async () => {
    await using broker = await brokerWith(1);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    for (const to of [
      -1,
      0.5,
      Number.NaN,
      'beginning' as 'smallest',
      new Date('x'),
      null as unknown as number,
    ]) {
      await expect(member.controls.seek({ ...member.at(0), nextOffset: to })).rejects.toMatchObject({
        code: 'OFFSET_INVALID',
        message: expect.stringMatching(
          /^seek: nextOffset of orders\/0 must be a whole number from 0 to 2\^53 - 1, a Date, "smallest" .* "largest" .*, not /,
        ) as string,
      });
    }
    await expect(member.controls.seek({ ...member.at(1), nextOffset: 0 })).rejects.toMatchObject({
      code: 'NOT_OWNED',
    });
    expect(() => member.controls.pause([member.at(0), member.at(1)])).toThrow(ConnectorError);
    expect(member.consumption.ownedPartitions()).toMatchObject([{ paused: false }]);
  });

  it('resumes a partition that another member owns now, so that it is not paused when it returns', async () => {
    await using broker = await brokerWith(2, 2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0, 1]);
    member.controls.pause([member.at(0)]);
    await member.rebalance([1]);
    member.controls.resume([member.at(0), member.at(1)]);
    await member.rebalance([0, 1]);
    expect(member.consumption.ownedPartitions().map(({ paused }) => paused)).toEqual([false, false]);
  });
});

describe('Consumption, stopped partitions', () => {
  it('continues with the others when a partition fails with a full queue, and with that one after a seek', async () => {
    await using broker = await brokerWith(0, 2);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'fetch.message.max.bytes': 60 },
    });
    const log = broker.log('orders', 0);
    log.appendRaw(0, damaged(entry({ offset: 0, value: Buffer.from('corrupt') }), 20));
    broker.produce('orders', 0, ...values(10));
    await member.claim([0, 1]);
    await until('a full queue', () => member.stream.queue.size === 2);
    const reader = new Reader(member.stream);
    await until('the error', () => reader.errors.length === 1);
    broker.produce('orders', 1, ...values(3));
    await reader.until(3);
    expect(reader.seen).toEqual(range(1, 0, 2));
    const [error] = reader.errors;
    expect(error).toMatchObject({ code: 'MESSAGE_CORRUPT', context: { partition: 0, nextOffset: 1 } });
    await member.controls.seek({ ...member.at(0), nextOffset: 1 });
    await reader.until(13);
    expect(reader.seen.slice(3)).toEqual(range(0, 1, 10));
    expect(reader.errors).toHaveLength(1);
  });

  it('retries a failed partition with the next claim, after the last processed message', async () => {
    await using broker = await brokerWith(2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    broker.log('orders', 0).appendRaw(2, damaged(entry({ offset: 2 }), 20));
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await until('the error', () => reader.errors.length === 1);
    await member.rebalance([0]);
    await until('the error again', () => reader.errors.length === 2);
    expect([reader.seen, member.store.stored.get('orders/0')]).toEqual([range(0, 0, 1), 2]);
  });

  it('stops only the partition whose committed offset is not a number, with each claim, until a seek', async () => {
    await using broker = await brokerWith(3, 2);
    const store = new MemoryOffsetStore();
    store.stored.set(
      'orders/0',
      new ConnectorError('OFFSET_INVALID', 'no number', { topic: 'orders', partition: 0 }),
    );
    await using member = new MemberUnderTest(clusterOf([broker]), { store });
    const reader = new Reader(member.stream);
    await member.claim([0, 1]);
    await reader.until(3);
    await member.rebalance([0, 1]);
    await until('two errors', () => reader.errors.length === 2);
    expect(reader.errors).toMatchObject([{ code: 'OFFSET_INVALID' }, { code: 'OFFSET_INVALID' }]);
    await member.controls.seek({ ...member.at(0), nextOffset: 1 });
    await reader.until(5);
    expect(reader.seen).toEqual([...range(1, 0, 2), ...range(0, 1, 2)]);
    await member.consumption.automaticCommits.storeProcessed(member.consumption.partitions, {
      retryOnFailure: false,
    });
    await member.rebalance([0, 1]);
    expect(store.stored.get('orders/0')).toBe(3);
    expect(reader.errors).toHaveLength(2);
  });
});

it('with manual commits, a stored offset that has disappeared is restored on release if earlier attempts failed', async () => {
  await using broker = await brokerWith(5);
  await using member = new MemberUnderTest(clusterOf([broker]), {
    settings: { 'auto.commit.enable': false },
  });
  const { store } = member;
  store.stored.set('orders/0', 3);
  await member.claim([0]);
  store.stored.clear();
  store.failing.set('orders/0', new ConnectorError('BROKER_UNREACHABLE', 'for a spec'));
  await member.rebalance([0]);
  await until('the failed write', () => member.warnings.some((text) => text.includes('could not be stored')));
  store.failing.clear();
  await member.release();
  expect(store.stored.get('orders/0')).toBe(3);
});
