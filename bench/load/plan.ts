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
  /** The length of one measurement window. */
  readonly windowMs: number;
}

export const LOAD = {
  /**
   * All clients use this `fetch.max.wait.ms`. 100 ms is the default for ZooKeeper groups. Coordinator groups and the
   * Java client default to 500 ms, with which an idle consumer would cause less load.
   */
  fetchWaitMs: 100,
  /** `metadata.max.age.ms` is shorter than any default, so that a measurement includes several metadata refreshes. */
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
