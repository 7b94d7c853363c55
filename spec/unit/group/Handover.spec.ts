import { ConnectorError } from '../../../lib/common/errors';
import { brokerWith, range, until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';

const OUTAGE = new ConnectorError('ZOOKEEPER_UNREACHABLE', 'no server responds');

function beginShutdown({ runs }: MemberUnderTest): Promise<void> {
  return runs.close(() => Promise.resolve(), { limitMs: 60_000, giveUp: () => undefined });
}

describe('revoke', () => {
  it('commits, announces and releases only the given partitions, while the others are read', async () => {
    await using broker = await brokerWith(3, 2);
    const calls: unknown[] = [];
    await using member: MemberUnderTest = new MemberUnderTest(clusterOf([broker]), {
      listener: {
        beforeReleasingPartitions: (owned) => void calls.push(owned, new Map(member.store.stored)),
      },
    });
    const reader = new Reader(member.stream);
    await member.claim([0, 1]);
    await reader.until(6);

    const release = (): Promise<void> =>
      Promise.resolve(void calls.push(member.consumption.ownedPartitions()));
    await member.handover.revoke(new Set([member.at(1)]), { reason: 'rebalance', release });
    expect(calls).toEqual([
      new Map([['orders', new Set([1])]]),
      new Map(Object.entries({ 'orders/0': 0, 'orders/1': 3 })),
      [expect.objectContaining(member.at(0))],
    ]);

    for (const partition of [1, 0]) broker.produce('orders', partition, 'new');
    await reader.until(7);
    expect(reader.seen.slice(6)).toEqual(['0@3']);
    await member.claim([1]);
    await reader.until(8);
    expect(reader.seen.sort()).toEqual([...range(0, 0, 3), ...range(1, 0, 3)]);
  });

  it('keeps the partitions if the commit to ZooKeeper fails in a rebalance, but releases them in a shutdown', async () => {
    await using broker = await brokerWith(3);
    const listener = { beforeReleasingPartitions: jest.fn() };
    await using member = new MemberUnderTest(clusterOf([broker]), { listener });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await reader.until(3);
    member.store.rejection = OUTAGE;
    const { partitions } = member.consumption;
    const release = jest.fn(() => Promise.resolve());

    await expect(member.handover.revoke(partitions, { reason: 'rebalance', release })).rejects.toMatchObject({
      code: 'COMMIT_FAILED',
    });
    expect(release).not.toHaveBeenCalled();
    expect(member.consumption.ownedPartitions()).toHaveLength(1);

    await beginShutdown(member);
    await member.handover.revoke(partitions, { reason: 'shutdown', release });
    expect(release).toHaveBeenCalledTimes(1);
    expect(member.consumption.ownedPartitions()).toEqual([]);
    expect(listener.beforeReleasingPartitions).toHaveBeenCalledTimes(1);
  });
});

describe('assign', () => {
  it.each([
    ['arrive', null],
    ['cannot be read', OUTAGE],
  ])('claims nothing if the claim ends before the offsets %s', async (_, rejection) => {
    const listener = { beforeStartingFetchers: jest.fn() };
    await using member = new MemberUnderTest(clusterOf([]), { listener });
    member.store.rejection = rejection;
    const ending = new AbortController();
    const assigned = member.handover.assign({ ...member.claimOf([0]), signal: ending.signal });
    ending.abort();
    expect(await assigned).toBe(false);
    expect(member.consumption.claimed.claim !== null).toBe(false);
    expect(listener.beforeStartingFetchers).not.toHaveBeenCalled();
  });

  it('releases the partitions without calling the listener once a shutdown has begun', async () => {
    const listener = { beforeStartingFetchers: jest.fn() };
    await using member = new MemberUnderTest(clusterOf([]), { listener });
    const assigned = member.handover.assign(member.claimOf([0]));
    void beginShutdown(member);
    await expect(assigned).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
    expect(listener.beforeStartingFetchers).not.toHaveBeenCalled();
    expect(member.consumption.claimed.get(member.at(0))?.state).toBe('released');
    expect(member.consumption.claimed.claim !== null).toBe(false);
  });

  it('releases only the new partitions if the listener throws', async () => {
    await using broker = await brokerWith(0, 2);
    const beforeStartingFetchers = jest.fn();
    await using member = new MemberUnderTest(clusterOf([broker]), { listener: { beforeStartingFetchers } });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    beforeStartingFetchers.mockRejectedValueOnce(new Error('no database'));
    await expect(member.claim([1])).rejects.toMatchObject({ code: 'REBALANCE_FAILED' });
    expect(member.consumption.ownedPartitions()).toMatchObject([member.at(0)]);
    broker.produce('orders', 0, 'new');
    await reader.until(1);
  });
});

describe('a partition that seemed newly added, but is found to be old by a later lookup,', () => {
  it.each([
    { isAdded: false, to: 3 },
    { isAdded: true, to: 0 },
  ])('starts at $to if the driver says isAdded: $isAdded', async ({ isAdded, to }) => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]), {
      settings: { 'auto.offset.reset': 'largest' },
    });
    member.preexistingPartitions.evidenceFor = () => ({
      isAdded: true,
      hasCommitted: true,
      provesOld: () => Promise.resolve(true),
    });
    const found = new Map([['orders/0', { isAdded, hasCommitted: true }]]);
    await member.handover.assign({ ...member.claimOf([0]), findEvidence: () => Promise.resolve(found) });
    await until('the reset', () => member.recorded.length > 0);
    expect(member.recorded[0]).toMatchObject(['offset:reset', { to }]);
  });
});
