// A cooperative group with a Java consumer whose coordinator stops, with both group protocols, on real brokers.
import { groupAwayFromController } from '../../real/support/groupAwayFromController';
import { joinJava } from '../../support/clients/joinJava';
import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { KraftCluster } from '../../support/cluster/KraftCluster';
import { RealCluster } from '../../support/cluster/RealCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { CONSUMER, CONSUMER_RELEASES, fallbacksIn } from '../support/consumerProtocol';
import { MoveWatch, NO_MOVES } from '../support/MoveWatch';
import { javaListing, listing } from '../support/stickyClients';

/** Outlasts the restart of a broker on a busy machine. */
const SESSION_MS = 180_000;
const CLASSIC_SETTINGS = {
  ours: { ...listing('cooperative-sticky'), 'session.timeout.ms': SESSION_MS, 'heartbeat.interval.ms': 500 },
  java: { ...javaListing('cooperative-sticky'), 'session.timeout.ms': String(SESSION_MS) },
  brokers: {},
};
const CONSUMER_SETTINGS = {
  ours: CONSUMER,
  java: CONSUMER,
  brokers: {
    'group.consumer.session.timeout.ms': String(SESSION_MS),
    'group.consumer.max.session.timeout.ms': String(SESSION_MS),
  },
};

const COORDINATOR = 2;

describe.each([
  ...['3.9.1', '4.4.0'].map((kafka) => ({ kafka, protocol: 'classic', settings: CLASSIC_SETTINGS })),
  ...CONSUMER_RELEASES.map((kafka) => ({ kafka, protocol: 'consumer', settings: CONSUMER_SETTINGS })),
])('a cooperative group with Java and the protocol $protocol on Kafka $kafka', ({ kafka, settings }) => {
  function startBrokers(replicas: number): Promise<RealCluster | KraftCluster> {
    const brokerProperties = { ...settings.brokers, 'offsets.topic.replication.factor': String(replicas) };
    return (usesZookeeper(kafka) ? RealCluster : KraftCluster).start({ kafka, brokers: 2, brokerProperties });
  }

  async function groupOn(brokers: RealCluster | KraftCluster, replicas: number): Promise<TestGroup> {
    const name = await groupAwayFromController(brokers);
    const topics = { orders: { partitions: 6, replicas } };
    const properties = settings.ours;
    return TestGroup.on(brokers, { name, membership: 'coordinator', topics, load: true, properties });
  }

  it('keeps all partitions through a restart of its coordinator, and then hands some over', async () => {
    await using brokers = await startBrokers(1);
    await using group = await groupOn(brokers, 1);
    const members = [await group.join(), await joinJava(group, kafka, settings.java)];
    await group.settle();
    const moves = new MoveWatch(group, members);

    await brokers.stopBroker(COORDINATOR);
    await brokers.startBroker(COORDINATOR);
    expect(await moves.settle()).toEqual(NO_MOVES);

    await group.join();
    expect(await moves.settle()).toEqual({ taken: 2, interrupted: [] });
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(fallbacksIn(group)).toEqual([]);
  });

  it('keeps all partitions when its coordinator and half of the leaders move, and rebalances with the next one', async () => {
    await using brokers = await startBrokers(2);
    await using group = await groupOn(brokers, 2);
    const leader = await joinJava(group, kafka, settings.java);
    await group.settle();
    const members = [leader, await group.join()];
    await group.settle();
    const moves = new MoveWatch(group, members);

    await brokers.stopBroker(COORDINATOR);
    const offsets = new GroupOffsets(brokers.brokers, group.name);
    await group.until('the next coordinator', async () => (await offsets.coordinator()).id !== COORDINATOR);
    expect(await moves.settle()).toEqual(NO_MOVES);

    const third = await group.join();
    expect(await moves.settle()).toEqual({ taken: 2, interrupted: [] });
    await Promise.all([brokers.startBroker(COORDINATOR), group.leave(third)]);
    expect(await moves.settle()).toEqual(NO_MOVES);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(fallbacksIn(group)).toEqual([]);
  });
});
