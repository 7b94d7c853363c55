import type { ResolvedConfig } from '../config/configTable';
import type { Consumption } from '../Consumption';
import type { Events } from '../events';
import type { GroupMembership } from '../group/GroupMembership';
import type { ConnectorState } from '../types';

/** The parts of a connector that metrics and health look at. */
export interface Monitored {
  readonly config: ResolvedConfig;
  readonly events: Events;
  readonly consumption: Pick<Consumption, 'view' | 'streams' | 'budget'>;
  readonly membership: () => Pick<GroupMembership, 'lastHeartbeatMs' | 'absentTopics' | 'findUnowned'> | null;
  readonly state: () => ConnectorState;
}
