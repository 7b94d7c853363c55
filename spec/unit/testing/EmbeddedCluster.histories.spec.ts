import { EmbeddedCluster } from '../../../lib/testing';

const STATE = '/brokers/topics/t/partitions/0/state';

function nodeOf(cluster: EmbeddedCluster, path: string): Readonly<Record<string, unknown>> {
  return JSON.parse(cluster.znodes(path).get(path) ?? '{}') as Record<string, unknown>;
}

describe('an unclean election', () => {
  it.each([1, 2])('cuts the log, and lets broker %d lead in the next epoch', async (leader) => {
    await using cluster = await EmbeddedCluster.start({ brokers: 2, topics: { t: { replicas: 2 } } });
    cluster.produce('t', ['a', 'b']);
    cluster.produce('t', ['lost']);
    cluster.electUncleanLeader('t', 0, leader, 2);
    expect(nodeOf(cluster, STATE)).toMatchObject({ leader, leader_epoch: 1, isr: [leader, 3 - leader] });
    expect(cluster.produce('t', ['c'])).toEqual([{ partition: 0, offset: 2 }]);
  });

  it.each([
    [1, 1, 'Partition t/0 cannot end at offset 1: that is inside a batch'],
    [1, 3, 'Partition t/0 cannot end at offset 3: its log starts at 0 and ends at 2'],
    [2, 0, 'Broker 2 cannot lead partition 0 of topic t. Running replicas: 1'],
  ])('changes nothing if broker %d cannot lead with %d messages', async (leader, endOffset, message) => {
    await using cluster = await EmbeddedCluster.start({ brokers: 2, topics: { t: 1 } });
    cluster.produce('t', ['a', 'b']);
    expect(() => cluster.electUncleanLeader('t', 0, leader, endOffset)).toThrow(message);
    expect(cluster.describeTopic('t')).toMatchObject([{ leader: 1, endOffset: 2 }]);
  });
});

describe('ids', () => {
  it('differ between clusters with the same seed', async () => {
    await using one = await EmbeddedCluster.start({ topics: { t: 1 } });
    await using other = await EmbeddedCluster.start({ topics: { t: 1 } });
    expect(nodeOf(one, '/cluster/id')['id']).toMatch(/^[\w-]{22}$/);
    expect(nodeOf(one, '/cluster/id')).not.toEqual(nodeOf(other, '/cluster/id'));
    expect(nodeOf(one, '/brokers/topics/t')).not.toEqual(nodeOf(other, '/brokers/topics/t'));
  });

  it('change when a topic is created again, which also starts with epoch 0', async () => {
    await using cluster = await EmbeddedCluster.start({ brokers: 2, topics: { t: { replicas: 2 } } });
    const before = nodeOf(cluster, '/brokers/topics/t')['topic_id'];
    cluster.moveLeader('t', 0, 2);
    cluster.deleteTopic('t');
    cluster.createTopic('t');
    expect(nodeOf(cluster, '/brokers/topics/t')['topic_id']).not.toBe(before);
    expect(nodeOf(cluster, STATE)).toMatchObject({ leader_epoch: 0 });
  });
});
