// A static member that has lost its session gets a new id, which the coordinator stores only with the next assignment.
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { countMembers, memberIdOf, removeMember } from '../support/classicProtocol';
import { COOPERATIVE, strategies, tappedKafka } from '../support/coordinatorOptions';
import { tapOf } from '../support/groupTap';

const STATIC = { 'group.instance.id': 'same' };

describe.each([
  ['an eager', strategies('range')],
  ['a cooperative', COOPERATIVE],
])('%s static member that has a new id but no assignment yet', (_, strategy) => {
  // The leader misses a generation, so its last commit would be refused until it times out.
  const properties = {
    ...strategy,
    'auto.commit.enable': false,
    'heartbeat.interval.ms': 100,
    'session.timeout.ms': 60_000,
  };
  const options = { membership: 'coordinator', uniqueClientIds: true, partitions: 2, properties } as const;

  /** Removes the static member, and keeps the rebalance in which it rejoins from ending. */
  async function rejoining(group: TestGroup) {
    const leader = await group.join();
    const member = await group.join({ properties: STATIC });
    await group.settle(leader, member);
    const formerId = memberIdOf(group, member);
    // The leader's join arrives last, and on another connection. So the leader never learns that it must assign.
    const join = tapOf(group).delay('JoinGroup', leader.consumerId);
    await removeMember(group, formerId);
    await group.until('the new id', async () => (await countMembers(group)) === 2);
    await join.deliver();
    await group.until('a SyncGroup with the new id', () => memberIdOf(group, member) !== formerId);
    return { leader, member };
  }

  it('goes on if the coordinator moves', async () => {
    const kafka = tappedKafka('3.9.1');
    const brokerProperties = { ...kafka.brokerProperties, 'offsets.topic.num.partitions': '1' };
    await using cluster = await startCluster({ ...kafka, brokers: 2, brokerProperties });
    await cluster.createTopic('__consumer_offsets', { assignment: [[1, 2]] });
    await using group = await TestGroup.on(cluster, options);
    const { leader, member } = await rejoining(group);
    await cluster.stopBroker(1);
    await cluster.startBroker(1);
    await group.until('the end of the rebalance', () => member.owned.length + member.errors.length > 0);
    expect(member.errors).toEqual([]);
    await group.settle(leader, member);
  });

  it('still yields to another process', async () => {
    await using cluster = await startCluster(tappedKafka('3.9.1'));
    await using group = await TestGroup.on(cluster, options);
    const { member } = await rejoining(group);
    const other = group.prepare({ properties: STATIC });
    void other.start().catch(() => undefined);
    await group.until('the end of a member', () =>
      [member, other].some((one) => one.connector.state === 'closed'),
    );
    expect(member.eventsOf('connector:closed')).toMatchObject([
      { error: { message: withKeywords('group.instance.id') } },
    ]);
    expect(other.eventsOf('connector:closed')).toEqual([]);
  });
});
