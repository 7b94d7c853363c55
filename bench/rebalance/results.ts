import type { RedRun } from '../figures';
import type { RunFacts } from '../results';
import type { Silences } from './silences';
import type { AssignorFigures } from './measureAssignor';
import type { Change, GroupName, RebalancePlan, Subscription } from './plan';

/** What was measured while one member joined or left a consumer group. */
export interface ChangeFigures extends Silences {
  readonly change: Change;
  readonly subscription: Subscription;
  /** The number of ZooKeeper transactions during the join or leave. */
  readonly writes: number;
}

export interface GroupFigures {
  readonly changes: readonly ChangeFigures[];
  /** The machine's average CPU use during the measurement, in cores, across all processes. */
  readonly busyCores: number;
}

export type GroupRun = GroupFigures | RedRun;

export interface RebalanceFigures {
  readonly groups: Readonly<Record<GroupName, GroupRun>>;
  readonly assignor: readonly AssignorFigures[];
}

export interface RebalanceResults extends RunFacts, RebalanceFigures {
  readonly plan: RebalancePlan;
}
