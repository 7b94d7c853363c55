import { compareDeliveries } from '../../support/checker/deliveries';
import { cluster, producer, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { waitFor } from '../../support/waitFor';
import { LIMIT_MS, local, newGroup, received, useEvents } from '../support/events';

useEvents();

describe('brokers', () => {
  it('may be unavailable at the start: the streams are created, and messages arrive once the brokers are up', async () => {
    const group = newGroup();
    await cluster.createTopic('late', { partitions: 2 });
    const produced: ProducedAt[] = [];
    for (const partition of [0, 1]) {
      const value = `waiting ${partition}`;
      produced.push({
        topic: 'late',
        partition,
        value,
        offset: await producer.send('late', partition, [{ value }]),
      });
    }
    await cluster.stopBroker(1);
    await cluster.stopBroker(2);
    try {
      await using member = await LocalMember.start(local(group, {}, { topics: { late: 1 } }));
      expect(member.owned).toEqual(['late/0', 'late/1']);
      await cluster.startBroker(1);
      await cluster.startBroker(2);
      await received(member, produced);
      await member.stop();
      expect(member.messages).toHaveLength(2);
      expect(member.errors).toEqual([]);
    } finally {
      await cluster.startBroker(1).catch(() => undefined);
      await cluster.startBroker(2).catch(() => undefined);
    }
  });

  it('may all stop and start again without lost or repeated messages or a rebalance', async () => {
    const group = newGroup();
    await cluster.createTopic('bounced', { partitions: 4 });
    const produced: ProducedAt[] = [];
    const produce = async (text: string): Promise<void> => {
      for (let n = 0; n < 12; n += 1) {
        const partition = n % 4;
        const value = `${text} ${n}`;
        const offset = await producer.send('bounced', partition, [{ value }]);
        produced.push({ topic: 'bounced', partition, offset, value });
      }
    };
    // Nothing is committed, so the member can continue only from its positions in memory.
    await using member = await LocalMember.start(
      local(group, { 'auto.commit.enable': false }, { topics: { bounced: 2 } }),
    );
    await produce('before');
    await received(member, produced);
    const rebalances = member.eventsOf('rebalance:finished').length;
    for (const round of ['first', 'second']) {
      const failures = member.eventsOf('fetch:failed').length;
      for (const id of [1, 2]) await cluster.stopBroker(id);
      await waitFor(() => member.eventsOf('fetch:failed').length > failures, {
        timeoutMs: LIMIT_MS,
        description: 'a failed fetch',
      });
      for (const id of [1, 2]) await cluster.startBroker(id);
      await produce(round);
      await received(member, produced);
    }
    expect(member.eventsOf('rebalance:finished')).toHaveLength(rebalances);
    await member.stop();
    expect(member.messages).toHaveLength(36);
    expect(compareDeliveries(produced, [member])).toMatchObject({ missing: [], repeated: [] });
    expect(member.errors).toEqual([]);
  });

  it('may restart one by one: new leaders take over without lost or repeated messages or a rebalance', async () => {
    const group = newGroup();
    await cluster.createTopic('moving', {
      assignment: [
        [1, 2],
        [2, 1],
      ],
    });
    const produced: ProducedAt[] = [];
    const produce = async (text: string): Promise<void> => {
      for (const partition of [0, 1]) {
        const value = `${text} ${partition}`;
        const offset = await producer.send('moving', partition, [{ value }]);
        produced.push({ topic: 'moving', partition, offset, value });
      }
    };
    const inSync = async (id: number): Promise<void> => {
      await waitFor(
        async () => {
          const states = await Promise.all(
            [0, 1].map((partition) => zookeeper.get(`/brokers/topics/moving/partitions/${partition}/state`)),
          );
          return states.every((state) => {
            const { isr } = JSON.parse(state?.data?.toString() ?? '{}') as { isr?: number[] };
            return isr?.includes(id);
          });
        },
        { timeoutMs: LIMIT_MS, description: `broker ${id} to be in sync` },
      );
    };
    await using member = await LocalMember.start(
      local(group, { 'auto.commit.enable': false }, { topics: { moving: 1 } }),
    );
    await produce('before');
    await received(member, produced);
    const rebalances = member.eventsOf('rebalance:finished').length;
    for (const id of [1, 2]) {
      await cluster.stopBroker(id);
      await produce(`without ${id}`);
      await received(member, produced);
      await cluster.startBroker(id);
      await inSync(id);
    }
    await produce('after');
    await received(member, produced);
    expect(member.eventsOf('fetch:failed').length).toBeGreaterThan(0);
    expect(member.eventsOf('rebalance:finished')).toHaveLength(rebalances);
    await member.stop();
    expect(member.messages).toHaveLength(8);
    expect(compareDeliveries(produced, [member])).toMatchObject({ missing: [], repeated: [] });
  });
});
