import { int16, int32, int64, string } from '../../unit/kafka/support/bytes';

/** The Fetch versions that the sample responses and the fuzzer use. The connector itself supports more. */
export const FETCH_VERSIONS = [0, 1, 2, 3, 4, 10] as const;
export type SpecFetchVersion = (typeof FETCH_VERSIONS)[number];

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

export interface PartitionResponse {
  readonly partition: number;
  readonly errorCode: number;
  readonly highWatermark: bigint;
  readonly lastStableOffset: bigint;
  readonly logStartOffset: bigint;
  /** The aborted transactions, from version 4 on. Null if the broker sends no list. */
  readonly aborted: readonly AbortedTransaction[] | null;
  /** The partition's message set or record batches. Null if the broker sends none, as with some errors. */
  readonly records: Buffer | null;
}

export interface TopicResponse {
  readonly topic: string;
  readonly partitions: readonly PartitionResponse[];
}

/** The body of a response to Fetch, with the fields of all versions. */
export interface FetchResponse {
  readonly version: SpecFetchVersion;
  readonly throttleMs: number;
  readonly errorCode: number;
  readonly sessionId: number;
  readonly topics: readonly TopicResponse[];
}

/** The kind of data in a field of a response. The fuzzer uses it to choose which fields to damage. */
export type FieldKind = 'count' | 'length' | 'number' | 'name' | 'records';

export interface Field {
  readonly kind: FieldKind;
  readonly at: number;
  readonly sizeBytes: number;
}

export interface EncodedResponse {
  readonly body: Buffer;
  readonly fields: readonly Field[];
}

/** Encodes the body of a Fetch response, and records the position of each field. */
export function encodeResponse(response: FetchResponse): EncodedResponse {
  const { version } = response;
  const parts: Buffer[] = [];
  const fields: Field[] = [];
  let at = 0;
  const put = (kind: FieldKind, bytes: Buffer): void => {
    parts.push(bytes);
    fields.push({ kind, at, sizeBytes: bytes.length });
    at += bytes.length;
  };
  const putPartition = (one: PartitionResponse): void => {
    put('number', int32(one.partition));
    put('number', int16(one.errorCode));
    put('number', int64(one.highWatermark));
    if (version >= 4) {
      put('number', int64(one.lastStableOffset));
      if (version >= 5) put('number', int64(one.logStartOffset));
      put('count', int32(one.aborted === null ? -1 : one.aborted.length));
      for (const { producerId, firstOffset } of one.aborted ?? []) {
        put('number', int64(producerId));
        put('number', int64(firstOffset));
      }
    }
    put('length', int32(one.records === null ? -1 : one.records.length));
    if (one.records !== null) put('records', one.records);
  };
  if (version >= 1) put('number', int32(response.throttleMs));
  if (version >= 7) {
    put('number', int16(response.errorCode));
    put('number', int32(response.sessionId));
  }
  put('count', int32(response.topics.length));
  for (const { topic, partitions } of response.topics) {
    const name = string(topic);
    put('length', name.subarray(0, 2));
    put('name', name.subarray(2));
    put('count', int32(partitions.length));
    partitions.forEach(putPartition);
  }
  return { body: Buffer.concat(parts), fields };
}

/** Returns a copy of `response`, with each partition's records replaced by what `change` returns for them. */
export function withRecords(
  response: FetchResponse,
  change: (records: Buffer, partition: PartitionResponse) => Buffer,
): FetchResponse {
  const topics = response.topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map((one) =>
      one.records === null ? one : { ...one, records: change(one.records, one) },
    ),
  }));
  return { ...response, topics };
}
