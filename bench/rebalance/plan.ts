/**
 * The groups that run on the cluster with ZooKeeper, in their order. The first has no limit, and warms up the broker.
 * Java comes last, so that the coordinator's code is already compiled.
 */
export const CLASSIC_GROUPS = ['zookeeper-eager', 'zookeeper-cooperative', 'coordinator', 'java'] as const;
/**
 * The groups with `group.protocol=consumer`, which run on their own broker. Java goes first and warms the broker up,
 * because the only Java figure that a limit uses depends on the heartbeat interval, not on the broker's speed.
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

/**
 * The changes that are measured. With the protocol `consumer`, heartbeats of 5 s make each change slow, so only joins
 * are measured, which have a limit.
 */
export const changesOf = (name: GroupName): readonly Change[] =>
  usesConsumerProtocol(name) ? ['join'] : CHANGES;

/** The subscription of the member that joins and leaves. The other members always read all topics. */
export type Subscription = 'all topics' | 'one topic';

export const TIMING = {
  /**
   * The producer writes to one slice of the partitions in each interval. With more load, two cores are busy all the time,
   * and silences vary by more than the target even without a change.
   */
  loadIntervalMs: 25,
  slices: 20,
  /**
   * The heartbeat interval of classic groups. It is far shorter than the default, so that a few rounds cover the
   * interval in small steps.
   */
  heartbeatMs: 250,
  /**
   * The heartbeat interval with `group.protocol=consumer`. This is the brokers' default, which members cannot change.
   */
  consumerHeartbeatMs: 5_000,
  sessionMs: 10_000,
  fetchWaitMs: 500,
  /** A change is watched for at least this long. */
  watchMs: 1_000,
} as const;

export const REBALANCE_TARGETS = {
  /** Limits for how much longer than usual the partitions that keep their owner pause, in ms. */
  stay: {
    coordinator: {
      join: { bound: 'at most', limit: 140 },
      leave: { bound: 'at most', limit: 130 },
    },
    consumer: { bound: 'at most', limit: 110 },
    zookeeper: { bound: 'at most', limit: 300 },
  },
  /** Limits for the pause of the partitions that move, divided by the same pause with the Java client. */
  move: {
    coordinator: {
      join: { bound: 'at most', limit: 1.8 },
      leave: { bound: 'at most', limit: 1.6 },
    },
    consumer: { bound: 'at most', limit: 1 },
  },
  /**
   * The limit for ZooKeeper writes per moved partition if the new member reads one topic, divided by the same figure if
   * it reads all topics. If writes grew with the total number of partitions, the ratio would be 10.
   */
  writes: { bound: 'at most', limit: 2 },
  assignorMs: { bound: 'at most', limit: 2_900 },
} as const;

export interface RebalancePlan {
  /** The number of members, not counting the one that joins and leaves. */
  readonly members: number;
  readonly topics: number;
  readonly partitionsPerTopic: number;
  /** The number of warm-up rounds, which are not measured. */
  readonly warmUps: number;
  /** The number of rounds for classic coordinator groups. In each round, a member joins and leaves again. */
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

/**
 * The number of rounds for each subscription. ZooKeeper groups do not depend on heartbeats, so they need fewer rounds.
 * 'one topic' only counts writes, which hardly vary, so one round is enough.
 */
export function roundsOf(name: GroupName, { rounds }: RebalancePlan): Record<Subscription, number> {
  if (usesConsumerProtocol(name)) return { 'all topics': Math.ceil(rounds / 2.5), 'one topic': 0 };
  if (!isInZookeeper(name)) return { 'all topics': rounds, 'one topic': 0 };
  return { 'all topics': Math.ceil(rounds / (name === 'zookeeper-eager' ? 10 : 2)), 'one topic': 1 };
}
