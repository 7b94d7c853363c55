import type { GroupDescription, GroupList } from '../../../lib/admin';
import { fractionsOf } from '../../../lib/cli/monitor/views';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { AdminGroup } from '../../support/group/AdminGroup';
import { RunningMonitor } from '../../support/RunningMonitor';
import { waitFor } from '../../support/waitFor';
import { zkconsumer } from '../../support/zkconsumer';

useCluster({ kafka: '3.9.1' });

let monitor: RunningMonitor;
beforeAll(async () => {
  monitor = await RunningMonitor.start(`--zookeeper ${cluster.zookeeperConnect}`);
});
afterAll(() => monitor.command.stop());

/** Without what depends on the time, or on earlier rounds, as the order of the groups does. */
function timeless(json: string): unknown {
  return JSON.parse(json, (name, value: unknown) =>
    ['lagSeconds', 'trend', 'verdict', 'stillSeconds', 'lastCommitSeconds', 'commitIntervalSeconds'].includes(
      name,
    )
      ? 'varies'
      : name === 'groups'
        ? new Set(value as unknown[])
        : value,
  );
}

describe.each(['zookeeper', 'coordinator'] as const)('a %s group', (kind) => {
  it('has the JSON of zkconsumer, and metrics', async () => {
    const group = await AdminGroup.on(cluster, { membership: kind });
    const { name, topic } = group;
    await group.commit([4, 10, 9]);
    await waitFor(async () => (await monitor.json<GroupDescription>(`/api/groups/${name}`)).lag === 7, {
      description: 'the lag',
    });

    const address = `--zookeeper ${cluster.zookeeperConnect} --json`;
    const { body, headers } = await monitor.request(`/api/groups/${name}`);
    expect(headers['content-type']).toBe('application/json; charset=utf-8');
    expect(timeless(body)).toEqual(
      timeless((await zkconsumer(`describe ${address} --group ${name}`)).stdout),
    );
    expect((JSON.parse(body) as GroupList['groups'][number]).lagSeconds).toBeGreaterThanOrEqual(6 * 3600);
    expect(timeless((await monitor.request('/api/groups')).body)).toEqual(
      timeless((await zkconsumer(`groups ${address}`)).stdout),
    );

    expect((await monitor.request('/metrics')).body.split('\n')).toEqual(
      expect.arrayContaining([
        'zkconsumer_up 1',
        `kafka_brokers ${cluster.brokers.length}`,
        `kafka_topic_partitions{topic="${topic}"} 3`,
        `kafka_topic_partition_current_offset{partition="0",topic="${topic}"} 10`,
        `kafka_consumergroup_current_offset{consumergroup="${name}",partition="0",topic="${topic}"} 4`,
        `kafka_consumergroup_current_offset_sum{consumergroup="${name}",topic="${topic}"} 23`,
        `kafka_consumergroup_lag{consumergroup="${name}",partition="0",topic="${topic}"} 6`,
        `kafka_consumergroup_lag_sum{consumergroup="${name}",topic="${topic}"} 7`,
        `kafka_consumergroup_members{consumergroup="${name}"} 0`,
      ]),
    );
  });

  it('appears on an open page, which then sees its lag grow, and a member come and go', async () => {
    const group = await AdminGroup.on(cluster, { membership: kind });
    const { name, topic } = group;
    using page = await monitor.events(name);
    expect(await page.until('group')).toEqual({ exists: false });

    await group.commit([10, 10, 10]);
    await page.untilGroup(({ summary }) => summary.countedPartitions === 3);
    await producer.send(topic, 1, [{ value: 'a' }, { value: 'b' }]);
    const behind = await page.untilGroup(({ summary }) => summary.lag === 2);
    expect(behind).toMatchObject({
      summary: { topics: [topic], unowned: 3, catchUpSeconds: null, staleSinceMs: null },
      store: group.store,
      findings: [{ code: 'no-members' }],
    });
    expect(behind.summary.trend).toBeGreaterThan(0);
    expect([behind.history.lags.at(-1), fractionsOf(behind.summary.curve).at(-1)]).toEqual([2, 1]);
    expect(behind.partitions.map(([, partition]) => partition)).toEqual([1, 0, 2]);

    await using member = await group.join();
    const joined = await page.untilGroup(
      ({ summary }) => summary.state === 'Stable' && summary.findings === 0,
    );
    const [id, owner] = [joined.members[0]?.consumerId, joined.owners[0]?.name];
    expect(joined).toMatchObject({
      summary: { kind, protocol: kind === 'zookeeper' ? null : 'classic', members: 1, unowned: 0 },
      owners: [{ member: 0 }],
      assignor: 'range',
    });
    expect(joined.changes.flatMap((change) => change.joined)).toEqual([id]);
    expect(joined.changes.flatMap(({ moves }) => moves)[0]).toMatchObject({ from: null, to: owner, topic });

    await member.stop();
    const left = await page.untilGroup(({ summary }) => summary.state === 'Empty' && summary.unowned === 3);
    expect(left.changes.flatMap((change) => change.left)).toEqual([id]);
    using list = await monitor.events();
    expect((await list.until('groups')).groups).toContainEqual(
      expect.objectContaining({ group: name, state: 'Empty' }),
    );
  });
});

it('has each series once if the stores of a group differ', async () => {
  const group = await AdminGroup.on(cluster);
  await group.commit([2], 'zookeeper');
  await group.commit([5], 'kafka');
  const labels = `{consumergroup="${group.name}",partition="0",topic="${group.topic}"}`;
  await waitFor(
    async () => (await monitor.json<GroupDescription>(`/api/groups/${group.name}`)).storesDiffer,
    {
      description: 'both offsets',
    },
  );
  const lines = (await monitor.request('/metrics')).body.split('\n');
  expect(lines.filter((line) => line.includes(labels))).toEqual([
    `kafka_consumergroup_current_offset${labels} 5`,
    `kafka_consumergroup_lag${labels} 5`,
    `kafka_consumergroupzookeeper_lag_zookeeper${labels} 8`,
  ]);
  const series = lines.map((line) => line.replace(/ \S+$/, ''));
  expect(series).toEqual([...new Set(series)]);
});
