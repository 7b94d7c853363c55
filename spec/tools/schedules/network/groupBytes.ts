/**
 * Parses the partitions in the subscriptions and assignments of a classic group, without using the library under test.
 */
import { ByteReader } from '../../../support/produce/bytes';

export function assignedIn(assignment: Buffer): string[] {
  if (assignment.length === 0) return [];
  const reader = new ByteReader(assignment);
  reader.int16(); // version
  return readPartitions(reader);
}

export function ownedIn(subscription: Buffer): string[] {
  const reader = new ByteReader(subscription);
  if (reader.int16() === 0) return [];
  reader.array(() => reader.string()); // topics
  reader.bytes(); // user data
  return readPartitions(reader);
}

function readPartitions(reader: ByteReader): string[] {
  return reader
    .array(() => {
      const topic = reader.string();
      return reader.array(() => `${topic}/${reader.int32()}`);
    })
    .flat();
}
