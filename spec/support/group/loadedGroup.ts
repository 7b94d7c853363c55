import type { BasicCluster } from '../cluster/TestCluster';
import type { TestGroup } from './TestGroup';

export type LoadedGroup = TestGroup<BasicCluster>;

/**
 * The options of a coordinator group with a background producer. Its session timeout is the shortest that brokers allow
 * by default.
 */
export const LOADED = {
  membership: 'coordinator',
  partitions: 6,
  load: true,
  properties: { 'session.timeout.ms': 6_000, 'heartbeat.interval.ms': 500 },
} as const;
