import { startCluster } from '../../support/cluster/startCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { LocalMember } from '../../support/members/LocalMember';
import { zkconsumer, zkconsumerWith } from '../../support/zkconsumer';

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

it('does not call a running ZooKeeper group empty if it only knows the brokers', async () => {
  await using cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 } });
  await new GroupOffsets(cluster.brokers, 'g').store('orders', 0, 0);
  await using _member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { orders: 1 },
    properties: { 'offsets.storage': 'kafka', 'dual.commit.enabled': false },
  });
  const json = async (line: string): Promise<unknown> => {
    const { code, stdout } = await zkconsumer(`${line} -b ${cluster.bootstrapServers} -G g --json`);
    expect(code).toBe(0);
    return JSON.parse(stdout);
  };

  const unknown = { kind: null, state: 'Unknown', members: null, lag: 0, isLagComplete: true };
  expect(await json('describe')).toMatchObject({ ...unknown, partitions: [{ marks: [] }] });
  expect(await json('groups')).toMatchObject({ groups: [unknown] });
  expect(await json(`describe --zookeeper ${cluster.zookeeperConnect}`)).toMatchObject({ members: 1 });
});

it.each([
  ['4', {}],
  ['3.9', { 'offsets.storage': 'kafka' }],
  ['3.9', { 'group.membership': 'coordinator' }],
] as const)('calls a group with only offsets empty on Kafka %s with the settings %j', async (kafka, file) => {
  await using cluster = await startCluster({ kafka, topics: { orders: 1 } });
  const group = `-b ${cluster.bootstrapServers} -G g`;
  await zkconsumerWith(file, `reset-offsets ${group} -t orders --to-earliest --execute`);
  const { stdout, stderr } = await zkconsumerWith(file, `describe ${group}`);
  expect(stdout + stderr).toContain('Coordinator group, Empty, 0 members.');
});
