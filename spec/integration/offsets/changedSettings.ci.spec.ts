import { startCluster } from '../../support/cluster/startCluster';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { SettingsTrial, type Settings } from '../support/SettingsTrial';

/* The table "Changed settings" in docs/troubleshooting.md. */

useCluster({ kafka: '3.9.1', brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

const ASSIGNOR = 'partition.assignment.strategy';
const ZOOKEEPER = {};
const DUAL = { 'offsets.storage': 'kafka' };
const KAFKA = { ...DUAL, 'dual.commit.enabled': false };
const LEFTOVER = { 'group.membership': 'coordinator', 'heartbeat.interval.ms': 100 };
const COORDINATOR = { ...LEFTOVER, 'zookeeper.connect': undefined };
const CONSUMER = { ...COORDINATOR, 'group.protocol': 'consumer' };
const MIGRATING = { 'group.membership': 'migrating' };
const LATEST = { 'auto.offset.reset': 'latest' };
const NO_CHROOT = {
  get 'zookeeper.connect'(): string {
    return cluster.zookeeperConnect.replace('/kafka', '');
  },
};

const ADD_CHROOT = /lacks the brokers' chroot "\/kafka".*Add the chroot, after copying/;
const COPY_TO_KAFKA = /If this was a ZooKeeper group/;
const ONLY_IN_KAFKA = /only in Kafka.*follow "Changed settings"/;
const COPY_ADVICE = /only in ZooKeeper.*stop the group, and copy the offsets/;
const CONTINUES = { values: ['backlog'], log: [] };

describe('a group with a backlog that restarts', () => {
  it.each<[string, Settings, Settings]>([
    ['with offsets.storage=kafka', ZOOKEEPER, DUAL],
    ['without offsets.storage, after dual commit', DUAL, ZOOKEEPER],
    ['with dual commit turned off', DUAL, KAFKA],
    ['without dual.commit.enabled=false', KAFKA, DUAL],
    ['as a coordinator group, with offsets in Kafka', KAFKA, LEFTOVER],
    ['as a migrating group', ZOOKEEPER, MIGRATING],
    ['without group.membership=migrating', MIGRATING, ZOOKEEPER],
    ['with another assignor in ZooKeeper', ZOOKEEPER, { [ASSIGNOR]: 'roundrobin' }],
    [
      'with another assignor at the coordinator',
      COORDINATOR,
      { ...COORDINATOR, [ASSIGNOR]: 'cooperative-sticky' },
    ],
  ])('%s continues in silence', async (_, before, after) => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.leaveBacklog(before);
    expect(await trial.read(after)).toEqual(CONTINUES);
  });

  it.each<[string, before: Settings, wrong: Settings, RegExp, advised: Settings]>([
    ['as a coordinator group', ZOOKEEPER, LEFTOVER, COPY_TO_KAFKA, LEFTOVER],
    ['as a coordinator group with latest', ZOOKEEPER, { ...LEFTOVER, ...LATEST }, COPY_TO_KAFKA, LEFTOVER],
    ['without group.membership', COORDINATOR, ZOOKEEPER, ONLY_IN_KAFKA, LEFTOVER],
    ['without offsets.storage', KAFKA, ZOOKEEPER, ONLY_IN_KAFKA, KAFKA],
    ['without offsets.storage, with latest', KAFKA, LATEST, ONLY_IN_KAFKA, KAFKA],
    ['with offsets in Kafka, but no dual commit', ZOOKEEPER, KAFKA, COPY_ADVICE, KAFKA],
    ['with the same and latest', ZOOKEEPER, { ...KAFKA, ...LATEST }, /only in ZooKeeper/, KAFKA],
    [
      'migrating, without offsets.storage',
      KAFKA,
      { ...MIGRATING, ...LATEST },
      ONLY_IN_KAFKA,
      { ...MIGRATING, ...KAFKA },
    ],
    [
      'migrating, with offsets only in Kafka',
      ZOOKEEPER,
      { ...MIGRATING, ...KAFKA },
      /only in ZooKeeper/,
      { ...MIGRATING, ...KAFKA },
    ],
    ['without the chroot', ZOOKEEPER, NO_CHROOT, ADD_CHROOT, ZOOKEEPER],
  ])('%s is told how to get the backlog', async (_, before, wrong, pattern, advised) => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.leaveBacklog(before);
    const run = await trial.start(wrong);
    const warning = await trial.untilLogged(run, pattern);
    const { log } = await trial.finish(run);
    expect(log.filter((line) => pattern.test(line))).toEqual([warning]);
    await trial.follow(warning);
    expect(await trial.read(advised)).toEqual(CONTINUES);
  });

  it('without offsets.storage is told so although ZooKeeper has older offsets', async () => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.read(DUAL);
    await trial.leaveBacklog(KAFKA);
    const run = await trial.start(ZOOKEEPER);
    await trial.untilLogged(run, ONLY_IN_KAFKA);
    await trial.finish(run);
    expect(await trial.read(KAFKA)).toEqual(CONTINUES);
  });

  it('correctly after a mistaken run is told that the offsets in Kafka may be stale', async () => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.leaveBacklog(ZOOKEEPER);
    await trial.read(KAFKA);
    const run = await trial.start(ZOOKEEPER);
    expect(await trial.untilLogged(run, ONLY_IN_KAFKA)).toMatch(/Unless they are stale/);
    expect((await trial.finish(run)).values).toEqual(['backlog']);
  });

  it('as a coordinator group without zookeeper.connect repeats messages, but skips none', async () => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.leaveBacklog(ZOOKEEPER);
    expect((await trial.read(COORDINATOR)).values).toEqual(['old', 'backlog']);
  });

  it.each<[string, Settings]>([
    ['no offsets', NO_CHROOT],
    ['stale offsets', ZOOKEEPER],
  ])('and has %s under the chroot is told to take its offsets along', async (_, earlier) => {
    await using trial = await SettingsTrial.on(cluster);
    await trial.read(earlier);
    const run = await trial.start(NO_CHROOT);
    await trial.untilLogged(run, /after copying any offsets.*"A forgotten chroot"/);
    await trial.produce('old');
    await trial.finish(run);
    await trial.produce('backlog');
    const { stdout } = await trial.command(
      'export-offsets --offsets-storage zookeeper',
      NO_CHROOT['zookeeper.connect'],
    );
    await trial.command(
      'import-offsets --offsets-storage zookeeper --from-file - --execute',
      undefined,
      stdout,
    );
    expect(await trial.read(ZOOKEEPER)).toEqual(CONTINUES);
  });

  it('without the chroot and bootstrap.servers is told the chroot before any other advice', async () => {
    await using trial = await SettingsTrial.on(cluster);
    const run = await trial.start({ ...NO_CHROOT, 'bootstrap.servers': undefined });
    expect(await trial.untilLogged(run, /bootstrap\.servers/)).toMatch(/below "\/kafka".*bootstrap\.servers/);
  });
});

describe('a member that joins a running group', () => {
  it.each<[string, Settings, Settings, RegExp]>([
    ['without the chroot', ZOOKEEPER, NO_CHROOT, ADD_CHROOT],
    ['at the coordinator', ZOOKEEPER, LEFTOVER, COPY_TO_KAFKA],
    ['without group.membership', COORDINATOR, ZOOKEEPER, ONLY_IN_KAFKA],
    ['without offsets.storage', KAFKA, ZOOKEEPER, ONLY_IN_KAFKA],
    ['with offsets only in Kafka', ZOOKEEPER, KAFKA, /only in ZooKeeper/],
  ])('%s warns', async (_, others, own, pattern) => {
    await using trial = await SettingsTrial.on(cluster, 2);
    await (await trial.start(others)).connector.commitOffsets();
    await trial.produce('backlog');
    expect(await trial.untilLogged(await trial.start(own), pattern)).toMatch(pattern);
  });

  it.each<[string, Settings, Settings]>([
    ['without dual.commit.enabled=false', KAFKA, DUAL],
    ['without offsets.storage, beside dual commit', DUAL, ZOOKEEPER],
    [
      'with another eager assignor at the coordinator',
      COORDINATOR,
      { ...COORDINATOR, [ASSIGNOR]: 'roundrobin' },
    ],
  ])('%s takes its share', async (_, others, own) => {
    await using trial = await SettingsTrial.on(cluster, 2);
    expect(await shareBacklog(trial, others, own)).toEqual(['backlog', 'backlog']);
  });

  it.each<[string, Settings, string]>([
    ['at the coordinator', COORDINATOR, 'cooperative-sticky'],
    ['in ZooKeeper', { 'rebalance.backoff.ms': 50 }, 'roundrobin'],
  ])(
    'with a conflicting assignor %s causes an error that names the setting',
    async (_, settings, assignor) => {
      await using trial = await SettingsTrial.on(cluster, 4);
      const { log } = await trial.start(settings);
      // In ZooKeeper, the error goes to whichever member claims its partitions last.
      const joining = await trial
        .start({ ...settings, [ASSIGNOR]: assignor })
        .catch((refusal: unknown) => ({ log: [String(refusal)] }));
      const told = await trial.until('an error', () =>
        [...joining.log, ...log].find((line) => line.includes(ASSIGNOR)),
      );
      expect(told).toContain(ASSIGNOR);
    },
  );

  it('at the coordinator makes the commits of a ZooKeeper group to Kafka fail', async () => {
    await using trial = await SettingsTrial.on(cluster);
    const run = await trial.start({ ...KAFKA, 'auto.commit.interval.ms': 100 });
    await trial.start(LEFTOVER);
    await trial.produce('twice');
    expect(await trial.untilLogged(run, /could not be committed/)).toContain('coordinated by the brokers');
  });
});

it.each<[string, Settings, Settings]>([
  ['gains', COORDINATOR, CONSUMER],
  ['loses', CONSUMER, COORDINATOR],
])('a group continues if a member %s group.protocol=consumer', async (_, before, after) => {
  const brokerProperties = {
    'group.consumer.heartbeat.interval.ms': '100',
    'group.consumer.min.heartbeat.interval.ms': '100',
  };
  await using kafka4 = await startCluster({ kafka: '4', brokerProperties });
  await using restarted = await SettingsTrial.on(kafka4);
  await restarted.leaveBacklog(before);
  expect(await restarted.read(after)).toEqual(CONTINUES);
  await using joined = await SettingsTrial.on(kafka4, 2);
  expect(await shareBacklog(joined, before, after)).toEqual(['backlog', 'backlog']);
});

it.each<[string, Settings]>([
  ['ZooKeeper', ZOOKEEPER],
  ['coordinator', COORDINATOR],
])(
  'a new %s group reads the existing messages in silence, unless it asks for latest',
  async (_, settings) => {
    await using trial = await SettingsTrial.on(cluster, 2);
    await trial.produce('old');
    expect(await trial.read(settings)).toEqual({ values: ['old', 'old'], log: [] });
    const tail = { ...settings, ...LATEST, 'group.id': `${trial.name}-tail` };
    expect(await trial.read(tail)).toEqual({ values: [], log: [] });
  },
);

/** The second member joins while the first has a backlog. Resolves with what both have read. */
async function shareBacklog(
  trial: SettingsTrial,
  one: Settings,
  other: Settings,
): Promise<readonly string[]> {
  const first = await trial.start(one);
  first.connector.pause([{ topic: trial.name }]);
  await trial.produce('backlog');
  const second = await trial.start(other);
  await trial.until('a share of the backlog', () => second.values.length > 0);
  first.connector.resume([{ topic: trial.name }]);
  return (await trial.finish(first, second)).values;
}
