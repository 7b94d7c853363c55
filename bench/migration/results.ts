import type { RedRun } from '../figures';
import type { GroupSilences } from '../rebalance/silences';
import type { RunFacts } from '../results';
import type { Direction, Store } from './plan';

/** The figures of one migration of a group, from ZooKeeper to the coordinator or back. */
export interface SwitchFigures extends GroupSilences {
  readonly direction: Direction;
  /**
   * The time from calling `switchToCoordinator` or `switchToZookeeper` until the call has returned and all partitions
   * deliver messages again.
   */
  readonly tookMs: number;
  /** The time that one sample member spent in each migration phase during this switch. */
  readonly phasesMs: Readonly<Record<string, number>>;
}

export type MigrationRun = { readonly switches: readonly SwitchFigures[] } | RedRun;

export type MigrationRuns = Readonly<Record<Store, MigrationRun>>;

export interface MigrationResults extends RunFacts {
  readonly groups: MigrationRuns;
}
