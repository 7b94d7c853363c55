import { UNSUPPORTED_VERSION } from '../../../lib/kafka/protocol/errorCodes';
import { lostSessions } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { dropHeartbeats, expel, HEARTBEAT, heartbeatsOf } from '../support/consumerProtocol';
import {
  consumerGroup,
  cooperativeGroup,
  LATEST,
  QUICK_HEARTBEATS,
  strategies,
  tappedKafka,
  tappedKafka4,
} from '../support/coordinatorOptions';
import { joinTwo, produceToEach, untilLost, untilValues } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { goneFrom } from '../support/partitionLists';

const QUICK = { 'heartbeat.interval.ms': 50 };
const CLASSIC = { properties: { 'group.protocol': 'classic' } } as const;

describe('on Kafka 3.9, a member with group.protocol=consumer', () => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka('3.9.1'));
  });
  afterAll(() => cluster.stop());

  it.each([
    ['range', 4],
    ['cooperative-sticky', 2],
  ])(
    'uses classic, warns, and with %s releases %s of 4 partitions for a newcomer',
    async (strategy, count) => {
      await using group = await TestGroup.on(
        cluster,
        cooperativeGroup({ properties: { 'group.protocol': 'consumer', ...strategies(strategy) } }),
      );
      const [first] = await joinTwo(group);
      expect(first.logged.warnings).toEqual([withKeywords('uses classic … Kafka 4.0')]);
      expect([goneFrom(first, 'released').length, await group.flaws()]).toEqual([count, FLAWLESS]);
    },
  );

  it('skips nothing that is written after it has its streams', async () => {
    await using group = await TestGroup.on(
      cluster,
      cooperativeGroup({ properties: { 'group.protocol': 'consumer', ...LATEST } }),
    );
    await group.countFromNow(async () => {
      await group.join();
    });
    await group.settle();
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)(
  'on Kafka %s with the consumer protocol switched off, a member that asks for it',
  (kafka) => {
    let cluster: Started<Brokers>;
    beforeAll(async () => {
      cluster = await startCluster(
        tappedKafka4(kafka, {
          ...QUICK_HEARTBEATS,
          'group.coordinator.rebalance.protocols': 'classic',
        }),
      );
    });
    afterAll(() => cluster.stop());

    it.each([
      ['dynamic', LATEST],
      ['static', { 'group.instance.id': 'one' }],
    ])('uses classic, and warns, if it is %s', async (_, properties) => {
      await using group = await TestGroup.on(cluster, consumerGroup({ load: false, properties }));
      const member = await group.join();
      expect(member.logged.warnings).toEqual([withKeywords('uses classic … UNSUPPORTED_VERSION')]);
      const values = await produceToEach(group, 'a');
      expect(await untilValues(group, values)).toEqual(values);
    });
  },
);

describe.each(KAFKA_4)(
  'on Kafka %s without conversion of groups, a member with group.protocol=consumer',
  (kafka) => {
    let cluster: Started<Brokers>;
    beforeAll(async () => {
      cluster = await startCluster(
        tappedKafka4(kafka, { ...QUICK_HEARTBEATS, 'group.consumer.migration.policy': 'disabled' }),
      );
    });
    afterAll(() => cluster.stop());

    it('uses classic in a classic group, and warns', async () => {
      await using group = await TestGroup.on(cluster, consumerGroup({ properties: QUICK }));
      await group.join(CLASSIC);
      const member = await group.join();
      await group.settle();
      expect(member.logged.warnings).toEqual([withKeywords('uses classic … GROUP_ID_NOT_FOUND')]);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it('turns to classic, and is then eager, if the group has become a classic one while it was away', async () => {
      await using group = await TestGroup.on(cluster, consumerGroup({ properties: QUICK }));
      const tap = cluster.taps.of(1);
      const member = await group.join();
      await group.settle();
      const heal = dropHeartbeats(group, member);
      const sent = heartbeatsOf(group, member).length;
      await group.until('a dropped heartbeat', () => heartbeatsOf(group, member).length > sent);
      member.stream().pause();
      await expel(group, member);
      const other = await group.join(CLASSIC);
      heal();
      tap.proxy.cut();
      await untilLost(group, member);
      member.stream().resume();
      await group.settle();
      expect(member.logged.warnings).toContainEqual(withKeywords('uses classic … GROUP_ID_NOT_FOUND'));

      const owned = member.owned;
      await group.leave(other);
      await group.settle();
      expect(goneFrom(member, 'released')).toEqual(owned);
      group.excuse(lostSessions(member));
      expect(await group.flaws()).toEqual(FLAWLESS);
    });

    it('turns to classic when the protocol is switched off while it runs', async () => {
      await using group = await TestGroup.on(cluster, consumerGroup({ properties: QUICK }));
      const member = await group.join();
      rewriteFor(group, member, HEARTBEAT, () => ({ errorCode: UNSUPPORTED_VERSION }));
      await untilLost(group, member);
      await group.settle();
      expect(member.logged.warnings).toContainEqual(withKeywords('uses classic … UNSUPPORTED_VERSION'));
      group.excuse(lostSessions(member));
      expect(await group.flaws()).toEqual(FLAWLESS);
    });
  },
);
