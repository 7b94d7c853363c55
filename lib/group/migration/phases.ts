import { ConnectorError } from '../../common/errors';
import type { MigrationPhase } from '../../common/events';

/** Where offsets are stored. With `both` (`dual.commit.enabled`), the larger of the two offsets is used. */
export type Store = 'zookeeper' | 'kafka' | 'both';

export type GroupSide = 'zookeeper' | 'coordinator';

/** The content of the group's `migration` znode. `MigrationController` describes how it changes. */
export interface MigrationState {
  readonly phase: MigrationPhase;
  /**
   * Where the group should end up. `migrate switch` and `migrate back` set this field, and the members then carry out
   * the migration. The members set it back if they cancel the switch.
   */
  readonly goal: GroupSide;
  /** Where the group's authoritative offsets currently are. Offsets in any other store may be out of date. */
  readonly store: Store;
  /** Where the members are configured to store their offsets while they form a ZooKeeper group. */
  readonly home: Store;
  /**
   * Why the last switch between ZooKeeper and the coordinator was cancelled. Null if it was not cancelled, or if a new
   * goal has been set since.
   */
  readonly calledOff: string | null;
}

/**
 * What a member does in the ZooKeeper group and in the coordinator group during each phase. It consumes (`reads`), is
 * an idle member (`waits`), or stays out of that group (no entry).
 */
export const ROLES: Readonly<Record<MigrationPhase, Partial<Record<GroupSide, 'reads' | 'waits'>>>> = {
  zookeeper: { zookeeper: 'reads' },
  preparing: { zookeeper: 'waits' },
  joining: { zookeeper: 'reads', coordinator: 'waits' },
  switching: { zookeeper: 'waits', coordinator: 'waits' },
  coordinator: { coordinator: 'reads' },
  finished: { coordinator: 'reads' },
  returning: { zookeeper: 'waits' },
  unlocking: { zookeeper: 'waits' },
  leaving: { zookeeper: 'reads' },
  restoring: { zookeeper: 'waits' },
};

export const SIDES: readonly GroupSide[] = ['zookeeper', 'coordinator'];

/**
 * Returns the kind of group through which members consume in this phase. Returns null if the whole group is paused, or
 * the phase is unknown.
 */
export function readsThrough(phase: MigrationPhase | null | undefined): GroupSide | null {
  return SIDES.find((side) => phase != null && ROLES[phase][side] === 'reads') ?? null;
}

/** Creates the error for a problem that blocks the migration until an operator fixes it. */
export function blocked(text: string): ConnectorError {
  return new ConnectorError('MIGRATION_BLOCKED', text);
}
