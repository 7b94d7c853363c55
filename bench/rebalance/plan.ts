/**
 * In the order in which they run. The first has no target, and warms up the broker. Java comes last, so it finds the
 * coordinator's code compiled.
 */
export const CLASSIC_GROUPS = ['zookeeper-eager', 'zookeeper-cooperative', 'coordinator', 'java'] as const;
/**
 * With `group.protocol=consumer`, on a broker of their own. Here Java warms it up: its only figure with a target depends on
 * the interval of heartbeats, not on the broker's speed.
 */
export const CONSUMER_GROUPS = ['java-consumer', 'consumer'] as const;
export const GROUP_NAMES = [...CLASSIC_GROUPS, ...CONSUMER_GROUPS] as const;

export const CONSUMER_KAFKA = '4.4.0';

export type GroupName = (typeof GROUP_NAMES)[number];

export const GROUP_TITLES: Readonly<Record<GroupName, string>> = {
  'zookeeper-eager': 'connector, ZooKeeper, eager',
  'zookeeper-cooperative': 'connector, ZooKeeper, cooperative',
  coordinator: 'connector, cooperative-sticky',
  java: 'KafkaConsumer (Java), cooperative-sticky',
  consumer: 'connector, protocol consumer',
  'java-consumer': 'KafkaConsumer (Java), protocol consumer',
};

export const isInZookeeper = (name: GroupName): boolean => name.startsWith('zookeeper');

export const usesConsumerProtocol = (name: GroupName): boolean => name.endsWith('consumer');

export const CHANGES = ['join', 'leave'] as const;

export type Change = (typeof CHANGES)[number];

/** With heartbeats of 5 s, each change takes long, so only those that have a target are measured. */
export const changesOf = (name: GroupName): readonly Change[] =>
  usesConsumerProtocol(name) ? ['join'] : CHANGES;

/** What the member that joins and leaves reads. The others read all topics. */
export type Subscription = 'all topics' | 'one topic';

export const TIMING = {
  /**
   * The producer writes to one slice of the partitions in each interval. With more load, two cores are busy all the time,
   * and silences vary by more than the target even without a change.
   */
  loadIntervalMs: 25,
  slices: 20,
  /** Far shorter than the default, so that a few rounds cover the interval in small steps. */
  heartbeatMs: 250,
  /** The brokers' default. Members with `group.protocol=consumer` have no say in it. */
  consumerHeartbeatMs: 5_000,
  sessionMs: 10_000,
  fetchWaitMs: 500,
  /** A change is watched for at least this long. */
  watchMs: 1_000,
} as const;

export const REBALANCE_TARGETS = {
  /** How much longer than usual the partitions that stay are silent, in ms. */
  stay: {
    coordinator: {
      join: { bound: 'at most', limit: 140 },
      leave: { bound: 'at most', limit: 130 },
    },
    consumer: { bound: 'at most', limit: 110 },
    zookeeper: { bound: 'at most', limit: 300 },
  },
  /** The silence of the partitions that move, divided by that with Java. */
  move: {
    coordinator: {
      join: { bound: 'at most', limit: 1.8 },
      leave: { bound: 'at most', limit: 1.6 },
    },
    consumer: { bound: 'at most', limit: 1 },
  },
  /** Writes per moved partition with one topic, divided by those with all. If they grew with all partitions, it would be 10. */
  writes: { bound: 'at most', limit: 2 },
  assignorMs: { bound: 'at most', limit: 2_900 },
} as const;

export interface RebalancePlan {
  /** Without the one that joins and leaves. */
  readonly members: number;
  readonly topics: number;
  readonly partitionsPerTopic: number;
  /** Rounds that do not count. */
  readonly warmUps: number;
  /** Of classic coordinator groups. In each round, a member joins and leaves again. */
  readonly rounds: number;
}

export function rebalancePlanOf(isQuick: boolean, rounds: number | null): RebalancePlan {
  return {
    ...(isQuick
      ? { members: 3, topics: 4, partitionsPerTopic: 12, warmUps: 0 }
      : { members: 10, topics: 10, partitionsPerTopic: 100, warmUps: 2 }),
    rounds: rounds ?? 10,
  };
}

export function warmUpsOf(name: GroupName, { warmUps }: RebalancePlan): number {
  return usesConsumerProtocol(name) ? Math.min(warmUps, 1) : warmUps;
}

/** ZooKeeper groups do not depend on heartbeats, so they need fewer. Writes hardly vary. */
export function roundsOf(name: GroupName, { rounds }: RebalancePlan): Record<Subscription, number> {
  if (usesConsumerProtocol(name)) return { 'all topics': Math.ceil(rounds / 2.5), 'one topic': 0 };
  if (!isInZookeeper(name)) return { 'all topics': rounds, 'one topic': 0 };
  return { 'all topics': Math.ceil(rounds / (name === 'zookeeper-eager' ? 10 : 2)), 'one topic': 1 };
}
