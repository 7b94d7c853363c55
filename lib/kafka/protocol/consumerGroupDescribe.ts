import type { TopicPartition } from '../../common/types';
import type { ByteReader, KafkaRequest } from './wire';

export const CONSUMER_GROUP_DESCRIBE_API_KEY = 69;

/** Groups, members and topics all have more than this. */
const MIN_ENTRY_BYTES = 16;
const TOPIC_ID_WORDS = 4;

interface ConsumerGroupMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  /** Those that it subscribes to by name. */
  readonly topics: readonly string[];
  readonly partitions: readonly TopicPartition[];
}

export interface DescribedConsumerGroup {
  readonly errorCode: number;
  readonly group: string;
  /** `Stable` only when each member has the partitions that the broker's assignor chose. */
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly ConsumerGroupMember[];
}

/** Describes groups that use the protocol of KIP-848. For other groups the error is GROUP_ID_NOT_FOUND. */
export function consumerGroupDescribeRequest(
  groups: readonly string[],
): KafkaRequest<readonly DescribedConsumerGroup[]> {
  return {
    apiKey: CONSUMER_GROUP_DESCRIBE_API_KEY,
    apiVersion: 0,
    name: 'ConsumerGroupDescribe v0',
    write(writer) {
      writer.noTags(); // of the request's header
      writer.uvarint(groups.length + 1);
      for (const group of groups) writer.compactString(group);
      writer.int8(0); // without authorized operations
      writer.noTags();
    },
    read(reader) {
      reader.skipTags(); // of the response's header
      reader.int32(); // throttle time
      const described = reader.compactArray(MIN_ENTRY_BYTES, readGroup);
      reader.skipTags();
      return described;
    },
  };
}

function readGroup(reader: ByteReader): DescribedConsumerGroup {
  const errorCode = reader.int16();
  reader.compactString(); // error message
  const group = reader.compactString();
  const state = reader.compactString();
  reader.int32(); // group epoch
  reader.int32(); // assignment epoch
  const assignor = reader.compactString();
  const members = reader.compactArray(MIN_ENTRY_BYTES, readMember);
  reader.int32(); // authorized operations
  reader.skipTags();
  return { errorCode, group, state, assignor, members };
}

function readMember(reader: ByteReader): ConsumerGroupMember {
  const memberId = reader.compactString();
  reader.compactString(); // instance id
  reader.compactString(); // rack
  reader.int32(); // member epoch
  const clientId = reader.compactString();
  const host = reader.compactString();
  const topics = reader.compactArray(1, () => reader.compactString());
  reader.compactString(); // regex
  const partitions = readAssignment(reader);
  readAssignment(reader); // target
  reader.skipTags();
  return { memberId, clientId, host, topics, partitions };
}

function readAssignment(reader: ByteReader): TopicPartition[] {
  const topics = reader.compactArray(MIN_ENTRY_BYTES, () => {
    for (let word = 0; word < TOPIC_ID_WORDS; word += 1) reader.int32();
    const topic = reader.compactString();
    const partitions = reader.compactArray(4, () => ({ topic, partition: reader.int32() }));
    reader.skipTags();
    return partitions;
  });
  reader.skipTags();
  return topics.flat();
}
