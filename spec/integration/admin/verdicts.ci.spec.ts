import { GroupAdmin, type GroupList } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { pollsLast } from '../../support/pollsLast';
import { RunningMonitor } from '../../support/RunningMonitor';
import { waitFor } from '../../support/waitFor';
import { columnsOf, containing, LONG_TIMEOUT, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

let cluster: EmbeddedCluster;
let admin: GroupAdmin;
let address: string;

beforeEach(async () => {
  cluster = await startCluster({
    brokers: 2,
    topics: { old: { assignment: [[1]] }, fresh: { assignment: [[2]] } },
  });
  admin = new GroupAdmin(
    { 'bootstrap.servers': cluster.bootstrapServers, 'offsets.storage': 'kafka' },
    LONG_TIMEOUT,
  );
  address = `-b ${cluster.bootstrapServers}`;
  cluster.produce('old', [{ value: 'a', timestampMs: Date.now() - 7_200_000 }]);
  cluster.produce('fresh', ['a', 'b']);
  await admin.resetOffsets('both', { topics: ['old', 'fresh'], to: 'earliest', execute: true });
  await admin.resetOffsets('one', { topics: ['fresh'], to: 'earliest', execute: true });
});
afterEach(() => cluster.stop());

it('marks an age that leaves out a partition, and counts the error', async () => {
  cluster.failNextRequest({ api: 'Fetch', errorCode: 'NOT_LEADER_OR_FOLLOWER', topic: 'old', times: 1000 });
  expect(columnsOf(await zkconsumer(`groups ${address} -G both`), 'GROUP', 'MARKS')).toEqual([
    'both age-incomplete',
  ]);
  expect(await zkconsumer(`describe ${address} -G both`)).toMatchObject({
    code: 3,
    stderr: containing('3 messages, at least'),
  });
  await using monitor = await RunningMonitor.start(`${address} --group both`);
  const { body } = await monitor.request('/metrics');
  expect(body).toContain('zkconsumer_errors 1\n');
  expect(body).toContain('zkconsumer_group_age_complete{consumergroup="both"} 0\n');
  expect(body).not.toContain('"one"');
});

it.each([
  [5_000, expect.any(Number) as number],
  [1_800_000, null],
])('never gives a message the age 0, even %d ms before its time', async (aheadMs, age) => {
  await admin.resetOffsets('one', { topics: ['fresh'], to: 'latest', execute: true });
  cluster.produce('fresh', [{ value: 'c', timestampMs: Date.now() + aheadMs }]);
  const { lagSeconds } = await admin.describeGroup('one');
  expect(lagSeconds).toEqual(age);
  expect(lagSeconds).not.toBe(0);
});

it('lists a group that has lost messages first, also in the monitor of one topic', async () => {
  await admin.resetOffsets('both', { topics: ['old'], to: 'latest', execute: true });
  await admin.resetOffsets('lost', { topics: ['old'], to: 'earliest', execute: true });
  cluster.deleteRecords('old', 0, 1);
  expect(columnsOf(await zkconsumer(`groups ${address}`), 'GROUP', 'MARKS')).toEqual([
    'lost out-of-range',
    'both -',
    'one -',
  ]);
  await using monitor = await RunningMonitor.start(`${address} --topic old`);
  expect((await monitor.json<GroupList>('/api/groups')).groups).toMatchObject([
    { group: 'lost', outOfRange: 1 },
    { group: 'both', outOfRange: 0, lag: 0 },
  ]);
  const { body } = await monitor.request('/metrics');
  expect(body).toContain('zkconsumer_group_out_of_range_partitions{consumergroup="lost"} 1\n');
  expect(body).toContain('zkconsumer_group_verdict{consumergroup="lost",verdict="stopped"} 1\n');
});

it.each(['groups', 'describe'])(
  '%s --watch calls a group without members stopped until it commits',
  async (command) => {
    const watch = startZkconsumer(`${command} ${address} -G one --watch --interval 0.1`);
    const until = (verdict: string): Promise<unknown> =>
      waitFor(() => (watch.stdout + watch.stderr).includes(verdict), { description: verdict });
    try {
      await until('stopped');
      expect(watch.stdout + watch.stderr).not.toContain('keeping-up');
      await admin.resetOffsets('one', { topics: ['fresh'], to: 'latest', execute: true });
      await until('keeping-up');
    } finally {
      await watch.stop();
    }
  },
);

it('gives only the group of --commit-interval longer for a commit', async () => {
  const hang = async (group: string): Promise<LocalMember> => {
    await admin.resetOffsets(group, { topics: ['fresh'], to: 'earliest', execute: true });
    return LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group,
      topics: { fresh: 1 },
      properties: { 'group.membership': 'coordinator', 'bootstrap.servers': cluster.bootstrapServers },
      consume: false,
    });
  };
  await using _export = await hang('team=export');
  await using _other = await hang('other');
  using clock = pollsLast(300_000);
  await using monitor = await RunningMonitor.start(
    `${address} --commit-interval team=export=1h --commit-interval mistyped=1h`,
  );
  const stalledIn = ({ groups }: Pick<GroupList, 'groups'>): string[] =>
    groups.filter(({ verdict }) => verdict === 'stalled').map(({ group }) => group);
  using events = await monitor.events();
  await events.until('groups', (list) => stalledIn(list).length === 2);

  expect(clock.nowMs).toBeGreaterThan(7_200_000);
  expect(events.received.groups.map(stalledIn)).toContainEqual(['other']);
  expect(stalledIn(await monitor.json<GroupList>('/api/groups'))).toEqual(['other', 'team=export']);
  expect((await monitor.json<GroupList>('/api/groups')).groups.slice(0, 2)).toMatchObject([
    { lastCommitSeconds: null, commitIntervalSeconds: 60 },
    { lastCommitSeconds: null, commitIntervalSeconds: 3600 },
  ]);
  expect((await monitor.request('/metrics')).body).toContain('"team=export",verdict="stalled"} 1\n');
  expect(monitor.command.stderr.match(/--commit-interval.*/g)).toEqual([
    '--commit-interval: group "mistyped" is not among the monitored groups',
  ]);
});
