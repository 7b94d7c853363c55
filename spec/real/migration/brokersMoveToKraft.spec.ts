// Kafka's own migration (KIP-866), and the upgrade to Kafka 4 on the same data, under groups that keep reading.
import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup } from '../../support/group/MigratingGroup';
import { TestGroup, type TestGroupOptions } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { CONTROLLER, MovingCluster } from '../support/MovingCluster';

const WAIT = { waitMs: 180_000 };

/** The product's defaults, instead of the values that members of specs usually get. */
const DEFAULTS: object = {
  'auto.offset.reset': 'largest',
  'auto.commit.interval.ms': undefined,
  'rebalance.backoff.ms': undefined,
  'session.timeout.ms': undefined,
  'heartbeat.interval.ms': undefined,
};

function named(name: string, properties?: TestGroupOptions['properties']): TestGroupOptions {
  return { name, topics: { [name]: 2 }, load: { pauseMs: 300 }, properties: { ...DEFAULTS, ...properties } };
}

/** Replaces the older of the two members. */
async function restartOne(group: TestGroup, properties: object = {}): Promise<void> {
  for (const member of group.present.slice(0, 1)) await group.leave(member);
  await group.join({ properties });
}

/** How many members have warned of the move. */
function warned({ members }: TestGroup): number {
  const isWarning = (text: string): boolean =>
    text.includes('moving to KRaft') && text.includes('bootstrap.servers');
  return members.filter((one) => one instanceof LocalMember && one.logged.warnings.some(isWarning)).length;
}

/** Switches the group back and forth for as long as the work takes. */
async function whileSwitching(group: MigratingGroup, work: () => Promise<void>): Promise<void> {
  let isWorking = true;
  const keepSwitching = async (): Promise<void> => {
    while (isWorking) {
      await group.admin.switchToCoordinator(group.name, WAIT);
      await group.admin.switchToZookeeper(group.name, WAIT);
    }
  };
  const results = await Promise.allSettled([keepSwitching(), work().finally(() => (isWorking = false))]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

it('no group loses a message while the brokers move from ZooKeeper to KRaft, and on to Kafka 4', async () => {
  await using zookeeper = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 0 });
  await using cluster = await MovingCluster.on(zookeeper);
  await cluster.roll('zookeeper', 1, 2);
  await using unprepared = await TestGroup.on(cluster, named('unprepared'));
  const bootstrap = { 'bootstrap.servers': unprepared.bootstrapServers };
  await using plain = await TestGroup.on(cluster, named('plain', bootstrap));
  await using switching = await MigratingGroup.on(cluster, named('switching'));
  await using modern = await MigratingGroup.on(cluster, named('modern'));
  const groups = [unprepared, plain, switching, modern];
  const inEach = (work: (group: TestGroup) => Promise<void>): Promise<unknown> =>
    Promise.all(groups.map(work));
  const addPartitions = (): Promise<unknown> =>
    inEach((group) => group.addPartitions(group.partitions.length + 1));
  await inEach(async (group) => {
    await Promise.all([group.join(), group.join()]);
    await group.settle();
    await group.countFromNow();
  });
  await modern.switch();
  expect(groups.map(warned)).toEqual([0, 0, 0, 0]);

  await whileSwitching(switching, async () => {
    await cluster.roll('migrating', CONTROLLER, 1, 2);
    await cluster.untilCopied();
    await addPartitions();
    await unprepared.until('a warning from each member', () => warned(unprepared) === 2);

    await cluster.roll('kraft', 1);
    await inEach((group) => restartOne(group));
    await cluster.roll('kraft', 2, CONTROLLER);
    // ZooKeeper does not learn of these any more.
    await addPartitions();
  });

  await restartOne(unprepared, bootstrap);
  await restartOne(unprepared, bootstrap);
  await modern.back();
  await modern.switch();
  await modern.finish();
  await inEach((group) => group.settle());

  await whileSwitching(switching, async () => {
    await cluster.roll('kafka 4', CONTROLLER, 1, 2);
    await cluster.upgradeFeatures();
  });
  await addPartitions();
  for (let restarts = 0; restarts < 2; restarts += 1) {
    await restartOne(modern, {
      'group.membership': 'coordinator',
      'group.protocol': 'consumer',
      'zookeeper.connect': undefined,
    });
    await modern.settle();
  }
  expect((await modern.admin.describeGroup(modern.name)).consumers).toMatchObject([
    { protocol: 'consumer' },
    { protocol: 'consumer' },
  ]);
  expect([plain, switching, modern].map(warned)).toEqual([0, 0, 0]);
  await inEach(async (group) => {
    await group.settle();
    // Messages may be repeated, because a commit can fail while the coordinator restarts.
    expect(await group.end()).toMatchObject({ missing: [], wrong: [], errors: [] });
  });
}, 1_200_000);
