import type { BasicCluster } from '../cluster/TestCluster';
import type { TestGroup } from './TestGroup';

export type LoadedGroup = TestGroup<BasicCluster>;

/**
 * `TestGroup` options for a coordinator group with a background producer. The members use the shortest session timeout
 * that brokers allow by default.
 */
export const LOADED = {
  membership: 'coordinator',
  partitions: 6,
  load: true,
  properties: { 'session.timeout.ms': 6_000, 'heartbeat.interval.ms': 500 },
} as const;
