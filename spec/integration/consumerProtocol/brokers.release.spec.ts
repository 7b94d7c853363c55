import { REBALANCE_IN_PROGRESS } from '../../../lib/kafka/protocol/errorCodes';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { produceValues } from '../../support/produceValues';
import { describeGroup } from '../support/consumerProtocol';
import { consumerGroup, LATEST, QUICK_HEARTBEATS, tappedKafka4 } from '../support/coordinatorOptions';
import { joinTwo, untilValues } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { goneFrom, lostIn } from '../support/partitionLists';
import { redirect } from '../support/replacedCluster';

describe.each(KAFKA_4)('on Kafka %s with default settings, members with the consumer protocol', (kafka) => {
  it('start with their partitions, and hand over without a loss or a repeat', async () => {
    await using cluster = await startCluster(tappedKafka4(kafka, {}));
    await using group = await TestGroup.on(cluster, consumerGroup({ properties: LATEST }));
    const [first, second] = [group.prepare(), group.prepare()];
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
  it('lets a classic member finish the first rebalance of their group, and then converts it', async () => {
    // With quicker heartbeats than those of the classic member, the wait for its partitions could earn a warning.
    await using cluster = await startCluster(
      tappedKafka4(kafka, { 'group.initial.rebalance.delay.ms': '3000' }),
    );
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const tap = cluster.taps.of(1);
    const classic = group.prepare({ properties: { 'group.protocol': 'classic' } });
    const member = group.prepare();
    const joinErrors: number[] = [];
    rewriteFor(group, classic, 'JoinGroup', ({ errorCode }) => void joinErrors.push(errorCode));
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
  it('keep their partitions while their only broker restarts', async () => {
    await using cluster = await startCluster(tappedKafka4(kafka));
    await using group = await TestGroup.on(cluster, consumerGroup());
    const members = await joinTwo(group);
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
    expect([members.map((member) => goneFrom(member, 'released')), lostIn(group)]).toEqual([released, []]);
    await group.join();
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
    it('joins the new one, and keeps no position of the old one', async () => {
      await using cluster = await startCluster(tappedKafka4(kafka));
      await using group = await TestGroup.on(cluster, consumerGroup({ load: false, partitions: 1 }));
      const tap = cluster.taps.of(1);
      const advertised = { 'advertised.listeners': `PLAINTEXT://${tap.proxy.address}` };
      const member = await group.join({ properties: { 'auto.commit.interval.ms': 50 } });
      await produceValues(cluster, group.topic, ['a', 'b', 'c']);
      await untilValues(group, ['c']);

      // Its address leads nowhere until the new cluster is there.
      await cluster.stopBroker(1);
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
      expect(await untilValues(group, ['g'])).toEqual(['a', 'b', 'c', 'd', 'e', 'f', 'g']);
      expect(member.eventsOf('cluster:replaced')).toHaveLength(1);
      expect((await describeGroup(group)).members).toHaveLength(1);
    });
  },
);
