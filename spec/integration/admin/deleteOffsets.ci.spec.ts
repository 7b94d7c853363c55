import type { ConnectorConfig } from '../../../lib';
import { GroupAdmin, type Progress } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { columnsOf, containing, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';

const DELETE = 'delete-offsets -t old --execute';
const IN_BOTH = ['zookeeper 0', 'zookeeper 1', 'kafka 0', 'kafka 1'];

/** A group that has once read the topic `old`, with dual commit. */
async function formerReader(
  cluster: EmbeddedCluster,
  properties: Partial<ConnectorConfig> = {},
): Promise<CommandedGroup> {
  cluster.createTopic('old', { partitions: 2 });
  const group = await CommandedGroup.on(cluster, { properties });
  for (const store of ['zookeeper', 'kafka'])
    await group.run(`reset-offsets -t old,t --to-earliest --execute --offsets-storage ${store}`);
  return group;
}

function stored({ cluster, nodes, paths }: CommandedGroup, topic = 'old'): string[] {
  return [
    ...[0, 1].filter((n) => nodes.includes(paths.offset(topic, n))).map((n) => `zookeeper ${n}`),
    ...[0, 1].filter((n) => cluster.committedOffsets('g').get(topic)?.has(n)).map((n) => `kafka ${n}`),
  ];
}

it('deletes only what is named, and only with --execute', async () => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster);
  const plan = await group.run('delete-offsets -t old:1');
  expect(columnsOf(plan, 'TOPIC', 'PARTITION', 'CURRENT-OFFSET', 'STORE')).toEqual([
    'old 1 0 zookeeper',
    'old 1 0 kafka',
  ]);
  expect(await group.admin.deleteOffsets('g', ['old'])).toMatchObject({ executed: false });
  expect(await group.run(`${DELETE} -t typo`)).toMatchObject({
    code: 2,
    stderr: containing('no offsets for "typo"'),
  });
  await expect(group.admin.deleteOffsets('g', 'old' as never)).rejects.toThrow('topics: got "old"');
  expect(stored(group)).toEqual(IN_BOTH);

  expect(await group.run('delete-offsets -t old:1 --execute')).toMatchObject({
    code: 0,
    stderr: containing('Deleted 2 offsets from ZooKeeper and Kafka.'),
  });
  expect(stored(group)).toEqual(['zookeeper 0', 'kafka 0']);
  expect(stored(group, 't')).toEqual(IN_BOTH);
});

it('ends the errors about a deleted topic', async () => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster);
  group.cluster.deleteTopic('old');
  expect(await group.run(DELETE)).toMatchObject({ code: 0 });
  expect(group.nodes.filter((path) => path.includes('old'))).toEqual([]);
  expect((await group.admin.listGroups()).errors).toEqual([]);
});

it.each([
  { 'group.membership': 'zookeeper', 'offsets.storage': 'kafka', 'dual.commit.enabled': true },
  { 'group.membership': 'coordinator' },
] as const)('waits until a running member has dropped the topic: %j', async (properties) => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster, properties);
  group.cluster.produce('old', ['x']);
  const member = await group.join({ topics: { t: 1, old: 1 } });
  await member.untilReceived(7);
  expect(columnsOf(await group.run('members'), 'PARTITIONS', 'ASSIGNMENT')).toEqual(['4 old:0,1;t:0,1']);
  expect(await group.run(DELETE)).toMatchObject({ code: 1, stderr: containing('subscribe to "old"') });
  expect(stored(group)).toEqual(IN_BOTH);

  await member.connector.removeMessageStreams(['old']);
  expect(await group.run(DELETE)).toMatchObject({ code: 0 });
  await group.leave(member);
  expect(stored(group)).toEqual([]);
});

describe('with offsets only in Kafka, on KRaft', () => {
  const settings = {
    'group.membership': 'zookeeper',
    'offsets.storage': 'kafka',
    'dual.commit.enabled': false,
  } as const;

  it.each(['delete-offsets -t t --execute', 'delete-group --offsets-storage kafka --execute'])(
    'lets "largest" start at the end after %s',
    async (line) => {
      await using cluster = await startCluster({ kafka: '4' });
      await using group = await CommandedGroup.on(cluster, { properties: settings });
      await group.leave(await group.joinAndCommit());
      await group.run('delete-offsets -t t:1 --execute');
      expect(group.nodes).toContain(group.paths.ownersOf('t'));

      expect(await group.run(line)).toMatchObject({ code: 0 });
      expect(group.nodes).not.toContain(group.paths.ownersOf('t'));
      const member = await group.join({ properties: { 'auto.offset.reset': 'largest' } });
      expect(member.connector.ownedPartitions()).toMatchObject([{ nextOffset: 3 }, { nextOffset: 3 }]);
    },
  );
});

it("keeps ZooKeeper's offsets if Kafka refuses", async () => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster);
  group.cluster.failNextRequest({ api: 'OffsetDelete', errorCode: 'GROUP_AUTHORIZATION_FAILED' });
  expect(await group.run(DELETE)).toMatchObject({ code: 1, stderr: containing('needs Delete permission') });
  expect(stored(group)).toEqual(IN_BOTH);
});

it('fails if Kafka refuses single partitions', async () => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster);
  const onProgress = ({ step }: Progress): void => {
    if (step === 'deleting offsets') group.cluster.deleteTopic('old');
  };
  const admin = new GroupAdmin(
    { 'bootstrap.servers': group.bootstrapServers, 'offsets.storage': 'kafka' },
    { ...LONG_TIMEOUT, onProgress },
  );
  await expect(admin.deleteOffsets('g', ['old'], { execute: true })).rejects.toThrow(
    'for old/0: it no longer exists',
  );
});

it('warns that it cannot see ZooKeeper without its address', async () => {
  await using cluster = await startCluster();
  await using group = await formerReader(cluster);
  expect(
    (await zkconsumer(`delete-offsets -t old -G g -b ${group.bootstrapServers} --offsets-storage kafka`))
      .stderr,
  ).toContain('the offsets in ZooKeeper are not changed');
});

it('says what old brokers cannot do, before it changes anything', async () => {
  await using cluster = await startCluster({ kafka: '1.1' });
  await using group = await formerReader(cluster);
  for (const line of ['delete-offsets -t old', DELETE, 'remove-member --instance-id a'])
    expect(await group.run(line)).toMatchObject({ code: 1, stderr: containing('before Kafka 2.4') });
  expect(stored(group)).toEqual(IN_BOTH);
  expect(await group.run(`${DELETE} --offsets-storage zookeeper`)).toMatchObject({
    code: 0,
    stderr: containing('in the other store are not deleted'),
  });
  expect(stored(group)).toEqual(['kafka 0', 'kafka 1']);
});
