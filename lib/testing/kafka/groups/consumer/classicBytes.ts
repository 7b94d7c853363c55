/*
 * Encodes and decodes subscriptions and assignments in the classic consumer protocol's format. A KIP-848 group needs
 * this for its classic members.
 */
import { ByteReader } from '../../../../kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../kafka/protocol/encoding/ByteWriter';
import { field, struct } from '../../../../kafka/protocol/encoding/struct';
import {
  array,
  int32,
  nullableBytes,
  nullableString,
  string,
  type Readable,
  type Writable,
} from '../../../../kafka/protocol/encoding/types';
import { NO_BYTES } from '../classic/GroupMember';
import type { ConsumerGroup } from './ConsumerGroup';
import type { ConsumerMember } from './ConsumerMember';
import { byTopicName, type Partitions } from './Partitions';

/** The newest version of the subscription and assignment formats. Kafka parses any later version as this version. */
const NEWEST = 3;

const topicPartitions = array(struct({ topic: field(string), partitions: field(array(int32)) }));

const SUBSCRIPTION = struct({
  topics: field(array(string)),
  userData: field(nullableBytes),
  ownedPartitions: field(topicPartitions, { since: 1 }),
  generationId: field(int32, { since: 2, fallback: -1 }),
  rackId: field(nullableString, { since: 3 }),
});

const ASSIGNMENT = struct({ assignedPartitions: field(topicPartitions), userData: field(nullableBytes) });

/** Decodes a member's subscription. Returns null if the bytes are malformed. */
export function subscriptionIn(bytes: Buffer): ReturnType<typeof SUBSCRIPTION.read> | null {
  return read(SUBSCRIPTION, bytes);
}

/**
 * Decodes a member's assignment. An empty buffer means that nothing has been assigned yet. Returns null if the bytes
 * are malformed.
 */
export function assignmentIn(bytes: Buffer): ReturnType<typeof ASSIGNMENT.read> | null {
  return bytes.length === 0 ? { assignedPartitions: [], userData: null } : read(ASSIGNMENT, bytes);
}

export function subscriptionBytes(topics: readonly string[]): Buffer {
  return written(SUBSCRIPTION, { topics, userData: null }, 0);
}

/** Encodes a member's assignment, in the same format version as the member's subscription. */
export function assignmentBytes(
  group: ConsumerGroup,
  { classic }: ConsumerMember,
  assigned: Partitions,
): Buffer {
  const assignedPartitions = byTopicName(assigned, group.knownTopics).map(({ topicName, partitions }) => ({
    topic: topicName,
    partitions,
  }));
  const subscription = classic?.protocols[0].metadata ?? NO_BYTES;
  const version = subscription.length < 2 ? 0 : Math.min(subscription.readInt16BE(), NEWEST);
  return written(ASSIGNMENT, { assignedPartitions, userData: null }, version);
}

function read<T>(type: Readable<T>, bytes: Buffer): T | null {
  try {
    const version = new ByteReader(bytes).int16();
    return version < 0 ? null : type.read(new ByteReader(bytes.subarray(2), Math.min(version, NEWEST)));
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function written<W>(type: Writable<W>, fields: NoInfer<W>, version: number): Buffer {
  const writer = new ByteWriter(version);
  writer.int16(version);
  type.write(writer, fields);
  return writer.toBuffer();
}
