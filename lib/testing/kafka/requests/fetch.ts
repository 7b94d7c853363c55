/*
 * Fetch: versions 0 to 17, in each Kafka release from `oldest` to `newest`.
 * Leaves out: fetch sessions (the session id is always 0, so clients send full requests), transactions (no batch is ever
 * aborted), diverging epochs, snapshots and quotas.
 */
// Not the global timers: a test that fakes those must not stop the brokers.
import { clearTimeout, setTimeout } from 'node:timers';

import { FETCH } from '../../../kafka/protocol/fetch';
import { RACK_AWARE } from '../cluster/BrokerProperties';
import type { PartitionState } from '../cluster/KafkaState';
import type { MessageFormat, ReadLimits } from '../log/PartitionLog';
import type { Api, RequestOf, ResponseOf } from '../protocol/Api';
import {
  FENCED_LEADER_EPOCH,
  FETCH_SESSION_ID_NOT_FOUND,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
  OFFSET_OUT_OF_RANGE,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSUPPORTED_COMPRESSION_TYPE,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { accessPartition, endpointsOf, leaderOf, preferredReplica } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';

export const fetch = {
  ...FETCH,
  oldest: { '4': 4 },
  newest: { '0.8': 0, '0.9': 1, '0.10.2': 3, '1.1': 7, '3.9': 17, '4': 17 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof fetch>;
type Response = ResponseOf<typeof fetch>;
type TopicResponse = NonNullable<Response['responses']>[number];
type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];
type PartitionResponses = ReadonlyMap<Wanted, PartitionResponse>;

interface Wanted {
  /** Null if no topic has the id. */
  readonly topic: string | null;
  readonly topicId: string;
  readonly partition: Request['topics'][number]['partitions'][number];
}

/** A partition that the broker may read, or the response that refuses it or names a nearer replica. */
type Access =
  | { readonly partition: PartitionState; readonly refusal: null }
  | { readonly partition: null; readonly refusal: PartitionResponse };

/** The part of the response's size limit that is not used yet. */
interface Room {
  readonly leftBytes: number;
  /** True until the response has any records. */
  readonly isFirst: boolean;
}

const FIRST_WITH_RESPONSE_LIMIT = 3;
const FIRST_FROM_FOLLOWERS = 11;
const FIRST_BY_TOPIC_ID = 13;
const FIRST_WITH_LEADERS = 16;
const CLOSE_SESSION = -1;
const READ_COMMITTED = 1;
const NOTHING = Buffer.alloc(0);

export const fetchHandler = requestHandler(fetch, {
  async respond(body, context) {
    const { sessionId, sessionEpoch, maxWaitMs } = body;
    const isOfSession = sessionEpoch > 0 || (sessionId !== 0 && sessionEpoch !== CLOSE_SESSION);
    if (isOfSession) return { errorCode: FETCH_SESSION_ID_NOT_FOUND };
    const wanted = wantedPartitions(body, context);
    // While the request waits, sizes are measured but nothing is read: otherwise each append would copy all the data.
    const isEnough = (): boolean => hasEnough(wanted, body, context);
    if (wanted.length > 0 && maxWaitMs > 0 && !isEnough()) {
      const partitions = wanted.map((one) => partitionOf(one, context)).filter((one) => one !== undefined);
      await waitForData(partitions, maxWaitMs, context.signal, isEnough);
    }
    return responseOf(read(wanted, body, context), context);
  },

  fail: ({ topics }, errorCode) => ({
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => failed(partition, errorCode)),
    })),
  }),

  topicsOf({ topics }, context) {
    const names = topicNamesById(context);
    return topics.map(({ topic, topicId }) => (topic === '' ? names.get(topicId) : topic));
  },
});

function failed(partitionIndex: number, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode, highWatermark: -1, abortedTransactions: null, records: NOTHING };
}

function topicNamesById({ cluster }: RequestContext): ReadonlyMap<string, string> {
  return new Map([...cluster.topics.values()].map(({ topicId, name }) => [topicId, name]));
}

/** A partition that is named twice is read once, from the offset that was named last. */
function wantedPartitions({ topics }: Request, context: RequestContext): readonly Wanted[] {
  const names = context.header.version >= FIRST_BY_TOPIC_ID ? topicNamesById(context) : null;
  const wanted = new Map<string, Wanted>();
  for (const { topic, topicId, partitions } of topics) {
    const name = names === null ? topic : (names.get(topicId) ?? null);
    for (const partition of partitions) {
      wanted.set(`${name ?? topicId} ${partition.partition}`, { topic: name, topicId, partition });
    }
  }
  return [...wanted.values()];
}

function partitionOf({ topic, partition }: Wanted, { cluster }: RequestContext): PartitionState | undefined {
  return topic === null ? undefined : cluster.topics.get(topic)?.partitions[partition.partition];
}

/** True if the response would have at least `minBytes`, or an error. */
function hasEnough(wanted: readonly Wanted[], body: Request, context: RequestContext): boolean {
  let leftBytes = limitOf(body, context);
  let bytes = 0;
  for (const one of wanted) {
    const { partition } = access(one, body, context);
    if (partition === null) return true;
    const limits = limitsOf(one, context, { leftBytes, isFirst: bytes === 0 });
    const found = partition.log.measure(one.partition.fetchOffset, limits);
    if (found.errorCode !== NONE) return true;
    const sizeBytes = found.isFirstCut && hasResponseLimit(context) ? 0 : found.sizeBytes;
    bytes += sizeBytes;
    leftBytes = Math.max(0, leftBytes - sizeBytes);
  }
  return bytes >= body.minBytes;
}

function read(wanted: readonly Wanted[], body: Request, context: RequestContext): PartitionResponses {
  const responses = new Map<Wanted, PartitionResponse>();
  let leftBytes = limitOf(body, context);
  let bytes = 0;
  for (const one of wanted) {
    const found = readPartition(one, body, context, { leftBytes, isFirst: bytes === 0 });
    responses.set(one, found);
    const sizeBytes = found.records?.length ?? 0;
    bytes += sizeBytes;
    leftBytes = Math.max(0, leftBytes - sizeBytes);
  }
  return responses;
}

function limitOf({ maxBytes }: Request, { generation, cluster }: RequestContext): number {
  return isSince(generation, '3.9')
    ? Math.min(maxBytes, Number(cluster.property('fetch.max.bytes')))
    : maxBytes;
}

function access({ topic, partition: wanted }: Wanted, body: Request, context: RequestContext): Access {
  const { version } = context.header;
  const { partition: index, currentLeaderEpoch, lastFetchedEpoch, fetchOffset } = wanted;
  const refuse = (refusal: PartitionResponse): Access => ({ partition: null, refusal });
  if (topic === null) return refuse(unknown(index, UNKNOWN_TOPIC_ID, context));
  const { errorCode, partition } = accessPartition(topic, index, context, {
    leaderEpoch: currentLeaderEpoch,
    isFollowerEnough: isSince(context.generation, '3.9') && version >= FIRST_FROM_FOLLOWERS,
  });
  if (partition === null || errorCode === UNKNOWN_TOPIC_OR_PARTITION) {
    return refuse(unknown(index, errorCode, context));
  }
  if (errorCode !== NONE) return refuse(refused(index, errorCode, partition, version));
  // The client has read messages of a later epoch than this log has.
  if (lastFetchedEpoch > partition.leaderEpoch) return refuse(failed(index, OFFSET_OUT_OF_RANGE));
  const { log } = partition;
  const isInRange = fetchOffset >= log.startOffset && fetchOffset <= log.endOffset;
  const nearest = isInRange ? nearestReplica(partition, body, context) : null;
  if (nearest === null) return { partition, refusal: null };
  return refuse({ ...emptyResponse(index, partition, body, context), preferredReadReplica: nearest });
}

/** Null if the client reads from this broker. */
function nearestReplica(
  partition: PartitionState,
  { rackId }: Request,
  { brokerId, generation, cluster }: RequestContext,
): number | null {
  const isSelecting = isSince(generation, '3.9') && cluster.property('replica.selector.class') === RACK_AWARE;
  if (!isSelecting || rackId === '' || partition.leader !== brokerId) return null;
  return preferredReplica(partition, rackId, cluster);
}

function hasResponseLimit({ header }: RequestContext): boolean {
  return header.version >= FIRST_WITH_RESPONSE_LIMIT;
}

function limitsOf({ partition }: Wanted, context: RequestContext, { leftBytes, isFirst }: Room): ReadLimits {
  const maxBytes = Math.min(leftBytes, partition.partitionMaxBytes);
  return { maxBytes, isFirstWhole: hasResponseLimit(context) && isFirst };
}

function readPartition(one: Wanted, body: Request, context: RequestContext, room: Room): PartitionResponse {
  const { partition, refusal } = access(one, body, context);
  if (partition === null) return refusal;
  const { partition: index, fetchOffset } = one.partition;
  const { log } = partition;
  const found = log.read(fetchOffset, limitsOf(one, context, room), formatOf(context.header.version));
  if (found.errorCode === UNSUPPORTED_COMPRESSION_TYPE) {
    return { ...failed(index, found.errorCode), records: null };
  }
  if (found.errorCode !== NONE) return failed(index, found.errorCode);
  const records = hasResponseLimit(context) && found.isFirstCut ? NOTHING : found.records;
  return { ...emptyResponse(index, partition, body, context), records };
}

function emptyResponse(
  partitionIndex: number,
  { log }: PartitionState,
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

/** The newest message format that clients of this version can read. Older formats are not converted. */
function formatOf(version: number): MessageFormat {
  return version < 2 ? 0 : version < 4 ? 1 : 2;
}

/** Brokers from 3.9 on return an empty list of aborted transactions here, and null for all other errors. */
function unknown(
  partitionIndex: number,
  errorCode: number,
  { generation }: RequestContext,
): PartitionResponse {
  const refusal = failed(partitionIndex, errorCode);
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
  return { ...failed(index, errorCode), ...(namesLeader && { currentLeader: leaderOf(partition) }) };
}

function responseOf(partitions: PartitionResponses, { generation, cluster }: RequestContext): Response {
  const topics = new Map<string, { topic: string; topicId: string; partitions: PartitionResponse[] }>();
  const leaders = new Set<number>();
  for (const [{ topic, topicId }, one] of inOrder(partitions, isSince(generation, '3.9'))) {
    const key = topic ?? topicId;
    const known = topics.get(key) ?? { topic: topic ?? '', topicId, partitions: [] };
    known.partitions.push(one);
    topics.set(key, known);
    if (one.currentLeader?.leaderId !== undefined) leaders.add(one.currentLeader.leaderId);
  }
  return { responses: [...topics.values()], nodeEndpoints: endpointsOf(cluster, leaders) };
}

/** Brokers from 3.9 on put unknown partitions last. */
function inOrder(
  partitions: PartitionResponses,
  isModern: boolean,
): readonly (readonly [Wanted, PartitionResponse])[] {
  const entries = [...partitions];
  if (!isModern) return entries;
  const isUnknown = ([, { errorCode }]: readonly [Wanted, PartitionResponse]): boolean =>
    errorCode === UNKNOWN_TOPIC_OR_PARTITION;
  return [...entries.filter((entry) => !isUnknown(entry)), ...entries.filter(isUnknown)];
}

/**
 * Resolves when `isEnough` returns true, after `maxWaitMs`, or when nobody waits for the response any more. `isEnough` is
 * called after appends to the partitions and after changes of their leaders.
 */
function waitForData(
  partitions: readonly PartitionState[],
  maxWaitMs: number,
  signal: AbortSignal,
  isEnough: () => boolean,
): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve, reject) => {
    let isCheckPlanned = false;
    let isOver = false;
    const end = (): void => {
      isOver = true;
      clearTimeout(timer);
      signal.removeEventListener('abort', finish);
      for (const unsubscribe of unsubscribes) unsubscribe();
    };
    const finish = (): void => {
      end();
      resolve();
    };
    const check = (): void => {
      isCheckPlanned = false;
      if (isOver) return;
      try {
        if (isEnough()) finish();
      } catch (error) {
        end();
        reject(error);
      }
    };
    // One request can append to many partitions: they are checked once, after all of its appends.
    const planCheck = (): void => {
      if (isCheckPlanned) return;
      isCheckPlanned = true;
      void Promise.resolve().then(check);
    };
    const timer = setTimeout(finish, maxWaitMs);
    signal.addEventListener('abort', finish);
    const unsubscribes = partitions.flatMap((one) => [
      one.log.onAppend(planCheck),
      one.onLeaderChange(planCheck),
    ]);
  });
}
