import type { RedRun } from '../figures';
import type { RunFacts } from '../results';
import type { Silences } from './silences';
import type { AssignorFigures } from './measureAssignor';
import type { Change, GroupName, RebalancePlan, Subscription } from './plan';

/** The figures of one join or leave. */
export interface ChangeFigures extends Silences {
  readonly change: Change;
  readonly subscription: Subscription;
  /** The number of ZooKeeper transactions during the change. */
  readonly writes: number;
}

export interface GroupFigures {
  readonly changes: readonly ChangeFigures[];
  /** How many cores all processes on the machine kept busy. */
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
