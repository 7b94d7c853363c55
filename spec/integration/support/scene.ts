import { EmbeddedCluster, type EmbeddedClusterOptions } from '../../../lib/testing';
import type { ServerAddress } from '../../support/cluster/clusterFiles';
import { TestGroup, type TestGroupOptions, type Topics } from '../../support/group/TestGroup';
import { BrokerTaps } from '../../support/proxy/BrokerTaps';
import type { FaultProxy } from '../../support/proxy/FaultProxy';

interface Options
  extends Pick<EmbeddedClusterOptions, 'kafka' | 'brokers'>, Pick<TestGroupOptions, 'properties'> {
  /** Default: "t" with one partition on broker 1. */
  readonly topics?: Topics;
  readonly brokerProperties?: Readonly<Record<string, string>>;
}

export interface Scene extends AsyncDisposable {
  readonly cluster: EmbeddedCluster;
  /** For `joinEach`. Its members reach the brokers only through the taps. */
  readonly group: TestGroup;
  readonly taps: BrokerTaps;
}

/** An embedded cluster with a tap in front of each broker. Broker 1 coordinates all groups. */
export async function startScene(options: Options = {}): Promise<Scene> {
  const { kafka = '3.9', brokers = 1, topics = { t: 1 }, brokerProperties, properties } = options;
  const taps = new BrokerTaps(`${kafka}.`, '');
  /** A broker keeps its tap when it restarts. */
  const listeners: Record<string, string>[] = [];
  const cluster = await EmbeddedCluster.start({
    kafka,
    brokers,
    topics: { __consumer_offsets: { assignment: [[1]] } },
    brokerProperties: async (broker) => ({
      ...brokerProperties,
      ...(listeners[broker.id] ??= await taps.advertise(broker)),
    }),
  });
  const advertised = cluster.brokers.map((broker) => ({ ...broker, port: taps.of(broker.id).proxy.port }));
  const bootstrapServers = taps.all.map(({ proxy }) => proxy.address).join();
  const group = await TestGroup.on(
    {
      brokers: advertised,
      zookeeperConnect: cluster.zookeeperConnect,
      createTopic: (topic, given) => cluster.createTopic(topic, given),
      addPartitions: (topic, total) => cluster.addPartitions(topic, total),
    },
    {
      topics,
      properties: {
        ...(kafka === '4' && { 'bootstrap.servers': bootstrapServers }),
        ...properties,
      },
    },
  );
  group.defer(() => cluster.stop()).defer(() => taps[Symbol.asyncDispose]());
  return { cluster, group, taps, [Symbol.asyncDispose]: () => group[Symbol.asyncDispose]() };
}

/** What a group has committed to Kafka for partition 0 of a topic. */
export function committedTo(
  cluster: EmbeddedCluster,
  group: string,
  topic = 't',
): { readonly offset: number; readonly leaderEpoch: number } | undefined {
  return cluster.committedOffsets(group).get(topic)?.get(0);
}

/** The offset in ZooKeeper, likewise. */
export function storedIn(cluster: EmbeddedCluster, group: string, topic = 't'): string | undefined {
  const path = `/consumers/${group}/offsets/${topic}/0`;
  return cluster.znodes(path).get(path);
}

/** As the brokers have written it to ZooKeeper. */
export function clusterIdOf({ cluster }: Scene): string {
  return (JSON.parse(cluster.znodes('/cluster/id').get('/cluster/id') ?? '') as { id: string }).id;
}

/** Another server takes the address of the proxy. */
export function redirect(proxy: FaultProxy, { host, port }: ServerAddress): void {
  proxy.target = { host, port };
  proxy.cut();
}
