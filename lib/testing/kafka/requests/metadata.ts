/* Handles Metadata, versions 0 to 13. Not implemented: authorization (clients may do everything) and quotas. */
import { NO_UUID } from '../../../kafka/protocol/encoding/types';
import { METADATA } from '../../../kafka/protocol/metadata';
import type { PartitionState, TopicState } from '../cluster/KafkaState';
import { isInternal, isTopicName } from '../cluster/Topic';
import type { Api, RequestOf, ResponseOf } from '../protocol/Api';
import {
  INVALID_REQUEST,
  INVALID_TOPIC_EXCEPTION,
  LEADER_NOT_AVAILABLE,
  NONE,
  REPLICA_NOT_AVAILABLE,
  UNKNOWN_SERVER_ERROR,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { namesOf } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';

export const metadata = {
  ...METADATA,
  newest: { '0.8': 0, '0.9': 0, '0.10.2': 2, '1.1': 5, '3.9': 12, '4': 13 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof metadata>;
type Response = ResponseOf<typeof metadata>;
type TopicResponse = NonNullable<Response['topics']>[number];
type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];

const NO_LEADER = -1;
/** First version whose requests have a field for topic ids. */
const FIRST_WITH_TOPIC_ID = 10;
/**
 * The first Metadata version in which clients may look up topics by id. Versions 10 and 11 have a field for the id, but
 * brokers reject requests that use it.
 */
const FIRST_BY_TOPIC_ID = 12;
/*
 * The authorized operations on a topic and on the cluster, as bit masks. There is no authorizer, so all operations are
 * allowed.
 */
const TOPIC_OPERATIONS = 0x0df8;
const CLUSTER_OPERATIONS = 0x1fa0;

export const metadataHandler = requestHandler(metadata, {
  respond(body, context) {
    const { header, generation, cluster } = context;
    const refusal = refusalOf(body, header.version);
    if (refusal !== NONE) return refused(body, refusal);
    const names = wantedNames(body, context);
    const known: TopicResponse[] = [];
    const unknown: TopicResponse[] = [];
    for (const name of names ?? cluster.topics.keys()) {
      const topic = cluster.topics.get(name);
      if (topic === undefined) unknown.push(failedTopic(name, createMissing(name, body, context)));
      else known.push(describeTopic(topic, body, context));
    }
    // In Kafka 0.8, one invalid topic name makes all topics of the request fail.
    if (generation === '0.8' && unknown.some(({ errorCode }) => errorCode === INVALID_TOPIC_EXCEPTION)) {
      return { topics: [...(names ?? [])].map((name) => failedTopic(name, INVALID_TOPIC_EXCEPTION)) };
    }
    const byId = header.version >= FIRST_BY_TOPIC_ID ? topicsById(body, context) : [];
    return describeCluster([...known, ...byId, ...unknown], body, context);
  },

  fail(body, errorCode, context) {
    const names = wantedNames(body, context) ?? context.cluster.topics.keys();
    const topics = [...names].map((name) => failedTopic(name, errorCode));
    return describeCluster(topics, body, context);
  },

  topicsOf: ({ topics }) => namesOf(topics),
});

function describeCluster(
  topics: readonly TopicResponse[],
  body: Request,
  { cluster }: RequestContext,
): Response {
  return {
    brokers: cluster.liveBrokers.map(({ id, ...address }) => ({ nodeId: id, ...address })),
    clusterId: cluster.clusterId,
    controllerId: cluster.controllerId,
    topics,
    ...(body.includeClusterAuthorizedOperations && { clusterAuthorizedOperations: CLUSTER_OPERATIONS }),
  };
}

/** Returns the topic names that a request asks for, or null if it asks for all topics. */
function wantedNames({ topics }: Request, { header }: RequestContext): ReadonlySet<string> | null {
  if (topics === null || (header.version === 0 && topics.length === 0)) return null;
  const names = new Set<string>();
  for (const { name, topicId } of topics) {
    // If the request gives both a name and an id for a topic, the name is ignored.
    if (name !== null && topicId === NO_UUID) names.add(name);
  }
  return names;
}

/** Validates how a request identifies its topics. Returns the error code that fails the whole request, or NONE. */
function refusalOf({ topics }: Request, version: number): number {
  if (topics === null || version < FIRST_WITH_TOPIC_ID) return NONE;
  if (version >= FIRST_BY_TOPIC_ID) {
    const isUnnamed = topics.some(({ name, topicId }) => name === null && topicId === NO_UUID);
    return isUnnamed ? UNKNOWN_SERVER_ERROR : NONE;
  }
  const isById = topics.some(({ name, topicId }) => name === null || topicId !== NO_UUID);
  return isById ? INVALID_REQUEST : NONE;
}

/** Builds the response to an invalid request. It contains no brokers, cluster id or controller. */
function refused({ topics }: Request, errorCode: number): Response {
  const named = (topics ?? []).map(({ name, topicId }) => ({ errorCode, name: name ?? '', topicId }));
  return { brokers: [], clusterId: null, controllerId: -1, topics: named, errorCode };
}

function topicsById(body: Request, context: RequestContext): readonly TopicResponse[] {
  const ids = (body.topics ?? []).map(({ topicId }) => topicId).filter((id) => id !== NO_UUID);
  const topics = [...context.cluster.topics.values()];
  return ids.map((topicId) => {
    const topic = topics.find((one) => one.topicId === topicId);
    if (topic === undefined) return { errorCode: UNKNOWN_TOPIC_ID, name: null, topicId };
    return describeTopic(topic, body, context);
  });
}

/**
 * Auto-creates a missing topic if both the request and the broker settings allow it. Returns the topic's error code for
 * the response.
 */
function createMissing(name: string, body: Request, { cluster, generation }: RequestContext): number {
  const isAllowed = cluster.property('auto.create.topics.enable') === 'true' && body.allowAutoTopicCreation;
  // Kafka 1.1 validates a topic name only when it is about to create the topic.
  if (generation === '1.1' && !isAllowed && !isInternal(name)) return UNKNOWN_TOPIC_OR_PARTITION;
  if (!isTopicName(name, generation)) return INVALID_TOPIC_EXCEPTION;
  return isAllowed || isInternal(name) ? cluster.autoCreate(name) : UNKNOWN_TOPIC_OR_PARTITION;
}

function failedTopic(name: string, errorCode: number): TopicResponse {
  return { errorCode, name, isInternal: isInternal(name) };
}

function describeTopic(topic: TopicState, body: Request, context: RequestContext): TopicResponse {
  const live = new Set(context.cluster.liveBrokers.map(({ id }) => id));
  return {
    errorCode: NONE,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternal(topic.name),
    partitions: topic.partitions.map((partition) => describePartition(partition, live, context)),
    ...(body.includeTopicAuthorizedOperations && { topicAuthorizedOperations: TOPIC_OPERATIONS }),
  };
}

function describePartition(
  { partition: partitionIndex, leader, leaderEpoch, replicas, isr }: PartitionState,
  live: ReadonlySet<number>,
  { header, generation }: RequestContext,
): PartitionResponse {
  const offlineReplicas = replicas.filter((id) => !live.has(id));
  const hasLeader = live.has(leader);
  // Kafka 0.10.2 brokers do not preserve the replica order that the controller sent, so list the replicas by id.
  const replicaNodes = generation === '0.10.2' ? [...replicas].sort((a, b) => a - b) : replicas;
  const isrNodes = hasLeader || isSince(generation, '3.9') ? isr : [];
  const common = { partitionIndex, leaderId: hasLeader ? leader : NO_LEADER, leaderEpoch, offlineReplicas };
  if (header.version > 0) {
    const errorCode = hasLeader ? NONE : LEADER_NOT_AVAILABLE;
    return { ...common, errorCode, replicaNodes, isrNodes };
  }
  // Version 0 omits dead brokers from the replica lists, and reports an error if any replica is dead.
  const areAllLive = offlineReplicas.length === 0 && isr.every((id) => live.has(id));
  return {
    ...common,
    errorCode: !hasLeader ? LEADER_NOT_AVAILABLE : areAllLive ? NONE : REPLICA_NOT_AVAILABLE,
    replicaNodes: replicaNodes.filter((id) => live.has(id)),
    isrNodes: isrNodes.filter((id) => live.has(id)),
  };
}
