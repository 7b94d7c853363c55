import { GroupAdmin, type GroupDescription } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../support/members/LocalMember';
import { RunningMonitor } from '../../support/RunningMonitor';
import { columnsOf, containing, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';

/* What the tools say of a topic that was recreated while its ZooKeeper group was stopped. */

let cluster: EmbeddedCluster;
afterEach(() => cluster.stop());

const address = (): string => `--zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers} -G g`;
const run = (line: string): ReturnType<typeof zkconsumer> => zkconsumer(`${line} ${address()}`);
const describeGroup = async (): Promise<GroupDescription> =>
  JSON.parse((await run('describe --json')).stdout) as GroupDescription;

/** Each message's offset is also its hour, in UTC. */
function produce(count: number): void {
  const at = (hour: number): number => Date.UTC(2020, 0, 1, hour);
  cluster.produce(
    't',
    Array.from({ length: count }, (_, n) => ({ value: String(n), timestampMs: at(n) })),
  );
}

function recreate(count: number): void {
  cluster.deleteTopic('t');
  cluster.createTopic('t');
  produce(count);
}

/** Lets a member read `count` messages and stop. Returns the offset of the first. */
async function read(count: number, properties = {}): Promise<number | undefined> {
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: { 'bootstrap.servers': cluster.bootstrapServers, ...properties },
  });
  await member.untilReceived(count);
  return member.messages[0]?.offset;
}

describe.each(['3.9', '4'] as const)('on Kafka %s, after a group has read 5 messages', (kafka) => {
  beforeEach(async () => {
    cluster = await startCluster({ kafka, topics: { t: 1 } });
    produce(5);
    await read(5);
  });

  it.each([3, 5, 8])(
    'all tools count the %i messages of the new topic, until it has read them',
    async (count) => {
      recreate(count);
      await using monitor = await RunningMonitor.start(address());
      using events = await monitor.events();
      const shown = async (): Promise<unknown> => {
        const [row] = (await describeGroup()).partitions;
        return {
          lag: row?.lag,
          isMarked: row?.marks.includes('recreated'),
          hasWaited: (row?.lagSeconds ?? 0) > 0,
          listed: columnsOf(await run('groups'), 'LAG').join(),
          metric: /^kafka_consumergroup_lag_sum.* (\d+)$/m.exec(
            (await monitor.request('/metrics')).body,
          )?.[1],
          isWarned: (await run('export-offsets')).stderr.includes('If it was created again'),
        };
      };
      const lagOf = (lag: number, isNoted: boolean): unknown => {
        const text = String(lag);
        return { lag, listed: text, metric: text, isMarked: isNoted, hasWaited: isNoted, isWarned: isNoted };
      };
      await events.until('groups', ({ groups: [row] }) => row?.lag === count && row.recreated === 1);
      expect(await shown()).toEqual(lagOf(count, true));

      expect(await read(count)).toBe(0);
      await events.until('groups', ({ groups: [row] }) => row?.lag === 0 && row.recreated === 0);
      expect(await shown()).toEqual(lagOf(0, false));
    },
  );

  it('reset-offsets refuses to skip messages of the new topic by mistake', async () => {
    recreate(5);
    for (const [target, reason] of [
      ['--shift-by -2', 'belong to an earlier topic'],
      ['--to-datetime 2020-01-01T03:00', 'would skip 3 unread messages'],
      ['--to-offset 9', 'beyond the end'],
    ] as const) {
      const result = await run(`reset-offsets -t t ${target} --execute`);
      expect(result).toMatchObject({ code: 2, stderr: containing(reason) });
    }
    expect(await read(5)).toBe(0);
  });

  it('reset-offsets shifts to the first message of the new topic', async () => {
    recreate(8);
    expect((await run('reset-offsets -t t --shift-by -1000 --execute')).code).toBe(0);
    expect((await describeGroup()).partitions).toMatchObject([
      { currentOffset: 0, lag: 8, marks: ['unowned'] },
    ]);
  });

  it('the monitor neither counts nor marks the old offset once the group commits to Kafka', async () => {
    recreate(3);
    await read(3, { 'offsets.storage': 'kafka', 'dual.commit.enabled': false });
    await using monitor = await RunningMonitor.start(address());
    using events = await monitor.events();
    expect((await events.until('groups')).groups).toMatchObject([{ lag: 0, recreated: 0 }]);
  });

  it('the monitor does not call a topic recreated that is only deleted', async () => {
    cluster.deleteTopic('t');
    await using monitor = await RunningMonitor.start(address());
    using events = await monitor.events();
    expect((await events.until('groups')).groups).toMatchObject([{ deleted: ['t'], recreated: 0 }]);
    expect((await monitor.request('/metrics')).body).not.toContain('topic="t"');
  });
});

it.each(['3.9', '4'] as const)(
  'on Kafka %s, the tools leave out the partitions that a recreated topic no longer has',
  async (kafka) => {
    cluster = await startCluster({ kafka, topics: { t: 2 } });
    cluster.produce(
      't',
      [0, 1].map((partition) => ({ partition, value: 'old' })),
    );
    await read(2);
    recreate(3);
    await read(3);
    await using monitor = await RunningMonitor.start(address());
    using events = await monitor.events();
    expect((await events.until('groups')).groups).toMatchObject([
      { lag: 0, isLagComplete: true, deleted: [], recreated: 0 },
    ]);
    expect(await describeGroup()).toMatchObject({ partitions: [{ partition: 0 }], errors: [] });
  },
);

it('the tools, like a member, use an offset that was copied to ZooKeeper before its topic', async () => {
  cluster = await startCluster({ kafka: '3.9' });
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  await zookeeper.mkdirp('/consumers/g/offsets/t/0');
  await zookeeper.set('/consumers/g/offsets/t/0', '7');
  cluster.createTopic('t');
  produce(10);
  expect((await describeGroup()).partitions).toMatchObject([{ lag: 3, marks: ['unowned'] }]);
  const admin = new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect }, LONG_TIMEOUT);
  const { partitions } = await admin.resetOffsets('g', { topics: ['t'], to: { shiftBy: -2 } });
  expect(partitions).toMatchObject([{ newOffset: 5 }]);
  expect(await read(3)).toBe(7);
});
