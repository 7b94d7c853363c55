import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { STORES } from '../../support/group/MigratingGroup';
import { columnsOf, containing, exportedRows, zkconsumer } from '../../support/zkconsumer';

const RESET = 'reset-offsets --all-topics --to-offset 1 --execute';

async function findingsOf({ admin }: CommandedGroup): Promise<string[]> {
  return (await admin.verifyGroup('g')).findings.map(({ code, message }) => `${code}: ${message}`);
}

it.each([
  ['zookeeper', '3'],
  ['kafka', '3'],
  ['both', '4'],
] as const)('counts the store that the members declare: %s', async (store, offset) => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  // The other store has an offset from earlier times, which is larger.
  group.produce(1);
  const other = store === 'zookeeper' ? 'kafka' : 'zookeeper';
  await group.run(
    `reset-offsets -t t --to-offset ${other === 'kafka' ? 4 : 3} --execute --offsets-storage kafka`,
  );
  await group.inZookeeper(async (zookeeper) => {
    await zookeeper.mkdirp(group.paths.offsetsOf('t'));
    for (const n of [0, 1]) await zookeeper.create(group.offset(n), other === 'zookeeper' ? '4' : '3');
  });
  expect(await group.run('export-offsets')).toMatchObject({
    code: 2,
    stderr: containing('different offsets'),
  });

  await group.join({ properties: STORES[store], consume: false });
  expect(exportedRows(await group.run('export-offsets'))).toBe(`t,0,${offset}\nt,1,${offset}\n`);
  expect(await group.admin.describeGroup('g')).toMatchObject({
    kind: 'zookeeper',
    migrationPhase: 'zookeeper',
    storesDiffer: false,
  });
  expect(await findingsOf(group)).toEqual([]);
});

it('shows a member once while it is on both sides', async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster, {
    properties: { 'rebalance.drain.timeout.ms': 90_000 },
  });
  let release = (): void => undefined;
  const busy = new Promise<void>((resolve) => (release = resolve));
  await (await group.join({ handle: () => busy })).untilReceived(1);
  try {
    await group.admin.switchToCoordinator('g');
    await group.untilPhase('switching');
    expect((await group.status()).members).toMatchObject([{ isInZookeeper: true, isAtCoordinator: true }]);
    expect(await group.admin.describeGroup('g')).toMatchObject({
      kind: 'zookeeper',
      migrationPhase: 'switching',
      state: 'Rebalancing',
      consumers: [{ consumerId: 'g_member0' }],
      partitions: [{ owner: 'g_member0-0' }, { owner: 'g_member0-0' }],
    });
    expect(await findingsOf(group)).toEqual([containing('migrating: the group is in the phase "switching"')]);
    expect(columnsOf(await group.run('members'), 'CONSUMER-ID', 'ASSIGNMENT')).toEqual(['g_member0 t:0,1']);
    expect((await group.run('delete-offsets -t old')).stderr).toContain('MIGRATION_BLOCKED');
  } finally {
    release();
  }
});

describe('after the switch', () => {
  it("counts Kafka's offsets, even if ZooKeeper's are larger or offsets.storage names it", async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    group.produce(2);
    await group.inZookeeper((zookeeper) => zookeeper.set(group.offset(0), '7'));
    const described = await group.run('describe');
    expect(columnsOf(described, 'CURRENT-OFFSET', 'OWNER', 'STORE', 'MARKS')).toEqual(
      Array(2).fill('5 - kafka unowned'),
    );
    expect(described.stderr).toContain('Coordinator group, Empty, 0 members. Migration: phase coordinator.');
    expect(columnsOf(await group.run('groups'), 'KIND', 'LAG', 'MIGRATION')).toEqual([
      'coordinator 4 coordinator',
    ]);
    expect(await group.run('export-offsets --offsets-storage zookeeper')).toEqual({
      code: 0,
      stdout: containing('t,0,5\nt,1,5\n'),
      stderr: containing('offsets.storage (--offsets-storage) is ignored'),
    });
    // Where Kafka has none, the copy counts.
    await group.run('delete-group --offsets-storage kafka --execute');
    expect(exportedRows(await group.run('export-offsets'))).toBe('t,0,7\nt,1,5\n');
  });

  it("does not count ZooKeeper's offsets while the coordinator is down", async () => {
    await using cluster = await startCluster({ brokers: 2 });
    cluster.createTopic('__consumer_offsets', { assignment: [[2]] });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    await group.inZookeeper((zookeeper) => zookeeper.set(group.offset(0), '3'));
    expect(await group.admin.describeGroup('g')).toMatchObject({ lag: 0 });
    await cluster.stopBroker(2);
    const admin = new GroupAdmin(
      { 'zookeeper.connect': group.zookeeperConnect, 'bootstrap.servers': group.bootstrapServers },
      { timeoutMs: 3_000, logger: null },
    );
    expect(await admin.describeGroup('g')).toMatchObject({
      migrationPhase: 'coordinator',
      lag: null,
      partitions: [],
    });
  });

  it('takes locks for what they are, and finds an old member and a partition without one', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    const member = await group.joinAndSwitch();
    expect(await group.run('verify')).toMatchObject({
      code: 0,
      stdout: containing('g (migration: phase coordinator): OK. 2 partitions'),
    });
    await using old = await group.registerOldMember();
    await group.until('locks for future partitions', () => group.nodes.includes(group.owner(2)));
    expect(await findingsOf(group)).toEqual([containing('left-behind: g_old ')]);
    expect(await group.admin.describeGroup('g')).toMatchObject({
      kind: 'coordinator',
      partitions: [{ marks: [] }, { marks: [] }],
      errors: [],
    });
    await old.close();
    await group.leave(member);
    await group.inZookeeper((zookeeper) => zookeeper.removeRecursive(group.owner(1)));
    expect(await findingsOf(group)).toEqual([containing('unlocked: t/1 '), containing('no-members')]);
    await group.admin.finishMigration('g');
    expect(group.inKafka).toHaveLength(2);
  });

  it('calls locks stale that no migration explains', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    await group.inZookeeper((zookeeper) => zookeeper.removeRecursive(group.paths.migration));
    expect((await group.run('verify')).stdout).toContain(`deleteall ${group.owner(0)}\n`);
  });

  it('keeps the phase metadata in a reset, also without ZooKeeper', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    await group.run(RESET);
    expect(group.inKafka).toEqual(Array(2).fill('1 migration:coordinator'));
    expect([...(await group.stored()).values()]).toEqual([1, 1]);
    await group.admin.finishMigration('g');
    await zkconsumer(`reset-offsets --all-topics --shift-by 1 --execute -b ${group.bootstrapServers} -G g`);
    expect(group.inKafka).toEqual(Array(2).fill('2 migration:finished'));
    expect(await group.admin.describeGroup('g')).toMatchObject({ migrationPhase: 'finished', lag: 6 });
  });

  it('deletes the group with its state and locks', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    expect((await group.run('delete-group --execute')).stdout).toBe('Deleted g from ZooKeeper and Kafka.\n');
    expect([group.nodes, group.inKafka]).toEqual([[], []]);
  });
});

it("counts ZooKeeper's offsets of a stopped group that has come back", async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  await group.leave(await group.joinAndSwitch());
  await group.admin.switchToZookeeper('g');
  await group.inZookeeper((zookeeper) => zookeeper.set(group.offset(0), '2'));
  expect(exportedRows(await group.run('export-offsets'))).toBe('t,0,2\nt,1,5\n');
  expect(await group.admin.describeGroup('g')).toMatchObject({ kind: 'zookeeper', lag: 3 });
  await group.run(RESET);
  expect(group.inKafka).toEqual(['1', '1']);
});

it('refuses a reset of a group that has stopped in the middle of a switch, until back has run', async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  const member = await group.joinAndCommit();
  group.cluster.failNextRequest({ api: 'JoinGroup', errorCode: 'COORDINATOR_LOAD_IN_PROGRESS', times: 1e6 });
  await group.admin.switchToCoordinator('g');
  await group.untilPhase('joining');
  await group.leave(member);
  expect(await group.run(RESET)).toMatchObject({ code: 1, stderr: containing('phase "joining"') });
  await group.run('migrate back');
  expect(await group.run(RESET)).toMatchObject({ code: 0 });
});
