import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import type { TopicPartition } from '../common/types';
import {
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  FENCED_INSTANCE_ID,
  GROUP_AUTHORIZATION_FAILED,
  ILLEGAL_GENERATION,
  INVALID_COMMIT_OFFSET_SIZE,
  INVALID_GROUP_ID,
  NOT_COORDINATOR,
  OFFSET_METADATA_TOO_LARGE,
  REBALANCE_IN_PROGRESS,
  STALE_MEMBER_EPOCH,
  TOPIC_AUTHORIZATION_FAILED,
  UNKNOWN_MEMBER_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSTABLE_OFFSET_COMMIT,
} from '../kafka/protocol/errorCodes';
import { errorName } from '../kafka/protocol/errorNames';

/** The names of the requests that go to a group's coordinator, or that find the coordinator. */
export type GroupRequest =
  | 'FindCoordinator'
  | 'OffsetCommit'
  | 'OffsetFetch'
  | 'DescribeGroups'
  | 'DeleteGroups'
  | 'ConsumerGroupDescribe'
  | 'Heartbeat';

const HAS_MEMBERS =
  'a group with this name has members that are coordinated by the brokers (clients since 0.9): stop them, or choose another group.id';

/** The permanent error codes, each with advice for the user. All other errors may be temporary. */
const FINAL: ReadonlyMap<number, string> = new Map([
  [
    OFFSET_METADATA_TOO_LARGE,
    'this client sends at most 50 bytes of metadata: check offset.metadata.max.bytes of the brokers',
  ],
  [ILLEGAL_GENERATION, HAS_MEMBERS],
  [INVALID_GROUP_ID, 'choose another group.id'],
  [UNKNOWN_MEMBER_ID, HAS_MEMBERS],
  [REBALANCE_IN_PROGRESS, HAS_MEMBERS],
  [INVALID_COMMIT_OFFSET_SIZE, 'it does not fit into the offsets topic: check its max.message.bytes'],
  [TOPIC_AUTHORIZATION_FAILED, 'the client needs Read permission for the topic'],
  [GROUP_AUTHORIZATION_FAILED, 'the client needs Read permission for the group'],
  [FENCED_INSTANCE_ID, 'another process uses the same group.instance.id'],
]);

const NEXT_OWNER = 'the next owners of its partitions continue from the last successful commit';

/** Explanations of commit errors for a member of a coordinator-managed group, by error code. */
const OF_MEMBER: ReadonlyMap<number | undefined, string> = new Map([
  [ILLEGAL_GENERATION, `the group has rebalanced without this member: ${NEXT_OWNER}`],
  [UNKNOWN_MEMBER_ID, `the coordinator has removed this member from the group: ${NEXT_OWNER}`],
  [REBALANCE_IN_PROGRESS, `the group is rebalancing: ${NEXT_OWNER}`],
  [STALE_MEMBER_EPOCH, `the coordinator has not told this member its new epoch in time: ${NEXT_OWNER}`],
  [FENCED_INSTANCE_ID, `another process uses the same group.instance.id: ${NEXT_OWNER}`],
]);

/** Explanations of some temporary errors, by error code. */
const TEMPORARY: ReadonlyMap<number, string> = new Map([
  [
    UNKNOWN_TOPIC_OR_PARTITION,
    'the topic is new or deleted, the broker has just started, or the client needs Describe permission for it (brokers from 0.10.1 to 0.11 do not say which)',
  ],
  [
    UNSTABLE_OFFSET_COMMIT,
    'an open transaction of the previous owner has an offset for it, and must end first',
  ],
]);

/** Error codes that concern the whole group, even if a response reports them per partition. */
const OF_GROUP: ReadonlySet<number> = new Set([
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  NOT_COORDINATOR,
  ILLEGAL_GENERATION,
  INVALID_GROUP_ID,
  UNKNOWN_MEMBER_ID,
  REBALANCE_IN_PROGRESS,
  STALE_MEMBER_EPOCH,
  GROUP_AUTHORIZATION_FAILED,
]);

/** Returns true if the error code is permanent, so that a retry is pointless. */
export function isFinal(code: number | undefined): boolean {
  return code !== undefined && FINAL.has(code);
}

/**
 * Creates the error for a coordinator's error code: BROKER_ERROR if the code is permanent, and BROKER_UNREACHABLE if it
 * may be temporary. The error names the partition, unless the code concerns the whole group.
 */
export function coordinatorFailure(
  code: number,
  request: GroupRequest,
  group: string,
  broker: string,
  at?: TopicPartition,
): ConnectorError {
  const final = FINAL.get(code);
  const advice = final ?? TEMPORARY.get(code);
  const partition = at === undefined || OF_GROUP.has(code) ? undefined : at;
  const what = partition === undefined ? '' : `${partition.topic}/${partition.partition} of `;
  return new ConnectorError(
    final === undefined ? 'BROKER_UNREACHABLE' : 'BROKER_ERROR',
    `broker ${broker} responded with ${errorName(code)} to ${request} for ${what}group ${excerpt(group)}` +
      (advice === undefined ? '' : `: ${advice}`),
    {
      broker,
      brokerCode: code,
      ...(partition && { topic: partition.topic, partition: partition.partition }),
    },
  );
}

/**
 * Turns a BROKER_ERROR into null, and rethrows all other errors. Use it for optional requests, which a broker may not
 * support or may deny.
 */
export function nullIfRefused(error: unknown): null {
  if (ConnectorError.is(error) && error.code === 'BROKER_ERROR') return null;
  throw error;
}

/**
 * Rewrites a commit error so that its message makes sense to a member of a coordinator-managed group. Errors that have
 * nothing to do with membership are returned unchanged.
 */
export function memberFailure(error: ConnectorError, group: string): ConnectorError {
  const { broker, brokerCode } = error.context;
  const why = OF_MEMBER.get(brokerCode);
  if (brokerCode === undefined || why === undefined) return error;
  const text = `broker ${broker ?? ''} responded with ${errorName(brokerCode)} to OffsetCommit for group ${excerpt(group)}: ${why}`;
  return new ConnectorError('BROKER_ERROR', text, error.context);
}
