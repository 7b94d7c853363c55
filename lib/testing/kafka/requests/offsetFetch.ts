/*
 * Handles OffsetFetch, versions 0 to 9. Version 0 reads offsets from ZooKeeper, and later versions read them from the
 * group's coordinator. Not implemented: transactions (`requireStable` has no effect) and quotas.
 */
import { OFFSET_FETCH } from '../../../kafka/protocol/offsetFetch';
import type { KafkaState } from '../cluster/KafkaState';
import { refusalOfEpoch } from '../groups/consumer/memberEpochs';
import { readFromZookeeper, type StoredOffset } from '../groups/OffsetStore';
import type { Api, RequestOf } from '../protocol/Api';
import { NONE, UNKNOWN_SERVER_ERROR, UNKNOWN_TOPIC_OR_PARTITION } from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { namesOf } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';

export const offsetFetch = {
  ...OFFSET_FETCH,
  oldest: { '4': 1 },
  newest: { '0.8': 1, '0.9': 1, '0.10.2': 2, '1.1': 3, '3.9': 9, '4': 9 },
} satisfies Api<unknown, never>;

type WantedGroup = RequestOf<typeof offsetFetch>['groups'][number];
type WantedTopics = RequestOf<typeof offsetFetch>['topics'];

interface FetchedPartition {
  readonly partitionIndex: number;
  readonly committedOffset: number;
  readonly committedLeaderEpoch: number;
  readonly metadata: string | null;
  readonly errorCode: number;
}

interface Fetched {
  readonly errorCode: number;
  readonly topics: readonly { readonly name: string; readonly partitions: readonly FetchedPartition[] }[];
}

/** The first version whose response has a top-level error code. */
const FIRST_WITH_ERROR = 2;
const FIRST_WITH_GROUPS = 8;
const NOTHING: StoredOffset = { offset: -1, leaderEpoch: -1, metadata: '', commitTimestamp: -1 };

export const offsetFetchHandler = requestHandler(offsetFetch, {
  respond({ groupId, topics, groups }, context) {
    const { version } = context.header;
    if (version >= FIRST_WITH_GROUPS) {
      // Real brokers do not respond to a request without groups.
      if (groups.length === 0) return null;
      return {
        groups: groups.map((group) => ({ groupId: group.groupId, ...fetchAsMember(group, context) })),
      };
    }
    if (version === 0) return { topics: fetchFromZookeeper(groupId, topics ?? [], context) };
    return fetchGroup(groupId, topics, context);
  },

  fail: ({ topics, groups }, errorCode) => ({
    topics: failedTopics(topics, errorCode),
    errorCode,
    groups: groups.map((group) => ({
      groupId: group.groupId,
      topics: failedTopics(group.topics, errorCode),
      errorCode,
    })),
  }),

  topicsOf: ({ topics, groups }) => [topics, ...groups.map((group) => group.topics)].flatMap(namesOf),
});

function failedTopics(wanted: WantedTopics, errorCode: number) {
  return (wanted ?? []).map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      errorCode,
    })),
  }));
}

/**
 * Fetches a group's offsets. From version 9 on, a member of a KIP-848 group may include its member id and epoch in the
 * request, in which case they are validated.
 */
function fetchAsMember(
  { groupId, memberId, memberEpoch, topics }: WantedGroup,
  context: RequestContext,
): Fetched {
  const result = fetchGroup(groupId, topics, context);
  const group = context.groups.find(groupId);
  const isAnonymous = memberId === null && memberEpoch < 0;
  if (result.errorCode !== NONE || group?.type !== 'consumer' || isAnonymous) return result;
  const errorCode =
    memberId === null ? UNKNOWN_SERVER_ERROR : refusalOfEpoch(group.get(memberId), memberEpoch);
  return errorCode === null ? result : { errorCode, topics: [] };
}

function fetchGroup(groupId: string, wanted: WantedTopics, context: RequestContext): Fetched {
  const { header, generation, brokerId, groups } = context;
  const refusal = groups.refusal(groupId, brokerId);
  if (refusal !== null) {
    // An OffsetFetch response of version 1 has no top-level error code. Releases before Kafka 3.9 therefore put the
    // error into each requested partition. Kafka 3.9 and later just return an empty topic list.
    const isInPartitions = header.version < FIRST_WITH_ERROR && !isSince(generation, '3.9');
    const topics = isInPartitions ? refusedTopics(wanted ?? [], refusal, context) : [];
    return { errorCode: refusal, topics };
  }
  // A null topic list requests all of the group's offsets. In Kafka 0.9, an empty list does too.
  if (wanted === null || (generation === '0.9' && wanted.length === 0)) {
    return { errorCode: NONE, topics: fetchAll(groupId, context) };
  }
  const topics = wanted.map(({ name, partitionIndexes }) => ({
    name,
    partitions: (generation === '4' ? partitionIndexes : distinct(partitionIndexes)).map((partition) =>
      fetchOne(groupId, name, partition, context),
    ),
  }));
  return { errorCode: NONE, topics };
}

function fetchAll(groupId: string, { groups }: RequestContext): Fetched['topics'] {
  return [...groups.offsets.topicsOf(groupId)].map(([name, partitions]) => ({
    name,
    partitions: [...partitions].map(([partition, stored]) => fetched(partition, NONE, stored)),
  }));
}

/**
 * Returns the committed offset of one partition. For a partition that does not exist, Kafka 0.8 returns an error,
 * whereas later releases just report that no offset is stored.
 */
function fetchOne(
  groupId: string,
  topic: string,
  partition: number,
  { generation, cluster, groups }: RequestContext,
): FetchedPartition {
  const isRefused = generation === '0.8' && !isKnown(topic, partition, cluster);
  if (isRefused) return fetched(partition, UNKNOWN_TOPIC_OR_PARTITION);
  return fetched(partition, NONE, groups.offsets.get(groupId, topic, partition));
}

function refusedTopics(
  wanted: NonNullable<WantedTopics>,
  refusal: number,
  { generation, cluster }: RequestContext,
): Fetched['topics'] {
  return wanted.map(({ name, partitionIndexes }) => ({
    name,
    partitions: distinct(partitionIndexes).map((partition) => {
      const isUnknown = generation === '0.8' && !isKnown(name, partition, cluster);
      return fetched(partition, isUnknown ? UNKNOWN_TOPIC_OR_PARTITION : refusal);
    }),
  }));
}

function fetchFromZookeeper(
  groupId: string,
  wanted: NonNullable<WantedTopics>,
  context: RequestContext,
): Fetched['topics'] {
  return wanted.map(({ name, partitionIndexes }) => ({
    name,
    partitions: distinct(partitionIndexes).map((partition) =>
      fetchOneFromZookeeper(groupId, name, partition, context),
    ),
  }));
}

/**
 * Returns the offset of one partition from ZooKeeper. If the offset's znode does not exist, all Kafka releases return
 * UNKNOWN_TOPIC_OR_PARTITION.
 */
function fetchOneFromZookeeper(
  groupId: string,
  topic: string,
  partition: number,
  { generation, cluster }: RequestContext,
): FetchedPartition {
  const exists = generation === '3.9' ? isKnown(topic, partition, cluster) : cluster.topics.has(topic);
  if (!exists) return fetched(partition, UNKNOWN_TOPIC_OR_PARTITION);
  try {
    const offset = readFromZookeeper(cluster, groupId, topic, partition);
    if (offset === null) return fetched(partition, UNKNOWN_TOPIC_OR_PARTITION);
    return fetched(partition, NONE, { ...NOTHING, offset });
  } catch {
    // Kafka has no specific error code for a failed ZooKeeper read, or for a znode that does not contain an offset.
    return fetched(partition, UNKNOWN_SERVER_ERROR);
  }
}

/**
 * Removes duplicate partition numbers. Brokers before Kafka 4 list a partition only once, even if it is requested
 * twice.
 */
function distinct(partitions: readonly number[]): readonly number[] {
  return [...new Set(partitions)];
}

function isKnown(topic: string, partition: number, { topics }: KafkaState): boolean {
  return topics.get(topic)?.partitions[partition] !== undefined;
}

function fetched(
  partitionIndex: number,
  errorCode: number,
  stored: StoredOffset = NOTHING,
): FetchedPartition {
  const { offset, leaderEpoch, metadata } = stored;
  return { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata, errorCode };
}
