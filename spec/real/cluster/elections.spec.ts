// Elections that go wrong, on real brokers. Broker 1 is the controller and the coordinator; 2 and 3 have the topics.
import { HOST } from '../../support/cluster/clusterFiles';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  BOTH_MEMBERSHIPS,
  EVERY_STORE,
  joinEach,
  outcomesOf,
  stopEach,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { metadataRequest } from '../../support/produce/requests';
import { produceValues } from '../../support/produceValues';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { javaAlong, valuesUpTo } from '../support/playAlong';

const BROKER = {
  'group.initial.rebalance.delay.ms': '0',
  'controlled.shutdown.enable': 'false',
  'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
};

const NOWHERE = { host: HOST, port: 0 };

let cluster: RealCluster;
/** The way of broker 2 to ZooKeeper. */
let toZookeeper: FaultProxy;

beforeAll(async () => {
  cluster = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 3, brokerProperties: BROKER });
  toZookeeper = await FaultProxy.to(cluster.zookeeperServers[0] ?? NOWHERE);
  await cluster.stopBroker(2);
  await cluster.stopBroker(3);
  await cluster.startBrokerOn(cluster.brokers[1]?.port ?? 0, 2, {
    ...BROKER,
    'broker.rack': 'near',
    'zookeeper.connect': `${toZookeeper.address}/kafka`,
    'zookeeper.session.timeout.ms': '6000',
  });
  await cluster.startBroker(3);
  await cluster.createTopic('__consumer_offsets', { assignment: [[1], [1], [1]] });
});

afterAll(async () => {
  await cluster.stop();
  await toZookeeper[Symbol.asyncDispose]();
});

function addressOf(id: number): string {
  return cluster.brokers.map(({ host, port }) => `${host}:${port}`)[id - 1] ?? '';
}

/** According to broker 1. */
async function leaderOf(topic: string): Promise<number | undefined> {
  const connection = new BrokerConnection(cluster.brokers[0] ?? NOWHERE, { timeoutMs: BUSY_MS });
  try {
    return (await connection.ask(metadataRequest([topic]))).topics[0]?.partitions[0]?.leader;
  } finally {
    connection.close();
  }
}

function groupOn(topic: string, config: Record<string, string> = {}): Promise<TestGroup> {
  return TestGroup.on(cluster, {
    topics: { [topic]: { assignment: [[2, 3]], config } },
  });
}

describe('an unclean election that cuts a log back from 120 to 100 messages', () => {
  it('lets running and restarted members continue at 100', async () => {
    const [kept, gone, fresh] = [numbered(100, 'kept'), numbered(20, 'gone'), numbered(30, 'new')];
    await using group = await groupOn('cut', { 'unclean.leader.election.enable': 'true' });
    await produceValues(cluster, 'cut', kept);
    await cluster.stopBroker(3);
    await produceValues(cluster, 'cut', gone);
    const [running, stopped, runningJava, stoppedJava] = await Promise.all([
      joinEach(group, EVERY_STORE, 'running'),
      joinEach(group, WITH_OFFSETS_IN_KAFKA, 'restarted'),
      javaAlong(group, 'running'),
      javaAlong(group, 'restarted'),
    ]);
    await untilValue([...running, ...stopped], 'gone19');
    await valuesUpTo(group, [...runningJava, ...stoppedJava], 'gone19');
    await stopEach([...stopped, ...stoppedJava]);

    await cluster.stopBroker(2);
    await cluster.startBroker(3);
    await produceValues(cluster, 'cut', fresh.slice(0, 10));
    await untilValue(running, 'new9');
    // From here on, the stored offset is in range again.
    await produceValues(cluster, 'cut', fresh.slice(10));
    const restarted = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'restarted');
    const restartedJava = await javaAlong(group, 'restarted');
    await cluster.startBroker(2);

    const all = [...kept, ...gone, ...fresh];
    const truncated = [{ topic: 'cut', partition: 0, from: 120, to: 100 }];
    expect(await valuesUpTo(group, runningJava, 'new29')).toEqual(runningJava.map(() => all));
    expect(await valuesUpTo(group, restartedJava, 'new29')).toEqual(restartedJava.map(() => fresh));
    expect({ ...(await outcomesOf(running, 'new29')), ...(await outcomesOf(restarted, 'new29')) }).toEqual({
      ...alike(running, { values: all, truncated }),
      ...alike(restarted, { values: fresh, truncated }),
    });
    for (const { logged } of [...running, ...restarted])
      expect(logged.warnings).toContainEqual(withKeywords('cut/0 … truncated'));
  });
});

describe('a leader that loses ZooKeeper, but still responds to clients', () => {
  const [old, fresh] = [numbered(100, 'old'), numbered(50, 'new')];
  const properties = { 'metadata.max.age.ms': 2_000 };

  it('is left by its readers, and resets no position that comes from its successor', async () => {
    await using group = await groupOn('deposed');
    await produceValues(cluster, 'deposed', old);
    const near = { properties: { ...properties, 'client.rack': 'near' } };
    const running = [
      ...(await joinEach(group, BOTH_MEMBERSHIPS, 'staying', { properties })),
      ...(await joinEach(group, BOTH_MEMBERSHIPS, 'near', near)),
    ];
    await untilValue(running, 'old99');

    await toZookeeper.refuse();
    await waitFor(async () => (await leaderOf('deposed')) === 3, { description: 'the election' });
    await produceValues(cluster, 'deposed', fresh);

    const from = (id: number): Record<string, string> => ({ 'bootstrap.servers': addressOf(id) });
    const before = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'back', { properties: from(1) });
    const beforeJava = await javaAlong(group, 'back', from(1));
    await untilValue(before, 'new49');
    await valuesUpTo(group, beforeJava, 'new49');
    await stopEach([...before, ...beforeJava]);
    // The deposed leader is the first that they ask. Its log ends at 100, and their offset is 150.
    const restarted = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'back', { properties: from(2) });
    const restartedJava = await javaAlong(group, 'back', { ...from(2), 'metadata.max.age.ms': '2000' });
    await produceValues(cluster, 'deposed', ['last']);

    expect({ ...(await outcomesOf(running, 'last')), ...(await outcomesOf(restarted, 'last')) }).toEqual({
      ...alike(running, { values: [...old, ...fresh, 'last'] }),
      ...alike(restarted, { values: ['last'] }),
    });
    // Java's consumer may wait for as long as the broker is cut off.
    await toZookeeper.accept();
    expect(await valuesUpTo(group, restartedJava, 'last')).toEqual(restartedJava.map(() => ['last']));
  });
});
