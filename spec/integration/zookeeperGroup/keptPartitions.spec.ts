import type { TestCluster } from '../../support/cluster/TestCluster';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { joinTraced, type TracedMember } from '../../support/group/tracedMember';
import { LocalMember, sessionOf } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { produce } from '../support/rebalances';

const MANUAL = { 'auto.commit.enable': false, 'rebalance.backoff.ms': 100 } as const;

useCluster({ kafka: '1.1.1' });
useClocksWithoutStalls();

async function started(group: TestGroup<TestCluster>, name: string): Promise<TracedMember> {
  return joinTraced(group, name, { properties: MANUAL });
}

describe('without automatic commits, a partition that is released and claimed again', () => {
  it('continues at the committed offset if another member read it without committing during failed attempts', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await produce(group, 30);
    const first = await started(group, 'b');
    await first.untilReceived(30);
    await first.connector.commitOffsets([{ topic: group.topic, partition: 0, nextOffset: 10 }]);
    const foreign = await cluster.zookeeper();
    await foreign.create(group.owner(1), 'in the way', { ephemeral: true });
    await cluster.addPartitions(group.topic, 2);
    await group.until('a failed attempt', () => first.eventsOf('rebalance:failed').length > 0);
    const second = await started(group, 'a'); // gets partition 0 while the first member waits for partition 1
    await second.untilReceived(20);
    await second.stop();
    // An attempt that still counts on the second member would succeed without partition 0, and forget its position.
    const failures = first.eventsOf('rebalance:failed').length;
    await group.until('a whole new attempt', () => first.eventsOf('rebalance:failed').length >= failures + 2);
    await foreign.close();
    await first.untilReceived(50);
    expect(offsetsIn(second.messages, 0)).toEqual(range(10, 30));
    expect(offsetsIn(first.messages, 0)).toEqual([...range(0, 30), ...range(10, 30)]);
  });

  it('continues at the committed offset if another member read it without committing after the session was lost', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await produce(group, 30);
    const [server = { host: '', port: 0 }] = cluster.zookeeperServers;
    await using proxy = await FaultProxy.to(server);
    await using first = await LocalMember.start({
      zookeeperConnect: `${proxy.address}/kafka`,
      group: group.name,
      topics: { [group.topic]: 1 },
      properties: { ...MANUAL, 'zookeeper.session.timeout.ms': 2000 },
    });
    await group.until('the first messages', () => first.messages.length === 30);
    await first.connector.commitOffsets([{ topic: group.topic, partition: 0, nextOffset: 10 }]);
    proxy.blackHole();
    const second = await started(group, 'a');
    await second.untilReceived(20);
    await second.stop();
    proxy.heal();
    await group.until('messages after the reconnection', () => first.messages.length === 50);
    expect(offsetsIn(second.messages, 0)).toEqual(range(10, 30));
    expect(offsetsIn(first.messages, 0)).toEqual([...range(0, 30), ...range(10, 30)]);
  });

  it('repeats no messages if it stays with its member while several others join and leave', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 8 });
    await produce(group, 10);
    const first = await started(group, 'a');
    await first.untilReceived(80);
    const others = await Promise.all(['b', 'c', 'd'].map((name) => started(group, name)));
    await group.untilOwned(first, [0, 1]);
    await Promise.all(others.map((member) => member.stop()));
    await group.untilOwned(first, group.partitions);
    await produce(group, 5);
    const inFirst = (partition: number): number[] => offsetsIn(first.messages, partition);
    await group.until('the next messages', () =>
      [0, 1].every((partition) => inFirst(partition).includes(14)),
    );
    for (const partition of [0, 1]) expect(inFirst(partition)).toEqual(range(0, 15));
  });

  it('repeats no messages after a rebalance that was retried because another member held a new partition', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await produce(group, 10);
    const member = await started(group, 'a');
    await member.untilReceived(20);
    const other = await cluster.zookeeper();
    await other.create(group.owner(2), 'another member', { ephemeral: true });
    await cluster.addPartitions(group.topic, 3);
    await group.until('failed attempts', () => member.eventsOf('rebalance:failed').length >= 3);
    expect(member.owned).toEqual([]);
    await other.close();
    await group.untilOwned(member, [0, 1, 2]);
    await produce(group, 5);
    await member.untilReceived(30);
    for (const partition of [0, 1]) expect(offsetsIn(member.messages, partition)).toEqual(range(0, 15));
  });

  it('repeats no messages after the session of the only member expires', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await produce(group, 10);
    const member = await started(group, 'a');
    await member.untilReceived(20);
    await cluster.expireSession(sessionOf(member));
    await group.until('the loss of the partitions', () => member.eventsOf('partitions:lost').length === 1);
    await group.untilOwned(member, [0, 1]);
    await produce(group, 5);
    await member.untilReceived(30);
    for (const partition of [0, 1]) expect(offsetsIn(member.messages, partition)).toEqual(range(0, 15));
  });
});
