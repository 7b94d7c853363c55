import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { TestGroup } from '../../support/group/TestGroup';
import { SettingsTrial, type Settings } from '../support/SettingsTrial';

const LEFTOVER = { 'group.membership': 'coordinator', 'heartbeat.interval.ms': 100 };
const COORDINATOR = { ...LEFTOVER, 'zookeeper.connect': undefined };
const SILENT = { values: [], log: [] };

describe('a start after existing messages', () => {
  it.each<Settings>([
    { 'auto.offset.reset': 'latest' },
    { ...COORDINATOR, 'auto.offset.reset': 'latest' },
    { 'group.membership': 'none', 'group.id': undefined },
  ])('is silent with %j', async (settings) => {
    await using cluster = await startCluster();
    await using trial = await SettingsTrial.on(cluster);
    await trial.produce('old');
    expect(await trial.read(settings)).toEqual(SILENT);
  });
});

describe('a coordinator member with zookeeper.connect', () => {
  it('warns without ZooKeeper', async () => {
    await using cluster = await startCluster();
    await using trial = await SettingsTrial.on(cluster);
    const sessions = cluster.sessions().length;
    const { log } = await trial.start(LEFTOVER);
    expect(log).toEqual([expect.stringContaining('ignores zookeeper.connect')]);
    expect(cluster.sessions()).toHaveLength(sessions);
  });

  it('names its new topic, and tells a group that has moved not to copy again', async () => {
    await using cluster = await startCluster();
    await using moved = await SettingsTrial.on(cluster);
    await using added = await SettingsTrial.on(cluster);
    await moved.leaveBacklog(COORDINATOR);
    const { log } = await added.start({ ...LEFTOVER, 'group.id': moved.name });
    expect(log).toEqual([expect.stringContaining(`no offsets in Kafka for "${added.name}"`)]);
    expect(log[0]).toMatch(/never moved to Kafka.*copy the offsets.*"A stopped group"/);
  });

  it('is silent if only its own partitions have no offsets', async () => {
    await using cluster = await startCluster();
    await using trial = await SettingsTrial.on(cluster, 2);
    await trial.command(
      `reset-offsets --topic ${trial.name}:0 --to-earliest --offsets-storage kafka --execute`,
    );
    const settings = { ...LEFTOVER, 'auto.offset.reset': 'earliest', 'auto.commit.enable': false };
    await trial.start({ ...settings, 'client.id': 'a' });
    const { connector, log } = await trial.start({ ...settings, 'client.id': 'b' });
    expect(connector.ownedPartitions()).toMatchObject([{ partition: 1 }]);
    expect(log).toEqual([]);
  });
});

describe('the search for a chroot', () => {
  it.each(['zookeeper', 'migrating', 'none'])(
    'finds a nested one, and warns once: %s',
    async (membership) => {
      await using cluster = await startCluster({ chroot: '/prod/kafka' });
      await using trial = await SettingsTrial.on(cluster);
      const root = cluster.zookeeperConnect.replace('/prod/kafka', '');
      const ofBrokers = cluster.sessions().map(({ id }) => id);
      const run = await trial.start({ 'group.membership': membership, 'zookeeper.connect': root });
      const warning = await trial.untilLogged(run, /chroot "\/prod\/kafka"/);
      const rejoined = new Promise((resolve) => run.connector.on('rebalance:finished', resolve));
      for (const { id } of cluster.sessions()) if (!ofBrokers.includes(id)) cluster.expireSession(id);
      await rejoined;
      expect((await trial.finish(run)).log.filter((line) => line.includes('chroot'))).toEqual([warning]);
    },
  );

  it("is silent about hosted brokers with the team's own ZooKeeper, which another cluster shares", async () => {
    await using hosted = await startCluster();
    await using own = await startCluster({ chroot: '/kafka', seed: 2 });
    await using trial = await SettingsTrial.on(hosted);
    expect(await trial.read({ 'zookeeper.connect': own.zookeeperConnect.replace('/kafka', '') })).toEqual(
      SILENT,
    );
  });

  it('does not fail the start if it may not read a znode', async () => {
    await using cluster = await startCluster({ chroot: '/kafka' });
    await using trial = await SettingsTrial.on(cluster);
    cluster.failNextOperation({ code: 'NO_AUTH', path: '/kafka/cluster/id' });
    expect(await trial.read({ 'zookeeper.connect': cluster.zookeeperConnect.replace('/kafka', '') })).toEqual(
      SILENT,
    );
  });

  it('leaves the general advice if it finds no brokers', async () => {
    await using cluster = await startCluster();
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    await zookeeper.mkdirp('/own/unused/brokers/ids');
    await using trial = await SettingsTrial.on(cluster);
    const run = await trial.start({
      'zookeeper.connect': `${cluster.zookeeperConnect}/own`,
      'bootstrap.servers': undefined,
    });
    expect(await trial.untilLogged(run, /no broker is registered/)).toContain('all brokers are down');
  });
});

it('describe and groups say that a group of both kinds reads messages twice', async () => {
  await using cluster = await startCluster();
  await using trial = await SettingsTrial.on(cluster);
  const { connector } = await trial.start({});
  await trial.produce('between');
  // The two stores get different offsets.
  await trial.start({ ...COORDINATOR, 'auto.offset.reset': 'latest' });
  const described = await trial.command('describe');
  expect(described.stderr).toContain(connector.consumerId);
  for (const { stdout, stderr } of [described, await trial.command('groups')]) {
    expect(stdout).toContain('stores-differ');
    expect(stderr).toContain('messages are read twice: stop one kind');
    expect(stderr).not.toContain('--offsets-storage');
  }
});

it('an import warns that Kafka will delete the offsets, unless the group returns to ZooKeeper', async () => {
  await using cluster = await startCluster();
  await using trial = await SettingsTrial.on(cluster);
  await trial.leaveBacklog(COORDINATOR);
  const { stdout } = await trial.command('export-offsets --offsets-storage kafka');
  const importTo = async (store: string): Promise<string> =>
    (
      await trial.command(
        `import-offsets --offsets-storage ${store} --from-file - --execute`,
        undefined,
        stdout,
      )
    ).stderr;
  expect(await importTo('kafka')).toMatch(/if the group stays stopped.*Kafka will delete/);
  expect(await importTo('zookeeper')).not.toContain('Kafka will delete');
  expect(await trial.read({})).toEqual({ values: ['backlog'], log: [] });
});

it.each(['for await', 'forEach'])('a %s loop that awaits shutdown() is told not to', async (loop) => {
  await using cluster = await startCluster();
  await using group = await TestGroup.on(cluster, { properties: { 'rebalance.drain.timeout.ms': 50 } });
  const member = await group.join({ consume: false });
  cluster.produce(group.topic, ['last']);
  if (loop === 'forEach') await member.stream().forEach(() => member.connector.shutdown());
  else for await (const _ of member.stream()) await member.connector.shutdown();
  await member.connector.closed;
  expect(member.logged.warnings).toEqual([
    expect.stringMatching(/awaits shutdown\(\).*without await\. Otherwise, raise/),
  ]);
});
