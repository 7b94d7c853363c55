import type { Target } from '../limits';

/**
 * Where a group stores its offsets before it migrates from ZooKeeper to the coordinator. One group is measured for each
 * store, in this order.
 */
export const STORES = ['zookeeper', 'kafka'] as const;

export type Store = (typeof STORES)[number];

export const STORE_TITLES: Readonly<Record<Store, string>> = { zookeeper: 'ZooKeeper', kafka: 'Kafka' };

/** Each benchmark round migrates the group twice: to the coordinator ('switch'), and then to ZooKeeper ('back'). */
export const DIRECTIONS = ['switch', 'back'] as const;

export type Direction = (typeof DIRECTIONS)[number];

export const DEFAULT_ROUNDS = 4;

export const MIGRATION = {
  members: 4,
  partitions: 100,
  /**
   * The partitions are split into `slices` sets. Every `loadIntervalMs`, the producer writes one message to each
   * partition of the next set.
   */
  loadIntervalMs: 25,
  slices: 2,
  /** How long the benchmark keeps measuring delivery delays after a migration has finished, to get a baseline. */
  calmMs: 1_000,
} as const;

/** The limits for the longest delivery pause at the switch to the coordinator, in ms. */
export const SILENCE_TARGETS: Readonly<Record<Store, Target>> = {
  zookeeper: { bound: 'at most', limit: 2_400 },
  kafka: { bound: 'at most', limit: 2_700 },
};
