import type { ConsumerRebalanceListener } from '../../../lib';
import { useCluster, zookeeper } from '../../support/cluster/useCluster';
import type { LocalMember } from '../../support/members/LocalMember';
import { nextInOrder } from '../../support/order';
import {
  Barrier,
  cooperativeGroup,
  expectReading,
  joinWith,
  received,
  reported,
} from '../support/cooperativeMembers';
import { changes, produce } from '../support/rebalances';

useCluster({ kafka: '1.1.1' });

describe('the rebalance listener of a cooperative member', () => {
  it('gets only the partitions that go or come, and is not called for none', async () => {
    await using group = await cooperativeGroup({ partitions: 6 });
    const calls: string[] = [];
    const b = await joinWith(group, 'b', () => ({
      beforeReleasingPartitions: (owned) =>
        void calls.push(`go ${[...(owned.get(group.topic) ?? [])].join()}`),
      beforeStartingFetchers: (_, all) =>
        void calls.push(`come ${[...(all.get(group.topic)?.keys() ?? [])].join()}`),
    }));
    const c = await group.join({ name: 'c' });
    await group.settle();
    await group.join({ name: 'a' });
    await group.settle();
    await group.leave(c);
    await group.settle();
    await zookeeper.remove(group.owner(5));
    await group.until('a lost partition', () => reported(b, 'partitions:lost').length === 1);
    await group.settle();
    await group.leave(b);

    expect(calls).toEqual([
      ...['come 0,1,2,3,4,5', 'go 3,4,5'],
      ...['go 0,1', 'come 3'],
      ...['go 2', 'come 4,5'],
      'come 5',
      'go 3,4,5',
    ]);
  });

  it.each(['beforeReleasingPartitions', 'beforeStartingFetchers'])(
    'does not disturb the partitions that stay while %s keeps throwing',
    async (method) => {
      await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
      let isBroken = false;
      let failures = 0;
      const fail = (): void => {
        if (isBroken) throw new Error(`failure ${++failures}`);
      };
      const a = await joinWith(group, 'a', () => ({ [method]: fail }), {
        properties: { 'rebalance.backoff.ms': 20 },
      });
      await expectReading(group, a, [0, 1]);
      const since = nextInOrder();

      isBroken = true;
      const b = group.prepare({ name: 'b' });
      const joined = b.start();
      if (method === 'beforeStartingFetchers') await group.leave(await joined);
      await group.until('two failures', () => failures >= 2);
      await produce(group, 1, [1]);
      await expectReading(group, a, [0]);
      expect(received(group, a)).toEqual([[0, 1], [0]]);

      isBroken = false;
      await joined;
      await group.until('the second message', () => received(group, a, b)[1]?.length === 2);
      expect(received(group, a, b)[1]).toEqual([0, 1]);
      expect(changes(a, since).filter((change) => change.endsWith('/0'))).toEqual([]);
    },
  );

  it('that throws before a release does not leave the partition stopped if it can stay after all', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    let isBroken = true;
    const beforeReleasingPartitions = (): void => {
      if (isBroken) throw new Error('no database');
    };
    const a = await joinWith(group, 'a', () => ({ beforeReleasingPartitions }));
    await expectReading(group, a, [0, 1]);
    const b = group.prepare({ name: 'b' });
    const joined = b.start();
    await group.until('a failure', () => a.eventsOf('rebalance:failed').length > 0);
    await group.leave(b);
    await joined;

    isBroken = false;
    await expectReading(group, a, [0, 1]);
    expect(received(group, a)).toEqual([
      [0, 1],
      [0, 1],
    ]);
  });

  it.each([
    ['within', 100_000],
    ['beyond', 50],
  ])('holds back only the new partitions while it is slow, %s the time limit', async (_, limitMs) => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    using starting = new Barrier();
    const { topic } = group;
    const b = await group.join({ name: 'b' });
    const listener = ({ connector }: LocalMember): ConsumerRebalanceListener => ({
      async beforeStartingFetchers(_id, all) {
        if (all.get(topic)?.has(1) !== true) return;
        await starting.pass();
        await connector.seek({ topic, partition: 1, nextOffset: 2 });
      },
    });
    const a = await joinWith(group, 'a', listener, { properties: { 'rebalance.drain.timeout.ms': limitMs } });
    await group.leave(b);
    await group.until('the listener', () => starting.isReached);
    if (limitMs === 50)
      await group.until('a warning', () => a.logged.warnings.join().includes('has not finished'));
    await produce(group, 3, [1]);
    await expectReading(group, a, [0]);

    starting.open();
    await a.untilReceived(2);
    expect(received(group, a)).toEqual([[0], [2]]);
  });

  it('that is still running holds back its partitions across the next rebalance', async () => {
    await using group = await cooperativeGroup({ partitions: 1, startAt: 0 });
    using starting = new Barrier();
    const { topic } = group;
    let calls = 0;
    const listener = ({ connector }: LocalMember): ConsumerRebalanceListener => ({
      async beforeStartingFetchers() {
        if (++calls > 1) return;
        await starting.pass();
        await connector.seek({ topic, partition: 0, nextOffset: 2 });
      },
    });
    await produce(group, 3);
    const a = await joinWith(group, 'a', listener, { properties: { 'rebalance.drain.timeout.ms': 50 } });
    await group.addPartitions(2);
    await group.until(
      'the next rebalance',
      () => a.eventsOf('rebalance:finished').at(-1)?.owned.length === 2,
    );
    await produce(group, 1, [1]);

    starting.open();
    await a.untilReceived(2);
    expect(received(group, a)).toEqual([[2], [0]]);
  });

  it('that fails after the time limit is called again for its partitions, which wait for that', async () => {
    await using group = await cooperativeGroup({ partitions: 1, startAt: 0 });
    using starting = new Barrier();
    const { topic } = group;
    const calls: number[][] = [];
    const listener = ({ connector }: LocalMember): ConsumerRebalanceListener => ({
      async beforeStartingFetchers(_id, all) {
        calls.push([...(all.get(topic)?.keys() ?? [])]);
        if (calls.length === 2) await starting.pass().then(() => Promise.reject(new Error('no database')));
        if (calls.length === 3) await connector.seek({ topic, partition: 1, nextOffset: 2 });
      },
    });
    const a = await joinWith(group, 'a', listener, { properties: { 'rebalance.drain.timeout.ms': 50 } });
    await group.addPartitions(2);
    await group.until('a warning', () => a.logged.warnings.join().includes('has not finished'));
    await produce(group, 3, [1]);

    starting.open();
    await a.untilReceived(1);
    expect([calls, received(group, a)]).toEqual([
      [[0], [1], [1]],
      [[], [2]],
    ]);
  });
});
