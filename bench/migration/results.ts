import type { RedRun } from '../figures';
import type { GroupSilences } from '../rebalance/silences';
import type { RunFacts } from '../results';
import type { Direction, Store } from './plan';

/** One command. */
export interface SwitchFigures extends GroupSilences {
  readonly direction: Direction;
  /** Until the command has returned, and all partitions deliver again. */
  readonly tookMs: number;
  /** The time that one member has spent in each phase on the way. */
  readonly phasesMs: Readonly<Record<string, number>>;
}

export type MigrationRun = { readonly switches: readonly SwitchFigures[] } | RedRun;

export type MigrationRuns = Readonly<Record<Store, MigrationRun>>;

export interface MigrationResults extends RunFacts {
  readonly groups: MigrationRuns;
}
