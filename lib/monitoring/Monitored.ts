import type { Cluster } from '../cluster/Cluster';
import type { MonotonicMs } from '../common/delay';
import type { ConnectorState } from '../common/types';
import type { Consumption } from '../consumption/Consumption';
import type { GroupMembership } from '../group/GroupMembership';
import type { WorkFailures } from '../stream/forEach/WorkFailures';

/** The parts of a connector that metrics and health look at. */
export interface Monitored {
  readonly consumption: Pick<Consumption, 'claimed' | 'stalls' | 'streams' | 'budget' | 'isCooperative'>;
  readonly workFailures: Pick<WorkFailures, 'totals'>;
  readonly membership: () => Pick<
    GroupMembership,
    'lastHeartbeatMs' | 'absentTopics' | 'absentPartitions' | 'findUnowned' | 'migration'
  > | null;
  readonly cluster: () => Pick<Cluster, 'hasUnusedZookeeper'> | null;
  readonly state: () => ConnectorState;
  /**
   * Returns the time at which the current call of the rebalance listener's `beforeStartingFetchers` began, or null if
   * no such call is in progress.
   */
  readonly listenerSinceMs: () => MonotonicMs | null;
}
