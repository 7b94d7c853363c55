import { Deadline } from '../../../util/Deadline';
import type { JoinResult, SyncResult } from './memberResults';

type Respond<T> = (result: T | null) => void;

export const NO_BYTES = Buffer.alloc(0);

/** An assignment strategy that a member supports, with the metadata that the leader needs for it. */
export interface GroupProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

/** The fields of a JoinGroup request that describe the member. */
export interface MemberTraits {
  /** The group.instance.id of a static member (KIP-345), or null for a dynamic member. */
  readonly groupInstanceId: string | null;
  readonly clientId: string | null;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly protocolType: string;
  /** The assignment strategies that the member supports, in order of preference. */
  readonly protocols: readonly GroupProtocol[];
}

export interface JoinRequest extends MemberTraits {
  /** The member id, or "" if the member has not been given an id yet. */
  readonly memberId: string;
  /** True if a member without an id gets MEMBER_ID_REQUIRED with a new id, and must then rejoin with that id. */
  readonly mustKnowMemberId: boolean;
  /**
   * True if the client's JoinGroup version supports the `skipAssignment` response field. The coordinator sets that
   * field when the group leader is a static member and has restarted. It tells the leader not to compute a new
   * assignment.
   */
  readonly canSkipAssignment: boolean;
}

/** A member of a classic group, including its pending JoinGroup and SyncGroup requests. */
export class GroupMember {
  id: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  sessionTimeoutMs = 0;
  rebalanceTimeoutMs = 0;
  assignment: Buffer = NO_BYTES;
  /**
   * True until the member's first JoinGroup has completed. Unlike other members, a new member can time out while it
   * waits for a JoinGroup response (see `GroupTraits.newMemberTimeoutMs`).
   */
  isNew = true;
  #protocols: readonly GroupProtocol[] = [];
  readonly #session = new Deadline();
  #respondToJoin: Respond<JoinResult> | null = null;
  #respondToSync: Respond<SyncResult> | null = null;

  constructor(id: string, traits: MemberTraits) {
    this.id = id;
    this.groupInstanceId = traits.groupInstanceId;
    this.clientId = traits.clientId ?? '';
    this.clientHost = traits.clientHost;
    this.protocolType = traits.protocolType;
    this.update(traits);
  }

  update(traits: Pick<MemberTraits, 'protocols' | 'sessionTimeoutMs' | 'rebalanceTimeoutMs'>): void {
    this.#protocols = traits.protocols;
    this.sessionTimeoutMs = traits.sessionTimeoutMs;
    this.rebalanceTimeoutMs = traits.rebalanceTimeoutMs;
  }

  get protocols(): readonly GroupProtocol[] {
    return this.#protocols;
  }

  get isJoining(): boolean {
    return this.#respondToJoin !== null;
  }

  get isSyncing(): boolean {
    return this.#respondToSync !== null;
  }

  supports(protocol: string): boolean {
    return this.#protocols.some(({ name }) => name === protocol);
  }

  metadata(protocol: string): Buffer {
    return this.#protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES;
  }

  hasSameProtocols(protocols: readonly GroupProtocol[]): boolean {
    if (protocols.length !== this.#protocols.length) return false;
    return protocols.every(({ name, metadata }, index) => {
      const mine = this.#protocols[index];
      return mine !== undefined && mine.name === name && mine.metadata.equals(metadata);
    });
  }

  /**
   * Resolves with the JoinGroup result when the group starts a new generation. Resolves with null if the member sends
   * another JoinGroup first.
   */
  awaitJoin(): Promise<JoinResult | null> {
    this.#respondToJoin?.(null);
    return new Promise((resolve) => (this.#respondToJoin = resolve));
  }

  respondToJoin(result: JoinResult | null): void {
    this.#respondToJoin?.(result);
    this.#respondToJoin = null;
  }

  /**
   * Resolves with the SyncGroup result when the leader has sent the assignment. Resolves with null if the member sends
   * another SyncGroup first.
   */
  awaitSync(): Promise<SyncResult | null> {
    this.#respondToSync?.(null);
    return new Promise((resolve) => (this.#respondToSync = resolve));
  }

  respondToSync(result: SyncResult | null): void {
    this.#respondToSync?.(result);
    this.#respondToSync = null;
  }

  /** Restarts the member's session timeout. */
  keepAlive(expired: (member: GroupMember) => void, timeoutMs = this.sessionTimeoutMs): void {
    this.#session.start(timeoutMs, () => {
      const isWaiting = this.isJoining || this.isSyncing;
      if (this.isNew || !isWaiting) expired(this);
    });
  }

  /** Stops the session timeout and drops the member's pending requests without a response. */
  end(): void {
    this.#session.stop();
    this.respondToJoin(null);
    this.respondToSync(null);
  }
}
