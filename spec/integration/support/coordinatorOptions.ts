/** Options for specs in which several groups share one broker as their coordinator, and watch it through a tap. */
import type { ConnectorConfig } from '../../../lib';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import type { TestGroupOptions } from '../../support/group/TestGroup';

/** Takes any names, because the type in `ConnectorConfig` has only the strategies of ZooKeeper groups. */
export function strategies(names: string): Partial<ConnectorConfig> {
  return { 'partition.assignment.strategy': names as 'range' };
}

export const COOPERATIVE = strategies('cooperative-sticky');
/** An eager member that can be in a group with cooperative ones. */
export const BOTH_STRATEGIES = strategies('cooperative-sticky,range');
export const LATEST = { 'auto.offset.reset': 'largest' } as const;

/** Broker properties for the consumer protocol. With the default interval, each step of a rebalance takes up to 5 s. */
export const QUICK_HEARTBEATS = {
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.initial.rebalance.delay.ms': '0',
};
export const SHORT_SESSION_MS = 4_000;
export const SHORT_CONSUMER_SESSIONS = {
  ...QUICK_HEARTBEATS,
  'group.consumer.session.timeout.ms': String(SHORT_SESSION_MS),
  'group.consumer.min.session.timeout.ms': String(SHORT_SESSION_MS),
};

/** The tap affects only the members, whose client ids start with the name of their group, and not the producers. */
const TAPPED_MEMBERS = { on: 'both', taps: { clients: 'group-' } } as const;

/** The cluster options for a broker before Kafka 4 that starts rebalances at once and accepts short sessions. */
export function tappedKafka(kafka: string) {
  const brokerProperties = {
    'group.initial.rebalance.delay.ms': '0',
    'group.min.session.timeout.ms': '1000',
  };
  return { ...TAPPED_MEMBERS, kafka, brokerProperties };
}

/** The cluster options for a broker of Kafka 4. */
export function tappedKafka4(kafka: string, brokerProperties: BrokerProperties = QUICK_HEARTBEATS) {
  return { ...TAPPED_MEMBERS, kraft: true, kafka, brokerProperties };
}

/** The options for a group of cooperative members with the classic protocol. By default, it is under load. */
export function cooperativeGroup(options: TestGroupOptions = {}): TestGroupOptions {
  return coordinatorGroup({ ...COOPERATIVE, 'heartbeat.interval.ms': 50 }, options);
}

/** The options for a group with the consumer protocol. By default, it is under load. */
export function consumerGroup(options: TestGroupOptions = {}): TestGroupOptions {
  return coordinatorGroup({ 'group.protocol': 'consumer' }, options);
}

function coordinatorGroup(defaults: Partial<ConnectorConfig>, options: TestGroupOptions): TestGroupOptions {
  return {
    membership: 'coordinator',
    load: true,
    uniqueClientIds: true,
    ...options,
    properties: {
      ...defaults,
      'metadata.max.age.ms': 300_000, // the regular check would hide a missing rebalance
      ...options.properties,
    },
  };
}
