import type { RandomNumbers } from '../../../util/RandomNumbers';
import { NOT_COORDINATOR, REBALANCE_IN_PROGRESS, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import { Deadline, JoinWait } from '../../../util/Deadline';
import { GroupMember, NO_BYTES } from './GroupMember';
import { store, type StoredGroup } from './storedGroup';
import type { GroupTraits } from './GroupTraits';
import { joined, refusedJoin, refusedSync, synced, type SyncResult } from './memberResults';
import { electProtocol, Roster } from './Roster';

export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead';

/** The states from which each state can be reached. */
const PREVIOUS: Readonly<Record<GroupState, readonly GroupState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Empty', 'Stable', 'CompletingRebalance'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable'],
};

export interface GroupOptions {
  readonly traits: GroupTraits;
  /** Draws member ids. */
  readonly random: RandomNumbers;
  /** How long a new group waits for more members after the first one. */
  readonly initialDelayMs: () => number;
  /** Leader epoch of the group's partition of the offsets topic. The group belongs to the leader of this epoch. */
  readonly leaderEpoch: number;
  /** False if that epoch is over, or while the partition has no leader: then no member's session expires. */
  readonly isServed: (group: Group) => boolean;
  /** The group as the previous coordinator stored it. */
  readonly stored?: StoredGroup | undefined;
}

/** The state machine of one classic group. The rules of each request are in the file of that request, such as joinGroup.ts. */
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
  /** Limits the wait for SyncGroup. */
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

  /** What another broker finds when it takes over: the last complete generation. */
  get stored(): StoredGroup | undefined {
    return this.#stored;
  }

  /** Adds a member to the next generation. */
  add(member: GroupMember): void {
    if (this.roster.size === 0) this.#protocolType = member.protocolType;
    // Only members after the first one extend the initial delay.
    if (this.#state === 'PreparingRebalance' && this.#generationId === 0) this.#joinWait.memberJoined();
    this.roster.add(member);
    const { newMemberTimeoutMs } = this.traits;
    if (newMemberTimeoutMs !== null) member.keepAlive(this.#expire, newMemberTimeoutMs);
    this.rebalance();
  }

  keepAlive(member: GroupMember): void {
    member.keepAlive(this.#expire);
  }

  /** Makes all members join again. Does nothing if a rebalance is already being prepared. */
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

  /** Applies the leader's assignment. Members that it leaves out get an empty one. */
  stabilize(assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[]): void {
    const byId = new Map(assignments.map(({ memberId, assignment }) => [memberId, assignment]));
    for (const member of this.roster.all) member.assignment = byId.get(member.id) ?? NO_BYTES;
    this.#transition('Stable');
    this.store();
    for (const member of this.roster.all) this.#respondToSync(member, synced(this, member));
  }

  /** Notes that the member has sent SyncGroup. */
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

  /** Stores the group as it is now for the next coordinator. */
  store(): void {
    this.#stored = store(this);
  }

  /** Ends the requests that wait for other members: their senders have to join again. */
  interrupt(): void {
    for (const member of this.roster.all) {
      if (member.isJoining && !member.isNew) this.keepAlive(member);
      member.respondToJoin(refusedJoin(this.traits, member.id, REBALANCE_IN_PROGRESS));
      this.#respondToSync(member, refusedSync(REBALANCE_IN_PROGRESS));
    }
  }

  /** The leader epoch has changed: members that wait for a response have to find the new coordinator. */
  unload(): void {
    for (const member of this.roster.all) {
      member.respondToJoin(refusedJoin(this.traits, member.id, NOT_COORDINATOR));
      member.respondToSync(refusedSync(NOT_COORDINATOR));
    }
    this.end();
  }

  /** Stops all timers; requests that wait get no response. */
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
      // Only static members are left, and none has joined again: they have until their sessions expire.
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
