import { UNSUPPORTED_VERSION } from '../../../lib/kafka/protocol/errorCodes';
import { lostSessions } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { HEARTBEAT, LATEST, QUICK_HEARTBEATS, useKafka4 } from '../support/ConsumerScene';
import { goneFrom, strategies, useCoordinator } from '../support/CoordinatedScene';

const QUICK = { 'heartbeat.interval.ms': 50 };
const CLASSIC = { properties: { 'group.protocol': 'classic' } } as const;

describe('on Kafka 3.9, a member with group.protocol=consumer', () => {
  const newScene = useCoordinator('3.9.1');

  it.each([
    ['range', 4],
    ['cooperative-sticky', 2],
  ])(
    'uses classic, warns, and with %s releases %s of 4 partitions for a newcomer',
    async (strategy, count) => {
      await using scene = await newScene({
        properties: { 'group.protocol': 'consumer', ...strategies(strategy) },
      });
      const [first] = await scene.pair();
      expect(first.logged.warnings).toEqual([withKeywords('uses classic … Kafka 4.0')]);
      expect([goneFrom(first, 'released').length, await scene.group.flaws()]).toEqual([count, FLAWLESS]);
    },
  );

  it('skips nothing that is written after it has its streams', async () => {
    await using scene = await newScene({ properties: { 'group.protocol': 'consumer', ...LATEST } });
    await scene.group.countFromNow(async () => {
      await scene.join();
    });
    await scene.group.settle();
    expect(await scene.group.flaws()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)(
  'on Kafka %s with the consumer protocol switched off, a member that asks for it',
  (kafka) => {
    const newScene = useKafka4(kafka, {
      ...QUICK_HEARTBEATS,
      'group.coordinator.rebalance.protocols': 'classic',
    });

    it.each([
      ['dynamic', LATEST],
      ['static', { 'group.instance.id': 'one' }],
    ])('uses classic, and warns, if it is %s', async (_, properties) => {
      await using scene = await newScene({ load: false, properties });
      const member = await scene.join();
      expect(member.logged.warnings).toEqual([withKeywords('uses classic … UNSUPPORTED_VERSION')]);
      const values = await scene.write('a');
      expect(await scene.received(values)).toEqual(values);
    });
  },
);

describe.each(KAFKA_4)(
  'on Kafka %s without conversion of groups, a member with group.protocol=consumer',
  (kafka) => {
    const newScene = useKafka4(kafka, { ...QUICK_HEARTBEATS, 'group.consumer.migration.policy': 'disabled' });

    it('uses classic in a classic group, and warns', async () => {
      await using scene = await newScene({ properties: QUICK });
      await scene.join(CLASSIC);
      const member = await scene.join();
      await scene.group.settle();
      expect(member.logged.warnings).toEqual([withKeywords('uses classic … GROUP_ID_NOT_FOUND')]);
      expect(await scene.group.end()).toEqual(FLAWLESS);
    });

    it('turns to classic, and is then eager, if the group has become a classic one while it was away', async () => {
      await using scene = await newScene({ properties: QUICK });
      const { group } = scene;
      const member = await scene.join();
      await group.settle();
      const heal = scene.dropHeartbeats(member);
      const sent = scene.heartbeatsOf(member).length;
      await group.until('a dropped heartbeat', () => scene.heartbeatsOf(member).length > sent);
      member.stream().pause();
      await scene.expel(member);
      const other = await scene.join(CLASSIC);
      heal();
      scene.tap.proxy.cut();
      await scene.untilLost(member);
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
      await using scene = await newScene({ properties: QUICK });
      const member = await scene.join();
      scene.rewrite(member, HEARTBEAT, () => ({ errorCode: UNSUPPORTED_VERSION }));
      await scene.untilLost(member);
      await scene.group.settle();
      expect(member.logged.warnings).toContainEqual(withKeywords('uses classic … UNSUPPORTED_VERSION'));
      scene.group.excuse(lostSessions(member));
      expect(await scene.group.flaws()).toEqual(FLAWLESS);
    });
  },
);
