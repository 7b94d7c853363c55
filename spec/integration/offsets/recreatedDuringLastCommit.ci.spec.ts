import { setTimeout as sleep } from 'node:timers/promises';

import { CONFIRMED_MS } from '../../../lib/cluster/TopicIdentity';
import { HOST, type BrokerAddress } from '../../support/cluster/clusterFiles';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties, Brokers } from '../../support/cluster/TestCluster';
import { numbered } from '../../support/group/embeddedGroup';
import { addressOf, membershipOf, SETTINGS, type Kind } from '../../support/group/everyKind';
import { TestGroup, type Cluster } from '../../support/group/TestGroup';
import { produceValues } from '../../support/produceValues';
import { advertising } from '../../support/proxy/BrokerTaps';
import { CommitGate } from '../../support/proxy/CommitGate';
import { KafkaTap } from '../../support/proxy/KafkaTap';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { QUICK_HEARTBEATS } from '../support/coordinatorOptions';

const OLD = numbered(10, 'old');
const NEW = numbered(15, 'new');

/** What makes a member's last commit. With manual commits, a member finally refreshes its offsets in Kafka. */
type Committer = 'the connector' | 'the program' | 'the listener' | 'a refresh';
/** In a late shutdown, the member has read the new topic before its commit arrives, and commits none of that. */
type Race = readonly [Committer, 'shutdown' | 'rebalance' | 'late shutdown'];

const RACES: readonly Race[] = [
  ['the connector', 'shutdown'],
  ['the connector', 'rebalance'],
  ['the program', 'shutdown'],
  ['the listener', 'shutdown'],
];
const IN_KAFKA: readonly Race[] = [...RACES, ['a refresh', 'shutdown']];

const GROUPS: readonly [string, Kind, '3.9.1' | 'KRaft', readonly Race[]][] = [
  ['a ZooKeeper group', 'zookeeper', '3.9.1', RACES],
  ['a ZooKeeper group on KRaft', 'zookeeper', 'KRaft', RACES],
  ['a ZooKeeper group with offsets in Kafka', 'kafka', '3.9.1', IN_KAFKA],
  ['a coordinator group', 'coordinator', '3.9.1', [...IN_KAFKA, ['the program', 'late shutdown']]],
];

describe.each(GROUPS)('%s reads a recreated topic from its first message', (_, kind, kafka, races) => {
  let cluster: Cluster & Pick<Brokers, 'deleteTopic' | 'stop'>;
  let gate: CommitGate;
  let zookeeperConnect: string;

  beforeAll(async () => {
    gate = await CommitGate.start(kind === 'zookeeper' ? 'zookeeper' : 'kafka');
    const brokerProperties = (broker: BrokerAddress): Promise<BrokerProperties> => {
      gate.proxy.target = broker;
      return Promise.resolve({
        'group.initial.rebalance.delay.ms': '0',
        ...(kind !== 'zookeeper' && advertising(kafka, gate.proxy)),
      });
    };
    // No real test cluster has both KRaft brokers and ZooKeeper.
    cluster = await (kafka === 'KRaft'
      ? startCluster({ kafka: '4', brokerProperties })
      : startCluster({ on: 'both', kafka, brokerProperties }));
    zookeeperConnect = cluster.zookeeperConnect ?? '';
    if (kind !== 'zookeeper') return;
    const [address = ''] = zookeeperConnect.split('/');
    gate.proxy.target = { host: HOST, port: Number(address.split(':')[1]) };
    zookeeperConnect = zookeeperConnect.replace(address, gate.proxy.address);
  });

  afterAll(async () => {
    await cluster.stop();
    await gate[Symbol.asyncDispose]();
  });

  it.each(races)(
    'if it is recreated during the last commit, which %s makes for a %s',
    async (committer, cause) => {
      const properties = {
        ...SETTINGS[kind],
        ...(kafka === 'KRaft' && addressOf(cluster)),
        'auto.commit.enable': committer === 'the connector',
        'auto.offset.reset': 'smallest',
        // A real broker needs seconds to recreate a topic, and the heartbeats wait behind the commit.
        'zookeeper.session.timeout.ms': 30_000,
        'session.timeout.ms': 30_000,
      } as const;
      await using group = await TestGroup.on(cluster, {
        membership: membershipOf(kind),
        partitions: 1,
        zookeeperConnect,
        properties,
      });
      group.defer(() => gate.open());
      await produceValues(cluster, group.topic, OLD);
      const first = group.prepare({ name: 'z' });
      const { connector } = first;
      if (committer === 'the listener')
        connector.setConsumerRebalanceListener({
          beforeReleasingPartitions: () => connector.commitOffsets(),
        });
      await first.start();
      await first.untilReceived(OLD.length);
      if (committer === 'a refresh') await connector.commitOffsets();
      const next = group.prepare({ name: 'a' });

      gate.close();
      async function handOver(): Promise<void> {
        if (committer === 'the program') await connector.commitOffsets();
        if (cause !== 'rebalance') await first.stop();
        await next.start();
      }
      async function recreate(): Promise<void> {
        await group.until('the last commit', () => gate.isHolding);
        await cluster.deleteTopic(group.topic);
        await cluster.createTopic(group.topic, { partitions: 1 });
        await produceValues(cluster, group.topic, NEW);
        if (cause === 'late shutdown') await first.untilReceived(OLD.length + NEW.length);
        gate.open();
      }
      await Promise.all([handOver(), recreate()]);

      const values = (): unknown[] => next.messages.map(({ value }) => value);
      await group.until('the last message', () => values().includes(NEW.at(-1)));
      expect(values()).toEqual(NEW);
    },
  );
});

it('a member with the consumer protocol does not continue at its own late commit in a recreated topic', async () => {
  // Kafka 4.0 accepts that commit, because it takes topics only by name.
  const kafka = '4.0.0';
  await using gate = await CommitGate.start('kafka');
  await using tap = await KafkaTap.start(gate.proxy);
  const brokerProperties = (broker: BrokerAddress): Promise<BrokerProperties> => {
    gate.proxy.target = broker;
    return Promise.resolve({ ...QUICK_HEARTBEATS, ...advertising(kafka, tap.proxy) });
  };
  await using cluster = await startCluster({ on: 'both', kraft: true, kafka, brokerProperties });
  await using group = await TestGroup.on(cluster, {
    membership: 'coordinator',
    partitions: 1,
    properties: { ...SETTINGS.consumer, 'auto.commit.enable': false, 'auto.offset.reset': 'smallest' },
  });
  group.defer(() => gate.open());
  await produceValues(cluster, group.topic, OLD);
  const member = await group.join();
  await member.untilReceived(OLD.length);

  // The member must notice the recreation before the coordinator revokes the partition, or it corrects the commit.
  const heartbeat = tap.hold('ConsumerGroupHeartbeat');
  await heartbeat.arrived;
  gate.close();
  const commit = member.connector.commitOffsets();
  await group.until('the commit', () => gate.isHolding);
  await cluster.deleteTopic(group.topic);
  await cluster.createTopic(group.topic, { partitions: 1 });
  await produceValues(cluster, group.topic, NEW);
  await group.until('the loss of the partition', () => member.eventsOf('partitions:lost').length > 0);
  gate.open();
  await commit;
  heartbeat.release();

  const values = (): unknown[] => member.messages.map(({ value }) => value);
  await group.until('the last message', () => values().includes(NEW.at(-1)));
  expect(values()).toEqual([...OLD, ...NEW]);
});

it('a shutdown checks no topic for which the member has not just committed', async () => {
  await using cluster = await startCluster();
  await using tap = await ZookeeperTap.start(cluster);
  const topics = { busy: 1, quiet: 1 };
  await using group = await TestGroup.on(cluster, { topics, zookeeperConnect: tap.connectString });
  const member = await group.join({ topics });
  // The commit of the start offsets counts as fresh for this long.
  await sleep(CONFIRMED_MS);
  cluster.produce('busy', OLD);
  await member.untilReceived(OLD.length);
  const before = tap.records.length;

  await member.stop();

  const paths = tap.records.slice(before).map(({ path }) => path ?? '');
  expect(new Set(paths.filter((path) => path.startsWith('/brokers/topics/')))).toEqual(
    new Set(['/brokers/topics/busy']),
  );
});
