import { GroupAdmin, type MigrationStatus } from '../../../lib/admin';
import { silentLogger } from '../../../lib/common/logger';
import type { PlannedFailure } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { STORES } from '../../support/group/MigratingGroup';
import { containing, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';

const OLD = { name: 'old', properties: { 'group.membership': 'zookeeper' } } as const;
const ALWAYS = 1_000_000;

/** Keeps the group in the phase `joining`. */
function refuseJoins({ cluster }: CommandedGroup): PlannedFailure {
  return cluster.failNextRequest({
    api: 'JoinGroup',
    errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
    times: ALWAYS,
  });
}

function untilPhaseIs(group: CommandedGroup, phase: string): Promise<unknown> {
  return group.until(`the phase ${phase}`, async () => (await group.status()).phase === phase);
}

it('takes a group to the coordinator, back, there again and out of ZooKeeper, and says what comes next', async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  const member = await group.joinAndCommit();
  expect(await group.run('migrate status --wait')).toMatchObject({
    code: 0,
    stdout: [
      'g: phase zookeeper, goal zookeeper.',
      'Valid offsets: in ZooKeeper.',
      '',
      'MEMBER     SIDE       STORE      READY  PROBLEM',
      'g_member0  zookeeper  zookeeper  yes    -',
      '',
      'TOPIC  PARTITION  ZOOKEEPER  KAFKA',
      't              0          3      -',
      't              1          3      -',
      '',
      'Next: "migrate switch".\n',
    ].join('\n'),
  });
  const steps = [
    ['back', 'zookeeper', 'Next: "migrate switch"'],
    ['switch --wait', 'coordinator', 'Next: "migrate finish"'],
    ['back --wait', 'zookeeper', 'Valid offsets: in ZooKeeper'],
    ['switch --wait', 'coordinator', 'Valid offsets: in Kafka'],
    ['finish', 'finished', 'Next: deploy the members with group.membership=coordinator'],
    ['switch --wait', 'finished', 'goal coordinator'],
  ] as const;
  for (const [command, phase, text] of steps) {
    expect(await group.run(`migrate ${command}`)).toMatchObject({ code: 0, stdout: containing(text) });
    const repeated = await group.run(`migrate ${command} --json`);
    expect([repeated.code, JSON.parse(repeated.stdout)]).toMatchObject([0, { phase, calledOff: null }]);
  }
  expect(group.nodes).toEqual([]);
  expect(await group.run('migrate back')).toMatchObject({ code: 1, stderr: containing('is finished') });
  group.produce(1);
  await member.untilReceived(8);
  expect(member.messages.map(({ offset }) => offset).sort()).toEqual([0, 0, 1, 1, 2, 2, 3, 3]);
});

describe('status', () => {
  it('knows no unknown group, and does not create the offsets topic for a group of old members', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    expect(await group.run('migrate status --wait')).toMatchObject({
      code: 1,
      stderr: containing('GROUP_NOT_FOUND'),
    });
    await group.join(OLD);
    const { code, stdout } = await group.run('migrate status --wait --max-wait 0.2s');
    expect(code).toBe(1);
    expect(stdout).toMatch(/g_old +zookeeper +- +no +it does not have group.membership=migrating/);
    expect(stdout).toMatch(/"migrate switch" would refuse:\n- .*"g_old"\n\nNext: run all members with .*\n$/);
    expect(group.cluster.znodes('/').has('/brokers/topics/__consumer_offsets')).toBe(false);
  });

  it('waits for the end of a rolling deploy', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    const old = await group.join(OLD);
    await group.join();
    const steps: string[] = [];
    const admin = new GroupAdmin(
      { 'zookeeper.connect': group.zookeeperConnect },
      { ...LONG_TIMEOUT, onProgress: ({ step }) => steps.push(step) },
    );
    const waiting = admin.migrationStatus('g', { waitMs: 90_000 });
    await group.until('the wait', () => steps.includes('waiting for the members to be ready'));
    await group.leave(old);
    expect(await waiting).toMatchObject({ ok: true, members: [{ consumerId: 'g_member0' }] });
  });

  it('reads the phase metadata while ZooKeeper is away, and does not guess without it', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    const atBrokers = `-b ${group.bootstrapServers} -G g`;
    await group.leave(await group.joinStranger());
    expect(await zkconsumer(`migrate status ${atBrokers}`)).toMatchObject({
      code: 2,
      stderr: containing('--zookeeper'),
    });
    await group.admin.deleteGroup('g');
    await group.leave(await group.joinAndSwitch());
    expect(await zkconsumer(`migrate status ${atBrokers}`)).toMatchObject({
      code: 0,
      stdout: containing('phase coordinator'),
    });
    await group.cluster.stopZookeeper();
    expect(await group.run('migrate status --timeout 6000')).toMatchObject({
      code: 3,
      stdout: containing('phase coordinator'),
      stderr: containing('ZooKeeper session'),
    });
    await group.cluster.startZookeeper();
    await group.admin.finishMigration('g');
    await group.cluster.stopZookeeper();
    expect(await group.run('migrate status --timeout 6000')).toMatchObject({
      code: 0,
      stdout: containing('phase finished'),
    });
  });
});

describe('switch', () => {
  it('refuses with all reasons at once, and records nothing', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.join();
    await group.join({ properties: STORES.kafka });
    await group.join(OLD);
    await group.joinStranger();
    const before = group.cluster.znodes('/').get(group.paths.migration);
    const { code, stdout, stderr } = await group.run('migrate switch --wait');
    expect([code, stdout]).toEqual([1, '']);
    expect(stderr).toMatch(/"g_old".*"g_member1" stores its offsets in Kafka.*"stranger".*MIGRATION_BLOCKED/);
    expect(group.cluster.znodes('/').get(group.paths.migration)).toBe(before);
  });

  it('refuses a group without members', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.join());
    expect(await group.run('migrate switch')).toMatchObject({ code: 1, stderr: containing('no members') });
  });

  it.each(['0.8', '0.9'] as const)('refuses on Kafka %s', async (kafka) => {
    await using cluster = await startCluster({ kafka });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndCommit(OLD));
    const member = await group.join();
    group.produce(1);
    await member.untilReceived(2);
    expect(await group.run('migrate switch')).toMatchObject({
      code: 1,
      stderr: containing('older than Kafka 0.10.2'),
    });
  });

  it('names the member that has no permission', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    for (const api of ['Heartbeat', 'DescribeGroups'] as const)
      group.cluster.failNextRequest({ api, errorCode: 'GROUP_AUTHORIZATION_FAILED', times: ALWAYS });
    await group.join();
    await group.until('its check', async () =>
      (await group.status()).obstacles.join().includes('cannot use'),
    );
    expect((await group.run('migrate switch')).stderr).toMatch(
      /"g_member0" cannot use the coordinator.*GROUP_AUTHORIZATION_FAILED.*MIGRATION_BLOCKED/,
    );
  });

  it('waits a moment for a member that has not reached the coordinator yet', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    const fault = group.cluster.failNextRequest({
      api: 'Heartbeat',
      errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
      times: ALWAYS,
    });
    await group.join();
    const admin = new GroupAdmin(
      { 'zookeeper.connect': group.zookeeperConnect },
      { ...LONG_TIMEOUT, onProgress: ({ step }) => step.includes('is not ready') && fault.cancel() },
    );
    expect(await admin.switchToCoordinator('g')).toMatchObject({ goal: 'coordinator' });
    await untilPhaseIs(group, 'coordinator');
  });

  it('records the store that the members have now, not that of the first one', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.join());
    await group.joinAndCommit({ properties: STORES.kafka });
    await group.admin.switchToCoordinator('g', { waitMs: 90_000 });
    expect(await group.admin.switchToZookeeper('g', { waitMs: 90_000 })).toMatchObject({
      validStore: 'kafka',
      offsets: [{ kafka: 3 }, { kafka: 3 }],
    });
  });

  it('fails when the time is over, when it is called off, and when back overtakes it', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.join();
    refuseJoins(group);
    expect((await group.run('migrate switch --wait --max-wait 0.3s')).stderr).toMatch(
      /not complete .* continues in the background/,
    );
    await group.until('a reason', async () => (await group.status()).waitingFor?.includes('g_member0'));
    expect(await group.run('migrate status')).toMatchObject({
      code: 1,
      stdout: containing('Waiting for these members to join at the coordinator: "g_member0"'),
    });
    await group.admin.switchToZookeeper('g', { waitMs: 90_000 });

    const overtaken = group.begin('migrate switch --wait');
    await untilPhaseIs(group, 'joining');
    expect(await group.run('migrate back --wait')).toMatchObject({ code: 0 });
    expect([await overtaken.exited, overtaken.stderr]).toEqual([1, containing('another command')]);

    const calledOff = group.begin('migrate switch --wait');
    await untilPhaseIs(group, 'joining');
    await using old = await group.registerOldMember();
    expect([await calledOff.exited, calledOff.stderr]).toEqual([
      1,
      expect.stringMatching(/called off.*g_old/),
    ]);
    expect((await group.run('migrate status')).stdout).toMatch(/Called off: .*g_old/);
    await old.close();
    expect(await group.run('migrate status --wait')).toMatchObject({ code: 0 });
  });

  it('waits through an outage of ZooKeeper', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.join();
    const joins = refuseJoins(group);
    const warnings: string[] = [];
    const admin = new GroupAdmin(
      { 'zookeeper.connect': group.zookeeperConnect },
      { timeoutMs: 6_000, logger: { ...silentLogger, warn: (text) => warnings.push(text) } },
    );
    await group.admin.switchToCoordinator('g');
    await group.cluster.stopZookeeper();
    const waiting = admin.switchToCoordinator('g', { waitMs: 90_000 });
    await group.until('a warning', () => warnings.length > 0);
    await group.cluster.startZookeeper();
    joins.cancel();
    expect(await waiting).toMatchObject({ phase: 'coordinator' });
  });

  it('goes on after the command was interrupted', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.join();
    using joins = refuseJoins(group);
    const command = group.begin('migrate switch --wait');
    await untilPhaseIs(group, 'joining');
    expect(await command.stop()).toBe(130);
    joins.cancel();
    await untilPhaseIs(group, 'coordinator');
  });
});

describe('back', () => {
  it.each(['zookeeper', 'kafka'] as const)(
    'refuses while a stranger lives, and then takes its offsets to %s without any member',
    async (store) => {
      await using cluster = await startCluster();
      await using group = await CommandedGroup.on(cluster);
      const member = await group.joinAndCommit({ properties: STORES[store] });
      await group.admin.switchToCoordinator('g', { waitMs: 90_000 });
      await group.leave(member);
      group.produce(4);
      const stranger = await group.joinStranger();
      const refusal = { code: 1, stderr: expect.stringMatching(/refused.*"stranger"/) as string };
      expect(await group.run('migrate back')).toMatchObject(refusal);
      expect(await group.run('migrate status')).toMatchObject({
        code: 1,
        stdout: containing('"migrate back" would refuse'),
      });
      await group.until(
        'the last messages',
        () => stranger.messages.filter((m) => m.offset === 6).length === 2,
      );
      await group.leave(stranger);

      const { code, stdout } = await group.run('migrate back --json');
      expect([code, JSON.parse(stdout)]).toMatchObject([
        0,
        { phase: 'zookeeper', validStore: store, offsets: [{ [store]: 7 }, { [store]: 7 }] },
      ]);
      expect(group.nodes.filter((path) => /steward|owners\/t\//.test(path))).toEqual([]);
    },
  );

  it('leaves nothing in the way if it is interrupted while it takes the steps', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    using commits = group.cluster.failNextRequest({
      api: 'OffsetCommit',
      errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
      times: ALWAYS,
    });
    const command = group.begin('migrate back');
    await untilPhaseIs(group, 'returning');
    expect(await command.stop()).toBe(130);
    commits.cancel();
    expect((await group.run('migrate status')).stdout).toContain('or run "migrate back --wait"');
    const member = await group.join();
    group.produce(1);
    await member.untilReceived(2);
    expect(member.messages.map(({ offset }) => offset)).toEqual([5, 5]);
    expect(await group.status()).toMatchObject({ phase: 'zookeeper' });
  });
});

it('tells that a member at the coordinator reads all messages a second time before the switch', async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  await group.leave(await group.joinAndCommit());
  await group.joinStranger();
  const member = await group.join();
  await group.until('the warning', () =>
    member.logged.warnings.some((text) => text.includes('a second time')),
  );
  expect((await group.run('migrate status')).stdout).toContain('Next: stop the members at the coordinator');
});

it('tells an old member why it gets no partitions after the switch', async () => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  await group.joinAndSwitch();
  const old = await group.join({ ...OLD, properties: { ...OLD.properties, 'rebalance.max.retries': 1 } });
  expect(old.eventsOf('rebalance:failed')[0]?.error.message).toContain(
    'The group has moved to the coordinator',
  );
});

describe('finish', () => {
  it('refuses before the switch, and while an old member is registered', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.join({ consume: false }));
    expect(await group.run('migrate finish')).toMatchObject({ code: 1, stderr: containing('"zookeeper"') });
    await group.joinAndSwitch();
    await using old = await group.registerOldMember();
    expect(await group.run('migrate finish')).toMatchObject({ code: 1, stderr: containing('"g_old"') });
    expect(await group.run('migrate status')).toMatchObject({
      code: 1,
      stdout: containing('Next: stop the members that are still in ZooKeeper'),
    });
    await old.close();
    expect(await group.run('migrate finish')).toMatchObject({ code: 0 });
  });

  it("restores what Kafka has deleted from ZooKeeper's copy, so that a member can start without ZooKeeper", async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    await group.run('delete-group --offsets-storage kafka --execute');
    expect(group.inKafka).toEqual([]);
    await group.admin.finishMigration('g');
    expect([group.inKafka, group.nodes]).toEqual([['5 migration:finished', '5 migration:finished'], []]);

    await group.cluster.stopZookeeper();
    const member = await group.join();
    group.produce(1);
    await member.untilReceived(2);
    expect(member.messages.map(({ offset }) => offset)).toEqual([5, 5]);
  });

  it('writes its phase metadata at once, and coordinator members keep it, so that a migrating one can start again', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    const member = await group.joinAndSwitch();
    await group.admin.finishMigration('g');
    await group.until(
      'the new phase metadata',
      () => group.inKafka.join() === '5 migration:finished,5 migration:finished',
    );
    await group.leave(member);

    const successor = await group.joinStranger();
    group.produce(1);
    await successor.untilReceived(2);
    await successor.connector.commitOffsets();
    expect(group.inKafka).toEqual(['6 migration:finished', '6 migration:finished']);
    expect(await group.run('migrate status')).toMatchObject({
      code: 0,
      stdout: containing('Next: nothing, the migration is complete'),
    });
    expect((await group.join()).connector.health().migrationPhase).toBe('finished');
  });

  it('removes what an old member has left in ZooKeeper since', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndSwitch();
    await group.admin.finishMigration('g');
    const old = await group.join(OLD);
    expect((await group.run('migrate status')).stdout).toContain(
      'stop the members that are still in ZooKeeper',
    );
    await group.leave(old);
    expect(await group.run('migrate finish')).toMatchObject({ code: 0 });
    expect(group.nodes).toEqual([]);
  });

  it('warns if strangers have replaced all phase metadata', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    const stranger = await group.joinStranger();
    group.produce(1);
    await stranger.untilReceived(2);
    await stranger.connector.commitOffsets();
    expect(await group.run('migrate finish')).toMatchObject({
      code: 0,
      stdout: containing('phase finished'),
      stderr: containing('set group.membership=coordinator'),
    });
    expect(group.nodes).toEqual([]);
  });

  it('keeps the state until all else is gone, and can be repeated', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndSwitch();
    group.cluster.failNextOperation({ operation: 'delete', path: /offsets\/t$/, code: 'NO_AUTH' });
    expect(await group.run('migrate finish')).toMatchObject({ code: 1, stderr: containing('NO_AUTH') });
    expect(await group.run('migrate status')).toMatchObject({
      code: 1,
      stdout: containing('Next: run "migrate finish" again'),
    });
    const finished: Partial<MigrationStatus> = { ok: true, phase: 'finished' };
    const both = [group.admin.finishMigration('g'), group.admin.finishMigration('g')];
    expect(await Promise.all(both)).toMatchObject([finished, finished]);
    expect(group.nodes).toEqual([]);
  });
});
