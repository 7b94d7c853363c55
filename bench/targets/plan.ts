import type { ClientName } from '../clientTable';
import type { Target } from '../limits';

export const DEFAULT_ROUNDS = 5;

export const JOIN = {
  partitionCounts: [12, 100],
  /** Each partition gets a message this often, so no silence is shorter. */
  loadIntervalMs: 10,
  /** Shorter than the default, to keep runs short: the first member learns of the second from a heartbeat. */
  heartbeatMs: 500,
  sessionMs: 10_000,
  /** How long the group is watched before the second member starts, and after it has taken over. */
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

/** For our silence divided by the peer's, by the number of partitions. */
export const JOIN_TARGETS: Readonly<Record<PartitionCount, Record<Peer, Target>>> = {
  12: {
    kafkajs: { bound: 'at most', goal: 1, limit: 2.4 },
    java: { bound: 'at most', goal: 1, limit: 1 },
  },
  100: {
    kafkajs: { bound: 'at most', goal: 1, limit: 1 },
    java: { bound: 'at most', goal: 1, limit: 1 },
  },
};

/** Two clients read the same topic. */
export interface SpeedTarget {
  readonly title: string;
  readonly ours: ClientName;
  readonly theirs: ClientName;
  /** For our messages per second divided by theirs. */
  readonly ratio: Target;
  readonly messages: number;
}

export const SPEED_TARGETS: readonly SpeedTarget[] = [
  {
    title: 'A coordinator group is as fast as a ZooKeeper group',
    ours: 'connector-coordinator',
    theirs: 'connector-batches',
    // Of two equally fast clients, either would miss a ratio of 1 in half of all runs.
    ratio: { bound: 'at least', goal: 0.95, limit: 0.8 },
    messages: 5_000_000,
  },
  {
    title: "`forEach` with an async function is faster than kafkajs's `eachMessage`",
    ours: 'connector-foreach-100',
    theirs: 'kafkajs-message',
    ratio: { bound: 'at least', goal: 3 },
    messages: 2_000_000,
  },
];
