import { ByteReader, ByteWriter } from './bytes';

/**
 * An encoded Kafka request, and the function that decodes its response. The builders in this file use old API versions,
 * which work with brokers from 0.8.2 to 3.9. Some builders also offer a newer version for Kafka 4.
 */
export interface Request<T> {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly body: Buffer;
  readonly read: (response: ByteReader) => T;
}

export interface PartitionMetadata {
  readonly partition: number;
  readonly errorCode: number;
  /** The id of the partition's leader; -1 while there is no leader. */
  readonly leader: number;
  readonly isr: readonly number[];
}

export interface TopicMetadata {
  readonly topic: string;
  readonly errorCode: number;
  readonly partitions: PartitionMetadata[];
}

export interface Metadata {
  readonly brokers: { readonly id: number; readonly host: string; readonly port: number }[];
  readonly topics: TopicMetadata[];
}

export interface ProduceResult {
  readonly errorCode: number;
  readonly baseOffset: number;
}

/**
 * Builds a Metadata request for `topics`, or for all topics if the list is empty. A broker auto-creates a topic only if
 * the request names it.
 */
export function metadataRequest(topics: readonly string[]): Request<Metadata> {
  const body = new ByteWriter();
  body.array(topics, (topic) => body.string(topic));
  return { apiKey: 3, apiVersion: 0, body: body.toBuffer(), read: readMetadata };
}

function readMetadata(response: ByteReader): Metadata {
  const brokers = response.array(() => ({
    id: response.int32(),
    host: response.string(),
    port: response.int32(),
  }));
  const topics = response.array(() => ({
    errorCode: response.int16(),
    topic: response.string(),
    partitions: response.array(() => {
      const partition = {
        errorCode: response.int16(),
        partition: response.int32(),
        leader: response.int32(),
      };
      response.array(() => response.int32()); // replicas
      return { ...partition, isr: response.array(() => response.int32()) };
    }),
  }));
  return { brokers, topics };
}

/**
 * Builds a Produce request that waits for all in-sync replicas. Use request version 0 for message format 0, version 2
 * for format 1, and version 3 for format 2.
 */
export function produceRequest(
  version: 0 | 2 | 3,
  topic: string,
  partition: number,
  messageSet: Buffer,
  timeoutMs: number,
): Request<ProduceResult> {
  const body = new ByteWriter();
  if (version === 3) body.int16(-1); // no transaction
  body.int16(-1).int32(timeoutMs);
  body.int32(1).string(topic).int32(1).int32(partition).bytes(messageSet);
  return {
    apiKey: 0,
    apiVersion: version,
    body: body.toBuffer(),
    read: (response) => {
      response.int32(); // one topic
      response.string();
      response.int32(); // one partition
      response.int32();
      return { errorCode: response.int16(), baseOffset: response.int64() };
    },
  };
}

export interface PartitionOffsets {
  readonly partition: number;
  readonly errorCode: number;
  readonly offsets: number[];
}

/**
 * Builds a ListOffsets request for the start offsets (`time` is -2) or end offsets (`time` is -1) of partitions. A
 * broker responds only for partitions that it leads. Kafka 4 requires version 1, which exists since 0.10.1.
 */
export function listOffsetsRequest(
  topic: string,
  partitions: readonly number[],
  time: -1 | -2,
  version: 0 | 1 = 0,
): Request<PartitionOffsets[]> {
  const body = new ByteWriter().int32(-1).int32(1).string(topic);
  body.array(partitions, (partition) => {
    body.int32(partition).int64(time);
    if (version === 0) body.int32(1); // one offset
  });
  return {
    apiKey: 2,
    apiVersion: version,
    body: body.toBuffer(),
    read: (response) => {
      const topics = response.array(() => {
        response.string();
        return response.array(() => ({
          partition: response.int32(),
          errorCode: response.int16(),
          offsets: version === 0 ? response.array(() => response.int64()) : [timestampAndOffset(response)],
        }));
      });
      return topics.flat();
    },
  };
}

function timestampAndOffset(response: ByteReader): number {
  response.int64(); // the timestamp
  return response.int64();
}
