import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

it('a ZooKeeper group on brokers without ZooKeeper looks for new partitions every metadata.max.age.ms', async () => {
  await using cluster = await startCluster({ kafka: '4', topics: { t: 1 } });
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: { 'bootstrap.servers': cluster.bootstrapServers, 'metadata.max.age.ms': 1_000 },
  });
  cluster.addPartitions('t', 2);
  // The default would take 30 s.
  await waitFor(() => member.owned.length === 2, { description: 'the new partition', timeoutMs: 20_000 });
  expect(member.owned).toEqual(['t/0', 't/1']);
});
