import type { ByteReader, KafkaRequest } from './wire';

export type MetadataVersion = 0 | 1 | 4;

export interface BrokerAddress {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

export interface PartitionMetadata {
  readonly id: number;
  readonly errorCode: number;
  /** Broker id, or -1 if there is no leader. */
  readonly leader: number;
  /** Ids of the brokers that the partition is assigned to. Version 0 omits those that are down. */
  readonly replicas: readonly number[];
}

export interface TopicMetadata {
  readonly name: string;
  readonly errorCode: number;
  readonly partitions: readonly PartitionMetadata[];
}

export interface ClusterMetadata {
  readonly brokers: readonly BrokerAddress[];
  readonly topics: readonly TopicMetadata[];
}

export const METADATA_API_KEY = 3;

/** A partition has an error, an id, a leader, and two lists of replicas, each with a count. */
const MIN_PARTITION_BYTES = 18;
const MIN_TOPIC_BYTES = 8;
const MIN_BROKER_BYTES = 10;

/** Up to version 1, a broker may create the topics named in the request. */
export function mayCreateTopics(version: MetadataVersion): boolean {
  return version < 4;
}

/**
 * Requests the partitions and leaders of `topics`, or of all topics. Up to version 1, a broker with automatic topic creation
 * creates topics that it does not know; version 4 forbids that.
 */
export function metadataRequest(
  version: MetadataVersion,
  topics: readonly string[] | 'all',
): KafkaRequest<ClusterMetadata> {
  // In version 0, an empty list means all topics (KAFKA-1087).
  if (topics.length === 0) throw new RangeError('a metadata request needs at least one topic');
  return {
    apiKey: METADATA_API_KEY,
    apiVersion: version,
    name: `Metadata v${version}`,
    write(writer) {
      if (topics === 'all') writer.int32(version === 0 ? 0 : -1);
      else {
        writer.int32(topics.length);
        for (const topic of topics) writer.string(topic);
      }
      if (version === 4) writer.int8(0);
    },
    read(reader) {
      if (version === 4) reader.int32(); // throttle time
      const brokers = reader.array(MIN_BROKER_BYTES, () => {
        const broker = { id: reader.int32(), host: reader.string(), port: reader.int32() };
        if (version > 0) reader.nullableString(); // rack
        return broker;
      });
      if (version === 4) reader.nullableString(); // cluster id
      if (version > 0) reader.int32(); // controller
      return { brokers, topics: reader.array(MIN_TOPIC_BYTES, () => readTopic(reader, version)) };
    },
  };
}

function readTopic(reader: ByteReader, version: MetadataVersion): TopicMetadata {
  const errorCode = reader.int16();
  const name = reader.string();
  if (version > 0) reader.int8(); // internal
  const partitions = reader.array(MIN_PARTITION_BYTES, () => {
    const partition = {
      errorCode: reader.int16(),
      id: reader.int32(),
      leader: reader.int32(),
      replicas: reader.array(4, () => reader.int32()),
    };
    reader.array(4, () => reader.int32()); // in-sync replicas
    return partition;
  });
  return { name, errorCode, partitions };
}
