import { Deadline } from '../../../util/Deadline';
import type { JoinResult, SyncResult } from './memberResults';

type Respond<T> = (result: T | null) => void;

export const NO_BYTES = Buffer.alloc(0);

/** An assignment strategy that a member supports, with the metadata that the leader needs for it. */
export interface GroupProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

/** What a member says about itself when it joins. */
export interface MemberTraits {
  /** group.instance.id of a static member (KIP-345); null for a dynamic one. */
  readonly groupInstanceId: string | null;
  readonly clientId: string | null;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  readonly protocolType: string;
  /** In order of preference. */
  readonly protocols: readonly GroupProtocol[];
}

export interface JoinRequest extends MemberTraits {
  /** "" for a member that has none yet. */
  readonly memberId: string;
  /** A new member is refused with its new id, and joins again with it. */
  readonly mustKnowMemberId: boolean;
  /** A static leader that restarts is told that it is the leader, and that there is nothing to assign. */
  readonly canSkipAssignment: boolean;
}

/** One member of a group, with its JoinGroup and SyncGroup requests that are waiting for a response. */
export class GroupMember {
  id: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  sessionTimeoutMs = 0;
  rebalanceTimeoutMs = 0;
  assignment: Buffer = NO_BYTES;
  /** True until the member receives its id: before that, it cannot send heartbeats. */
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

  /** Resolves when the group has a new generation; with null if a later JoinGroup replaces this one. */
  awaitJoin(): Promise<JoinResult | null> {
    this.#respondToJoin?.(null);
    return new Promise((resolve) => (this.#respondToJoin = resolve));
  }

  respondToJoin(result: JoinResult | null): void {
    this.#respondToJoin?.(result);
    this.#respondToJoin = null;
  }

  /** Resolves when the leader has assigned the partitions; with null if a later SyncGroup replaces this one. */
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

  /** Stops the session timeout and ends waiting requests without a response. */
  end(): void {
    this.#session.stop();
    this.respondToJoin(null);
    this.respondToSync(null);
  }
}
