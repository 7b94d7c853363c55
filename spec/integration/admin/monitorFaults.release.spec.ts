import { GroupAdmin, type GroupList, type OffsetsStorage } from '../../../lib/admin';
import type { GroupsView } from '../../../lib/cli/monitor/views';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { RunningMonitor } from '../../support/RunningMonitor';
import { waitFor } from '../../support/waitFor';
import { containing, LONG_TIMEOUT } from '../../support/zkconsumer';

let cluster: EmbeddedCluster;

const adminOf = (store: OffsetsStorage): GroupAdmin =>
  new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect, 'offsets.storage': store }, LONG_TIMEOUT);
const rewind = (group: string, store: OffsetsStorage): Promise<unknown> =>
  adminOf(store).resetOffsets(group, { topics: ['orders'], to: 'earliest', execute: true });

/** A stopped server costs a third of the time limit in each round. */
const start = (options = '--timeout 3000'): Promise<RunningMonitor> =>
  RunningMonitor.start(`--zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers} ${options}`);

function hasRows(...expected: string[]): (view: GroupsView) => boolean {
  return ({ groups }) =>
    groups
      .map(({ group, lag, staleSinceMs }) => `${group} ${lag}${staleSinceMs === null ? '' : ' old'}`)
      .sort()
      .join() === expected.join();
}

beforeEach(async () => {
  cluster = await startCluster({ kafka: '3.9', brokers: 1, topics: { orders: 1 } });
  cluster.produce('orders', ['unread']);
  await rewind('in-kafka', 'kafka');
  await rewind('in-zookeeper', 'zookeeper');
});
afterEach(() => cluster.stop());

it('keeps the old figures of ZooKeeper groups while ZooKeeper is away, and updates the others', async () => {
  await using monitor = await start();
  using page = await monitor.events();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));

  await cluster.stopZookeeper();
  const stoppedMs = Date.now();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1 old'));
  cluster.produce('orders', ['later']);
  const { groups } = await page.until('groups', hasRows('in-kafka 2', 'in-zookeeper 1 old'));
  expect(groups[1]?.staleSinceMs).toBeLessThanOrEqual(stoppedMs);
  const { errors } = await page.until('status', ({ failure }) => failure === null);
  expect(errors).toContainEqual(containing('ZooKeeper'));
  expect((await monitor.request('/api/groups/in-zookeeper')).status).toBe(503);
  expect((await monitor.request('/metrics')).body).not.toContain('in-zookeeper');

  await cluster.startZookeeper();
  await page.until('groups', hasRows('in-kafka 2', 'in-zookeeper 2'));
  await waitFor(() => monitor.command.stderr.endsWith('All figures are up to date again.\n'), {
    description: 'the note of the recovery',
  });
});

it('keeps the old figures of all groups if ZooKeeper uses up the time of a round', async () => {
  await using tap = await ZookeeperTap.start(cluster);
  await using monitor = await RunningMonitor.start(`--zookeeper ${tap.connectString} --timeout 3000`);
  using page = await monitor.events();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
  const hold = tap.hold(({ path }) => path === '/consumers');
  await page.until('groups', hasRows('in-kafka 1 old', 'in-zookeeper 1 old'));
  using one = await monitor.events('in-kafka');
  expect((await one.untilGroup()).errors).not.toEqual([]);
  hold.release();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
});

it('keeps the old figures of all groups while the brokers are away', async () => {
  await using monitor = await start();
  using page = await monitor.events();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
  await cluster.stopBroker(cluster.brokers[0]?.id ?? 0);
  await page.until('groups', hasRows('in-kafka 1 old', 'in-zookeeper 1 old'));
  using one = await monitor.events('in-kafka');
  expect((await one.untilGroup()).errors).toContainEqual(containing(cluster.bootstrapServers));
  await cluster.startBroker(cluster.brokers[0]?.id ?? 0);
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
});

it('starts without the cluster, and later says how old its figures are', async () => {
  cluster.network.refuse();
  await using monitor = await start();
  expect(await monitor.request('/api/groups')).toMatchObject({
    status: 503,
    body: containing('{"errors":["'),
  });
  using page = await monitor.events();
  expect(await page.until('status')).toMatchObject({ readAtMs: null, failure: expect.any(String) as string });
  expect(page.received.groups).toEqual([]);

  cluster.network.heal();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
  cluster.network.refuse();
  cluster.network.drop();
  const lostMs = Date.now();
  const { readAtMs } = await page.until('status', ({ failure }) => failure !== null);
  expect(readAtMs).toBeLessThanOrEqual(lostMs);
  const { body } = await monitor.request('/metrics');
  expect(body.split('\n').filter((line) => /^\w/.test(line))).toEqual(['zkconsumer_up 0']);
  using newPage = await monitor.events();
  expect((await newPage.until('groups')).groups.map(({ lag }) => lag)).toEqual([1, 1]);
  expect(await monitor.command.stop()).toBe(0);
});

it('names the option to correct, on the terminal and on the page', async () => {
  const advice = containing('of zookeeper.connect (--zookeeper) does not exist');
  await using monitor = await RunningMonitor.start(`--zookeeper ${cluster.zookeeperConnect}/nothing`);
  using page = await monitor.events();
  expect((await page.until('status', ({ failure }) => failure !== null)).failure).toEqual(advice);
  expect(monitor.command.stderr).toEqual(advice);
});

it('forgets a deleted group, and does not take a deleted topic for an outage', async () => {
  await using monitor = await start('--interval 0.1');
  using page = await monitor.events();
  await page.until('groups', hasRows('in-kafka 1', 'in-zookeeper 1'));
  await adminOf('kafka').deleteGroup('in-kafka');
  await page.until('groups', hasRows('in-zookeeper 1'));
  expect((await monitor.request('/api/groups/in-kafka')).status).toBe(404);
  cluster.deleteTopic('orders');
  await page.until('groups', hasRows('in-zookeeper null'));
});

it('shows the other groups beside one with malformed nodes', async () => {
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  for (const path of ['ids/x', 'offsets/orders/0', 'migration']) {
    await zookeeper.mkdirp(`/consumers/bad/${path}`);
    await zookeeper.set(`/consumers/bad/${path}`, '{nonsense');
  }
  await using monitor = await start('--interval 0.1');
  using page = await monitor.events('bad');
  expect((await page.untilGroup()).errors).toContainEqual(containing('/consumers/bad/'));
  const { groups } = await monitor.json<GroupList>('/api/groups');
  expect(Object.fromEntries(groups.map(({ group, lag }) => [group, lag]))).toEqual({
    bad: null,
    'in-kafka': 1,
    'in-zookeeper': 1,
  });
  await waitFor(() => page.received.group.length > 3, { description: 'more rounds' });
  const notes = monitor.command.stderr.split('\n');
  expect(notes).toContainEqual(containing('/consumers/bad/'));
  expect(notes).toEqual([...new Set(notes)]);
});

it('keeps names as they are, in the API, the events and the metrics', async () => {
  const names = ['..', 'a/b?c#d%', '<b>"é"\\\n\nevent: groups'];
  for (const name of names) await rewind(name, 'kafka');
  await using monitor = await start('--interval 600');
  for (const group of names) {
    expect(await monitor.json(`/api/groups/${encodeURIComponent(group)}`)).toMatchObject({ group, lag: 1 });
    using page = await monitor.events(group);
    expect((await page.untilGroup()).summary.group).toBe(group);
  }
  expect((await monitor.request('/metrics')).body).toContain(
    '\nkafka_consumergroup_members{consumergroup="<b>\\"é\\"\\\\\\n\\nevent: groups"} 0\n',
  );
});

it('does not ask the cluster for pages, the API or the metrics', async () => {
  await using monitor = await start('--interval 900');
  const first = await monitor.request('/api/groups');
  cluster.network.refuse();
  for (const group of [undefined, 'in-kafka', 'in-zookeeper']) {
    using page = await monitor.events(group);
    await page.until(group === undefined ? 'groups' : 'group');
    expect(await page.until('status')).toMatchObject({ failure: null, errors: [], intervalMs: 900_000 });
  }
  expect(await monitor.json('/api/groups/in-kafka')).toMatchObject({ lag: 1, errors: [] });
  expect((await monitor.request('/metrics')).body).toContain('\nzkconsumer_errors 0\n');
  expect(await monitor.request('/api/groups')).toMatchObject({ status: 200, body: first.body });
});
