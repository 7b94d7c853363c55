import type { Events } from '../common/events';
import type { ConnectorState } from '../common/types';
import type { ResolvedConfig } from '../config/configTable';
import type { Consumption } from '../consumption/Consumption';
import type { GroupMembership } from '../group/GroupMembership';

/** The parts of a connector that metrics and health look at. */
export interface Monitored {
  readonly config: ResolvedConfig;
  readonly events: Events;
  readonly consumption: Pick<Consumption, 'view' | 'streams' | 'budget'>;
  readonly membership: () => Pick<GroupMembership, 'lastHeartbeatMs' | 'absentTopics' | 'findUnowned'> | null;
  readonly state: () => ConnectorState;
}
