import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup, type TestGroupOptions } from '../../support/group/TestGroup';
import type { BrokerTaps } from '../../support/proxy/BrokerTaps';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

const TWO_BROKERS = { brokers: 2, taps: true } as const;
const GROUP: TestGroupOptions = {
  membership: 'coordinator',
  topics: { t: { assignment: [[1], [2]] } },
};
const ONE_EACH = [0, 1].map((partition) => ({ partition, value: 'x' }));

/**
 * Cuts the connections. Each broker's address then leads to the other broker, until one of them has responded to this
 * request. The connections that were opened until then stay wrong.
 */
function swapUntil(
  taps: BrokerTaps,
  api: 'Fetch' | 'ListOffsets' | 'OffsetCommit' | 'DescribeGroups',
): Promise<void> {
  const [one, two] = [taps.of(1).proxy, taps.of(2).proxy];
  const swap = (): unknown => ([one.target, two.target] = [two.target, one.target]);
  swap();
  for (const proxy of [one, two]) proxy.cut();
  const holds = taps.all.map((tap) => tap.hold(api));
  return Promise.race(holds.map(({ arrived }) => arrived)).then(() => {
    swap();
    for (const hold of holds) hold.release();
  });
}

describe('after brokers have swapped their addresses', () => {
  it.each(['1.1', '3.9'] as const)('a member reads on from Kafka %s', async (kafka) => {
    await using cluster = await startCluster({ ...TWO_BROKERS, kafka });
    await using group = await TestGroup.on(cluster, { ...GROUP, membership: 'zookeeper' });
    const member = await group.join();
    cluster.produce('t', ONE_EACH);
    await member.untilReceived(2);
    await swapUntil(cluster.taps, 'Fetch');
    cluster.produce('t', ONE_EACH);
    await member.untilReceived(4);
    expect(member.errors).toEqual([]);
  });

  it('a commit reaches the coordinator', async () => {
    await using cluster = await startCluster(TWO_BROKERS);
    await using group = await TestGroup.on(cluster, GROUP);
    const member = await group.join({
      properties: { 'auto.commit.enable': false, 'session.timeout.ms': 45_000 },
    });
    cluster.produce('t', ONE_EACH);
    await member.untilReceived(2);
    await Promise.all([swapUntil(cluster.taps, 'OffsetCommit'), member.connector.commitOffsets()]);
    const stored = cluster.committedOffsets(group.name).get('t')?.values() ?? [];
    expect([...stored]).toMatchObject([{ offset: 1 }, { offset: 1 }]);
  });

  it('GroupAdmin finds the leaders and the coordinator within one call', async () => {
    await using cluster = await startCluster(TWO_BROKERS);
    await using group = await TestGroup.on(cluster, GROUP);
    cluster.produce('t', ONE_EACH);
    const settings = { 'bootstrap.servers': group.bootstrapServers, 'client.id': 'member-admin' };
    const admin = new GroupAdmin({ ...settings, 'offsets.storage': 'kafka' }, LONG_TIMEOUT);
    await admin.resetOffsets(group.name, { topics: ['t'], to: 'earliest', execute: true });
    const [, ends] = await Promise.all([
      swapUntil(cluster.taps, 'ListOffsets'),
      admin.listOffsets('t', 'latest'),
    ]);
    expect(ends).toMatchObject([{ nextOffset: 1 }, { nextOffset: 1 }]);
    const [, described] = await Promise.all([
      swapUntil(cluster.taps, 'DescribeGroups'),
      admin.describeGroup(group.name),
    ]);
    expect(described).toMatchObject({ lag: 2, errors: [] });
  });
});

it('elections close no connection', async () => {
  await using cluster = await startCluster({ ...TWO_BROKERS, kafka: '1.1' });
  await using group = await TestGroup.on(cluster, { topics: { t: { assignment: [[1], [2], [1, 2]] } } });
  const member = await group.join({ properties: { 'client.id': 'member' } });
  cluster.produce('t', ONE_EACH);
  await member.untilReceived(2);
  for (const [round, leader] of [1, 2, 1, 2, 1, 2].entries()) {
    cluster.moveLeader('t', 2, leader);
    cluster.produce('t', [{ partition: 2, value: 'x' }]);
    await member.untilReceived(3 + round);
  }
  expect(member.eventsOf('fetch:failed').length).toBeGreaterThanOrEqual(5);
  expect(cluster.taps.all.map((tap) => tap.fetchersOf('member', 'all').length)).toEqual([1, 1]);
});
