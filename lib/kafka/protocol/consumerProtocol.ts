import type { TopicPartition } from '../../common/types';
import { ByteReader } from './encoding/ByteReader';
import { ByteWriter } from './encoding/ByteWriter';
import { array, int32, string, type Readable, type Writable } from './encoding/types';
import { field, struct } from './encoding/struct';
import { byTopic } from './topicGroups';
import { malformedResponse } from './wire';

/*
 * The bytes that members of a group exchange through the coordinator, as in Java's ConsumerProtocol. Later versions append fields,
 * so a reader of version 0 understands all of them. Assignors may add data of their own, which other clients ignore.
 */

const VERSION = 0;
const NO_USER_DATA = Buffer.alloc(0);
const subscribedTopics = array(string);
const assignedTopics = array(struct({ name: field(string), partitions: field(array(int32)) }));

export interface MemberTopics {
  readonly topics: readonly string[];
  /** Empty if there is none. */
  readonly userData: Buffer;
}

export interface MemberPartitions {
  readonly partitions: readonly TopicPartition[];
  readonly userData: Buffer;
}

/** The topics that a member subscribes to. Version 1 adds the partitions that it owns: none, while it joins. */
export function encodeSubscription({ topics, userData }: MemberTopics, version: 0 | 1 = VERSION): Buffer {
  const writer = write(subscribedTopics, topics, { userData, version });
  if (version === 1) assignedTopics.write(writer, []);
  return writer.toBuffer();
}

export function decodeSubscription(bytes: Buffer): MemberTopics {
  return decode(subscribedTopics, bytes, 'JoinGroup');
}

export function encodeAssignment({ partitions, userData }: MemberPartitions): Buffer {
  return write(
    assignedTopics,
    byTopic(partitions, ({ partition }) => partition),
    { userData, version: VERSION },
  ).toBuffer();
}

/** Zero bytes mean no partitions. */
export function decodeAssignment(bytes: Buffer): MemberPartitions {
  if (bytes.length === 0) return { partitions: [], userData: NO_USER_DATA };
  const { topics, userData } = decode(assignedTopics, bytes, 'SyncGroup');
  return {
    partitions: topics.flatMap(({ name, partitions }) =>
      partitions.map((partition) => ({ topic: name, partition })),
    ),
    userData,
  };
}

function write<W>(
  type: Writable<W>,
  topics: W,
  { userData, version }: { readonly userData: Buffer; readonly version: number },
): ByteWriter {
  const writer = new ByteWriter();
  writer.int16(version);
  type.write(writer, topics);
  writer.bytes(userData.length === 0 ? null : userData);
  return writer;
}

/** Some clients omit fields that their version should have, and newer ones add some: only the topics must be there. */
function decode<T>(type: Readable<T>, bytes: Buffer, request: string): { topics: T; userData: Buffer } {
  const reader = new ByteReader(bytes);
  try {
    reader.int16(); // version
    return { topics: type.read(reader), userData: readUserData(reader) };
  } catch (error) {
    throw malformedResponse(request, error);
  }
}

function readUserData(reader: ByteReader): Buffer {
  try {
    return reader.bytes();
  } catch {
    return NO_USER_DATA; // it is missing or cut off
  }
}
