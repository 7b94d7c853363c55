import { backoff } from '../../../common/backoff';
import { Deadline } from '../../../common/Deadline';
import { MAX_INT, delay } from '../../../common/delay';
import { ConnectorError } from '../../../common/errors';
import { withGracePeriod } from '../../../common/signals';
import {
  joinGroupRequest,
  syncGroupRequest,
  type JoinGroupResponse,
} from '../../../kafka/protocol/groupRequests';
import { COOPERATIVE_STICKY, STICKY } from './assignors';
import type { GroupSession } from './GroupSession';
import type { MemberResponse } from './MemberRequests';

/** The coordinator responds to JoinGroup after the rebalance timeout at the latest; this is a margin for network latency. */
const MARGIN_MS = 5_000;
/**
 * How long a shutdown waits for the response to the first join. Only that contains the member id, without which this member cannot
 * leave the group, and others would wait for it until its session ends.
 */
const LEAVE_GRACE_MS = 3_000;
/** Between joins. The first repeat needs no pause, because a rebalance often follows another. */
const BACKOFF = { firstMs: 100, maxMs: 700 };
/** After this many joins in a row without an assignment, the attempt fails and is reported. */
const MAX_JOINS = 10;
/** The member id of a static member is its `group.instance.id`, followed by this. */
const UUID_SUFFIX = /-[\da-f-]{36}$/;

/** What the leader knows about its group. */
export interface LedGroup extends Pick<JoinGroupResponse, 'members' | 'protocolName'> {
  /** Only for a static leader that has restarted: the assignments of all members, which stay as they are. */
  readonly inherited?: readonly Buffer[];
  /** Ends the join. */
  readonly signal: AbortSignal;
}

export interface JoinOptions {
  /** What this member offers. Called for each request, because it may have lost its partitions since the last one. */
  readonly protocols: () => readonly { readonly name: string; readonly metadata: Buffer }[];
  /** Whether it still has any. */
  readonly hasPartitions: () => boolean;
  /** Called before each join without a member id, which creates the group if it is missing. */
  readonly beforeNewJoin?: () => Promise<void>;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** Divides the partitions among all members, by member id. Called if this member is the leader. */
  readonly assign: (group: LedGroup) => Promise<ReadonlyMap<string, Buffer>>;
  readonly signal: AbortSignal;
}

/** This member's part of a new generation. */
export interface JoinedGeneration {
  readonly generationId: number;
  readonly memberId: string;
  readonly assignment: Buffer;
  /** Whether the group's strategy may need a second round. */
  readonly mayNeedSecondRound: boolean;
  /** Whether another member has assigned, and may have withheld partitions for a second round. */
  readonly mayBePartial: boolean;
  /** Whether another member has assigned with `sticky`. A leader of an earlier release finds no report in such a subscription. */
  readonly reportMayBeIgnored: boolean;
  /** Whether the brokers have assigned, because the group has members with `group.protocol=consumer`. */
  readonly isConverted: boolean;
}

/**
 * Joins the next generation of the group: join, assign if this member is the leader, sync. After an error in either request it
 * joins again, as the coordinator's response demands.
 */
export async function joinGroup(session: GroupSession, options: JoinOptions): Promise<JoinedGeneration> {
  const { protocols, hasPartitions, sessionTimeoutMs, rebalanceTimeoutMs, assign, signal } = options;
  const limitMs = Math.min(rebalanceTimeoutMs + MARGIN_MS, MAX_INT); // a timer takes no more
  const pauseAfter = (joins: number): Promise<void> =>
    delay(joins === 1 ? 0 : backoff(joins - 2, BACKOFF), signal);

  for (let joins = 1; joins <= MAX_JOINS; joins += 1) {
    await session.beginJoin(hasPartitions());
    const isNew = session.identity.memberId === '';
    if (isNew) await options.beforeNewJoin?.();
    signal.throwIfAborted();

    // 1. Join. The coordinator responds when all members have joined, with the list of members for the leader.
    const join = (ending: AbortSignal): Promise<MemberResponse<JoinGroupResponse>> =>
      session.request(
        'JoinGroup',
        () =>
          joinGroupRequest({
            ...session.identity,
            sessionTimeoutMs,
            rebalanceTimeoutMs,
            protocols: protocols(),
          }),
        new Deadline(limitMs, ending),
      );
    const { response: joined, outcome } = await (isNew
      ? withGracePeriod(signal, LEAVE_GRACE_MS, join)
      : join(signal));
    session.joinAnswered(outcome);
    if (outcome !== 'join as a new member' && joined.memberId !== '') session.identify(joined.memberId);
    signal.throwIfAborted();
    if (outcome === 'use the new id') continue;
    if (outcome !== 'accept') {
      await pauseAfter(joins);
      continue;
    }
    const { generationId, memberId } = joined;
    const generation = { ...session.identity, generationId };
    session.enter(generation);

    // 2. The leader assigns the partitions. Everyone else syncs at once, and waits for that.
    const led = await groupToLead(session, joined, new Deadline(sessionTimeoutMs, signal));
    const assignments = led === null ? new Map<string, Buffer>() : await assign(led);

    // 3. Sync. The coordinator responds when the leader has sent the assignment.
    const synced = await session.request(
      'SyncGroup',
      () => syncGroupRequest(generation, assignments),
      new Deadline(limitMs, signal),
    );
    if (synced.outcome === 'accept') {
      const mayNeedSecondRound = joined.protocolName === COOPERATIVE_STICKY;
      await session.assigned(synced.sentAt);
      const isConverted = joined.leaderId === '';
      const isFollower = !isConverted && assignments.size === 0;
      return {
        generationId,
        memberId,
        assignment: synced.response.assignment,
        mayNeedSecondRound,
        mayBePartial: isFollower && mayNeedSecondRound,
        reportMayBeIgnored: isFollower && joined.protocolName === STICKY,
        isConverted,
      };
    }
    session.joinAnswered(synced.outcome);
    await pauseAfter(joins);
  }
  throw new ConnectorError('REBALANCE_FAILED', `the group has not settled after ${MAX_JOINS} joins`);
}

/** Whether a member id looks like one that the coordinator gives to this static member. */
export function isOfInstance(memberId: string, instanceId: string | null): boolean {
  return memberId.replace(UUID_SUFFIX, '') === instanceId;
}

/**
 * Null if another member leads, or the brokers assign.
 *
 * A static leader that has restarted still leads, but has forgotten what it assigned. It asks the coordinator, because
 * partitions may have been added while it was away.
 */
async function groupToLead(
  session: GroupSession,
  joined: JoinGroupResponse,
  deadline: Deadline,
): Promise<LedGroup | null> {
  const { leaderId, memberId, protocolName, skipAssignment } = joined;
  const { instanceId } = session.identity;
  const { signal } = deadline;
  if (leaderId === memberId && !skipAssignment) return { ...joined, signal };
  // Brokers before Kafka 3.2 name the id that the leader had before its restart.
  if (leaderId !== memberId && !isOfInstance(leaderId, instanceId)) return null;

  const response = (await session.describe(deadline))?.response;
  // The leader then assumes that no partition is assigned, so its next check starts a rebalance.
  if (response === undefined) return { ...joined, inherited: [], signal };
  // The next rebalance has begun, which SyncGroup will report.
  if (response.state !== 'Stable') return null;
  // The id only looked like that of this member.
  if (leaderId !== memberId && response.members.some((member) => member.memberId === leaderId)) return null;
  return {
    protocolName,
    members: response.members.map((member) => ({ ...member, instanceId: null })),
    inherited: response.members.map(({ assignment }) => assignment),
    signal,
  };
}
