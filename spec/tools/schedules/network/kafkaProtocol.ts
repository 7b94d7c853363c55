import { TRIAL_METADATA } from '../../../../lib/group/migration/migrationMetadata';
import type { PartitionsOfTopic } from '../../../../lib/kafka/protocol/consumerGroupHeartbeat';
import { errorCodeOf, type KafkaErrorName } from '../../../../lib/testing/kafka/protocol/errorCodes';
import { HANDLERS } from '../../../../lib/testing/kafka/requests/handlers';
import { KafkaRequest, topicNameOf, type ApiName } from '../../../support/proxy/kafkaFrames';
import type { WireFact } from '../check/History';
import { assignedIn, ownedIn } from './groupBytes';
import type { Protocol } from './Protocol';

const OF_LEADERS: KafkaErrorName[] = [
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_SERVER_ERROR',
];
const OF_COORDINATORS: KafkaErrorName[] = [
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
];

const ERRORS: Partial<Record<ApiName, readonly KafkaErrorName[]>> = {
  Fetch: OF_LEADERS,
  ListOffsets: OF_LEADERS,
  FindCoordinator: ['COORDINATOR_NOT_AVAILABLE'],
  OffsetFetch: [...OF_COORDINATORS, 'UNKNOWN_SERVER_ERROR'],
  OffsetCommit: [...OF_COORDINATORS, 'REQUEST_TIMED_OUT', 'UNKNOWN_SERVER_ERROR'],
  JoinGroup: [...OF_COORDINATORS, 'UNKNOWN_SERVER_ERROR'],
  SyncGroup: [...OF_COORDINATORS, 'REBALANCE_IN_PROGRESS'],
  // Do not inject REBALANCE_IN_PROGRESS here. That error tells the member that its session was renewed, which would be
  // false, because a request that the proxy refuses never reaches the coordinator.
  Heartbeat: [...OF_COORDINATORS, 'ILLEGAL_GENERATION'],
  LeaveGroup: OF_COORDINATORS,
  ConsumerGroupHeartbeat: [...OF_COORDINATORS, 'UNKNOWN_SERVER_ERROR'],
  ConsumerGroupDescribe: OF_COORDINATORS,
};

/**
 * The errors that prove that a commit was not stored. After any other error, the commit may still be in the log of the
 * next coordinator.
 */
const REFUSALS = (
  [
    'ILLEGAL_GENERATION',
    'UNKNOWN_MEMBER_ID',
    'REBALANCE_IN_PROGRESS',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'UNKNOWN_TOPIC_ID',
    'STALE_MEMBER_EPOCH',
  ] as const
).map(errorCodeOf);

export const kafkaProtocol: Protocol = {
  server: 'kafka',
  hasHandshake: false,

  idOf: (request) => request.readInt32BE(4),

  sessionIn(request, response) {
    if (request?.readInt16BE(0) !== HANDLERS.JoinGroup.api.key) return null;
    return new KafkaRequest(request).readResponse('JoinGroup', response).memberId || null;
  },

  watchesPhase: () => false,

  isWrite: (request) => request.readInt16BE(0) === HANDLERS.OffsetCommit.api.key,

  mayWait: (request) =>
    [HANDLERS.Fetch, HANDLERS.JoinGroup, HANDLERS.SyncGroup].some(
      ({ api }) => api.key === request.readInt16BE(0),
    ),

  refusalOf(frame, draw) {
    const request = new KafkaRequest(frame);
    const errors = request.api && ERRORS[request.api];
    if (errors === undefined) return null;
    // Also inject FENCED_MEMBER_EPOCH, unless the member is joining (epoch 0) or leaving (negative epoch). A real
    // coordinator never sends this error to a leaving member. The injected error leaves the member in the group. That
    // is realistic: a coordinator also fences a member that has missed two responses, without removing it.
    const mayBeFenced = (request.as('ConsumerGroupHeartbeat')?.memberEpoch ?? 0) > 0;
    return request.refusal(errorCodeOf(draw.one(mayBeFenced ? [...errors, 'FENCED_MEMBER_EPOCH'] : errors)));
  },

  factsOf(frame, response, journey) {
    const request = new KafkaRequest(frame);
    if (response !== null) request.learnFrom(response);
    const heartbeat = request.as('ConsumerGroupHeartbeat');
    if (heartbeat !== null) {
      const { topicPartitions, memberEpoch: epoch } = heartbeat;
      const assignment = response && request.readResponse('ConsumerGroupHeartbeat', response).assignment;
      return [
        { type: 'heartbeat', owned: namesOf(topicPartitions ?? []), epoch, sentMs: journey.sentMs },
        ...(assignment
          ? [{ type: 'assignment', partitions: namesOf(assignment.topicPartitions) } as const]
          : []),
      ];
    }
    const join = request.as('JoinGroup');
    if (join !== null) {
      const owned = join.protocols.flatMap(({ metadata }) => ownedIn(metadata));
      const code = response && request.readResponse('JoinGroup', response).errorCode;
      const isRefused = code === errorCodeOf('INCONSISTENT_GROUP_PROTOCOL');
      return [{ type: 'join request', owned, ...journey, isRefused }];
    }
    if (request.api === 'SyncGroup' && response !== null) return assignmentIn(request, response);
    if (request.api === 'Heartbeat' && response !== null)
      return outdatedIn([request.readResponse('Heartbeat', response).errorCode]);
    const commit = request.as('OffsetCommit');
    if (commit === null) return [];
    const codes = new Map(response === null ? [] : codesIn(request, response));
    const commits = commit.topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, committedOffset, committedMetadata }): WireFact => {
        const partition = `${name}/${partitionIndex}`;
        const code = codes.get(partition) ?? -1;
        const failure = REFUSALS.includes(code) ? 'refused' : 'unknown';
        const outcome = code === 0 ? 'stored' : failure;
        return {
          type: 'commit',
          store: 'kafka',
          partition,
          offset: committedOffset,
          ...journey,
          outcome,
          ...(committedMetadata === TRIAL_METADATA
            ? { isTrial: true }
            : Boolean(committedMetadata) && { hasPhase: true }),
        };
      }),
    );
    return [...commits, ...outdatedIn([...codes.values()])];
  },
};

function outdatedIn(errorCodes: readonly number[]): WireFact[] {
  return errorCodes.includes(errorCodeOf('ILLEGAL_GENERATION')) ? [{ type: 'outdated' }] : [];
}

function namesOf(topics: readonly PartitionsOfTopic[]): string[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map((n) => `${topicNameOf(topicId) ?? topicId}/${n}`),
  );
}

function assignmentIn(request: KafkaRequest, response: Buffer): WireFact[] {
  const { errorCode, assignment } = request.readResponse('SyncGroup', response);
  return errorCode === 0 ? [{ type: 'assignment', partitions: assignedIn(assignment) }] : [];
}

/** The error code of each partition in the response to OffsetCommit. */
function codesIn(request: KafkaRequest, response: Buffer): (readonly [string, number])[] {
  return request
    .readResponse('OffsetCommit', response)
    .topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, errorCode }) => [`${name}/${partitionIndex}`, errorCode] as const),
    );
}
