import type { AssignorName } from '../../cluster/consumerSettings';
import { Deadline } from '../../../util/Deadline';
import type { GroupProtocol } from '../classic/GroupMember';
import { NO_PARTITIONS, type Partitions } from './Partitions';

/**
 * - `stable`: it has its target of the epoch that it is in.
 * - `revoking`: it must release partitions before it gets a new epoch or more partitions.
 * - `waiting`: another member still has a part of its target.
 */
type MemberState = 'stable' | 'revoking' | 'waiting';

/** What a member that uses JoinGroup has said about itself. */
export interface ClassicTraits {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly [GroupProtocol, ...GroupProtocol[]];
}

/** A member of a group of the protocol of KIP-848, on its way from what it has to what it should have. */
export class ConsumerMember {
  id: string;
  instanceId: string | null = null;
  rackId: string | null = null;
  clientId = '';
  clientHost = '';
  rebalanceTimeoutMs = -1;
  topics: ReadonlySet<string> = new Set();
  assignor: AssignorName | null = null;
  /** Null if it uses ConsumerGroupHeartbeat. */
  classic: ClassicTraits | null = null;
  epoch = 0;
  /** Still accepted, since the response with the current epoch may have been lost. */
  previousEpoch = -1;
  state: MemberState = 'stable';
  /** What the assignor has chosen for it. */
  target = NO_PARTITIONS;
  /** What it may use now. */
  assigned = NO_PARTITIONS;
  /** What it has to release. */
  revoked = NO_PARTITIONS;
  /** The member is removed when one of them passes. `join` and `sync` are for classic members. */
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
   * Takes the next step towards the target. Returns false if there is none to take.
   *
   * @param owned - what the member says it has; null if it does not say
   * @param held - gives the partitions that any member has, or has yet to release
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
      // A release is answered with a new epoch, even if the next release follows at once.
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
