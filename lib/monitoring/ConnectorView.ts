import type { Cluster } from '../cluster/Cluster';
import type { MonotonicMs } from '../common/delay';
import type { ConnectorState } from '../common/types';
import type { Consumption } from '../consumption/Consumption';
import type { GroupMembership } from '../group/GroupMembership';
import type { WorkFailures } from '../stream/forEach/WorkFailures';

/** The parts of a connector that metrics and health look at. */
export interface ConnectorView {
  readonly consumption: Pick<Consumption, 'claimed' | 'stalls' | 'streams' | 'budget' | 'isCooperative'>;
  readonly workFailures: Pick<WorkFailures, 'totals'>;
  readonly membership: () => Pick<
    GroupMembership,
    'lastHeartbeatMs' | 'absentTopics' | 'absentPartitions' | 'findUnowned' | 'migration'
  > | null;
  readonly cluster: () => Pick<Cluster, 'hasUnusedZookeeper' | 'hints'> | null;
  readonly state: () => ConnectorState;
  /**
   * Returns since when the rebalance listener's `beforeStartingFetchers` has been running or failing, or null if it is
   * doing neither.
   */
  readonly listenerSinceMs: () => MonotonicMs | null;
}
