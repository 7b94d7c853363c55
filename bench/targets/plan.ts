import type { ClientName } from '../clientTable';
import { targetOf, type Target } from '../limits';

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
    kafkajs: targetOf('at most', 1, [0.69, 1.52, 1.12]),
    java: targetOf('at most', 1, [0.23, 0.57, 0.37]),
  },
  100: {
    kafkajs: targetOf('at most', 1, [0.37, 0.3, 0.32]),
    java: targetOf('at most', 1, [0.14, 0.18, 0.21]),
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
    ratio: targetOf('at least', 0.95, [1.007, 1.019, 1.003]),
    messages: 5_000_000,
  },
  {
    title: "`forEach` with an async function is faster than kafkajs's `eachMessage`",
    ours: 'connector-foreach-100',
    theirs: 'kafkajs-message',
    ratio: targetOf('at least', 3, [4.289, 4.889, 5.519]),
    messages: 2_000_000,
  },
];
