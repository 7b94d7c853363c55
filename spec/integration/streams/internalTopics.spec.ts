import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G } from '../../support/group/embeddedGroup';
import { ownedBy } from '../../support/group/Member';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { TestGroup } from '../../support/group/TestGroup';
import { asText, ownersOf, roundRobinOf } from '../../support/ownership';

const ALL = { whitelist: '.*' };

describe('a filter', () => {
  it.concurrent.each([
    [true, ['t/0']],
    [false, ['marked/0', 't/0']],
  ])(
    "recognizes internal topics by the flag in the broker's metadata (exclude.internal.topics=%s)",
    async (isExcluding, owned) => {
      await using cluster = await startCluster({ kafka: '3.9', taps: true });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1, marked: 1 } });
      cluster.taps.of(1).rewrite('Metadata', (response) => ({
        ...response,
        topics: response.topics.map((topic) => ({ ...topic, isInternal: topic.name === 'marked' })),
      }));
      const properties = { 'exclude.internal.topics': isExcluding };
      const member = await group.join({ filter: { whitelist: 't|marked' }, properties });
      expect(member.owned).toEqual(owned);
    },
  );

  it.concurrent(
    'in a ZooKeeper group claims the internal topics that older members assign, but does not read them',
    async () => {
      const topics = { t: 3, u: 3, __share_group_state: 3, __transaction_state: 1 };
      await using cluster = await startCluster({ kafka: '3.9' });
      await using group = await TestGroup.on(cluster, {
        ...GROUP_G,
        membership: 'zookeeper',
        topics,
        properties: { ...GROUP_G.properties, 'bootstrap.servers': cluster.bootstrapServers },
      });
      const properties = {
        'partition.assignment.strategy': 'roundrobin',
        'rebalance.backoff.ms': 50,
      } as const;
      const members = await Promise.all(
        ['a', 'b'].map((name) => group.join({ name, filter: ALL, properties })),
      );
      const threads = members.map(({ consumerId }) => `${consumerId}-0`);
      const owners = roundRobinOf(
        Object.entries(topics).map(([topic, partitions]) => ({ topic, partitions, threads })),
        '0.8',
      );
      await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
      await group.until(
        'the owners of older members',
        async () =>
          asText(await ownersOf(zookeeper, group.name)) === asText(owners) &&
          members.flatMap(ownedBy).length >= 6,
      );
      expect(members.flatMap(ownedBy).sort()).toEqual(['t/0', 't/1', 't/2', 'u/0', 'u/1', 'u/2']);
    },
  );

  it.concurrent(
    'in a ZooKeeper group does not release its partitions because of internal topics that it does not read',
    async () => {
      const topics = { t: 1, __share_group_state: 1 };
      await using cluster = await startCluster({ kafka: '3.9' });
      await using group = await TestGroup.on(cluster, {
        ...GROUP_G,
        membership: 'zookeeper',
        topics,
        properties: { ...GROUP_G.properties, 'bootstrap.servers': cluster.bootstrapServers },
      });
      const member = await group.join({ filter: { blacklist: 'other' } });
      await group.createTopics({ other: 1 });
      await group.until('a second look', () => member.eventsOf('rebalance:finished').length > 1);
      expect(member.owned).toEqual(['t/0']);
      expect(member.eventsOf('partitions:released')).toEqual([]);
    },
  );
});
