import type { AssignorName } from '../../cluster/consumerSettings';
import { Deadline } from '../../../util/Deadline';
import type { GroupProtocol } from '../classic/GroupMember';
import { NO_PARTITIONS, type Partitions } from './Partitions';

/**
 * How far a member has converged on its target assignment:
 * - `stable`: the member has all the partitions of its target for its current epoch.
 * - `revoking`: the member must release partitions before it gets a new epoch or more partitions.
 * - `waiting`: some partitions of the member's target are still owned by another member.
 */
type MemberState = 'stable' | 'revoking' | 'waiting';

/** The settings that a classic member sent in its JoinGroup request. */
export interface ClassicTraits {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly [GroupProtocol, ...GroupProtocol[]];
}

/** A member of a KIP-848 group. It tracks the member's progress from its current to its target assignment. */
export class ConsumerMember {
  id: string;
  instanceId: string | null = null;
  rackId: string | null = null;
  clientId = '';
  clientHost = '';
  rebalanceTimeoutMs = -1;
  topics: ReadonlySet<string> = new Set();
  assignor: AssignorName | null = null;
  /** The member's JoinGroup settings if it uses the classic protocol, or null if it uses ConsumerGroupHeartbeat. */
  classic: ClassicTraits | null = null;
  epoch = 0;
  /**
   * The member epoch before the last change. The coordinator accepts heartbeats with this epoch, because the member may
   * not have received the response with the new epoch.
   */
  previousEpoch = -1;
  state: MemberState = 'stable';
  /** The target assignment: the partitions that the assignor has chosen for this member. */
  target = NO_PARTITIONS;
  /** The partitions that the member may consume now. */
  assigned = NO_PARTITIONS;
  /** The partitions that the member has been told to give up, but has not released yet. */
  revoked = NO_PARTITIONS;
  /**
   * The member's timeouts. If any of them expires, the member is removed. Only classic members use `join` and `sync`.
   */
  readonly deadlines = {
    session: new Deadline(),
    release: new Deadline(),
    join: new Deadline(),
    sync: new Deadline(),
  };

  constructor(id: string) {
    this.id = id;
  }

  hasReached(targetEpoch: number): boolean {
    return this.state === 'stable' && this.epoch === targetEpoch;
  }

  /**
   * Moves the member one step closer to its target assignment. Returns false if the member has already reached its
   * target, or must first release partitions.
   * @param owned - the partitions that the member reports as owned, or null if the request does not report them
   * @param held - returns the partitions that are assigned to any member or have not been released yet
   */
  advance(targetEpoch: number, owned: Partitions | null, held: () => Partitions): boolean {
    const ownsAny = (partitions: Partitions): boolean =>
      [...partitions].some((key) => owned === null || owned.has(key));
    if (this.hasReached(targetEpoch)) return false;
    if (this.state === 'revoking' && (owned === null || ownsAny(this.revoked))) return false;
    const kept = [...this.assigned].filter((key) => this.target.has(key));
    const surplus = new Set([...this.assigned].filter((key) => !this.target.has(key)));
    this.previousEpoch = this.epoch;
    if (ownsAny(surplus)) {
      // The member owns partitions that are not in its target assignment, so it must give them up. The state 'revoking'
      // at this point means that the member has just completed an earlier revocation. Completing a revocation advances
      // the member epoch by one.
      if (this.state === 'revoking') this.epoch += 1;
      this.#enter('revoking', kept, surplus);
      return true;
    }
    const taken = held();
    const usable = [...kept, ...[...this.target].filter((key) => !taken.has(key))];
    this.epoch = targetEpoch;
    this.#enter(usable.length < this.target.size ? 'waiting' : 'stable', usable, NO_PARTITIONS);
    return true;
  }

  stopDeadlines(): void {
    for (const deadline of Object.values(this.deadlines)) deadline.stop();
  }

  #enter(state: MemberState, assigned: readonly string[], revoked: Partitions): void {
    this.state = state;
    this.assigned = new Set(assigned);
    this.revoked = revoked;
  }
}
