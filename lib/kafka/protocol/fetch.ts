import type { AbortedTransaction } from '../records/AbortedTransactions';
import { ISOLATION_LEVELS, type IsolationLevel } from './isolationLevel';
import { writeByTopic } from './topicGroups';
import type { ByteReader, ByteWriter, KafkaRequest } from './wire';

/**
 * Versions 0 and 1 are for brokers from 0.8 and 0.9, which store format 0; versions 2 and 3 for 0.10.0 and 0.10.1, with format 1.
 * Version 4 (0.11) and later return record batches as they are in the log; version 10 (2.1) also those compressed with zstd.
 * Version 11 (2.4) has the client's rack. Followers accept it, too (KIP-392).
 */
export type FetchVersion = 0 | 1 | 2 | 3 | 4 | 10 | 11;

export interface FetchPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Maximum bytes of this partition. Since version 3, the first partition may exceed it if its first entry is larger. */
  readonly maxBytes: number;
}

export interface FetchArguments {
  readonly maxWaitMs: number;
  readonly minBytes: number;
  /** Maximum bytes of the response. Only version 3 and later have it; their brokers serve partitions in the order requested. */
  readonly maxBytes: number;
  /** Only version 4 and later have it; older brokers have no transactions. */
  readonly isolationLevel: IsolationLevel;
  /** `client.rack`. Only version 11 has it. Default: none. */
  readonly rack?: string;
  readonly partitions: readonly FetchPosition[];
}

export interface FetchedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly errorCode: number;
  /** -1 if there is an error. */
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
  /** How long the broker throttles this client because of a quota. Brokers up to 1.1 have already waited that long. */
  readonly throttleMs: number;
  /** True if the response exceeded the connection's limit. The records of its last partition are then incomplete. */
  readonly isCut: boolean;
  readonly partitions: readonly FetchedPartition[];
}

export const FETCH_API_KEY = 1;

/** Replica id of a consumer. */
const CONSUMER = -1;
/** Epoch -1 means no fetch session (KIP-227). */
const NO_SESSION = { id: 0, epoch: -1 } as const;
/** The broker does not check the leader epoch (KIP-320). */
const ANY_LEADER_EPOCH = -1;
const NO_REPLICA = -1;
/** Only replicas send their log start offset. */
const NO_LOG_START = -1;
const MIN_TOPIC_BYTES = 6;
/** Enough for everything before the first records: about 80,000 empty partitions. */
const HEAD_BYTES = 4 * 1024 * 1024;
const ABORTED_TRANSACTION_BYTES = 16;

/**
 * Responses start with a throttle time since version 1, and messages have timestamps since version 2.
 *
 * Since version 3, the first partition with data returns at least one whole message or batch, whatever `maxBytes` says (KIP-74),
 * so a response can have any length. If it exceeds the connection's limit, it is read up to its first records, which show
 * which partition has the large batch and where the batch ends. A repeated request would only get the same response.
 */
export function fetchRequest(version: FetchVersion, args: FetchArguments): KafkaRequest<FetchResponse> {
  return {
    apiKey: FETCH_API_KEY,
    apiVersion: version,
    name: `Fetch v${version}`,
    headBytes: HEAD_BYTES,
    write(writer) {
      writer.int32(CONSUMER);
      writer.int32(args.maxWaitMs);
      writer.int32(args.minBytes);
      if (version >= 3) writer.int32(args.maxBytes);
      if (version >= 4) writer.int8(ISOLATION_LEVELS[args.isolationLevel]);
      if (version >= 7) {
        writer.int32(NO_SESSION.id);
        writer.int32(NO_SESSION.epoch);
      }
      writeByTopic(writer, args.partitions, (position) => writePosition(writer, version, position));
      if (version >= 7) writer.int32(0); // partitions to remove from the fetch session
      if (version >= 11) writer.string(args.rack ?? '');
    },
    read(reader) {
      const throttleMs = version >= 1 ? reader.int32() : 0;
      const errorCode = version >= 7 ? reader.int16() : 0;
      if (version >= 7) reader.int32(); // session id
      const partitions: FetchedPartition[] = [];
      reader.array(MIN_TOPIC_BYTES, () => {
        const topic = reader.string();
        reader.array(minPartitionBytes(version), () => {
          partitions.push(readPartition(reader, version, topic));
        });
      });
      return { errorCode, throttleMs, isCut: reader.isCut, partitions };
    },
  };
}

function writePosition(writer: ByteWriter, version: FetchVersion, position: FetchPosition): void {
  writer.int32(position.partition);
  if (version >= 9) writer.int32(ANY_LEADER_EPOCH);
  writer.int64(position.offset);
  if (version >= 5) writer.int64(NO_LOG_START);
  writer.int32(position.maxBytes);
}

/**
 * Partition, error, high watermark and record length; then the last stable offset and a count; then the log start offset; then the
 * preferred replica.
 */
function minPartitionBytes(version: FetchVersion): number {
  return 18 + (version >= 4 ? 12 : 0) + (version >= 5 ? 8 : 0) + (version >= 11 ? 4 : 0);
}

function readPartition(reader: ByteReader, version: FetchVersion, topic: string): FetchedPartition {
  const partition = reader.int32();
  const errorCode = reader.int16();
  const highWatermark = reader.int64();
  const lastStableOffset = version >= 4 ? reader.int64() : highWatermark;
  if (version >= 5) reader.int64(); // log start
  const abortedTransactions = version >= 4 ? readAbortedTransactions(reader) : [];
  const preferredReplica = version >= 11 ? reader.int32() : NO_REPLICA;
  const records = reader.bytes();
  return {
    topic,
    partition,
    errorCode,
    highWatermark,
    lastStableOffset,
    abortedTransactions,
    preferredReplica,
    records,
  };
}

function readAbortedTransactions(reader: ByteReader): AbortedTransaction[] {
  return reader.nullableArray(ABORTED_TRANSACTION_BYTES, () => ({
    producerId: reader.int64(),
    firstOffset: reader.int64(),
  }));
}
