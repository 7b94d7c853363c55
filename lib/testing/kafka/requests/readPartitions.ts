/** This file reads the partitions of a Fetch request, within the request's size limits. */
import type { FETCH } from '../../../kafka/protocol/fetch';
import { RACK_AWARE } from '../cluster/BrokerProperties';
import type { WantedPartition } from '../cluster/FetchSession';
import type { PartitionState } from '../cluster/KafkaState';
import type { MessageFormat, ReadLimits } from '../log/PartitionLog';
import type { RequestOf, ResponseOf } from '../protocol/Api';
import {
  FENCED_LEADER_EPOCH,
  INCONSISTENT_TOPIC_ID,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
  OFFSET_OUT_OF_RANGE,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSUPPORTED_COMPRESSION_TYPE,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { accessPartition, leaderOf, preferredReplica } from './partitions';
import type { RequestContext } from './RequestHandler';

type Request = RequestOf<typeof FETCH>;
type TopicResponse = NonNullable<ResponseOf<typeof FETCH>['responses']>[number];
export type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];

/** Either the partition, if the broker may read from it, or a response that tells the client why it gets no records. */
type Access =
  | { readonly partition: PartitionState; readonly refusal: null }
  | { readonly partition: null; readonly refusal: PartitionResponse };

/** How much space is left in a Fetch response. */
interface Room {
  readonly leftBytes: number;
  /** True as long as no partition has added records to the response. */
  readonly isFirst: boolean;
}

const FIRST_WITH_RESPONSE_LIMIT = 3;
const FIRST_FROM_FOLLOWERS = 11;
const FIRST_WITH_LEADERS = 16;
const READ_COMMITTED = 1;
const NOTHING = Buffer.alloc(0);

export function failedPartition(partitionIndex: number, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode, highWatermark: -1, abortedTransactions: null, records: NOTHING };
}

export function partitionOf(
  { topic, partition }: WantedPartition,
  { cluster }: RequestContext,
): PartitionState | undefined {
  return topic === null ? undefined : cluster.topics.get(topic)?.partitions[partition];
}

/**
 * Returns true if a Fetch request can be answered now. That is the case if `minBytes` are available, if the request has
 * no partitions, or if a partition has an error, a preferred read replica or a diverging epoch to report.
 */
export function hasEnough(
  wanted: readonly WantedPartition[],
  body: Request,
  context: RequestContext,
): boolean {
  let leftBytes = limitOf(body, context);
  let bytes = 0;
  for (const one of wanted) {
    const { partition } = access(one, body, context);
    if (partition === null) return true;
    const limits = limitsOf(one, context, { leftBytes, isFirst: bytes === 0 });
    const found = partition.log.measure(one.fetchOffset, limits);
    if (found.errorCode !== NONE) return true;
    const sizeBytes = found.isFirstCut && hasResponseLimit(context) ? 0 : found.sizeBytes;
    bytes += sizeBytes;
    leftBytes = Math.max(0, leftBytes - sizeBytes);
  }
  return wanted.length === 0 || bytes >= body.minBytes;
}

/** Reads the requested partitions, and returns their results in the order in which the response lists them. */
export function readPartitions(
  wanted: readonly WantedPartition[],
  body: Request,
  context: RequestContext,
): ReadonlyMap<WantedPartition, PartitionResponse> {
  const responses = new Map<WantedPartition, PartitionResponse>();
  let leftBytes = limitOf(body, context);
  let bytes = 0;
  for (const one of inOrder(wanted, context)) {
    const found = readPartition(one, body, context, { leftBytes, isFirst: bytes === 0 });
    responses.set(one, found);
    const sizeBytes = found.records?.length ?? 0;
    bytes += sizeBytes;
    leftBytes = Math.max(0, leftBytes - sizeBytes);
  }
  return responses;
}

/**
 * Sorts partitions into response order. Kafka 3.9 and later list existing partitions first, then those with an unknown
 * topic id, and then the other unknown partitions. Older releases keep the order of the request.
 */
function inOrder(wanted: readonly WantedPartition[], context: RequestContext): readonly WantedPartition[] {
  if (!isSince(context.generation, '3.9')) return wanted;
  const rankOf = (one: WantedPartition): number =>
    one.topic === null ? 1 : partitionOf(one, context) === undefined ? 2 : 0;
  return wanted.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function limitOf({ maxBytes }: Request, { generation, cluster }: RequestContext): number {
  return isSince(generation, '3.9')
    ? Math.min(maxBytes, Number(cluster.property('fetch.max.bytes')))
    : maxBytes;
}

function access(wanted: WantedPartition, body: Request, context: RequestContext): Access {
  const { version } = context.header;
  const { topic, topicId, partition: index, currentLeaderEpoch } = wanted;
  const refuse = (refusal: PartitionResponse): Access => ({ partition: null, refusal });
  if (topic === null) return refuse(unknown(index, UNKNOWN_TOPIC_ID, context));
  const { errorCode, partition } = accessPartition(topic, index, context, {
    leaderEpoch: currentLeaderEpoch,
    isFollowerEnough: isSince(context.generation, '3.9') && version >= FIRST_FROM_FOLLOWERS,
  });
  if (partition === null || errorCode === UNKNOWN_TOPIC_OR_PARTITION) {
    return refuse(unknown(index, errorCode, context));
  }
  // The topic was deleted and recreated after the request's topic id had been resolved to a name.
  if (topicId !== null && topicId !== context.cluster.topics.get(topic)?.topicId) {
    return refuse(failedPartition(index, INCONSISTENT_TOPIC_ID));
  }
  if (errorCode !== NONE) return refuse(refused(index, errorCode, partition, version));
  const refusal =
    redirection(wanted, partition, body, context) ?? divergence(wanted, partition, body, context);
  return refusal === null ? { partition, refusal } : refuse(refusal);
}

/**
 * Returns a response that redirects the client to a preferred read replica in its rack, or null if the client should
 * fetch from this broker.
 */
function redirection(
  { fetchOffset }: WantedPartition,
  partition: PartitionState,
  body: Request,
  context: RequestContext,
): PartitionResponse | null {
  const { brokerId, generation, cluster } = context;
  const { log, leader } = partition;
  const isSelecting = isSince(generation, '3.9') && cluster.property('replica.selector.class') === RACK_AWARE;
  const isInRange = fetchOffset >= log.startOffset && fetchOffset <= log.endOffset;
  if (!isSelecting || !isInRange || body.rackId === '' || leader !== brokerId) return null;
  const preferredReadReplica = preferredReplica(partition, body.rackId, cluster);
  return preferredReadReplica === null
    ? null
    : { ...emptyResponse(partition, body, context), preferredReadReplica };
}

/**
 * Checks whether the client has read messages that this log has lost, for example in an unclean leader election. The
 * check compares the client's last fetched leader epoch and its fetch offset with the log. Returns null if they match.
 * Otherwise, returns a response with the diverging epoch or with OFFSET_OUT_OF_RANGE.
 */
function divergence(
  { lastFetchedEpoch, fetchOffset }: WantedPartition,
  partition: PartitionState,
  body: Request,
  context: RequestContext,
): PartitionResponse | null {
  if (lastFetchedEpoch < 0) return null;
  const { log } = partition;
  const end = log.endOfEpoch(lastFetchedEpoch);
  if (end === null || fetchOffset < log.startOffset)
    return failedPartition(partition.partition, OFFSET_OUT_OF_RANGE);
  const { leaderEpoch: epoch, endOffset } = end;
  if (epoch === lastFetchedEpoch && endOffset >= fetchOffset) return null;
  return { ...emptyResponse(partition, body, context), divergingEpoch: { epoch, endOffset } };
}

function hasResponseLimit({ header }: RequestContext): boolean {
  return header.version >= FIRST_WITH_RESPONSE_LIMIT;
}

function limitsOf(
  { partitionMaxBytes }: WantedPartition,
  context: RequestContext,
  { leftBytes, isFirst }: Room,
): ReadLimits {
  const maxBytes = Math.min(leftBytes, partitionMaxBytes);
  return { maxBytes, isFirstWhole: hasResponseLimit(context) && isFirst };
}

function readPartition(
  one: WantedPartition,
  body: Request,
  context: RequestContext,
  room: Room,
): PartitionResponse {
  const { partition, refusal } = access(one, body, context);
  if (partition === null) return refusal;
  const { partition: index, fetchOffset } = one;
  const { log } = partition;
  const found = log.read(fetchOffset, limitsOf(one, context, room), formatOf(context.header.version));
  if (found.errorCode === UNSUPPORTED_COMPRESSION_TYPE) {
    return { ...failedPartition(index, found.errorCode), records: null };
  }
  if (found.errorCode !== NONE) return failedPartition(index, found.errorCode);
  const records = hasResponseLimit(context) && found.isFirstCut ? NOTHING : found.records;
  return { ...emptyResponse(partition, body, context), records };
}

function emptyResponse(
  { partition: partitionIndex, log }: PartitionState,
  { isolationLevel }: Request,
  { generation }: RequestContext,
): PartitionResponse {
  const isCommittedOnly = isolationLevel === READ_COMMITTED;
  return {
    partitionIndex,
    errorCode: NONE,
    highWatermark: log.endOffset,
    lastStableOffset: isCommittedOnly || isSince(generation, '3.9') ? log.endOffset : -1,
    logStartOffset: log.startOffset,
    abortedTransactions: isCommittedOnly ? [] : null,
    records: NOTHING,
  };
}

/**
 * Returns the newest message format that a client with this Fetch version can read. Only messages in a newer format
 * have to be converted for that client.
 */
function formatOf(version: number): MessageFormat {
  return version < 2 ? 0 : version < 4 ? 1 : 2;
}

/**
 * Builds the error response for an unknown topic id or partition. For these errors only, Kafka 3.9 and later set
 * `abortedTransactions` to an empty list rather than null.
 */
function unknown(
  partitionIndex: number,
  errorCode: number,
  { generation }: RequestContext,
): PartitionResponse {
  const refusal = failedPartition(partitionIndex, errorCode);
  return isSince(generation, '3.9') ? { ...refusal, abortedTransactions: [] } : refusal;
}

function refused(
  index: number,
  errorCode: number,
  partition: PartitionState,
  version: number,
): PartitionResponse {
  const isElsewhere = errorCode === NOT_LEADER_OR_FOLLOWER || errorCode === FENCED_LEADER_EPOCH;
  const namesLeader = isElsewhere && version >= FIRST_WITH_LEADERS;
  return { ...failedPartition(index, errorCode), ...(namesLeader && { currentLeader: leaderOf(partition) }) };
}
