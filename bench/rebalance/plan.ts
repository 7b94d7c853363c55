/**
 * The consumer groups that run on a ZooKeeper-based cluster, in the order in which they are measured. The first group
 * runs on a cold broker, so 'zookeeper-eager' goes first: it has no pass/fail limit. 'java' runs last, when the
 * broker's coordinator code is already JIT-compiled.
 */
export const CLASSIC_GROUPS = ['zookeeper-eager', 'zookeeper-cooperative', 'coordinator', 'java'] as const;
/**
 * The consumer groups with `group.protocol=consumer`, which run on a KRaft broker. The Java client's group runs first
 * and warms up the broker. This does not skew the checks, which use only one Java result: the pause of partitions that
 * change their owner. That pause depends on the heartbeat interval, not on the broker's speed.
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
 * Returns which membership changes (join, leave) are measured for the group `name`. With `group.protocol=consumer`,
 * leaves are not measured: they have no pass/fail limit, and the heartbeat interval of 5 s makes them slow.
 */
export const changesOf = (name: GroupName): readonly Change[] =>
  usesConsumerProtocol(name) ? ['join'] : CHANGES;

/** What the extra member, which joins and leaves in each round, subscribes to. Permanent members read all topics. */
export type Subscription = 'all topics' | 'one topic';

export const TIMING = {
  /**
   * The partitions are divided into `slices` sets, and every `loadIntervalMs` a producer writes to the next set. More
   * load would saturate two cores, and delivery delays would then exceed the pass/fail limits through noise alone.
   */
  loadIntervalMs: 25,
  slices: 20,
  /**
   * The heartbeat interval with `group.protocol=classic`. The benchmark spreads its joins and leaves evenly over this
   * interval. It is far shorter than the default, so that a few joins and leaves cover it in small steps.
   */
  heartbeatMs: 250,
  /**
   * The heartbeat interval with `group.protocol=consumer`. This is the brokers' default, which members cannot change.
   */
  consumerHeartbeatMs: 5_000,
  sessionMs: 10_000,
  fetchWaitMs: 500,
  /** After a member starts to join or leave, the benchmark looks for pauses in delivery for at least this long. */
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
  /** Limits for how long partitions pause when they change their owner, as a multiple of the Java client's pause. */
  move: {
    coordinator: {
      join: { bound: 'at most', limit: 1.8 },
      leave: { bound: 'at most', limit: 1.6 },
    },
    consumer: { bound: 'at most', limit: 1 },
  },
  /**
   * Checks that a rebalance's ZooKeeper writes grow with the number of moved partitions, not with the total. The limit
   * applies to a ratio: the writes per moved partition when a member with one topic joins or leaves, divided by the
   * same for a member with all 10 topics. If writes grew with the total, the ratio would be 10.
   */
  writes: { bound: 'at most', limit: 2 },
  assignorMs: { bound: 'at most', limit: 2_900 },
} as const;

export interface RebalancePlan {
  /** The number of permanent group members. In each round, one extra member joins and leaves. */
  readonly members: number;
  readonly topics: number;
  readonly partitionsPerTopic: number;
  /** The number of warm-up rounds, which are not measured. */
  readonly warmUps: number;
  /**
   * The number of measured rounds for groups with `group.protocol=classic`. In a round, one member joins and leaves.
   */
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
 * Returns how many times an extra member joins and leaves the group `name`, by what that member subscribes to.
 * ZooKeeper groups need fewer rounds, because their rebalances do not depend on heartbeat timing. One round is enough
 * for 'one topic', which only serves to count ZooKeeper writes, and that count hardly varies.
 */
export function roundsOf(name: GroupName, { rounds }: RebalancePlan): Record<Subscription, number> {
  if (usesConsumerProtocol(name)) return { 'all topics': Math.ceil(rounds / 2.5), 'one topic': 0 };
  if (!isInZookeeper(name)) return { 'all topics': rounds, 'one topic': 0 };
  return { 'all topics': Math.ceil(rounds / (name === 'zookeeper-eager' ? 10 : 2)), 'one topic': 1 };
}
