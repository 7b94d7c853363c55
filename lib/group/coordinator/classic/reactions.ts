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
 * What a member does when the coordinator responds with an error.
 *
 * - `accept`: nothing.
 * - `retry`: repeat the request after a pause.
 * - `use the new id`: join again at once with the member id in the response.
 * - `rejoin`: join the next generation. The partitions are still this member's until it has joined.
 * - `rejoin without partitions`: a new generation has formed without this member, so its partitions are lost.
 * - `join as a new member`: the coordinator has removed this member. Its partitions are lost, and so is its member id.
 * - `stop`: another process uses the same `group.instance.id`. Rejoining would only push that one out.
 * - `fail`: a person must change something.
 */
export type Reaction =
  | 'accept'
  | 'retry'
  | 'use the new id'
  | 'rejoin'
  | 'rejoin without partitions'
  | 'join as a new member'
  | 'stop'
  | 'fail';

/** The reactions that `MemberRequests` leaves to its callers. */
export type Outcome = Exclude<Reaction, 'retry' | 'stop' | 'fail'>;

/** The same for every request. */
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
  // The member leaves anyway.
  LeaveGroup: { ...ALWAYS, [UNKNOWN_MEMBER_ID]: 'accept', [FENCED_INSTANCE_ID]: 'accept' },
  // The next owner continues from the last commit that was accepted.
  OffsetCommit: ALWAYS,
  DescribeGroups: ALWAYS,
};

/** All other errors, such as those of a coordinator that is loading or has moved, may be temporary. */
export function reactionTo(request: MemberRequest, errorCode: number): Reaction {
  return REACTIONS[request][errorCode] ?? 'retry';
}

/** Whether other members may own the partitions. */
export function isRemoval(reaction: Reaction): boolean {
  return reaction === 'join as a new member' || reaction === 'rejoin without partitions';
}
