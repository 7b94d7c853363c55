import { GroupAdmin, type GroupDescription, type Verification } from '../../../lib/admin';
import { AdminScene, HOUR_MS } from '../../support/AdminScene';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { waitFor } from '../../support/waitFor';
import { columnsOf, containing, LONG_TIMEOUT, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

useCluster({ kafka: '1.1.1', brokers: 2 });

const admin = (): GroupAdmin =>
  new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect }, LONG_TIMEOUT);
const hours = (seconds: number | null): number | null =>
  seconds === null ? null : Math.round(seconds / 3600);

it('creates no topic and no node by looking', async () => {
  const scene = await AdminScene.create();
  await scene.write('offsets/deleted/0', '5');
  const before = await Promise.all([zookeeper.children('/brokers/topics'), zookeeper.tree('/consumers')]);
  await admin().listGroups();
  await admin().describeGroup(scene.group);
  await expect(admin().describeGroup('misspelt')).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
  expect(await Promise.all([zookeeper.children('/brokers/topics'), zookeeper.tree('/consumers')])).toEqual(
    before,
  );
});

describe.each(['zookeeper', 'coordinator'] as const)('a %s group', (kind) => {
  it('shows its owners, and a lag that keeps growing after its last member has stopped', async () => {
    const scene = await AdminScene.create(kind);
    await using member = await scene.join();
    await member.untilReceived(30);
    await member.connector.commitOffsets();
    const owner =
      kind === 'zookeeper' ? `${member.consumerId}-0` : member.eventsOf('session:connected')[0]?.sessionId;
    const live = await scene.run('describe');
    expect(live.code).toBe(0);
    expect(
      columnsOf(
        live,
        'GROUP',
        'TOPIC',
        'PARTITION',
        'CURRENT-OFFSET',
        'LOG-END-OFFSET',
        'LAG',
        'OWNER',
        'STORE',
        'MARKS',
      ),
    ).toEqual(
      [0, 1, 2].map(
        (partition) => `${scene.group} ${scene.topic} ${partition} 10 10 0 ${owner} ${scene.store} -`,
      ),
    );
    const summary = async (): Promise<string[]> =>
      columnsOf(
        await zkconsumer(`groups ${scene.address} --topic ${scene.topic}`),
        'GROUP',
        'KIND',
        'STATE',
        'MEMBERS',
        'LAG',
      );
    expect(await summary()).toEqual([`${scene.group} ${kind} Stable 1 0`]);
    expect(await scene.run('verify')).toMatchObject({ code: 0, stdout: containing('3 partitions') });

    await member.stop();
    await producer.send(
      scene.topic,
      1,
      Array.from({ length: 1000 }, () => ({ value: 'late' })),
    );
    expect(columnsOf(await scene.run('describe'), 'LAG', 'OWNER', 'MARKS')).toEqual([
      '0 - unowned',
      '1000 - unowned',
      '0 - unowned',
    ]);
    expect(await summary()).toEqual([`${scene.group} ${kind} Empty 0 1000`]);
    expect(await scene.run('verify')).toMatchObject({ code: 1, stdout: containing('no members') });
  });

  it('has an unknown lag where it has not committed, which the total leaves out', async () => {
    const scene = await AdminScene.create(kind);
    await scene.commit([4]);
    const table = await scene.run('describe');
    expect(columnsOf(table, 'CURRENT-OFFSET', 'LAG')).toEqual(['4 6', '- -', '- -']);
    expect(table).toMatchObject({ code: 0, stderr: containing('The total is incomplete') });
    const unknown = { currentOffset: null, lag: null, lagSeconds: null };
    expect(JSON.parse((await scene.run('describe --json')).stdout)).toMatchObject({
      lag: 6,
      isLagComplete: false,
      partitions: [{ lag: 6 }, unknown, unknown],
    });
  });

  it('shows the trend with --watch', async () => {
    const scene = await AdminScene.create(kind);
    await scene.commit([10, 5, 5]);
    const watch = startZkconsumer(`describe ${scene.address} --group ${scene.group} --watch --interval 0.1`);
    try {
      await waitFor(() => watch.stdout.includes('TREND'), { description: 'the first round' });
      await producer.send(scene.topic, 1, [{ value: 'more' }]);
      await scene.commit([10, 5, 10]);
      const round = / 0\/s +unowned\n.* \+[\d.]+\/s +unowned\n.* -[\d.]+\/s +unowned\n/;
      await waitFor(() => round.test(watch.stdout), {
        description: 'the trends',
        details: () => watch.stdout,
      });
    } finally {
      await watch.stop();
    }
    expect(await watch.exited).toBe(0);
  });
});

describe('the lag in seconds', () => {
  it('is the age of the first unread message, also inside a batch', async () => {
    const scene = await AdminScene.create();
    await scene.commit([3, 8, 10]);
    const { lagSeconds, partitions } = await admin().describeGroup(scene.group);
    expect([lagSeconds, ...partitions.map((at) => at.lagSeconds)].map(hours)).toEqual([7, 7, 2, 0]);
  });

  it('is found in large batches', async () => {
    const scene = await AdminScene.create();
    const large = [{ value: Buffer.alloc(900_000), timestamp: scene.nowMs - 5 * HOUR_MS }];
    for (const partition of [0, 1, 2]) await producer.send(scene.topic, partition, large, { magic: 1 });
    await scene.commit([10, 10, 10]);
    const { partitions } = await admin().describeGroup(scene.group);
    expect(partitions.map((at) => hours(at.lagSeconds))).toEqual([5, 5, 5]);
  });

  it('is unknown for messages without timestamps', async () => {
    const scene = await AdminScene.create();
    await producer.send(scene.topic, 0, [{ value: 'format 0' }]);
    await scene.commit([10, 10, 10]);
    expect(columnsOf(await scene.run('describe'), 'LAG-SECONDS')).toEqual(['-', '0', '0']);
    expect(await admin().describeGroup(scene.group)).toMatchObject({ lag: 1, lagSeconds: null });
  });
});

it('lists groups of both kinds, the worst first, each with its own age', async () => {
  const scene = await AdminScene.create();
  await scene.commit([9, 9, 9]);
  const inKafka = new GroupAdmin(
    { 'zookeeper.connect': cluster.zookeeperConnect, 'offsets.storage': 'kafka' },
    LONG_TIMEOUT,
  );
  await inKafka.resetOffsets('worst', { topics: [scene.topic], to: { offset: 2 }, execute: true });
  await admin().resetOffsets('best', { topics: [scene.topic], to: 'latest', execute: true });
  const { groups } = await admin().listGroups({ topic: scene.topic });
  expect(groups.map(({ group, kind, lag, lagSeconds }) => [group, kind, lag, hours(lagSeconds)])).toEqual([
    ['worst', 'coordinator', 24, 8],
    [scene.group, 'zookeeper', 3, 1],
    ['best', 'zookeeper', 0, 0],
  ]);
});

it('shows both stores where they differ, until --offsets-storage chooses one', async () => {
  const scene = await AdminScene.create();
  await scene.commit([2, 5, 9], 'zookeeper');
  await scene.commit([8, 5], 'kafka');
  const both = await scene.run('describe');
  expect(columnsOf(both, 'PARTITION', 'CURRENT-OFFSET', 'STORE', 'MARKS')).toEqual([
    '0 8 kafka unowned,stores-differ',
    '0 2 zookeeper unowned,stores-differ',
    '1 5 both unowned',
    '2 9 zookeeper unowned',
  ]);
  expect(both.stderr).toMatch(/Lag: 8 messages.*--offsets-storage/s);
  const chosen = await scene.run('describe --offsets-storage kafka');
  expect(columnsOf(chosen, 'CURRENT-OFFSET')).toEqual(['8', '5', '-']);
  expect(chosen.stderr).not.toContain('--offsets-storage');
});

it('marks offsets that cannot be right, and shows the others', async () => {
  const scene = await AdminScene.create();
  await scene.commit([4, 99]);
  await scene.write(`offsets/${scene.topic}/2`, 'garbage');
  await scene.write('offsets/vanished/0', '7');
  const { code, stdout } = await scene.run('describe --json');
  expect(code).toBe(3);
  expect((JSON.parse(stdout) as GroupDescription).partitions).toMatchObject([
    { lag: 6, error: null },
    { lag: null, marks: ['unowned', 'out-of-range'] },
    { lag: null, error: containing('garbage') },
    { currentOffset: 7, marks: ['stale-offset'], error: containing('"vanished" does not exist') },
  ]);
});

describe('verify', () => {
  const codesOf = ({ findings }: Verification): string[] => findings.map(({ code }) => code);

  it.each(['range', 'roundrobin'] as const)(
    'accepts the owners that %s chose, and no others',
    async (assignor) => {
      const scene = await AdminScene.create();
      const properties = { 'partition.assignment.strategy': assignor };
      await using first = await scene.join(properties);
      await using second = await scene.join(properties);
      await waitFor(() => first.owned.length + second.owned.length === 3 && second.owned.length > 0, {
        description: 'shares',
      });
      expect(await admin().verifyGroup(scene.group)).toMatchObject({ ok: true, assignor, partitions: 3 });

      const path = `/consumers/${scene.group}/owners/${scene.topic}/0`;
      const other = first.owned.includes(`${scene.topic}/0`) ? second : first;
      await zookeeper.set(path, `${other.consumerId}-0`);
      expect(codesOf(await admin().verifyGroup(scene.group))).toEqual(['wrong-owner']);
      await zookeeper.remove(path);
      expect(codesOf(await admin().verifyGroup(scene.group))).toEqual(['unowned']);
      expect(await admin().describeGroup(scene.group)).toMatchObject({ state: 'Rebalancing' });
    },
  );

  it('names the nodes that a copy of ZooKeeper has left, with commands that a shell reads literally', async () => {
    const scene = await AdminScene.create();
    const registration = JSON.stringify({ pattern: 'static', subscription: { [scene.topic]: 1 } });
    await scene.write("ids/it's $HOME", registration);
    const owner = await scene.write(`owners/${scene.topic}/1`, 'copied-0');
    const { code, stdout } = await scene.run('verify');
    expect(code).toBe(1);
    const shell = `zookeeper-shell.sh ${cluster.zookeeperConnect} delete`;
    expect(stdout).toContain(
      `${shell} '/consumers/${scene.group}/ids/it'\\''s $HOME'\n  ${shell} ${owner}\n`,
    );
    expect(columnsOf(await scene.run('describe'), 'OWNER', 'MARKS')).toEqual([
      '- unowned',
      'copied-0 stale-owner',
      '- unowned',
    ]);
  });

  it('finds a new partition that the leader has not assigned, and members of both kinds', async () => {
    const scene = await AdminScene.create('coordinator');
    await using managed = await scene.join({ 'metadata.max.age.ms': 600_000 });
    await managed.untilReceived(30);
    await cluster.addPartitions(scene.topic, 4);
    expect(codesOf(await admin().verifyGroup(scene.group))).toEqual(['unowned']);
    await using registered = await scene.join({ 'group.membership': 'zookeeper' });
    await registered.untilReceived(30);
    expect(codesOf(await admin().verifyGroup(scene.group))).toEqual(['two-kinds']);
  });
});

it('groups says that a topic does not exist', async () => {
  const { address } = await AdminScene.create();
  expect((await zkconsumer(`groups ${address} --topic ordres`)).stderr).toContain(
    'topic "ordres" does not exist',
  );
});
