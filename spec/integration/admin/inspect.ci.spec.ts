import { GroupAdmin, type GroupDescription, type Verification } from '../../../lib/admin';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { AdminGroup, HOUR_MS } from '../../support/group/AdminGroup';
import { waitFor } from '../../support/waitFor';
import { columnsOf, containing, LONG_TIMEOUT, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

useCluster({ kafka: '1.1.1', brokers: 2 });

const admin = (): GroupAdmin =>
  new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect }, LONG_TIMEOUT);
const hours = (seconds: number | null): number | null =>
  seconds === null ? null : Math.round(seconds / 3600);

it('creates no topic and no node by looking', async () => {
  const group = await AdminGroup.on(cluster);
  await group.write('offsets/deleted/0', '5');
  const before = await Promise.all([zookeeper.children('/brokers/topics'), zookeeper.tree('/consumers')]);
  await admin().listGroups();
  await admin().describeGroup(group.name);
  await expect(admin().describeGroup('misspelt')).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
  expect(await Promise.all([zookeeper.children('/brokers/topics'), zookeeper.tree('/consumers')])).toEqual(
    before,
  );
});

describe.each(['zookeeper', 'coordinator'] as const)('a %s group', (kind) => {
  it('shows its owners, and a lag that keeps growing after its last member has stopped', async () => {
    const group = await AdminGroup.on(cluster, { membership: kind });
    await using member = await group.join();
    await member.untilReceived(30);
    await member.connector.commitOffsets();
    const owner =
      kind === 'zookeeper' ? `${member.consumerId}-0` : member.eventsOf('session:connected')[0]?.sessionId;
    const live = await group.run('describe');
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
        (partition) => `${group.name} ${group.topic} ${partition} 10 10 0 ${owner} ${group.store} -`,
      ),
    );
    const summary = async (): Promise<string[]> =>
      columnsOf(
        await zkconsumer(`groups ${group.address} --topic ${group.topic}`),
        'GROUP',
        'KIND',
        'STATE',
        'MEMBERS',
        'LAG',
      );
    expect(await summary()).toEqual([`${group.name} ${kind} Stable 1 0`]);
    expect(await group.run('verify')).toMatchObject({ code: 0, stdout: containing('3 partitions') });

    await member.stop();
    await producer.send(
      group.topic,
      1,
      Array.from({ length: 1000 }, () => ({ value: 'late' })),
    );
    expect(columnsOf(await group.run('describe'), 'LAG', 'OWNER', 'MARKS')).toEqual([
      '0 - unowned',
      '1000 - unowned',
      '0 - unowned',
    ]);
    expect(await summary()).toEqual([`${group.name} ${kind} Empty 0 1000`]);
    expect(await group.run('verify')).toMatchObject({ code: 1, stdout: containing('no members') });
  });

  it('has an unknown lag where it has not committed, which the total leaves out', async () => {
    const group = await AdminGroup.on(cluster, { membership: kind });
    await group.commit([4]);
    const table = await group.run('describe');
    expect(columnsOf(table, 'CURRENT-OFFSET', 'LAG')).toEqual(['4 6', '- -', '- -']);
    expect(table).toMatchObject({ code: 0, stderr: containing('The total is incomplete') });
    const unknown = { currentOffset: null, lag: null, lagSeconds: null };
    expect(JSON.parse((await group.run('describe --json')).stdout)).toMatchObject({
      lag: 6,
      isLagComplete: false,
      partitions: [{ lag: 6 }, unknown, unknown],
    });
  });

  it('shows the trend with --watch', async () => {
    const group = await AdminGroup.on(cluster, { membership: kind });
    await group.commit([10, 5, 5]);
    const watch = startZkconsumer(`describe ${group.address} --group ${group.name} --watch --interval 0.1`);
    try {
      await waitFor(() => watch.stdout.includes('TREND'), { description: 'the first round' });
      await producer.send(group.topic, 1, [{ value: 'more' }]);
      await group.commit([10, 5, 10]);
      const round = / 0\/s .*\n.* \+[\d.]+\/s .*\n.* -[\d.]+\/s .*\n/;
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
    const group = await AdminGroup.on(cluster);
    await group.commit([3, 8, 10]);
    const { lagSeconds, partitions } = await admin().describeGroup(group.name);
    expect([lagSeconds, ...partitions.map((at) => at.lagSeconds)].map(hours)).toEqual([7, 7, 2, 0]);
  });

  it('is found in large batches', async () => {
    const group = await AdminGroup.on(cluster);
    const large = [{ value: Buffer.alloc(900_000), timestamp: group.nowMs - 5 * HOUR_MS }];
    for (const partition of [0, 1, 2]) await producer.send(group.topic, partition, large, { magic: 1 });
    await group.commit([10, 10, 10]);
    const { partitions } = await admin().describeGroup(group.name);
    expect(partitions.map((at) => hours(at.lagSeconds))).toEqual([5, 5, 5]);
  });

  it('is unknown for messages without timestamps', async () => {
    const group = await AdminGroup.on(cluster);
    await producer.send(group.topic, 0, [{ value: 'format 0' }]);
    await group.commit([10, 10, 10]);
    expect(columnsOf(await group.run('describe'), 'LAG-SECONDS')).toEqual(['-', '0', '0']);
    expect(await admin().describeGroup(group.name)).toMatchObject({ lag: 1, lagSeconds: null });
  });
});

it('lists groups of both kinds, the worst first, each with its own age', async () => {
  const group = await AdminGroup.on(cluster);
  await group.commit([9, 9, 9]);
  const adminOf = (store: 'zookeeper' | 'kafka'): GroupAdmin =>
    new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect, 'offsets.storage': store }, LONG_TIMEOUT);
  await adminOf('kafka').resetOffsets('worst', { topics: [group.topic], to: { offset: 2 }, execute: true });
  await adminOf('zookeeper').resetOffsets('best', { topics: [group.topic], to: 'latest', execute: true });
  const { groups } = await admin().listGroups({ topic: group.topic });
  expect(groups.map((one) => [one.group, one.kind, one.lag, hours(one.lagSeconds)])).toEqual([
    ['worst', 'coordinator', 24, 8],
    [group.name, 'zookeeper', 3, 1],
    ['best', 'zookeeper', 0, 0],
  ]);
});

it('shows both stores where they differ, until --offsets-storage chooses one', async () => {
  const group = await AdminGroup.on(cluster);
  await group.commit([2, 5, 9], 'zookeeper');
  await group.commit([8, 5], 'kafka');
  const both = await group.run('describe');
  expect(columnsOf(both, 'PARTITION', 'CURRENT-OFFSET', 'STORE', 'MARKS')).toEqual([
    '0 8 kafka unowned,stores-differ',
    '0 2 zookeeper unowned,stores-differ',
    '1 5 both unowned',
    '2 9 zookeeper unowned',
  ]);
  expect(both.stderr).toMatch(/Lag: 8 messages.*--offsets-storage/s);
  const chosen = await group.run('describe --offsets-storage kafka');
  expect(columnsOf(chosen, 'CURRENT-OFFSET')).toEqual(['8', '5', '-']);
  expect(chosen.stderr).not.toContain('--offsets-storage');
});

it('marks offsets that cannot be right, and shows the others', async () => {
  const group = await AdminGroup.on(cluster);
  await group.commit([4, 99]);
  await group.write(`offsets/${group.topic}/2`, 'garbage');
  await group.write('offsets/vanished/0', '7');
  const { code, stdout } = await group.run('describe --json');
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
      const group = await AdminGroup.on(cluster);
      const properties = { 'partition.assignment.strategy': assignor };
      await using first = await group.join({ properties });
      await using second = await group.join({ properties });
      await waitFor(() => first.owned.length + second.owned.length === 3 && second.owned.length > 0, {
        description: 'shares',
      });
      expect(await admin().verifyGroup(group.name)).toMatchObject({ ok: true, assignor, partitions: 3 });

      const path = `/consumers/${group.name}/owners/${group.topic}/0`;
      const other = first.owned.includes(`${group.topic}/0`) ? second : first;
      await zookeeper.set(path, `${other.consumerId}-0`);
      expect(codesOf(await admin().verifyGroup(group.name))).toEqual(['wrong-owner']);
      await zookeeper.remove(path);
      expect(codesOf(await admin().verifyGroup(group.name))).toEqual(['unowned']);
      expect(await admin().describeGroup(group.name)).toMatchObject({ state: 'Rebalancing' });
    },
  );

  it('names the nodes that a copy of ZooKeeper has left, with commands that a shell reads literally', async () => {
    const group = await AdminGroup.on(cluster);
    const registration = JSON.stringify({ pattern: 'static', subscription: { [group.topic]: 1 } });
    await group.write("ids/it's $HOME", registration);
    const owner = await group.write(`owners/${group.topic}/1`, 'copied-0');
    const { code, stdout } = await group.run('verify');
    expect(code).toBe(1);
    const shell = `zookeeper-shell.sh ${cluster.zookeeperConnect} delete`;
    expect(stdout).toContain(`${shell} '/consumers/${group.name}/ids/it'\\''s $HOME'\n  ${shell} ${owner}\n`);
    expect(columnsOf(await group.run('describe'), 'OWNER', 'MARKS')).toEqual([
      '- unowned',
      'copied-0 stale-owner',
      '- unowned',
    ]);
  });

  it('finds a new partition that the leader has not assigned, and members of both kinds', async () => {
    const group = await AdminGroup.on(cluster, { membership: 'coordinator' });
    await using managed = await group.join({ properties: { 'metadata.max.age.ms': 600_000 } });
    await managed.untilReceived(30);
    await cluster.addPartitions(group.topic, 4);
    expect(codesOf(await admin().verifyGroup(group.name))).toEqual(['unowned']);
    await using registered = await group.join({ properties: { 'group.membership': 'zookeeper' } });
    await registered.untilReceived(30);
    expect(codesOf(await admin().verifyGroup(group.name))).toEqual(['two-kinds']);
  });
});

it('groups says that a topic does not exist', async () => {
  const { address } = await AdminGroup.on(cluster);
  expect((await zkconsumer(`groups ${address} --topic ordres`)).stderr).toContain(
    'topic "ordres" does not exist',
  );
});
