import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup } from '../../support/group/MigratingGroup';

describe('a topic that is recreated on KRaft brokers while a migrating group is at the coordinator', () => {
  it('is not read again after the move back, even if a member notices the recreation only then', async () => {
    await using cluster = await startCluster({ kafka: '4', topics: { other: 1 } });
    await using group = await MigratingGroup.on(cluster, {
      partitions: 1,
      load: false,
      strategy: { textOrder: '1.0' },
    });
    const { topic } = group;
    const reader = await group.join();
    // With roundrobin in ZooKeeper, this member looks up all topics of the group. At the coordinator, it need not.
    const other = await group.join({ topics: { other: 1 } });
    await group.switch();
    cluster.produce(topic, ['old']);
    await reader.untilReceived(1);

    cluster.deleteTopic(topic);
    cluster.createTopic(topic, { partitions: 1 });
    cluster.produce(topic, ['first', 'second']);
    await reader.untilReceived(3);
    const node = group.paths.offsetsOf(topic);
    await group.until(
      'the new topic id in ZooKeeper',
      () => cluster.znodes(node).get(node)?.includes('topic_id') === true,
    );
    await group.back();
    await group.until(
      'both members to own a partition',
      () => reader.owned.length + other.owned.length === 2,
    );
    await group.leave(reader);
    const successor = await group.join();
    cluster.produce(topic, ['third']);
    await successor.untilReceived(1);

    expect([...reader.messages, ...successor.messages].map(({ value }) => String(value))).toEqual([
      'old',
      'first',
      'second',
      'third',
    ]);
  });
});
