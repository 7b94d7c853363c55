import type { NextOffset } from '../../common/types';
import { field, type Fields, struct } from './encoding/struct';
import { array, int16, int32, int64, nullableString, string, uuid } from './encoding/types';
import { GROUP_ID_NOT_FOUND, ILLEGAL_GENERATION } from './errorCodes';
import type { GenerationIdentity } from './groupRequests';
import { NO_EPOCH } from './leaderEpoch';
import { byTopic, type PartitionResponse } from './topicGroups';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** Returns the layout of the topic list in OffsetCommit. Topics are identified by name, or by id since version 10. */
function committedTopics<F extends Fields>(partition: F) {
  return array(
    struct({
      name: field(string, { until: 9 }),
      topicId: field(uuid, { since: 10 }),
      partitions: field(array(struct(partition))),
    }),
  );
}

export const OFFSET_COMMIT = {
  key: 8,
  name: 'OffsetCommit',
  flexibleSince: 8,
  // Version 0 is not used, because it stores the offsets in ZooKeeper.
  clientVersions: { min: 1, max: 10 },
  request: struct({
    groupId: field(string),
    generationIdOrMemberEpoch: field(int32, { since: 1, fallback: -1 }),
    memberId: field(string, { since: 1 }),
    groupInstanceId: field(nullableString, { since: 7 }),
    retentionTimeMs: field(int64, { since: 2, until: 4, fallback: -1 }),
    topics: field(
      committedTopics({
        partitionIndex: field(int32),
        committedOffset: field(int64),
        committedLeaderEpoch: field(int32, { since: 6, fallback: -1 }),
        commitTimestamp: field(int64, { since: 1, until: 1, fallback: -1 }),
        committedMetadata: field(nullableString, { fallback: '' }),
      }),
    ),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 3 }),
    topics: field(committedTopics({ partitionIndex: field(int32), errorCode: field(int16) })),
  }),
} satisfies Api;

export interface OffsetCommitEntry extends NextOffset {
  /** The leader epoch of the last consumed message, which precedes `nextOffset`. By default, no epoch is committed. */
  readonly leaderEpoch?: number;
  /**
   * The topic id. It lets the broker reject the offset if the topic has been deleted and recreated in the meantime.
   * This requires OffsetCommit v10, and a topic id for every partition in the request.
   */
  readonly topicId?: string | null;
  /** A text that is stored with the offset until the next commit replaces it. Default: an empty string. */
  readonly metadata?: string | undefined;
}

/**
 * The placeholder member identity for a commit from a consumer that has not joined the group at the coordinator. For
 * example, the members of a group that is managed in ZooKeeper commit with this identity.
 */
const UNMANAGED = { generationId: -1, memberId: '', instanceId: null };
const LAST_BY_NAME = 9;

/**
 * Commits offsets to the group's coordinator. The request sets no commit timestamp and no retention time, so the broker
 * uses its own clock and its `offsets.retention.minutes`.
 */
export function offsetCommitRequest(
  group: string,
  offsets: readonly OffsetCommitEntry[],
  { generationId, memberId, instanceId }: Omit<GenerationIdentity, 'group'> = UNMANAGED,
): KafkaRequest<readonly PartitionResponse[]> {
  const topics = byTopic(offsets, ({ partition, nextOffset, leaderEpoch = NO_EPOCH, metadata = '' }) => ({
    partitionIndex: partition,
    committedOffset: nextOffset,
    committedLeaderEpoch: leaderEpoch,
    committedMetadata: metadata,
  }));
  const fields = {
    groupId: group,
    generationIdOrMemberEpoch: generationId,
    memberId,
    groupInstanceId: instanceId,
    topics,
  };
  const names = new Map(topics.map(({ topicId, name }) => [topicId, name]));
  const request = declaredRequest(OFFSET_COMMIT, fields, (response, version) =>
    response.topics.flatMap(({ name, topicId, partitions }) =>
      partitions.map(({ partitionIndex, errorCode }) => ({
        topic: version > LAST_BY_NAME ? (names.get(topicId) ?? topicId) : name,
        partition: partitionIndex,
        // If the group no longer exists, version 9 returns GROUP_ID_NOT_FOUND where earlier versions return
        // ILLEGAL_GENERATION. Map the new code to the old one, so that callers need to handle only one.
        errorCode: errorCode === GROUP_ID_NOT_FOUND ? ILLEGAL_GENERATION : errorCode,
      })),
    ),
  );
  return offsets.every(({ topicId }) => typeof topicId === 'string')
    ? request
    : { ...request, maxVersion: LAST_BY_NAME };
}
