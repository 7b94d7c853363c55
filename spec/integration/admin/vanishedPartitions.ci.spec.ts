import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../support/members/LocalMember';
import { RunningMonitor } from '../../support/RunningMonitor';
import { waitFor } from '../../support/waitFor';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

it("the monitor has a complete lag after a running group's topic was recreated with fewer partitions", async () => {
  await using cluster = await startCluster({ kafka: '3.9', topics: { t: 2 } });
  const { zookeeperConnect } = cluster;
  await using member = await LocalMember.start({ zookeeperConnect, group: 'g', topics: { t: 1 } });
  const untilCommitted = (partition: number, offset: number): Promise<boolean> =>
    waitFor(
      async () => {
        await member.connector.commitOffsets();
        return cluster.znodes().get(`/consumers/g/offsets/t/${partition}`) === String(offset);
      },
      { description: `offset ${offset} in partition ${partition}` },
    );
  cluster.produce('t', [{ partition: 1, value: 'old' }]);
  await untilCommitted(1, 1);

  cluster.deleteTopic('t');
  cluster.createTopic('t');
  cluster.produce('t', ['new']);
  await untilCommitted(0, 1);
  await untilCommitted(1, 0);

  await using monitor = await RunningMonitor.start(`--zookeeper ${zookeeperConnect}`);
  using events = await monitor.events();
  const { groups } = await events.until('groups', ({ groups: [row] }) => row?.state === 'Stable');
  expect(groups).toMatchObject([{ lag: 0, isLagComplete: true, deleted: [] }]);
});

it.each([
  ['an offset that would skip messages if its partition were added', 't', '10'],
  ['the offset 0 of a deleted topic', 'deleted', '0'],
])('describe still shows %s', async (_, topic, offset) => {
  await using cluster = await startCluster({ kafka: '3.9', topics: { t: 1 } });
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  await zookeeper.mkdirp(`/consumers/g/offsets/${topic}/1`);
  await zookeeper.set(`/consumers/g/offsets/${topic}/1`, offset);
  const admin = new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect }, LONG_TIMEOUT);
  const { partitions } = await admin.describeGroup('g');
  expect(partitions.at(-1)).toMatchObject({ topic, partition: 1, marks: ['stale-offset'] });
});
