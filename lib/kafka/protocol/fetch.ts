import type { AbortedTransaction } from '../records/AbortedTransactions';
import type { ByteReader } from './encoding/ByteReader';
import { field, struct } from './encoding/struct';
import {
  array,
  int16,
  int32,
  int64,
  int8,
  nullableArray,
  nullableBytes,
  nullableString,
  string,
  uuid,
} from './encoding/types';
import { ISOLATION_LEVELS, type IsolationLevel } from './isolationLevel';
import { NO_EPOCH } from './leaderEpoch';
import { leaderIdAndEpoch, nodeEndpoint } from './sharedLayouts';
import { byTopic, type TopicGroup } from './topicGroups';
import type { Api, KafkaRequest } from './wire';

const abortedTransaction = struct({ producerId: field(int64), firstOffset: field(int64) });

const fetchedPartition = struct({
  partitionIndex: field(int32),
  errorCode: field(int16),
  highWatermark: field(int64),
  lastStableOffset: field(int64, { since: 4, fallback: -1 }),
  logStartOffset: field(int64, { since: 5, fallback: -1 }),
  divergingEpoch: field(
    struct({ epoch: field(int32, { fallback: -1 }), endOffset: field(int64, { fallback: -1 }) }),
    { since: 12, tag: 0 },
  ),
  currentLeader: field(leaderIdAndEpoch, { since: 12, tag: 1 }),
  snapshotId: field(
    struct({ endOffset: field(int64, { fallback: -1 }), epoch: field(int32, { fallback: -1 }) }),
    { since: 12, tag: 2 },
  ),
  abortedTransactions: field(nullableArray(abortedTransaction), { since: 4, fallback: [] }),
  preferredReadReplica: field(int32, { since: 11, fallback: -1 }),
  records: field(nullableBytes),
});

const fetchedTopic = struct({
  topic: field(string, { until: 12 }),
  topicId: field(uuid, { since: 13 }),
  partitions: field(array(fetchedPartition)),
});

/**
 * Versions 0 and 1 return messages in format 0, versions 2 and 3 also in format 1. Version 4 (0.11) and later return record
 * batches as they are in the log; version 10 (2.1) also those compressed with zstd.
 */
export const FETCH = {
  key: 1,
  name: 'Fetch',
  flexibleSince: 12,
  clientVersions: { min: 0, max: 13 },
  request: struct({
    clusterId: field(nullableString, { since: 12, tag: 0 }),
    replicaId: field(int32, { until: 14, fallback: -1 }),
    replicaState: field(
      struct({ replicaId: field(int32, { fallback: -1 }), replicaEpoch: field(int64, { fallback: -1 }) }),
      { since: 15, tag: 1 },
    ),
    maxWaitMs: field(int32),
    minBytes: field(int32),
    maxBytes: field(int32, { since: 3, fallback: 0x7fff_ffff }),
    isolationLevel: field(int8, { since: 4 }),
    sessionId: field(int32, { since: 7 }),
    sessionEpoch: field(int32, { since: 7, fallback: -1 }),
    topics: field(
      array(
        struct({
          topic: field(string, { until: 12 }),
          topicId: field(uuid, { since: 13 }),
          partitions: field(
            array(
              struct({
                partition: field(int32),
                currentLeaderEpoch: field(int32, { since: 9, fallback: -1 }),
                fetchOffset: field(int64),
                lastFetchedEpoch: field(int32, { since: 12, fallback: -1 }),
                logStartOffset: field(int64, { since: 5, fallback: -1 }),
                partitionMaxBytes: field(int32),
                replicaDirectoryId: field(uuid, { since: 17, tag: 0 }),
              }),
            ),
          ),
        }),
      ),
    ),
    forgottenTopicsData: field(
      array(
        struct({
          topic: field(string, { until: 12 }),
          topicId: field(uuid, { since: 13 }),
          partitions: field(array(int32)),
        }),
      ),
      { since: 7 },
    ),
    rackId: field(string, { since: 11 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    errorCode: field(int16, { since: 7 }),
    sessionId: field(int32, { since: 7 }),
    responses: field(array(fetchedTopic)),
    nodeEndpoints: field(array(nodeEndpoint), { since: 16, tag: 0 }),
  }),
} satisfies Api;

export interface FetchPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Maximum bytes of this partition. Since version 3, the first partition may exceed it if its first entry is larger. */
  readonly maxBytes: number;
  /** The broker refuses the partition if it is in another epoch (version 9). Default: not checked. */
  readonly currentLeaderEpoch?: number;
  /** Needed for version 13. */
  readonly topicId?: string | null;
}

/** A fetch session (KIP-227, version 7). */
export interface FetchSessionArguments {
  /** 0 for none. */
  readonly id: number;
  /** 0 asks for a new session, -1 for none. */
  readonly epoch: number;
  /** The partitions to remove from the session. */
  readonly forgotten: readonly Pick<FetchPosition, 'topic' | 'partition' | 'topicId'>[];
}

export interface FetchArguments {
  readonly maxWaitMs: number;
  readonly minBytes: number;
  /** Maximum bytes of the response. Only version 3 and later have it; their brokers serve partitions in the order requested. */
  readonly maxBytes: number;
  /** Only version 4 and later have it; older brokers have no transactions. */
  readonly isolationLevel: IsolationLevel;
  /** `client.rack`. Since version 11, which followers accept, too (KIP-392). Default: none. */
  readonly rack?: string;
  readonly partitions: readonly FetchPosition[];
  /** Default: none. */
  readonly session?: FetchSessionArguments | undefined;
  /** By id, the names of all topics that the response may have. Without them, version 13 is not used. */
  readonly topicNames?: ReadonlyMap<string, string> | undefined;
  readonly maxVersion?: number | undefined;
}

export interface FetchedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly errorCode: number;
  /** -1 if there is an error. Infinity above 2^53. */
  readonly highWatermark: number;
  /** Where the first open transaction starts; the high watermark before version 4. */
  readonly lastStableOffset: number;
  /** The aborted transactions that overlap `records`, in no particular order; only with `read_committed`. */
  readonly abortedTransactions: readonly AbortedTransaction[];
  /** The id of the replica that the leader wants the client to read from instead; -1 for none. There are then no records. */
  readonly preferredReplica: number;
  /** A view of the response, which it keeps in memory; empty if there are no records. */
  readonly records: Buffer;
}

export interface FetchResponse {
  /** An error of the whole request; there are then no partitions. Always 0 before version 7. */
  readonly errorCode: number;
  /** How long the broker throttles this client because of a quota. Up to version 7, it has already waited that long. */
  readonly throttleMs: number;
  /** The fetch session that the broker keeps for this client; 0 for none. */
  readonly sessionId: number;
  /** True if the response exceeded the connection's limit. The records of its last partition are then incomplete. */
  readonly isCut: boolean;
  readonly partitions: readonly FetchedPartition[];
}

/** The last version that only leaders serve. */
export const LAST_FOR_LEADERS = 10;

const NO_SESSION: FetchSessionArguments = { id: 0, epoch: -1, forgotten: [] };
const NO_REPLICA = -1;
const LAST_BY_NAME = 12;
/** Enough for everything before the first records: about 80,000 empty partitions. */
const HEAD_BYTES = 4 * 1024 * 1024;

/**
 * Since version 3, the first partition with data returns at least one whole message or batch, whatever `maxBytes` says (KIP-74),
 * so a response can have any length. If it exceeds the connection's limit, it is read up to its first records, which show
 * which partition has the large batch and where the batch ends. A repeated request would only get the same response.
 */
export function fetchRequest(args: FetchArguments): KafkaRequest<FetchResponse> {
  const { session = NO_SESSION, topicNames, maxVersion = Infinity } = args;
  const withTopicField = <P>({ name, topicId, partitions }: TopicGroup<P>) => ({
    topic: name,
    topicId,
    partitions,
  });
  return {
    api: FETCH,
    maxVersion: topicNames === undefined ? Math.min(maxVersion, LAST_BY_NAME) : maxVersion,
    headBytes: HEAD_BYTES,
    write: (writer) =>
      FETCH.request.write(writer, {
        maxWaitMs: args.maxWaitMs,
        minBytes: args.minBytes,
        maxBytes: args.maxBytes,
        isolationLevel: ISOLATION_LEVELS[args.isolationLevel],
        sessionId: session.id,
        sessionEpoch: session.epoch,
        topics: byTopic(
          args.partitions,
          ({ partition, currentLeaderEpoch = NO_EPOCH, offset, maxBytes }) => ({
            partition,
            currentLeaderEpoch,
            fetchOffset: offset,
            partitionMaxBytes: maxBytes,
          }),
        ).map(withTopicField),
        forgottenTopicsData: byTopic(session.forgotten, ({ partition }) => partition).map(withTopicField),
        rackId: args.rack ?? '',
      }),
    read: (reader) => readResponse(reader, topicNames),
  };
}

/** Written by hand for speed. Tagged fields are skipped: up to version 13, only replicas need them. */
function readResponse(reader: ByteReader, topicNames: FetchArguments['topicNames']): FetchResponse {
  const { version } = reader;
  const throttleMs = version >= 1 ? reader.int32() : 0;
  const errorCode = version >= 7 ? reader.int16() : 0;
  const sessionId = version >= 7 ? reader.int32() : 0;
  const partitions: FetchedPartition[] = [];
  reader.array(fetchedTopic.minBytes(reader), () => {
    const topic = version > LAST_BY_NAME ? topicNames?.get(reader.uuid()) : reader.string();
    if (topic === undefined) throw reader.malformed('the id of a topic that was not requested');
    reader.array(fetchedPartition.minBytes(reader), () => partitions.push(readPartition(reader, topic)));
    reader.tags();
  });
  reader.tags();
  return { errorCode, throttleMs, sessionId, isCut: reader.isCut, partitions };
}

function readPartition(reader: ByteReader, topic: string): FetchedPartition {
  const { version } = reader;
  const partition = reader.int32();
  const errorCode = reader.int16();
  const highWatermark = reader.int64();
  const lastStableOffset = version >= 4 ? reader.int64() : highWatermark;
  if (version >= 5) reader.int64(); // log start
  const aborted =
    version >= 4 ? reader.nullableArray(abortedTransaction.minBytes(reader), readAborted) : null;
  const preferredReplica = version >= 11 ? reader.int32() : NO_REPLICA;
  const records = reader.bytes();
  reader.tags();
  return {
    topic,
    partition,
    errorCode,
    highWatermark,
    lastStableOffset,
    abortedTransactions: aborted ?? [],
    preferredReplica,
    records,
  };
}

function readAborted(reader: ByteReader): AbortedTransaction {
  // The id is rounded like the one in the header of a batch, so that they match.
  const aborted = { producerId: reader.roundedInt64(), firstOffset: reader.int64() };
  reader.tags();
  return aborted;
}
