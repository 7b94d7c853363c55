import type { TopicPartition } from '../../common/types';
import { ByteReader } from './encoding/ByteReader';
import { ByteWriter } from './encoding/ByteWriter';
import { array, int32, string, type Readable, type Writable } from './encoding/types';
import { field, struct } from './encoding/struct';
import { byTopic, type TopicGroup } from './topicGroups';
import { malformedResponse } from './wire';

/*
 * Encodes the subscriptions and assignments that group members exchange through the coordinator, in the format of
 * Java's ConsumerProtocol. Later versions only append fields, so a reader of version 0 can read every version. An
 * assignor may add its own user data, which other clients ignore.
 */

const VERSION = 0;
const NO_USER_DATA = Buffer.alloc(0);
const MAX_STRING_BYTES = 32_767;
const subscribedTopics = array(string);
const assignedTopics = array(struct({ name: field(string), partitions: field(array(int32)) }));

/** The partitions that a member reports as owned when it joins its group. */
export interface Claims {
  readonly owned: readonly TopicPartition[];
  /** The group generation in which the member owned the partitions, or -1 if it is unknown. */
  readonly generation: number;
}

export const NO_CLAIMS: Claims = { owned: [], generation: -1 };

export interface MemberTopics {
  readonly topics: readonly string[];
  /** The assignor's own data. The Buffer is empty if there is none. */
  readonly userData: Buffer;
}

export interface MemberPartitions {
  readonly partitions: readonly TopicPartition[];
  readonly userData: Buffer;
}

/**
 * Encodes a member's subscription for JoinGroup. Version 0 has the topics and the user data. Version 1 adds the owned
 * partitions, and version 2 adds the generation in which they were owned.
 */
export function encodeSubscription(
  { topics, userData, owned = [], generation = -1 }: MemberTopics & Partial<Claims>,
  version: 0 | 1 | 2 = VERSION,
): Buffer {
  const writer = write(subscribedTopics, topics, { userData, version });
  if (version >= 1) assignedTopics.write(writer, sortedByTopic(owned));
  if (version >= 2) writer.int32(generation);
  return writer.toBuffer();
}

export function decodeSubscription(bytes: Buffer): MemberTopics & Claims {
  const { version, topics, userData, reader } = decode(subscribedTopics, bytes, 'JoinGroup');
  const owned = version >= 1 ? ifPresent(() => partitionsIn(assignedTopics.read(reader)), []) : [];
  return { topics, userData, owned, generation: version >= 2 ? ifPresent(() => reader.int32(), -1) : -1 };
}

/**
 * Encodes the user data of Java's StickyAssignor, which is the member's previous assignment.
 *
 * `report` is extra data for other members that use this package. It is encoded as the names of dummy topics that have
 * no partitions, because all assignors ignore such topics. Simply appending the data would not work, because the Go
 * client Sarama rejects trailing bytes.
 *
 * @param report - ASCII text
 */
export function encodeStickyData({ owned, generation }: Claims, report: Buffer): Buffer {
  const writer = new ByteWriter();
  const pieces = Array.from({ length: Math.ceil(report.length / MAX_STRING_BYTES) }, (_, n) => ({
    name: report.toString('utf8', n * MAX_STRING_BYTES, (n + 1) * MAX_STRING_BYTES),
    partitions: [],
  }));
  assignedTopics.write(writer, [...sortedByTopic(owned), ...pieces]);
  writer.int32(generation);
  return writer.toBuffer();
}

/**
 * Decodes the user data of Java's StickyAssignor, which is a member's previous assignment. Members that use this
 * package embed extra data in it, which is returned as `report`.
 *
 * Java's first version of the format, which has no generation, is accepted too. If the format is unknown, the result
 * has no owned partitions.
 */
export function decodeStickyData(bytes: Buffer): Claims & { readonly report: Buffer } {
  const reader = new ByteReader(bytes);
  const topics = ifPresent(() => assignedTopics.read(reader), null);
  if (topics === null) return { ...NO_CLAIMS, report: NO_USER_DATA };
  const generation = ifPresent(() => reader.int32(), -1);
  const pieces = topics.flatMap(({ name, partitions }) => (partitions.length === 0 ? Buffer.from(name) : []));
  return { owned: partitionsIn(topics), generation, report: Buffer.concat(pieces) };
}

export function encodeAssignment({ partitions, userData }: MemberPartitions): Buffer {
  return write(
    assignedTopics,
    byTopic(partitions, ({ partition }) => partition),
    { userData, version: VERSION },
  ).toBuffer();
}

/** Decodes a member's assignment from SyncGroup. An empty Buffer means that no partitions are assigned. */
export function decodeAssignment(bytes: Buffer): MemberPartitions {
  if (bytes.length === 0) return { partitions: [], userData: NO_USER_DATA };
  const { topics, userData } = decode(assignedTopics, bytes, 'SyncGroup');
  return { partitions: partitionsIn(topics), userData };
}

function partitionsIn(
  topics: readonly { readonly name: string; readonly partitions: readonly number[] }[],
): TopicPartition[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ topic: name, partition })),
  );
}

/**
 * Sorts partitions and groups them by topic. The order must be deterministic, because the coordinator compares
 * subscriptions byte by byte, and would treat a different order as a change.
 */
function sortedByTopic(partitions: readonly TopicPartition[]): TopicGroup<number>[] {
  const sorted = partitions.toSorted(
    (a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic) || a.partition - b.partition,
  );
  return byTopic(sorted, ({ partition }) => partition);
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

/**
 * Decodes the version, topics and user data of a subscription or an assignment. Only the version and the topics are
 * required, because some clients omit fields that their version should have. Extra fields are ignored.
 */
function decode<T>(
  type: Readable<T>,
  bytes: Buffer,
  request: string,
): { version: number; topics: T; userData: Buffer; reader: ByteReader } {
  const reader = new ByteReader(bytes);
  try {
    const version = reader.int16();
    return {
      version,
      topics: type.read(reader),
      userData: ifPresent(() => reader.bytes(), NO_USER_DATA),
      reader,
    };
  } catch (error) {
    throw malformedResponse(request, error);
  }
}

function ifPresent<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise; // The field is missing or truncated.
  }
}
