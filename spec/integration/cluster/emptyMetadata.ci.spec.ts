import { GroupAdmin } from '../../../lib/admin';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  BOTH_MEMBERSHIPS,
  joinAs,
  joinEach,
  outcomesOf,
  stopEach,
  untilEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { columnsOf, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { EMPTY_METADATA, emptyMetadata } from '../support/rewrites';
import { bootstrapOnKafka4, TAPPED } from '../support/tappedCluster';

const OLD = numbered(10, 'old');
const READINGS = [
  { by: 'name', reading: {} },
  { by: 'filter', reading: { filter: { whitelist: 't.*' } } },
];

describe.each(EMPTY_METADATA)('a broker that knows $knows', ({ keepBrokers }) => {
  describe.each(READINGS)('and a subscription by $by', ({ reading }) => {
    it.concurrent.each(KINDS_OF_TIER)(
      'do not make a new %s group with "largest" read old messages',
      async (kind) => {
        await using cluster = await startCluster(TAPPED);
        await using group = await TestGroup.on(cluster, {
          topics: { t: 1 },
          properties: { 'auto.offset.reset': 'largest', 'metadata.max.age.ms': 1_000 },
        });
        cluster.produce('t', OLD);
        const empty = emptyMetadata(cluster.taps.of(1), keepBrokers, 3);
        const members = [await joinAs(group, kind, 'g', reading)];
        await untilEach(
          members,
          'a position',
          ({ connector }) => typeof connector.ownedPartitions()[0]?.nextOffset === 'number',
        );
        cluster.produce('t', ['later']);
        expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['later'] }));
        expect(empty.count).toBe(3);
      },
    );

    it.concurrent('do not do that either if it lasts until the group looks for its coordinator', async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { 'auto.offset.reset': 'largest' },
      });
      const { taps } = cluster;
      cluster.produce('t', OLD);
      cluster.clearMetadata(1, { keepBrokers });
      const joining = joinAs(group, 'coordinator', 'g', reading);
      await group.until('the search', () =>
        keepBrokers ? taps.of(1).requests('FindCoordinator').length > 0 : taps.metadataRequests.length > 3,
      );
      cluster.restoreBroker(1);
      const members = [await joining];
      cluster.produce('t', ['later']);
      expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['later'] }));
    });

    it.concurrent.each([
      ['3.9', 'coordinator'],
      ['4', 'zookeeper'],
    ] as const)('do not take the partitions from a running member (%s, %s)', async (kafka, kind) => {
      const properties = { 'auto.commit.enable': false, 'metadata.max.age.ms': 1_000 };
      await using cluster = await startCluster({ ...TAPPED, kafka });
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { ...bootstrapOnKafka4(cluster), ...properties },
      });
      cluster.produce('t', OLD);
      const member = await joinAs(group, kind, 'g', reading);
      await untilValue([member], 'old9');
      const tap = cluster.taps.of(1);
      const empty = emptyMetadata(tap, keepBrokers, 2);
      await group.until('the empty responses', () => empty.count === 2);
      const asked = tap.metadataRequests.length;
      await group.until('the next look', () => tap.metadataRequests.length > asked);
      cluster.produce('t', ['later']);
      expect(await outcomesOf([member], 'later')).toEqual(alike([member], { values: [...OLD, 'later'] }));
      expect(member.eventsOf('partitions:released')).toEqual([]);
    });

    it.concurrent('do not make the leader of a group assign nothing', async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 2 } });
      const leader = await joinAs(group, 'coordinator', 'g', reading);
      const tap = cluster.taps.of(1);
      const sync = tap.hold('JoinGroup', 'member0');
      const joining = joinAs(group, 'coordinator', 'g', reading);
      await sync.arrived;
      const empty = emptyMetadata(tap, keepBrokers, 2);
      sync.release();
      const other = await joining;
      await untilEach([leader, other], 'a partition', ({ owned }) => owned.length === 1);
      expect(empty.count).toBeGreaterThan(0);
      expect(leader.eventsOf('rebalance:finished').filter(({ owned }) => owned.length === 0)).toEqual([]);
    });
  });

  it.concurrent.each(['0.8', '3.9'] as const)('after its restart ends no loop (%s)', async (kafka) => {
    await using cluster = await startCluster({ ...TAPPED, kafka });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const { taps } = cluster;
    cluster.produce('t', OLD);
    const members = await joinEach(group, kafka === '0.8' ? ['zookeeper'] : KINDS_OF_TIER, 'g');
    await untilValue(members, 'old9');
    await cluster.stopBroker(1);
    await cluster.startBroker(1);
    cluster.clearMetadata(1, { keepBrokers });
    const asked = taps.metadataRequests.length;
    await group.until('empty responses', () => taps.metadataRequests.length >= asked + 3 * members.length);
    cluster.restoreBroker(1);
    cluster.produce('t', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: [...OLD, 'later'] }));
  });

  it.concurrent('is passed over for another broker', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1 },
      properties: { 'auto.offset.reset': 'largest' },
    });
    const { taps } = cluster;
    cluster.produce('t', OLD);
    cluster.clearMetadata(2, { keepBrokers });
    const servers = [2, ...(keepBrokers ? [] : [1])].map((id) => taps.of(id).proxy.address).join();
    const members = await joinEach(group, [...BOTH_MEMBERSHIPS, 'migrating'], 'g', {
      properties: { 'bootstrap.servers': servers },
    });
    await untilEach(
      members,
      'a position',
      ({ connector }) => typeof connector.ownedPartitions()[0]?.nextOffset === 'number',
    );
    cluster.produce('t', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['later'] }));
    expect(taps.of(2).metadataRequests).not.toEqual([]);
  });

  describe.each(BOTH_MEMBERSHIPS)('does not hide the lag of a %s group', (kind) => {
    const name = `g-${kind}`;

    /** The group reads one message and stops. Ten more follow. */
    async function leaveLag(group: TestGroup<Started>): Promise<void> {
      group.cluster.produce('t', ['read']);
      const members = await joinEach(group, [kind], 'g');
      await untilValue(members, 'read');
      await stopEach(members);
      group.cluster.produce('t', OLD);
    }

    it.concurrent('from GroupAdmin', async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      await leaveLag(group);
      const { zookeeperConnect, bootstrapServers } = group;
      const settings =
        kind === 'zookeeper'
          ? { 'zookeeper.connect': zookeeperConnect }
          : { 'bootstrap.servers': bootstrapServers };
      const calls = [
        [(admin: GroupAdmin) => admin.listGroups(), { groups: [{ group: name, lag: 10 }], errors: [] }],
        [(admin: GroupAdmin) => admin.describeGroup(name), { lag: 10, errors: [] }],
        [
          (admin: GroupAdmin) => admin.resetOffsets(name, { topics: ['t'], to: 'latest' }),
          { partitions: [{ newOffset: 11 }] },
        ],
      ] as const;
      for (const [call, result] of calls) {
        const empty = emptyMetadata(cluster.taps.of(1), keepBrokers, 2);
        expect(await call(new GroupAdmin(settings, LONG_TIMEOUT))).toMatchObject(result);
        expect(empty.count).toBe(2);
      }
    });

    it.concurrent('from zkconsumer', async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      await leaveLag(group);
      const { zookeeperConnect, bootstrapServers } = group;
      const address =
        kind === 'zookeeper' ? `--zookeeper ${zookeeperConnect}` : `--bootstrap-server ${bootstrapServers}`;
      for (const command of ['groups', `describe --group ${name}`]) {
        const empty = emptyMetadata(cluster.taps.of(1), keepBrokers, 1);
        const printed = await zkconsumer(`${command} ${address}`);
        expect([printed.code, columnsOf(printed, 'LAG')[0], empty.count]).toEqual([0, '10', 1]);
      }
    });
  });
});

describe('zkconsumer', () => {
  it.concurrent('fails if the only broker knows nothing until the time is over', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const empty = emptyMetadata(cluster.taps.of(1), false, Infinity);
    const { code } = await zkconsumer(`groups --bootstrap-server ${group.bootstrapServers} --timeout 1000`);
    expect(code).not.toBe(0);
    expect(empty.count).toBeGreaterThan(0);
  });
});
