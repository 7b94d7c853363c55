import { ConnectorError } from '../../../lib/common/errors';
import { ALL } from '../../../lib/stream/partition/PartitionTopicInfo';
import { WAIT_LIMIT_MS, waitFor } from '../../support/waitFor';
import { viewOf } from '../cluster/support/parts';
import { brokerWith, gate, range, until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf, values } from '../fetch/support/parts';
import { FakeLease, isPending } from '../stream/support/parts';

describe('Consumption, between two claims', () => {
  it('reports a partition only as lost if the commit at its release finds the session expired', async () => {
    await using broker = await brokerWith(5);
    const cluster = clusterOf([broker]);
    await using member = new MemberUnderTest(cluster);
    const { consumption, store } = member;
    store.stored.set('orders/0', 1);
    await member.claim([0]);
    await consumption.stop(consumption.partitions);
    await member.controls.seek({ ...member.at(0), nextOffset: 3 });
    // This is the first step of a commit that can use the session.
    jest.spyOn(cluster, 'confirmTopics').mockImplementationOnce(() => {
      consumption.abandon();
      return Promise.resolve();
    });
    member.recorded.length = 0;
    await consumption.release(consumption.partitions);
    const events = member.recorded.map(([event]) => event);
    expect(events.filter((event) => event.startsWith('partitions:'))).toEqual(['partitions:lost']);
    expect(store.stored.get('orders/0')).toBe(1);
    await member.rebalance([0]);
    expect(consumption.ownedPartitions()).toMatchObject([member.at(0)]);
  });

  it('continues from memory when a partition is claimed again, even without automatic commits', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.commit.enable': 'false' },
    });
    member.store.stored.set('orders/0', 2);
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(8);
    await member.rebalance([0]);
    broker.produce('orders', 0, 'k');
    await reader.until(9);
    expect(reader.seen).toEqual(range(0, 2, 10));
    expect(member.store.writes).toEqual([]);
  });

  it('continues at the committed offset if somebody else has moved it', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(10);
    await member.release();
    expect(member.store.stored.get('orders/0')).toBe(10);
    member.store.stored.set('orders/0', 4);
    await member.claim([0]);
    await reader.until(16);
    expect(reader.seen.slice(10)).toEqual(range(0, 4, 9));
  });

  it('continues at the committed offset if another member has owned the partition, even if that member has stored nothing', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.commit.enable': 'false' },
    });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(10);
    await member.controls.commitExactly([{ ...member.at(0), nextOffset: 4 }]);
    member.token = { watched: Symbol('next'), othersInTopic: null };
    await member.rebalance([0]);
    await reader.until(16);
    expect(reader.seen.slice(10)).toEqual(range(0, 4, 9));
  });

  it('continues at its last committed offset if the store has lost its data', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.commit.enable': 'false', 'auto.offset.reset': 'largest' },
    });
    const reader = new Reader(member.stream);
    member.store.stored.set('orders/0', 0);
    await member.claim([0]);
    await reader.until(10);
    await member.controls.commitExactly([{ ...member.at(0), nextOffset: 4 }]);
    member.store.stored.clear();
    member.token = { watched: Symbol('next'), othersInTopic: null };
    await member.rebalance([0]);
    await reader.until(16);
    expect(reader.seen.slice(10)).toEqual(range(0, 4, 9));
  });

  it('continues from memory if a commit was stored but its response was lost', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.commit.enable': 'false' },
    });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(10);
    member.store.failing.set('orders/0', new ConnectorError('BROKER_UNREACHABLE', 'no response'));
    const commit = member.controls.commitExactly([{ ...member.at(0), nextOffset: 4 }]);
    await expect(commit).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
    member.store.stored.set('orders/0', 4);
    await member.rebalance([0]);
    broker.produce('orders', 0, 'k');
    await reader.until(11);
    expect(reader.seen).toEqual(range(0, 0, 10));
  });

  it('continues from memory after a restart of the broker', async () => {
    await using first = await brokerWith(5);
    await using second = await brokerWith(9);
    let running = first;
    const { pool } = clusterOf([first, second]);
    const { cluster } = viewOf({ connect: (_, signal) => pool.take(running.endpoint, signal) });
    await using member = new MemberUnderTest(cluster, {
      settings: { 'auto.commit.enable': 'false' },
    });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(5);
    await first.stop();
    running = second;
    await reader.until(9);
    expect(reader.seen).toEqual(range(0, 0, 8));
  });

  it('keeps the first position from auto.offset.reset if a rebalance follows before the first message', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.offset.reset': 'largest' },
    });
    await member.claim([0]);
    await until('the position', () => member.consumption.ownedPartitions()[0]?.nextOffset === 5);
    broker.produce('orders', 0, 'f', 'g'); // perhaps fetched, but not read
    await member.rebalance([0]);
    expect(member.store.stored.get('orders/0')).toBe(5);
    const reader = new Reader(member.stream);
    await reader.until(2);
    expect(reader.seen).toEqual(range(0, 5, 6));
    expect(member.recorded.filter(([event]) => event === 'offset:reset')).toHaveLength(1);
  });

  it('moves a partition to another thread, and redelivers the message that the old thread is still processing', async () => {
    await using broker = await brokerWith(6);
    await using member = new MemberUnderTest(clusterOf([broker]), { threads: 2 });
    const [first, second] = member.streams.map((stream) => new Reader(stream)) as [Reader, Reader];
    const work = gate();
    first.onMessage = ({ offset }) => (offset === 2 ? work.promise : undefined);
    await member.claim([0], []);
    await first.until(3);
    await member.rebalance([], [0]);
    expect(member.store.stored.get('orders/0')).toBe(2);
    await second.until(4);
    expect(second.seen).toEqual(range(0, 2, 5));
    work.open();
    expect(await isPending(first.done)).toBe(true);
    expect(first.seen).toEqual(range(0, 0, 2));
  });

  it('delivers to two members in one process at the same time', async () => {
    await using broker = await brokerWith(5);
    for (const value of values(5)) broker.produce('bills', 0, value);
    await using orders = new MemberUnderTest(clusterOf([broker]));
    await using bills = new MemberUnderTest(clusterOf([broker]), { topic: 'bills' });
    const readers = [orders, bills].map(({ stream }) => new Reader(stream));
    await Promise.all([orders.claim([0]), bills.claim([0])]);
    await Promise.all(readers.map((reader) => reader.until(5)));
    expect(readers.map(({ seen }) => seen)).toEqual([range(0, 0, 4), range(0, 0, 4)]);
  });

  it('reports whether it consumes exactly the assigned partitions', async () => {
    await using broker = await brokerWith(1, 2);
    await using member = new MemberUnderTest(clusterOf([broker]), { threads: 2 });
    const { consumption } = member;
    const assigned = [{ ...member.at(0), threadId: 'g_a-0' }];
    expect([
      member.handover.isReading([]),
      consumption.isRunning,
      consumption.claimed.claim !== null,
    ]).toEqual([false, false, false]);
    await member.claim([0]);
    expect([
      member.handover.isReading(assigned),
      consumption.isRunning,
      consumption.claimed.claim !== null,
    ]).toEqual([true, true, true]);
    expect(member.handover.isReading([{ ...member.at(0), threadId: 'g_a-1' }])).toBe(false);
    expect(member.handover.isReading([{ ...member.at(1), threadId: 'g_a-0' }])).toBe(false);
    await consumption.stop(consumption.partitions);
    expect([
      member.handover.isReading(assigned),
      consumption.isRunning,
      consumption.claimed.claim !== null,
    ]).toEqual([false, false, true]);
    await consumption.release(consumption.partitions);
    await consumption.release(consumption.partitions);
    expect(member.recorded.filter(([event]) => event === 'partitions:released')).toHaveLength(1);
  });

  it('claims, reads and releases 10,000 partitions', async () => {
    await using broker = await brokerWith(1, 10_000);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const reader = new Reader(member.stream);
    // The broker shares the event loop with the reader. Empty responses for thousands of partitions would take nearly
    // all of its time, and the slower the machine, the more of them there would be.
    const served = new Set<number>();
    broker.onFetch = ({ partitions }) => {
      if (served.size === 10_000) broker.gate = new Promise(() => undefined);
      for (const { partition } of partitions) served.add(partition);
    };
    await member.claim(Array.from({ length: 10_000 }, (_, partition) => partition));
    // This takes seconds of CPU time, which a busy machine multiplies.
    await waitFor(() => reader.seen.length >= 10_000, {
      description: 'all messages',
      timeoutMs: 5 * WAIT_LIMIT_MS,
    });
    await member.release();
    expect([new Set(reader.seen).size, reader.seen.length, member.store.stored.size]).toEqual([
      10_000, 10_000, 10_000,
    ]);
  });
});

describe('Consumption, stopping', () => {
  it('waits until the current message has been processed, then commits it', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'rebalance.drain.timeout.ms': 60_000 },
    });
    const reader = new Reader(member.stream);
    const work = gate();
    reader.onMessage = ({ offset }) => (offset === 2 ? work.promise : undefined);
    await member.claim([0]);
    await reader.until(3);
    const released = member.release();
    expect(await isPending(released)).toBe(true);
    work.open();
    await released;
    expect(member.store.stored.get('orders/0')).toBe(3);
    expect(reader.seen).toEqual(range(0, 0, 2));
  });

  it('waits at most rebalance.drain.timeout.ms, and never commits a message that is processed later', async () => {
    await using broker = await brokerWith(5, 2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const reader = new Reader(member.stream);
    const work = gate();
    reader.onMessage = ({ offset }) => (offset === 2 ? work.promise : undefined);
    await member.claim([0]);
    await reader.until(3);
    const startedMs = performance.now();
    await member.release();
    expect(performance.now() - startedMs).toBeGreaterThanOrEqual(95);
    expect(member.warnings).toEqual([
      expect.stringMatching(
        /processing orders\/0 at offset 2 takes longer than rebalance\.drain\.timeout\.ms \(100\).*raise.*Scala/,
      ),
    ]);
    expect(member.store.stored.get('orders/0')).toBe(2);
    // The partition is released, and only then the message has been processed.
    await member.claim([1]);
    work.open();
    await reader.until(8);
    await member.consumption.automaticCommits.storeProcessed(member.consumption.partitions, {
      retryOnFailure: false,
    });
    await member.controls.commitAll();
    expect(member.store.stored).toEqual(
      new Map([
        ['orders/0', 2],
        ['orders/1', 5],
      ]),
    );
    await expect(member.controls.commitExactly([{ ...member.at(0), nextOffset: 3 }])).rejects.toMatchObject({
      code: 'NOT_OWNED',
    });
  });

  it.each([
    { drainMs: 2000, ending: /Scala members, keep it well below 6000\)$/ },
    { drainMs: 5000, ending: /Scala members, keep it well below 6000\)$/ },
    { drainMs: 25_000, ending: /raise rebalance\.drain\.timeout\.ms$/ },
  ])(
    'names the limit for Scala members unless the drain timeout is beyond it already: $drainMs',
    async ({ drainMs, ending }) => {
      await using broker = await brokerWith(1);
      await using member = new MemberUnderTest(clusterOf([broker]), {
        settings: { 'rebalance.drain.timeout.ms': drainMs },
      });
      await member.claim([0]);
      const loop = member.stream.messages();
      await loop.next();
      // The whole timeout counts as spent, so that the test need not wait for it.
      await member.consumption.streams.drain(ALL, drainMs);
      await loop.return?.();
      expect(member.warnings).toEqual([expect.stringMatching(ending)]);
    },
  );

  it('does not wait for a loop that has ended, and leaves its last message unprocessed', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'rebalance.drain.timeout.ms': 60_000 },
    });
    await member.claim([0]);
    for await (const { offset } of member.stream) if (offset === 2) break;
    await member.release();
    expect(member.store.stored.get('orders/0')).toBe(2);
  });

  it('drops everything at once when the claim is lost, without a commit', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]));
    member.store.stored.set('orders/0', 0);
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(5);
    member.consumption.abandon();
    member.consumption.abandon();
    broker.produce('orders', 0, 'f');
    expect(await isPending(reader.done)).toBe(true);
    await member.consumption.automaticCommits.storeProcessed(member.consumption.partitions, {
      retryOnFailure: false,
    });
    await expect(member.controls.commitAll()).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
    expect([member.store.writes, member.consumption.ownedPartitions()]).toEqual([[], []]);
    expect(member.recorded.map(([event]) => event)).toEqual(['partitions:lost']);
    await member.rebalance([0]);
    await reader.until(6);
    expect(reader.seen).toEqual(range(0, 0, 5));
  });

  it('delivers nothing after the lease has expired, even if nobody has reported it', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const lease = new FakeLease(Number.POSITIVE_INFINITY);
    member.lease = lease;
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(3);
    lease.endsAtMs = Date.now();
    broker.produce('orders', 0, 'd');
    await until('the message to be fetched', () => member.stream.queue.size === 1);
    expect(reader.seen).toHaveLength(3);
  });

  it('ends its loops and connections when it is closed', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(3);
    await member.release();
    member.consumption.removeStreams();
    await reader.done;
    expect(reader.errors).toEqual([]);
  });
});
