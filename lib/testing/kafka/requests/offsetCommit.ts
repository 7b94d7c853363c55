/*
 * Handles OffsetCommit, versions 0 to 9. Version 0 stores offsets in ZooKeeper, and later versions store them with the
 * group's coordinator. Not implemented: transactions and quotas.
 */
import { OFFSET_COMMIT } from '../../../kafka/protocol/offsetCommit';
import type { ConsumerGroup } from '../groups/consumer/ConsumerGroup';
import { refusalOfEpoch } from '../groups/consumer/memberEpochs';
import type { Group } from '../groups/classic/Group';
import { coordinatorPartition } from '../groups/GroupCoordinator';
import { storeInZookeeper } from '../groups/OffsetStore';
import type { Api, RequestOf } from '../protocol/Api';
import {
  COORDINATOR_NOT_AVAILABLE,
  GROUP_ID_NOT_FOUND,
  ILLEGAL_GENERATION,
  NONE,
  NOT_COORDINATOR,
  OFFSET_METADATA_TOO_LARGE,
  REBALANCE_IN_PROGRESS,
  UNKNOWN_SERVER_ERROR,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSUPPORTED_VERSION,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { namesOf } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';

export const offsetCommit = {
  ...OFFSET_COMMIT,
  oldest: { '4': 2 },
  newest: { '0.8': 1, '0.9': 2, '0.10.2': 2, '1.1': 3, '3.9': 9, '4': 9 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof offsetCommit>;
type Committed = Request['topics'][number]['partitions'][number];
/** Stores the offset of a partition, and returns the error code. */
type Commit = (topic: string, partition: Committed) => number;

/** The first version that can return GROUP_ID_NOT_FOUND for a group that does not exist. */
const FIRST_WITH_UNKNOWN_GROUP = 9;
const FIRST_WITH_MEMBER_EPOCH = 9;

export const offsetCommitHandler = requestHandler(offsetCommit, {
  respond(body, context) {
    const commit = commitOf(body, context);
    return {
      topics: body.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((partition) => ({
          partitionIndex: partition.partitionIndex,
          errorCode: commit(name, partition),
        })),
      })),
    };
  },

  fail: ({ topics }, errorCode) => ({
    topics: topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),

  topicsOf: ({ topics }) => namesOf(topics),
});

function commitOf(body: Request, context: RequestContext): Commit {
  if (context.header.version === 0) return commitInZookeeper(body, context);
  return context.generation === '0.8' ? commitAsMessages(body, context) : commitInGroup(body, context);
}

function commitInZookeeper({ groupId }: Request, context: RequestContext): Commit {
  return (topic, partition) => {
    const refusal = refusalOfPartition(topic, partition, context) ?? refusalOfMetadata(partition, context);
    if (refusal !== null) return refusal;
    try {
      storeInZookeeper(context.cluster, groupId, topic, partition.partitionIndex, partition.committedOffset);
    } catch {
      // Kafka has no specific error code for a failed ZooKeeper write.
      return UNKNOWN_SERVER_ERROR;
    }
    return NONE;
  };
}

/**
 * Commits offsets for Kafka 0.8. That release treats a commit as a Produce request to the group's partition of
 * __consumer_offsets. The commit succeeds only on the leader of that partition. A follower returns NOT_COORDINATOR, and
 * any other broker returns COORDINATOR_NOT_AVAILABLE. Kafka 0.8 does not check that the topics in the request exist.
 */
function commitAsMessages(body: Request, context: RequestContext): Commit {
  const { brokerId, cluster } = context;
  const partitionOfGroup = coordinatorPartition(cluster, body.groupId);
  const isReplica = partitionOfGroup?.replicas.includes(brokerId) === true;
  const isLeader = partitionOfGroup?.leader === brokerId;
  return (topic, partition) => {
    // Kafka 0.8 stores the offset before it checks the size of the commit's metadata. If the metadata is too large, the
    // commit gets an error, but OffsetFetch returns the new offset anyway.
    if (isLeader) store(body, topic, partition, context);
    const refusal = refusalOfMetadata(partition, context);
    if (refusal !== null) return refusal;
    if (isLeader) return NONE;
    return isReplica ? NOT_COORDINATOR : COORDINATOR_NOT_AVAILABLE;
  };
}

function commitInGroup(body: Request, context: RequestContext): Commit {
  const isAnyKnown = body.topics.some(({ name, partitions }) =>
    partitions.some((partition) => refusalOfPartition(name, partition, context) === null),
  );
  // Validating the group can create it as a side effect. Skip this step if no partition in the request exists.
  const refusalOfGroup = isAnyKnown ? refusalInGroup(body, context) : null;
  return (topic, partition) => {
    const refusal =
      refusalOfPartition(topic, partition, context) ??
      refusalOfGroup ??
      refusalOfMetadata(partition, context);
    if (refusal !== null) return refusal;
    store(body, topic, partition, context);
    return NONE;
  };
}

/**
 * Returns the error code if the coordinator rejects the whole commit, and otherwise null. A commit with generation -1
 * creates the group if it does not exist.
 */
function refusalInGroup(
  body: Request,
  { groups, brokerId, generation, header }: RequestContext,
): number | null {
  const { groupId, generationIdOrMemberEpoch: generationId } = body;
  const refusal = groups.refusal(groupId, brokerId);
  if (refusal !== null) return refusal;
  const group = groups.find(groupId);
  if (group?.type === 'consumer') return refusalOfConsumer(body, group, header.version);
  if (group !== undefined) return refusalOfMember(body, group);
  const namesGroup = generation === '4' && header.version >= FIRST_WITH_UNKNOWN_GROUP;
  if (generationId >= 0) return namesGroup ? GROUP_ID_NOT_FOUND : ILLEGAL_GENERATION;
  if (groups.traits.keepsEmptyGroups) groups.create(groupId);
  return null;
}

function refusalOfMember(body: Request, group: Group): number | null {
  const { memberId, generationIdOrMemberEpoch: generationId } = body;
  const { state, roster, traits } = group;
  // A client that is not a group member commits with generation -1, which is allowed only while the group is empty.
  if (generationId < 0 && state === 'Empty') return null;
  const ofState = state === 'CompletingRebalance' ? REBALANCE_IN_PROGRESS : null;
  const ofMember = roster.refusal(body) ?? (generationId === group.generationId ? null : ILLEGAL_GENERATION);
  const refusal = traits.checksMemberFirst ? (ofMember ?? ofState) : (ofState ?? ofMember);
  const member = roster.get(memberId);
  if (refusal === null && member !== undefined) group.keepAlive(member);
  return refusal;
}

/**
 * Validates a commit to a KIP-848 group. Returns the error code, or null if the commit is allowed. The coordinator does
 * not check that the member owns the partitions, and a commit does not extend the member's session.
 */
function refusalOfConsumer(body: Request, group: ConsumerGroup, version: number): number | null {
  const { memberId, generationIdOrMemberEpoch: epoch } = body;
  if (epoch < 0 && group.state === 'Empty') return null;
  const member = group.get(memberId);
  if (member?.classic === null && version < FIRST_WITH_MEMBER_EPOCH) return UNSUPPORTED_VERSION;
  return refusalOfEpoch(member, epoch);
}

/**
 * Returns UNKNOWN_TOPIC_OR_PARTITION if the topic does not exist, and otherwise null. Kafka 3.9 and later also check
 * that the partition exists.
 */
function refusalOfPartition(
  topic: string,
  { partitionIndex }: Committed,
  { generation, cluster }: RequestContext,
): number | null {
  const partitions = cluster.topics.get(topic)?.partitions;
  const isKnown = isSince(generation, '3.9')
    ? partitions?.[partitionIndex] !== undefined
    : partitions !== undefined;
  return isKnown ? null : UNKNOWN_TOPIC_OR_PARTITION;
}

function refusalOfMetadata({ committedMetadata }: Committed, { cluster }: RequestContext): number | null {
  const maxLength = Number(cluster.property('offset.metadata.max.bytes'));
  return committedMetadata !== null && committedMetadata.length > maxLength
    ? OFFSET_METADATA_TOO_LARGE
    : null;
}

function store(
  { groupId, retentionTimeMs }: Request,
  topic: string,
  partition: Committed,
  { groups }: RequestContext,
): void {
  const { partitionIndex, committedMetadata, commitTimestamp } = partition;
  groups.offsets.set(groupId, topic, partitionIndex, {
    offset: partition.committedOffset,
    leaderEpoch: partition.committedLeaderEpoch,
    metadata: groups.traits.keepsNullMetadata ? committedMetadata : (committedMetadata ?? ''),
    commitTimestamp: commitTimestamp === -1 ? Date.now() : commitTimestamp,
    ...(retentionTimeMs !== -1 && { retentionMs: retentionTimeMs }),
  });
}
