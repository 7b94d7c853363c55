export const KAFKA = '3.9.1';

export const LOAD_TITLES = {
  connector: 'connector',
  java: 'KafkaConsumer (Java)',
} as const;

export type LoadClient = keyof typeof LOAD_TITLES;

export interface LoadPlan {
  readonly clients: readonly LoadClient[];
  readonly partitionCounts: readonly number[];
  readonly rounds: number;
  /** How long each measurement of a client's load on the brokers lasts. */
  readonly windowMs: number;
}

export const LOAD = {
  /**
   * The `fetch.max.wait.ms` for all measured clients. 100 ms is the default for ZooKeeper groups. Coordinator groups
   * and the Java client default to 500 ms, so with their defaults an idle consumer causes less load than is measured
   * here.
   */
  fetchWaitMs: 100,
  /**
   * The clients' `metadata.max.age.ms`. It is shorter than their defaults, so that a measurement includes several
   * metadata refreshes.
   */
  metadataAgeMs: 3_000,
  messagesPerSecond: 200,
  messageBytes: 100,
  /** How long a client gets to settle before each measurement. */
  settleMs: 3_000,
} as const;

export const LOAD_TARGETS = {
  otherConnections: { bound: 'at most', limit: 3 },
  newConnections: { bound: 'at most', limit: 0 },
  idleBytes: { bound: 'at most', limit: 200 },
} as const;

export function loadPlanOf(isQuick: boolean, isCompared: boolean): LoadPlan {
  return {
    clients: isCompared ? ['connector', 'java'] : ['connector'],
    ...(isQuick
      ? { partitionCounts: [100], rounds: 1, windowMs: 2_000 }
      : { partitionCounts: [1_000, 10_000], rounds: isCompared ? 2 : 1, windowMs: 6_000 }),
  };
}
