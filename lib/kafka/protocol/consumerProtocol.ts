import type { TopicPartition } from '../../common/types';
import { writeByTopic } from './topicGroups';
import { ByteReader, ByteWriter } from './wire';

/*
 * The bytes that members of a group exchange through the coordinator, as in Java's ConsumerProtocol. Later versions append fields,
 * so a reader of version 0 understands all of them. Assignors may add data of their own, which other clients ignore.
 */

const VERSION = 0;
const NO_USER_DATA = Buffer.alloc(0);
const NULL = -1;
const MIN_STRING_BYTES = 2;
const MIN_TOPIC_BYTES = 6;
const PARTITION_BYTES = 4;

export interface MemberTopics {
  readonly topics: readonly string[];
  /** Empty if there is none. */
  readonly userData: Buffer;
}

export interface MemberPartitions {
  readonly partitions: readonly TopicPartition[];
  readonly userData: Buffer;
}

/** The topics that a member subscribes to. */
export function encodeSubscription({ topics, userData }: MemberTopics): Buffer {
  const writer = new ByteWriter();
  writer.int16(VERSION);
  writer.int32(topics.length);
  for (const topic of topics) writer.string(topic);
  writeUserData(writer, userData);
  return writer.toBuffer();
}

/** Some clients omit fields that their version should have, and newer ones add some: only the topics must be there. */
export function decodeSubscription(bytes: Buffer): MemberTopics {
  const reader = new ByteReader(bytes, 'JoinGroup');
  reader.int16(); // version
  const topics = reader.array(MIN_STRING_BYTES, () => reader.string());
  return { topics, userData: readUserData(reader) };
}

export function encodeAssignment({ partitions, userData }: MemberPartitions): Buffer {
  const writer = new ByteWriter();
  writer.int16(VERSION);
  writeByTopic(writer, partitions, ({ partition }) => writer.int32(partition));
  writeUserData(writer, userData);
  return writer.toBuffer();
}

/** Zero bytes mean no partitions. */
export function decodeAssignment(bytes: Buffer): MemberPartitions {
  if (bytes.length === 0) return { partitions: [], userData: NO_USER_DATA };
  const reader = new ByteReader(bytes, 'SyncGroup');
  reader.int16(); // version
  const topics = reader.array(MIN_TOPIC_BYTES, () => {
    const topic = reader.string();
    return reader.array(PARTITION_BYTES, () => ({ topic, partition: reader.int32() }));
  });
  return { partitions: topics.flat(), userData: readUserData(reader) };
}

function writeUserData(writer: ByteWriter, userData: Buffer): void {
  if (userData.length === 0) writer.int32(NULL);
  else writer.bytes(userData);
}

function readUserData(reader: ByteReader): Buffer {
  try {
    return reader.bytes();
  } catch {
    return NO_USER_DATA; // it is missing or cut off
  }
}
