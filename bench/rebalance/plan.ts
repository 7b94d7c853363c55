/**
 * The groups that are measured on the cluster with ZooKeeper, in this order. 'zookeeper-eager' runs first to warm up
 * the broker, because it has no pass/fail limit. 'java' runs last, when the broker's coordinator code is already
 * JIT-compiled.
 */
export const CLASSIC_GROUPS = ['zookeeper-eager', 'zookeeper-cooperative', 'coordinator', 'java'] as const;
/**
 * The groups with `group.protocol=consumer`, which run on a separate broker. The Java group runs first to warm up that
 * broker. This does not distort the comparison: the checks only use how long the Java group's moved partitions pause,
 * and that time depends on the heartbeat interval, not on the broker's speed.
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
 * Returns the membership changes that are measured for a group. With `group.protocol=consumer`, the heartbeat interval
 * of 5 s makes each change slow. Leaves have no pass/fail limit with that protocol, so only joins are measured.
 */
export const changesOf = (name: GroupName): readonly Change[] =>
  usesConsumerProtocol(name) ? ['join'] : CHANGES;

/** The subscription of the member that joins and leaves. The other members always read all topics. */
export type Subscription = 'all topics' | 'one topic';

export const TIMING = {
  /**
   * The partitions are divided into `slices`, and the producer writes to one slice in each interval. More load would
   * saturate two cores, and delivery delays would then vary by more than the limits allow, even without a rebalance.
   */
  loadIntervalMs: 25,
  slices: 20,
  /**
   * The heartbeat interval of classic groups. Each round starts its join or leave at a different point of this
   * interval. The interval is far shorter than the default, so that a few rounds sample it in small steps.
   */
  heartbeatMs: 250,
  /**
   * The heartbeat interval with `group.protocol=consumer`. This is the brokers' default, which members cannot change.
   */
  consumerHeartbeatMs: 5_000,
  sessionMs: 10_000,
  fetchWaitMs: 500,
  /** The minimum time for which pauses in delivery are measured, from the moment a member starts to join or leave. */
  watchMs: 1_000,
} as const;

export const REBALANCE_TARGETS = {
  /** Limits for the extra delivery delay, in ms, that a rebalance causes on partitions that keep their owner. */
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
   * ZooKeeper writes should grow with the number of moved partitions, not with the total partition count. To check
   * this, the benchmark counts the writes per moved partition twice: with a new member that reads one topic, and with
   * one that reads all topics. This limit applies to the first figure divided by the second. If writes grew with the
   * total partition count, that ratio would be 10.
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
 * Returns the number of rounds to run for each subscription of the joining member. ZooKeeper groups need fewer rounds,
 * because their rebalances do not depend on heartbeat timing. The subscription 'one topic' needs only one round,
 * because it only serves to count ZooKeeper writes, which hardly vary.
 */
export function roundsOf(name: GroupName, { rounds }: RebalancePlan): Record<Subscription, number> {
  if (usesConsumerProtocol(name)) return { 'all topics': Math.ceil(rounds / 2.5), 'one topic': 0 };
  if (!isInZookeeper(name)) return { 'all topics': rounds, 'one topic': 0 };
  return { 'all topics': Math.ceil(rounds / (name === 'zookeeper-eager' ? 10 : 2)), 'one topic': 1 };
}
