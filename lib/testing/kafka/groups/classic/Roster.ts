import { FENCED_INSTANCE_ID, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import { Deadline } from '../../../util/Deadline';
import type { GroupMember, GroupProtocol, MemberTraits } from './GroupMember';

/** The fields with which a request identifies a group member. */
export interface MemberIdentity {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

/** The members of a classic group, and the member ids that have been handed out but not yet used to join. */
export class Roster {
  readonly #members = new Map<string, GroupMember>();
  /** Maps the group.instance.id of each static member to its member id. */
  readonly #staticIds = new Map<string, string>();
  /** Member ids that were handed out with MEMBER_ID_REQUIRED and not yet used to join, each with its expiry timer. */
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

  /** Returns null if the identity belongs to a current member, and otherwise the error code for the response. */
  refusal({ memberId, groupInstanceId }: MemberIdentity): number | null {
    if (groupInstanceId !== null) {
      const current = this.idOfStatic(groupInstanceId);
      if (current === undefined) return UNKNOWN_MEMBER_ID;
      if (current !== memberId) return FENCED_INSTANCE_ID;
    }
    return this.get(memberId) === undefined ? UNKNOWN_MEMBER_ID : null;
  }

  /** Adds a member. The first member becomes the group leader. */
  add(member: GroupMember): void {
    this.dropPending(member.id);
    this.#members.set(member.id, member);
    if (member.groupInstanceId !== null) this.#staticIds.set(member.groupInstanceId, member.id);
    this.#leader ??= member.id;
  }

  /** Removes a member. If it was the group leader, the oldest remaining member becomes the leader. */
  remove(member: GroupMember): void {
    member.end();
    this.#members.delete(member.id);
    if (member.groupInstanceId !== null) this.#staticIds.delete(member.groupInstanceId);
    if (this.#leader === member.id) this.#leader = this.all[0]?.id ?? null;
  }

  /** Changes the member id of a static member that has restarted. */
  rename(member: GroupMember, id: string): void {
    this.#members.delete(member.id);
    if (this.#leader === member.id) this.#leader = id;
    member.id = id;
    this.#members.set(id, member);
    if (member.groupInstanceId !== null) this.#staticIds.set(member.groupInstanceId, id);
  }

  /**
   * Remembers a member id that the coordinator has sent to a client with MEMBER_ID_REQUIRED. If the client does not
   * join with that id within `timeoutMs`, the id is discarded and the `forgotten` callback is called.
   */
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

  /**
   * Ensures that the group leader is a member that has rejoined, and picks a new leader if necessary. Returns false if
   * no member has rejoined.
   */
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

  /** Returns true if at least one of the given protocols is supported by every member. */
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

/**
 * Picks the group's assignment protocol by vote. Each member votes for its favorite among the protocols that all
 * members support.
 */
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
