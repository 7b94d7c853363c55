import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { startCluster } from '../../support/cluster/startCluster';
import type { BasicCluster } from '../../support/cluster/TestCluster';
import type { KafkaTap } from '../../support/proxy/KafkaTap';

/** The releases on which coordinator groups are tested. */
export const COORDINATORS = ['0.9.0.1', '0.10.2.2', '1.1.1', '3.9.1', '4.0.0', '4.4.0'];

/** For members whose session must not end. BasicCluster before 0.10.1 allow no more. */
export const LONG_SESSION = { 'session.timeout.ms': 30_000 };
/** With this setting, our members add user data to their subscriptions. */
export const LATEST = { 'auto.offset.reset': 'largest' } as const;

/** The cluster of the current tests, and the tap in front of it. `useBrokers` or `useTappedBroker` sets them. */
export let cluster: BasicCluster;
export let tap: KafkaTap;

/** Starts two real brokers before all tests of the describe block, and stops them afterwards. */
export function useBrokers(kafka: string): void {
  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, brokers: 2 });
  });
  afterAll(() => cluster.stop());
}

/** The same with one broker, which clients reach through the tap. */
export function useTappedBroker(kafka: string): void {
  beforeAll(async () => {
    const real = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, taps: true });
    tap = real.taps.of(1);
    tap.dropsApiVersions = kafka.startsWith('0.9.');
    cluster = {
      kafka,
      brokers: real.brokers.map((broker) => ({ ...broker, port: tap.proxy.port })),
      createTopic: (topic, options) => real.createTopic(topic, options),
      addPartitions: (topic, total) => real.addPartitions(topic, total),
      stop: () => real.stop(),
    };
  });
  afterAll(() => cluster.stop());
}
