/* The subscriptions and assignments that classic members exchange with a group of the protocol of KIP-848. */
import { ConnectorError } from '../../../../common/errors';
import { encodeAssignment } from '../../../../kafka/protocol/consumerProtocol';
import { NO_BYTES } from '../GroupMember';
import type { ConsumerGroup } from './ConsumerGroup';
import type { ConsumerMember } from './ConsumerMember';
import { byTopicName, type Partitions } from './Partitions';

/** All versions of an assignment have the same layout. */
const NEWEST_ASSIGNMENT = 3;

/** Null if the bytes are malformed. */
export function decodedOrNull<T>(decode: (bytes: Buffer) => T, bytes: Buffer): T | null {
  try {
    return decode(bytes);
  } catch (error) {
    if (ConnectorError.is(error)) return null;
    throw error;
  }
}

/** In the version of the member's subscription. */
export function assignmentBytes(
  group: ConsumerGroup,
  { classic }: ConsumerMember,
  assigned: Partitions,
): Buffer {
  const partitions = byTopicName(assigned, group.knownTopics).flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
  const bytes = encodeAssignment({ partitions, userData: NO_BYTES });
  const subscription = classic?.protocols[0].metadata ?? NO_BYTES;
  if (subscription.length >= 2) bytes.writeInt16BE(Math.min(subscription.readInt16BE(), NEWEST_ASSIGNMENT));
  return bytes;
}
