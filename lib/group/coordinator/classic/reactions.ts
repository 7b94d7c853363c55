import {
  FENCED_INSTANCE_ID,
  GROUP_AUTHORIZATION_FAILED,
  GROUP_MAX_SIZE_REACHED,
  ILLEGAL_GENERATION,
  INCONSISTENT_GROUP_PROTOCOL,
  INVALID_GROUP_ID,
  INVALID_SESSION_TIMEOUT,
  MEMBER_ID_REQUIRED,
  NONE,
  REBALANCE_IN_PROGRESS,
  UNKNOWN_MEMBER_ID,
  UNSUPPORTED_VERSION,
} from '../../../kafka/protocol/errorCodes';

export type MemberRequest =
  'JoinGroup' | 'SyncGroup' | 'Heartbeat' | 'LeaveGroup' | 'OffsetCommit' | 'DescribeGroups';

/**
 * What a member does in reaction to the error code in a coordinator's response.
 *
 * - `accept`: treat the request as successful.
 * - `retry`: resend the request after a backoff.
 * - `use the new id`: join again at once with the member id in the response.
 * - `rejoin`: join the next generation. The member still owns its partitions, so it can commit them first.
 * - `rejoin without partitions`: a new generation has formed without this member, so its partitions are lost.
 * - `join as a new member`: the coordinator has removed this member, so its partitions and its member id are lost.
 * - `use the former id`: the coordinator may have forgotten this static member's new id, so join with the one before.
 * - `stop`: another process uses the same `group.instance.id`. Rejoining would only fence that process.
 * - `fail`: the error is permanent, and an operator has to fix it.
 */
export type Reaction =
  | 'accept'
  | 'retry'
  | 'use the new id'
  | 'rejoin'
  | 'rejoin without partitions'
  | 'join as a new member'
  | 'use the former id'
  | 'stop'
  | 'fail';

/** The reactions that `MemberRequests` returns to its callers instead of handling them itself. */
export type Outcome = Exclude<Reaction, 'retry' | 'stop' | 'fail'>;

/** The reactions that apply to all request types, by error code. */
const ALWAYS: Readonly<Record<number, Reaction>> = {
  [NONE]: 'accept',
  [UNKNOWN_MEMBER_ID]: 'join as a new member',
  [ILLEGAL_GENERATION]: 'rejoin without partitions',
  [REBALANCE_IN_PROGRESS]: 'rejoin',
  [FENCED_INSTANCE_ID]: 'stop',
  [INVALID_GROUP_ID]: 'fail',
  [GROUP_AUTHORIZATION_FAILED]: 'fail',
  [UNSUPPORTED_VERSION]: 'fail',
};

const REACTIONS: Readonly<Record<MemberRequest, Readonly<Record<number, Reaction>>>> = {
  JoinGroup: {
    ...ALWAYS,
    [MEMBER_ID_REQUIRED]: 'use the new id',
    [INCONSISTENT_GROUP_PROTOCOL]: 'fail',
    [INVALID_SESSION_TIMEOUT]: 'fail',
    [GROUP_MAX_SIZE_REACHED]: 'fail',
  },
  SyncGroup: { ...ALWAYS, [INCONSISTENT_GROUP_PROTOCOL]: 'rejoin' },
  Heartbeat: ALWAYS,
  // Treat these errors as success, because the member is leaving anyway.
  LeaveGroup: { ...ALWAYS, [UNKNOWN_MEMBER_ID]: 'accept', [FENCED_INSTANCE_ID]: 'accept' },
  // A refused commit needs no special handling. The next owner continues from the last accepted commit.
  OffsetCommit: ALWAYS,
  DescribeGroups: ALWAYS,
};

/**
 * Returns the reaction to an error code. Unlisted codes, such as those of a coordinator that is loading or has moved,
 * are retried.
 */
export function reactionTo(request: MemberRequest, errorCode: number): Reaction {
  return REACTIONS[request][errorCode] ?? 'retry';
}

/** Returns true if the reaction means that this member was removed, so other members may own its partitions. */
export function isRemoval(reaction: Reaction): boolean {
  return reaction === 'join as a new member' || reaction === 'rejoin without partitions';
}
