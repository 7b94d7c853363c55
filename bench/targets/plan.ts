import type { Target } from '../limits';

export const DEFAULT_ROUNDS = 5;

export const JOIN = {
  partitionCounts: [12, 100],
  /** Each partition gets a message this often, so this is also the shortest pause in delivery that can be measured. */
  loadIntervalMs: 10,
  /**
   * The members' heartbeat interval. It is shorter than the default to keep the runs short, because a member only
   * learns from its next heartbeat that another member is joining.
   */
  heartbeatMs: 500,
  sessionMs: 10_000,
  /**
   * How long the benchmark observes a group before a second member starts, and how long it keeps observing after that
   * member has taken over its partitions.
   */
  watchMs: 500,
} as const;

export const PEERS = ['kafkajs', 'java'] as const;
export const MEMBERS = ['connector', ...PEERS] as const;

export type PartitionCount = (typeof JOIN.partitionCounts)[number];
export type Peer = (typeof PEERS)[number];
export type MemberName = (typeof MEMBERS)[number];

export const MEMBER_TITLES: Readonly<Record<MemberName, string>> = {
  connector: 'connector',
  kafkajs: 'kafkajs',
  java: 'KafkaConsumer (Java)',
};

/**
 * Limits for the connector's longest pause in delivery when a member joins, as a multiple of another client's pause.
 * Keyed by partition count, and then by that other client.
 */
export const JOIN_TARGETS: Readonly<Record<PartitionCount, Record<Peer, Target>>> = {
  12: {
    kafkajs: { bound: 'at most', limit: 2.4 },
    java: { bound: 'at most', limit: 1 },
  },
  100: {
    kafkajs: { bound: 'at most', limit: 1 },
    java: { bound: 'at most', limit: 1 },
  },
};

/** Compares the throughput of a coordinator group with that of a ZooKeeper group. Both read the same topic. */
export const SPEED = {
  title: 'A coordinator group is as fast as a ZooKeeper group',
  clients: ['connector-coordinator', 'connector-batches'],
  /** The limit for the coordinator group's messages per second divided by the ZooKeeper group's. */
  target: { bound: 'at least', limit: 0.8 },
  messages: 5_000_000,
} as const;
