import { Readable } from 'node:stream';

import { GroupAdmin } from '../../../lib/admin';
import { errorCode } from '../../../lib/common/errorText';
import { startCluster } from '../../support/cluster/startCluster';
import { AdminGroup } from '../../support/group/AdminGroup';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { keywords, withKeywords } from '../../support/keywords';
import { LONG_TIMEOUT, zkconsumer, zkconsumerWith } from '../../support/zkconsumer';

const REWIND = { topics: ['t'], to: 'earliest', execute: true } as const;

it.each([
  ['reset-offsets -t TOPIC --to-earliest --execute', 'zookeeper'],
  ['reset-offsets -t TOPIC --to-earliest --execute', 'kafka'],
  ['import-offsets --from-file - --execute', 'zookeeper'],
  ['delete-offsets -t TOPIC --execute', 'kafka'],
  ['delete-group --execute', 'kafka'],
  ['consume -t TOPIC -e --execute', 'zookeeper'],
  ['consume -t TOPIC -c 1 --execute', 'kafka'],
] as const)(
  '%s is refused with -b alone for a ZooKeeper group with offsets in %s',
  async (command, store) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster);
    await group.commit([4, 4, 4], store);
    const inKafka = await group.offsets('kafka');
    const { code, stderr } = await zkconsumer(
      `${command.replace('TOPIC', group.topic)} -b ${cluster.bootstrapServers} -G ${group.name}`,
      { stdin: Readable.from([Buffer.from(`${group.topic},0,0`)]) },
    );
    expect(stderr).toMatch(keywords('may be a ZooKeeper group … --zookeeper … --offsets-storage'));
    expect(stderr).not.toContain('Warning');
    expect([code, await group.offsets('kafka')]).toEqual([2, inKafka]);
  },
);

describe('for a ZooKeeper group with leftover offsets in Kafka', () => {
  it.each(['delete-group --execute', 'delete-offsets -t TOPIC --execute'])(
    '%s says how to keep the offsets in ZooKeeper',
    async (command) => {
      await using cluster = await startCluster({ kafka: '3.9' });
      await using group = await AdminGroup.on(cluster);
      await group.commit([2, 2, 2], 'kafka');
      await group.commit([9, 9, 9], 'zookeeper');
      const line = `${command.replace('TOPIC', group.topic)} -b ${cluster.bootstrapServers} -G ${group.name}`;
      expect(await zkconsumer(line)).toMatchObject({
        code: 2,
        stderr: withKeywords(
          '--zookeeper … also deletes its offsets in ZooKeeper unless … (--offsets-storage) to kafka',
        ),
      });
      await zkconsumer(`${line} --zookeeper ${cluster.zookeeperConnect} --offsets-storage kafka`);
      expect(await group.offsets('kafka')).toEqual([-1, -1, -1]);
      expect(await group.offsets('zookeeper')).toEqual([9, 9, 9]);
    },
  );

  it('delete-group does not guess the store for a restore', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster);
    await group.commit([2, 2, 2], 'kafka');
    await group.commit([9, 9, 9], 'zookeeper');
    expect(await group.run('delete-group --execute')).toMatchObject({
      code: 0,
      stderr: withKeywords('import-offsets … --offsets-storage with the store that its members commit to'),
    });
  });
});

it.each([
  ['3.9', 'brokers', {}, 'CONFIG_INVALID'],
  ['3.9', 'brokers', { 'offsets.storage': 'kafka' }, 'kafka'],
  ['3.9', 'brokers', { 'group.membership': 'coordinator' }, 'kafka'],
  ['3.9', 'brokers', { 'group.membership': 'none' }, 'kafka'],
  ['3.9', 'ZooKeeper', {}, 'CONFIG_INVALID'],
  ['3.9', 'ZooKeeper', { 'offsets.storage': 'zookeeper' }, 'zookeeper'],
  ['3.9', 'ZooKeeper', { 'group.membership': 'coordinator' }, 'kafka'],
  ['0.8', 'ZooKeeper', {}, 'zookeeper'],
  ['4', 'brokers', {}, 'kafka'],
] as const)(
  'on Kafka %s, with the address of %s and %j, the first offsets of a group give %s',
  async (kafka, address, settings, outcome) => {
    await using cluster = await startCluster({ kafka, topics: { t: 1 } });
    const where =
      address === 'brokers'
        ? { 'bootstrap.servers': cluster.bootstrapServers }
        : { 'zookeeper.connect': cluster.zookeeperConnect };
    const admin = new GroupAdmin({ ...where, ...settings }, LONG_TIMEOUT);
    const reset = (): Promise<unknown> =>
      admin.resetOffsets('g', REWIND).then(({ stores }) => stores.join(), errorCode);
    // The second reset finds the offsets of the first, but still no members.
    expect([await reset(), await reset()]).toEqual([outcome, outcome]);
  },
);

describe('consume --execute with --zookeeper', () => {
  const IN_KAFKA = withKeywords('has its offsets in Kafka … --bootstrap-server … --offsets-storage');

  it.each([
    ['only in Kafka', [], {}],
    ['further ahead in Kafka', [2, 2, 2], {}],
    ['only in Kafka', [], { 'group.membership': 'zookeeper' }],
    ['only in Kafka', [], { 'group.membership': 'none' }],
  ])('is refused for offsets that are %s (ZooKeeper: %j, file: %j)', async (_, inZookeeper, file) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster);
    await group.commit(inZookeeper, 'zookeeper');
    await group.commit([9, 9, 9], 'kafka');
    const line = `consume ${group.address} -G ${group.name} -t ${group.topic} -e --execute`;
    const before = structuredClone(cluster.znodes());
    expect(await zkconsumerWith(file, line)).toEqual({
      code: 2,
      stdout: '',
      stderr: IN_KAFKA,
    });
    expect(structuredClone(cluster.znodes())).toEqual(before);
    expect(await zkconsumerWith(file, `${line} --offsets-storage kafka`)).toMatchObject({
      code: 0,
      stdout: '9\n9\n9\n',
    });
  });

  it('is refused for a coordinator group, even if ZooKeeper has a copy of its offsets', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster, { membership: 'coordinator' });
    const consume = `consume -t ${group.topic} -e --execute`;
    await group.run(`${consume} --offsets-storage kafka`);
    await group.commit([10, 10, 10], 'zookeeper');
    const { code, stderr } = await zkconsumer(
      `${consume} --zookeeper ${cluster.zookeeperConnect} -G ${group.name}`,
    );
    expect([code, stderr]).toEqual([2, IN_KAFKA]);
    expect(await group.run(consume)).toEqual({ code: 0, stdout: '', stderr: '' });
  });

  it('joins a group that commits to both stores', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster);
    for (const store of ['zookeeper', 'kafka'] as const) await group.commit([9, 10, 10], store);
    expect(await group.run(`consume -t ${group.topic} -e --execute`)).toMatchObject({
      code: 0,
      stdout: '9\n',
    });
  });

  it('joins a group that has switched to the coordinator only as a migrating member', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    group.produce(1);
    const line = `consume --zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers} -G g -t t -c 2 -f %o, --execute`;
    expect(await zkconsumer(line)).toMatchObject({ code: 2, stderr: IN_KAFKA });
    expect(await zkconsumerWith({ 'group.membership': 'migrating' }, line)).toMatchObject({
      code: 0,
      stdout: '5,5,',
    });
  });

  it.each([
    ['GROUP_AUTHORIZATION_FAILED', 0, 'a\n'],
    ['COORDINATOR_NOT_AVAILABLE', 1, ''],
  ] as const)('exits, if the brokers answer %s for the group, with %i', async (errorCode, code, stdout) => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { t: 1, __consumer_offsets: 1 } });
    cluster.produce('t', ['a']);
    cluster.failNextRequest({ api: 'FindCoordinator', errorCode, times: 100 });
    const line = `consume --zookeeper ${cluster.zookeeperConnect} -G g -t t -e --execute`;
    expect(await zkconsumer(line)).toMatchObject({ code, stdout });
  });

  it('names the option with which it needs no coordinator', async () => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { t: 1, __consumer_offsets: 1 } });
    cluster.produce('t', ['a']);
    cluster.failNextRequest({ api: 'FindCoordinator', errorCode: 'COORDINATOR_NOT_AVAILABLE', times: 1_000 });
    const line = `consume --zookeeper ${cluster.zookeeperConnect} -G g -t t -e --execute`;
    expect(await zkconsumer(line)).toMatchObject({
      code: 1,
      stderr: withKeywords('COORDINATOR_NOT_AVAILABLE … (--offsets-storage) to zookeeper'),
    });
    expect(await zkconsumer(`${line} --offsets-storage zookeeper`)).toMatchObject({ code: 0, stdout: 'a\n' });
  });
});

describe('with -b alone on KRaft brokers', () => {
  it('consume and delete-group need no option, and a reset warns that it may miss a ZooKeeper group', async () => {
    await using cluster = await startCluster({ kafka: '4', topics: { t: 1 } });
    cluster.produce('t', ['a']);
    const run = (line: string): ReturnType<typeof zkconsumer> =>
      zkconsumer(`${line} -b ${cluster.bootstrapServers}`);
    expect(await run('consume -G new -t t -e --execute')).toEqual({ code: 0, stdout: 'a\n', stderr: '' });
    expect(await run('reset-offsets -G g -t t --to-earliest --execute')).toMatchObject({
      code: 0,
      stderr: withKeywords('Warning … ZooKeeper was not checked … --zookeeper'),
    });
    expect(await run('delete-group -G g --execute')).toMatchObject({
      code: 0,
      stderr: withKeywords('Warning … only stores its offsets in Kafka … --zookeeper … also deletes'),
    });
  });

  it('consume joins even if the group could not be described', async () => {
    await using cluster = await startCluster({ kafka: '4', topics: { t: 1, __consumer_offsets: 1 } });
    cluster.produce('t', ['a']);
    cluster.failNextRequest({ api: 'DescribeGroups', errorCode: 'COORDINATOR_LOAD_IN_PROGRESS', times: 100 });
    const line = `consume -b ${cluster.bootstrapServers} -G g -t t -e --execute`;
    expect(await zkconsumer(line)).toMatchObject({ code: 0, stdout: 'a\n' });
  });
});
