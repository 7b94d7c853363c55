// One short test for each kind of member. Most of the thorough ones are in higher tiers.
import { startCluster } from '../support/cluster/startCluster';
import { addressOf, membershipOf, SETTINGS } from '../support/group/everyKind';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';

/** With the default, each step of a rebalance in Kafka 4's protocol takes up to 5 s. */
const QUICK_HEARTBEATS = {
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': '100',
};

// An eager member releases all four partitions when another one joins, a cooperative one only the two that move.
describe.each([
  { kind: 'zookeeper', kafka: '3.9', released: 4, atBroker: { state: 'Dead' } },
  { kind: 'cooperative', kafka: '3.9', released: 2, atBroker: { state: 'Dead' } },
  { kind: 'coordinator', kafka: '3.9', released: 4, atBroker: { type: 'classic', protocol: 'range' } },
  {
    kind: 'cooperative-sticky',
    kafka: '3.9',
    released: 2,
    atBroker: { type: 'classic', protocol: 'cooperative-sticky' },
  },
  { kind: 'consumer', kafka: '4', released: 2, atBroker: { type: 'consumer' } },
] as const)('members of the kind $kind', ({ kind, kafka, released, atBroker }) => {
  it('share a topic and hand it over, without losing or repeating a message', async () => {
    await using cluster = await startCluster({
      kafka,
      brokerProperties: kafka === '4' ? QUICK_HEARTBEATS : {},
    });
    await using group = await TestGroup.on(cluster, {
      membership: membershipOf(kind),
      load: true,
      properties: SETTINGS[kind],
    });
    const first = await group.join();
    await group.settle();
    await group.join();
    await group.settle();
    expect(first.eventsOf('partitions:released')[0]?.partitions).toHaveLength(released);
    expect(cluster.describeGroup(group.name)).toMatchObject(atBroker);

    await group.leave(first);
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});

describe('a member without a group', () => {
  it('resumes at the offset that its predecessor has committed', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1 },
      properties: { ...SETTINGS.groupless, ...addressOf(cluster) },
    });
    cluster.produce('t', ['a', 'b']);
    const first = await group.join();
    await first.untilReceived(2);
    expect(cluster.describeGroup(group.name).members).toEqual([]);
    await group.leave(first);

    cluster.produce('t', ['c']);
    const second = await group.join();
    await second.untilReceived(1);
    expect(second.messages.map(({ value }) => value)).toEqual(['c']);
  });
});
