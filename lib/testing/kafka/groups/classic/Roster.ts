import { FENCED_INSTANCE_ID, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import { Deadline } from '../../../util/Deadline';
import type { GroupMember, GroupProtocol, MemberTraits } from './GroupMember';

/** How a member identifies itself in its requests. */
export interface MemberIdentity {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

/** The members of a group, and the member ids that were assigned but not used yet. */
export class Roster {
  readonly #members = new Map<string, GroupMember>();
  /** Member ids by group.instance.id. */
  readonly #staticIds = new Map<string, string>();
  /** Ids that were assigned with MEMBER_ID_REQUIRED, and with which nobody has joined yet. */
  readonly #pending = new Map<string, Deadline>();
  #leader: string | null = null;

  get all(): readonly GroupMember[] {
    return [...this.#members.values()];
  }

  get size(): number {
    return this.#members.size;
  }

  get leader(): string | null {
    return this.#leader;
  }

  get(id: string): GroupMember | undefined {
    return this.#members.get(id);
  }

  idOfStatic(groupInstanceId: string): string | undefined {
    return this.#staticIds.get(groupInstanceId);
  }

  /** The error code for a client that is not a member of the group; null for a member. */
  refusal({ memberId, groupInstanceId }: MemberIdentity): number | null {
    if (groupInstanceId !== null) {
      const current = this.idOfStatic(groupInstanceId);
      if (current === undefined) return UNKNOWN_MEMBER_ID;
      if (current !== memberId) return FENCED_INSTANCE_ID;
    }
    return this.get(memberId) === undefined ? UNKNOWN_MEMBER_ID : null;
  }

  /** The first member becomes the leader. */
  add(member: GroupMember): void {
    this.dropPending(member.id);
    this.#members.set(member.id, member);
    if (member.groupInstanceId !== null) this.#staticIds.set(member.groupInstanceId, member.id);
    this.#leader ??= member.id;
  }

  /** If the leader is removed, the oldest remaining member becomes the leader. */
  remove(member: GroupMember): void {
    member.end();
    this.#members.delete(member.id);
    if (member.groupInstanceId !== null) this.#staticIds.delete(member.groupInstanceId);
    if (this.#leader === member.id) this.#leader = this.all[0]?.id ?? null;
  }

  /** Gives a new id to a static member that has restarted. */
  rename(member: GroupMember, id: string): void {
    this.#members.delete(member.id);
    if (this.#leader === member.id) this.#leader = id;
    member.id = id;
    this.#members.set(id, member);
    if (member.groupInstanceId !== null) this.#staticIds.set(member.groupInstanceId, id);
  }

  /** Forgets the id after `timeoutMs`, and then calls `forgotten`. */
  addPending(id: string, timeoutMs: number, forgotten: () => void): void {
    const deadline = new Deadline();
    this.#pending.set(id, deadline);
    deadline.start(timeoutMs, () => {
      this.#pending.delete(id);
      forgotten();
    });
  }

  isPending(id: string): boolean {
    return this.#pending.has(id);
  }

  dropPending(id: string): void {
    this.#pending.get(id)?.stop();
    this.#pending.delete(id);
  }

  get haveAllJoined(): boolean {
    return this.#pending.size === 0 && this.all.every(({ isJoining }) => isJoining);
  }

  /** Replaces a leader that has not joined again. Returns false if no member has joined. */
  electJoinedLeader(): boolean {
    if (this.#leader === null) return false;
    if (this.#members.get(this.#leader)?.isJoining === true) return true;
    const joined = this.all.find(({ isJoining }) => isJoining);
    if (joined === undefined) return false;
    this.#leader = joined.id;
    return true;
  }

  get rebalanceTimeoutMs(): number {
    return Math.max(0, ...this.all.map(({ rebalanceTimeoutMs }) => rebalanceTimeoutMs));
  }

  /** True if all members support at least one of the protocols. */
  supportsAny(protocols: readonly GroupProtocol[]): boolean {
    return protocols.some(({ name }) => isSupportedByAll(this.all, name));
  }

  end(): void {
    for (const member of this.all) member.end();
    for (const deadline of this.#pending.values()) deadline.stop();
    this.#pending.clear();
  }
}

type Voters = readonly Pick<MemberTraits, 'protocols'>[];

/** Each member votes for its preferred protocol among those that all members support. */
export function electProtocol(members: Voters): string {
  const votes = new Map<string, number>();
  for (const { protocols } of members) {
    const favourite = protocols.find(({ name }) => isSupportedByAll(members, name))?.name ?? '';
    votes.set(favourite, (votes.get(favourite) ?? 0) + 1);
  }
  const maxVotes = Math.max(...votes.values());
  return [...votes].find(([, count]) => count === maxVotes)?.[0] ?? '';
}

function isSupportedByAll(members: Voters, protocol: string): boolean {
  return members.every(({ protocols }) => protocols.some(({ name }) => name === protocol));
}
