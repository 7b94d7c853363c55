import { heartbeatHandler } from '../../../../../../lib/testing/kafka/requests/heartbeat';
import { joinGroupHandler } from '../../../../../../lib/testing/kafka/requests/joinGroup';
import { leaveGroupHandler } from '../../../../../../lib/testing/kafka/requests/leaveGroup';
import { syncGroupHandler } from '../../../../../../lib/testing/kafka/requests/syncGroup';
import type { Asked, GroupCluster } from './GroupCluster';

type JoinResponse = Awaited<ReturnType<TestMember['join']>>;

export interface MemberOptions extends Asked {
  readonly sessionTimeoutMs?: number;
  readonly rebalanceTimeoutMs?: number;
  readonly groupInstanceId?: string;
  readonly protocolType?: string;
  /** Default metadata of each protocol: its name. */
  readonly protocols?: readonly string[];
  readonly metadata?: string | Buffer;
}

/**
 * A client that is a member of the group "g". It sends nothing by itself. Its default version is the last one without
 * MEMBER_ID_REQUIRED.
 */
export class TestMember {
  memberId = '';
  generationId = -1;
  protocolName: string | null = null;
  readonly #cluster: GroupCluster;
  readonly #options: MemberOptions;

  constructor(cluster: GroupCluster, options: MemberOptions = {}) {
    this.#cluster = cluster;
    this.#options = { version: 3, ...options };
  }

  async join(changes: MemberOptions & { readonly memberId?: string } = {}) {
    const options = { ...this.#options, ...changes };
    const { protocols = ['range'], metadata } = options;
    const response = await this.#cluster.request(
      joinGroupHandler,
      {
        groupId: 'g',
        memberId: options.memberId ?? this.memberId,
        groupInstanceId: options.groupInstanceId ?? null,
        sessionTimeoutMs: options.sessionTimeoutMs ?? 10_000,
        rebalanceTimeoutMs: options.rebalanceTimeoutMs ?? 10_000,
        protocolType: options.protocolType ?? 'consumer',
        protocols: protocols.map((name) => ({ name, metadata: Buffer.from(metadata ?? name) })),
        reason: null,
      },
      options,
    );
    if (response.errorCode === 0) {
      this.memberId = response.memberId ?? '';
      this.generationId = response.generationId ?? -1;
      this.protocolName = response.protocolName ?? null;
    }
    return response;
  }

  /** @param assignments - from the leader, by member id */
  async sync(assignments: Readonly<Record<string, string | Buffer>> = {}, changes: Partial<Identity> = {}) {
    return await this.#cluster.request(
      syncGroupHandler,
      {
        ...this.#identity,
        protocolType: this.#options.protocolType ?? 'consumer',
        protocolName: this.protocolName,
        assignments: Object.entries(assignments).map(([memberId, text]) => ({
          memberId,
          assignment: Buffer.from(text),
        })),
        ...changes,
      },
      this.#options,
    );
  }

  /** Returns the error code. */
  async heartbeat(changes: Partial<Identity> = {}): Promise<number | undefined> {
    const { errorCode } = await this.#cluster.request(
      heartbeatHandler,
      { ...this.#identity, ...changes },
      this.#options,
    );
    return errorCode;
  }

  /** Returns the error code. */
  async leave(): Promise<number | undefined> {
    const { memberId, groupInstanceId } = this.#identity;
    const request = { groupId: 'g', memberId, members: [{ memberId, groupInstanceId, reason: null }] };
    const { errorCode, members } = await this.#cluster.request(leaveGroupHandler, request, this.#options);
    return members?.[0]?.errorCode ?? errorCode;
  }

  get #identity(): Identity {
    const { memberId, generationId } = this;
    return { groupId: 'g', memberId, generationId, groupInstanceId: this.#options.groupInstanceId ?? null };
  }
}

interface Identity {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}

/** All members join in this order and get their member id as the assignment. */
export async function stabilize(...members: readonly TestMember[]): Promise<void> {
  const responses = await Promise.all(members.map((member) => member.join()));
  const assignments = Object.fromEntries(responses.map(({ memberId = '' }) => [memberId, memberId]));
  await Promise.all(members.map((member) => member.sync(assignments)));
}

export function memberIds({ members = [] }: JoinResponse): string[] {
  return members.map(({ memberId = '' }) => memberId);
}
