/** Options for specs that watch or disturb each broker of an embedded cluster. */
import type { EmbeddedOptions, Started, TapOptions } from '../../support/cluster/startCluster';

/** Kafka 3.9 with a tap in front of each broker. Broker 1 coordinates all groups. */
export const TAPPED = {
  kafka: '3.9',
  taps: true,
  topics: { __consumer_offsets: { assignment: [[1]] } },
} satisfies EmbeddedOptions & TapOptions;

/** Kafka 4 does not register its brokers in ZooKeeper, so there even ZooKeeper members need their addresses. */
export function bootstrapOnKafka4({ kafka, taps }: Started): { 'bootstrap.servers'?: string } {
  return kafka === '4' ? { 'bootstrap.servers': taps.all.map(({ proxy }) => proxy.address).join() } : {};
}
