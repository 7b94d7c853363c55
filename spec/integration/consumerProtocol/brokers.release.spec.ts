import { REBALANCE_IN_PROGRESS } from '../../../lib/kafka/protocol/errorCodes';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { produceValues } from '../../support/produceValues';
import { LATEST, QUICK_HEARTBEATS, useKafka4 } from '../support/ConsumerScene';
import { goneFrom } from '../support/CoordinatedScene';
import { redirect } from '../support/scene';

describe.each(KAFKA_4)('on Kafka %s with default settings, members with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka, {});

  it('start with their partitions, and hand over without a loss or a repeat', async () => {
    await using scene = await newScene({ properties: LATEST });
    const { group } = scene;
    const [first, second] = [scene.prepare(), scene.prepare()];
    await group.countFromNow(async () => {
      await first.start();
    });
    await second.start();
    expect([first.owned.length, second.owned.length]).toEqual([2, 2]);
    expect(first.eventsOf('session:connected')).toMatchObject([{ timeoutMs: 45_000 }]);
    await group.leave(first);
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
    expect([...first.logged.warnings, ...second.logged.warnings]).toEqual([]);
  });
});

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  // With quicker heartbeats than those of the classic member, the wait for its partitions could earn a warning.
  const newScene = useKafka4(kafka, { 'group.initial.rebalance.delay.ms': '3000' });

  it('lets a classic member finish the first rebalance of their group, and then converts it', async () => {
    await using scene = await newScene({ load: false });
    const { group, tap } = scene;
    const classic = scene.prepare({ properties: { 'group.protocol': 'classic' } });
    const member = scene.prepare();
    const joinErrors: number[] = [];
    scene.rewrite(classic, 'JoinGroup', ({ errorCode }) => void joinErrors.push(errorCode));
    const starting = classic.start();
    await group.until('a join with a member id', () =>
      tap.requests('JoinGroup', classic.consumerId).some(({ memberId }) => memberId !== ''),
    );
    await Promise.all([starting, member.start()]);
    expect(joinErrors.filter((code) => code === REBALANCE_IN_PROGRESS).length).toBeLessThanOrEqual(1);
    await group.settle();
    expect([classic.owned.length, member.owned.length]).toEqual([2, 2]);
    expect([...classic.logged.warnings, ...member.logged.warnings]).toEqual([]);
  });
});

describe.each(KAFKA_4)('on Kafka %s, members with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka);

  it('keep their partitions while their only broker restarts', async () => {
    await using scene = await newScene();
    const { group, cluster } = scene;
    const members = await scene.pair();
    const released = members.map((member) => goneFrom(member, 'released'));
    await group.whileQuiet(async () => {
      await cluster.stopBroker(1);
      await group.until('the outage', () =>
        members.every(({ connector }) => connector.state === 'suspended'),
      );
      await cluster.startBroker(1);
    });
    await group.until('the coordinator', () =>
      members.every(({ connector }) => connector.state === 'running'),
    );
    await group.settle();
    expect([members.map((member) => goneFrom(member, 'released')), scene.lost]).toEqual([released, []]);
    await scene.join();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  it('keeps its partitions when another broker becomes the coordinator', async () => {
    const brokerProperties = { ...QUICK_HEARTBEATS, 'offsets.topic.replication.factor': '2' };
    await using cluster = await startCluster({
      on: 'both',
      kraft: true,
      kafka,
      brokers: 2,
      brokerProperties,
    });
    // Broker 1 is the controller, and must stay.
    let name = 'g';
    while ((await new GroupOffsets(cluster.brokers, name).coordinator()).id === 1) name += 'g';
    await using group = await TestGroup.on(cluster, {
      name,
      membership: 'coordinator',
      topics: { t: { assignment: [[1], [1]] } },
      load: true,
      properties: { 'group.protocol': 'consumer' },
    });
    const member = await group.join();
    await group.settle();
    await cluster.stopBroker(2);
    await group.join();
    await group.settle();
    expect([goneFrom(member, 'released').length, member.eventsOf('session:lost')]).toEqual([1, []]);
    expect(await group.end()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)(
  'when a cluster of Kafka %s is replaced, a member with the consumer protocol',
  (kafka) => {
    const newScene = useKafka4(kafka);

    it('joins the new one, and keeps no position of the old one', async () => {
      await using scene = await newScene({ load: false, partitions: 1 });
      const { group, tap } = scene;
      const advertised = { 'advertised.listeners': `PLAINTEXT://${tap.proxy.address}` };
      const member = await scene.join({ properties: { 'auto.commit.interval.ms': 50 } });
      await produceValues(scene.cluster, group.topic, ['a', 'b', 'c']);
      await scene.received(['c']);

      // Its address leads nowhere until the new cluster is there.
      await scene.cluster.stopBroker(1);
      const next = await startCluster({
        on: 'both',
        kraft: true,
        kafka,
        brokerProperties: (broker) => {
          redirect(tap.proxy, broker);
          return Promise.resolve({ ...QUICK_HEARTBEATS, ...advertised });
        },
      });
      group.defer(() => next.stop());
      await next.createTopic(group.topic);
      await produceValues(next, group.topic, ['d', 'e', 'f', 'g']);
      expect(await scene.received(['g'])).toEqual(['a', 'b', 'c', 'd', 'e', 'f', 'g']);
      expect(member.eventsOf('cluster:replaced')).toHaveLength(1);
      expect((await scene.describe()).members).toHaveLength(1);
    });
  },
);
