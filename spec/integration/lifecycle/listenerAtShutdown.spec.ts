import { startCluster } from '../../support/cluster/startCluster';
import { addressOf, membershipOf, SETTINGS } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { KINDS_OF_TIER } from '../support/kindsOfTier';

describe('shutdown() calls beforeReleasingPartitions', () => {
  it.each(KINDS_OF_TIER)('while a member of the kind %s can still commit', async (kind) => {
    await using cluster = await startCluster();
    const properties = { ...SETTINGS[kind], ...(kind === 'migrating' && addressOf(cluster)) };
    await using group = await TestGroup.on(cluster, {
      membership: membershipOf(kind),
      partitions: 1,
      properties,
    });
    cluster.produce(group.topic, ['flushed']);
    const member = group.prepare({ properties: { 'auto.commit.enable': false } });
    const released: unknown[] = [];
    member.connector.setConsumerRebalanceListener({
      async beforeReleasingPartitions(owned) {
        if (owned.size === 0) return;
        await member.connector.commitOffsets();
        released.push(owned);
      },
    });
    await member.start();
    await member.untilReceived(1);

    await group.leave(member);

    expect(released).toEqual([new Map([[group.topic, new Set([0])]])]);
    cluster.produce(group.topic, ['next']);
    const next = await group.join();
    await next.untilReceived(1);
    expect(next.messages.map(({ value }) => value)).toEqual(['next']);
  });

  it('unless the rebalance that it interrupts has just done so', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const member = group.prepare();
    let calls = 0;
    member.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions(owned) {
        if (owned.size === 0) return;
        calls += 1;
        void member.connector.shutdown();
      },
    });
    await member.start();

    await group.join();
    await member.connector.closed;

    expect(calls).toBe(1);
  });

  it('again after a completed rebalance, and continues if it throws', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const member = group.prepare();
    member.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions() {
        if (member.connector.state === 'closing') throw new Error('the database is closed');
      },
    });
    await member.start();
    const other = await group.join();
    await group.settle();

    await group.leave(member);

    expect(member.logged.errors).toEqual(['the rebalance listener has failed, and the shutdown continues']);
    await group.untilOwned(other, [0, 1]);
  });
});
