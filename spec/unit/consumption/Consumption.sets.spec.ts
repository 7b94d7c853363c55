import { brokerWith, gate, range, until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { isPending } from '../stream/support/parts';

const PATIENT = { 'rebalance.drain.timeout.ms': 3_600_000 };

describe('Consumption, in a rebalance of only some partitions,', () => {
  it('stops, commits, releases and claims them, while the others are read', async () => {
    await using broker = await brokerWith(3, 2);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const { consumption } = member;
    const reader = new Reader(member.stream);
    await member.claim([0, 1]);
    await reader.until(6);

    const moved = new Set([member.at(1)]);
    await consumption.stop(moved);
    for (const partition of [1, 0]) broker.produce('orders', partition, 'new');
    await reader.until(7);
    await consumption.automaticCommits.storeProcessed(moved, { retryOnFailure: false });
    await consumption.release(moved);
    expect(Object.fromEntries(member.store.stored)).toEqual({ 'orders/0': 0, 'orders/1': 3 });
    expect(member.recorded).toContainEqual(['partitions:released', { partitions: [...moved] }]);
    expect(consumption.ownedPartitions()).toMatchObject([member.at(0)]);
    await expect(member.controls.commitExactly([{ ...member.at(1), nextOffset: 4 }])).rejects.toMatchObject({
      code: 'NOT_OWNED',
    });
    expect(reader.seen.slice(6)).toEqual(['0@3']);

    await member.claim([1]);
    broker.produce('orders', 0, 'newer');
    await reader.until(9);
    expect(reader.seen.sort()).toEqual([...range(0, 0, 4), ...range(1, 0, 3)]);
  });

  it('stops looking for the leader of a stopped partition', async () => {
    await using broker = await brokerWith(1);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'fetch.wait.max.ms': 25_000 },
    });
    const { consumption } = member;
    await member.claim([0, 1]);
    await until('the missing partition is stalled', () => consumption.stalls.length > 0);
    await consumption.stop([member.at(1)]);
    expect(consumption.stalls).toEqual([]);
  });

  it('reports owned partitions as kept if the rebalance ends after the shutdown has begun', async () => {
    await using broker = await brokerWith(0);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    member.consumption.beginShutdown();
    expect(member.consumption.settle()).toEqual({ added: [], removed: [], kept: [member.at(0)] });
  });

  it('waits only for their messages, and keeps what was fetched for the others', async () => {
    await using broker = await brokerWith(3, 3);
    await using member = new MemberUnderTest(clusterOf([broker]), { settings: PATIENT, threads: 2 });
    const [kept, moved] = member.streams.map((stream) => {
      const reader = new Reader(stream);
      const { promise, open } = gate();
      reader.onMessage = () => promise;
      return { seen: reader.seen, open };
    });
    await member.claim([0], [1]);
    await until('both streams work', () => kept?.seen.length === 1 && moved?.seen.length === 1);

    const stopped = member.consumption.stop([member.at(1)]);
    expect(await isPending(stopped)).toBe(true);
    moved?.open();
    await stopped;
    kept?.open();
    await until('the other partition is read', () => kept?.seen.length === 3);
    expect([kept?.seen, moved?.seen]).toEqual([range(0, 0, 2), ['1@0']]);
  });
});
