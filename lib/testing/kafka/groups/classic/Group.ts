import type { RandomNumbers } from '../../../util/RandomNumbers';
import { NOT_COORDINATOR, REBALANCE_IN_PROGRESS, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import { Deadline, JoinWait } from '../../../util/Deadline';
import { GroupMember, NO_BYTES } from './GroupMember';
import { store, type StoredGroup } from './storedGroup';
import type { GroupTraits } from './GroupTraits';
import { joined, refusedJoin, refusedSync, synced, type SyncResult } from './memberResults';
import { electProtocol, Roster } from './Roster';

export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead';

/** For each group state, the states from which a transition to it is allowed. */
const PREVIOUS: Readonly<Record<GroupState, readonly GroupState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Empty', 'Stable', 'CompletingRebalance'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable'],
};

export interface GroupOptions {
  readonly traits: GroupTraits;
  /** Used to generate member ids. */
  readonly random: RandomNumbers;
  /** Returns how long a new or empty group waits for more members after the first has joined, in milliseconds. */
  readonly initialDelayMs: () => number;
  /**
   * The leader epoch of the __consumer_offsets partition that stores this group. The broker that leads the partition in
   * this epoch is the group's coordinator.
   */
  readonly leaderEpoch: number;
  /**
   * Returns true if the broker that loaded this group is still its coordinator. That is the case if the group's
   * __consumer_offsets partition has a leader and is still in the leader epoch `leaderEpoch`. Member sessions expire
   * only while this function returns true.
   */
  readonly isServed: (group: Group) => boolean;
  /** The state to restore the group from, as stored by the previous coordinator. */
  readonly stored?: StoredGroup | undefined;
}

/**
 * The state machine of a classic group. The validation of each request is in that request's file, such as joinGroup.ts.
 */
export class Group {
  readonly type = 'classic';
  readonly id: string;
  readonly traits: GroupTraits;
  readonly leaderEpoch: number;
  readonly random: RandomNumbers;
  readonly roster = new Roster();
  readonly #options: GroupOptions;
  #state: GroupState = 'Empty';
  #generationId = 0;
  #protocolType: string | null = null;
  #protocolName: string | null = null;
  #stored: StoredGroup | undefined;
  readonly #joinWait = new JoinWait();
  /** The timeout within which all members must send SyncGroup. */
  readonly #syncDeadline = new Deadline();
  /** Members of this generation that have not sent SyncGroup. */
  readonly #pendingSyncs = new Set<GroupMember>();

  constructor(id: string, options: GroupOptions) {
    this.id = id;
    this.traits = options.traits;
    this.leaderEpoch = options.leaderEpoch;
    this.random = options.random;
    this.#options = options;
    if (options.stored !== undefined) this.#restore(options.stored);
  }

  get state(): GroupState {
    return this.#state;
  }

  get generationId(): number {
    return this.#generationId;
  }

  get protocolType(): string | null {
    return this.#protocolType;
  }

  get protocolName(): string | null {
    return this.#protocolName;
  }

  /**
   * A snapshot of the group's last completed generation, or undefined if no generation has completed. If the
   * coordinator changes, the new coordinator restores the group from this snapshot.
   */
  get stored(): StoredGroup | undefined {
    return this.#stored;
  }

  /** Adds a new member and starts a rebalance. */
  add(member: GroupMember): void {
    if (this.roster.size === 0) this.#protocolType = member.protocolType;
    // A new group delays its first rebalance to wait for more members. Each member that joins during that delay extends
    // it.
    if (this.#state === 'PreparingRebalance' && this.#generationId === 0) this.#joinWait.memberJoined();
    this.roster.add(member);
    const { newMemberTimeoutMs } = this.traits;
    if (newMemberTimeoutMs !== null) member.keepAlive(this.#expire, newMemberTimeoutMs);
    this.rebalance();
  }

  keepAlive(member: GroupMember): void {
    member.keepAlive(this.#expire);
  }

  /**
   * Starts a rebalance, in which all members must rejoin. Does nothing if the group is already in PreparingRebalance.
   */
  rebalance(): void {
    if (this.#state === 'PreparingRebalance' || this.#state === 'Dead') return;
    const wasEmpty = this.#state === 'Empty';
    for (const member of this.#state === 'CompletingRebalance' ? this.roster.all : []) {
      member.assignment = NO_BYTES;
      this.#respondToSync(member, refusedSync(REBALANCE_IN_PROGRESS));
    }
    this.#syncDeadline.stop();
    this.#pendingSyncs.clear();
    this.#transition('PreparingRebalance');
    const { rebalanceTimeoutMs } = this.roster;
    if (wasEmpty && this.traits.delaysFirstGeneration) {
      const delayMs = this.#options.initialDelayMs();
      this.#joinWait.startInitial(delayMs, rebalanceTimeoutMs, this.#completeJoin);
    } else {
      this.#joinWait.start(rebalanceTimeoutMs, this.#completeJoin);
      this.checkJoin();
    }
  }

  /** Starts the next generation if all members have joined. */
  checkJoin(): void {
    if (this.#state === 'PreparingRebalance' && !this.#joinWait.isInitial && this.roster.haveAllJoined) {
      this.#completeJoin();
    }
  }

  /**
   * Applies the leader's assignment and makes the group stable. A member that is not listed gets an empty assignment.
   */
  stabilize(assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[]): void {
    const byId = new Map(assignments.map(({ memberId, assignment }) => [memberId, assignment]));
    for (const member of this.roster.all) member.assignment = byId.get(member.id) ?? NO_BYTES;
    this.#transition('Stable');
    this.store();
    for (const member of this.roster.all) this.#respondToSync(member, synced(this, member));
  }

  /** Records that the member has sent SyncGroup. */
  synced(member: GroupMember): void {
    this.#pendingSyncs.delete(member);
    if (this.#pendingSyncs.size === 0) this.#syncDeadline.stop();
  }

  remove(member: GroupMember): void {
    member.respondToJoin(refusedJoin(this.traits, '', UNKNOWN_MEMBER_ID));
    this.#pendingSyncs.delete(member);
    this.roster.remove(member);
    if (this.#state === 'PreparingRebalance') this.checkJoin();
    else this.rebalance();
  }

  /** Saves a snapshot of the group, from which a new coordinator can restore it. */
  store(): void {
    this.#stored = store(this);
  }

  /** Responds to all pending JoinGroup and SyncGroup requests with REBALANCE_IN_PROGRESS, so that members rejoin. */
  interrupt(): void {
    for (const member of this.roster.all) {
      if (member.isJoining && !member.isNew) this.keepAlive(member);
      member.respondToJoin(refusedJoin(this.traits, member.id, REBALANCE_IN_PROGRESS));
      this.#respondToSync(member, refusedSync(REBALANCE_IN_PROGRESS));
    }
  }

  /**
   * Shuts the group down after a coordinator change. Pending JoinGroup and SyncGroup requests get NOT_COORDINATOR, so
   * that their senders look up the new coordinator.
   */
  unload(): void {
    for (const member of this.roster.all) {
      member.respondToJoin(refusedJoin(this.traits, member.id, NOT_COORDINATOR));
      member.respondToSync(refusedSync(NOT_COORDINATOR));
    }
    this.end();
  }

  /** Stops all timers and marks the group as dead. Pending requests get no response. */
  end(): void {
    this.#joinWait.stop();
    this.#syncDeadline.stop();
    this.roster.end();
    if (this.#state !== 'Dead') this.#transition('Dead');
  }

  readonly #expire = (member: GroupMember): void => {
    if (this.#options.isServed(this)) this.remove(member);
  };

  readonly #completeJoin = (): void => {
    this.#joinWait.stop();
    for (const member of this.roster.all) {
      if (!member.isJoining && member.groupInstanceId === null) this.roster.remove(member);
    }
    if (!this.roster.electJoinedLeader() && this.roster.size > 0) {
      // Only static members are left, and none of them has rejoined. Keep waiting until one rejoins or their sessions
      // expire.
      this.#joinWait.start(this.roster.rebalanceTimeoutMs, this.#completeJoin);
      return;
    }
    this.#generationId += 1;
    if (this.roster.size > 0) {
      this.#beginGeneration();
    } else if (this.traits.keepsEmptyGroups) {
      this.#protocolName = null;
      this.#transition('Empty');
      this.store();
    } else {
      this.end();
    }
  };

  #beginGeneration(): void {
    this.#protocolName = electProtocol(this.roster.all);
    this.#transition('CompletingRebalance');
    for (const member of this.roster.all) {
      member.respondToJoin(joined(this, member.id));
      this.keepAlive(member);
      member.isNew = false;
      this.#pendingSyncs.add(member);
    }
    if (this.traits.awaitsSync) {
      this.#syncDeadline.start(this.roster.rebalanceTimeoutMs, () => this.#removeUnsynced());
    }
  }

  #removeUnsynced(): void {
    if (!this.#options.isServed(this)) return;
    for (const member of this.#pendingSyncs) this.roster.remove(member);
    this.rebalance();
  }

  #respondToSync(member: GroupMember, result: SyncResult): void {
    if (!member.isSyncing) return;
    member.respondToSync(result);
    this.keepAlive(member);
  }

  #restore(stored: StoredGroup): void {
    this.#stored = stored;
    this.#generationId = stored.generationId;
    this.#protocolType = stored.protocolType;
    this.#protocolName = stored.protocolName;
    this.#state = stored.members.length === 0 ? 'Empty' : 'Stable';
    for (const { id, assignment, ...traits } of stored.members) {
      const member = new GroupMember(id, traits);
      member.assignment = assignment;
      member.isNew = false;
      this.roster.add(member);
      this.keepAlive(member);
    }
  }

  #transition(state: GroupState): void {
    if (!PREVIOUS[state].includes(this.#state)) {
      throw new Error(`Group ${this.id} is ${this.#state} and cannot become ${state}`);
    }
    this.#state = state;
  }
}
