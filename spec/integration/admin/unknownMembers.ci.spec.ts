import { startCluster } from '../../support/cluster/startCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { zkconsumer } from '../../support/zkconsumer';

it('describes a group with offsets in Kafka without guessing its members while ZooKeeper is down', async () => {
  await using cluster = await startCluster({ topics: { orders: 1 } });
  await new GroupOffsets(cluster.brokers, 'g').store('orders', 0, 0);
  await cluster.stopZookeeper();

  const { stdout, stderr } = await zkconsumer(
    `describe --zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers} --group g --timeout 6000`,
  );

  expect(stdout + stderr).toContain('Group of unknown kind, Unknown, members unknown.');
  expect(stdout).not.toContain('unowned');
});
