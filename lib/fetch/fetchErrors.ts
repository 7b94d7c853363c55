import { ConnectorError } from '../common/errors';
import type { TopicPartition } from '../common/types';
import {
  CORRUPT_MESSAGE,
  INCONSISTENT_TOPIC_ID,
  NOT_LEADER_OR_FOLLOWER,
  TOPIC_AUTHORIZATION_FAILED,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSUPPORTED_COMPRESSION_TYPE,
  UNSUPPORTED_VERSION,
} from '../kafka/protocol/errorCodes';
import { errorName } from '../kafka/protocol/errorNames';
import { lastOffsetOfCut } from '../kafka/records/messageSet';
import type { AssignedPartition } from './FetcherPartitions';

/** The partitions that a broker did not serve, each with its error. */
export type Failures = Map<AssignedPartition, ConnectorError>;

/**
 * Returns true if the error may mean that the topic was deleted. That includes NOT_LEADER_OR_FOLLOWER, because a
 * recreated topic may have another leader.
 */
export function mayBeDeleted({ context: { brokerCode } }: ConnectorError): boolean {
  return [UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INCONSISTENT_TOPIC_ID, NOT_LEADER_OR_FOLLOWER].some(
    (code) => code === brokerCode,
  );
}

/**
 * Returns true if the error means that the client is not authorized to read the topic. The permission may still be
 * granted later.
 */
export function isUnauthorized({ context }: ConnectorError): boolean {
  return context.brokerCode === TOPIC_AUTHORIZATION_FAILED;
}

/** Returns true if the error means that the broker could not read its own log. */
export function isCorruptAtBroker({ context }: ConnectorError): boolean {
  return context.brokerCode === CORRUPT_MESSAGE;
}

/** Returns the error for a fetch that the broker has rejected as a whole, with a top-level error code. */
export function fetchFailure(code: number, broker: string): ConnectorError {
  return new ConnectorError(
    'BROKER_UNREACHABLE',
    `broker ${broker} responded to a fetch with ${errorName(code)}`,
    { broker, brokerCode: code },
  );
}

/**
 * Returns the error for a partition's error code in a fetch response. Most codes are retriable (the leader has moved,
 * or the broker is starting or stopping), and the partition's leader is then looked up again. For the other codes, the
 * partition's stream throws the error. They also stop the partition, except for a missing permission, which may still
 * be granted.
 *
 * None of these errors has a `nextOffset`, because no message is known to be at fault. A broker may even respond with
 * CORRUPT_MESSAGE for a while, and then serve the same offsets. A loop that skips poison messages would lose good ones.
 */
export function partitionFailure(
  { topic, partition }: TopicPartition,
  offset: number | null,
  code: number,
  broker: string,
): ConnectorError {
  const at = `${topic}/${partition} at offset ${offset ?? '(not known yet)'} from ${broker}`;
  const context = { topic, partition, broker, brokerCode: code };
  const withOffset = offset === null ? context : { ...context, offset };
  switch (code) {
    case UNSUPPORTED_COMPRESSION_TYPE:
      return new ConnectorError(
        'CODEC_UNSUPPORTED',
        `the broker does not return the messages of ${at}, because they are compressed with zstd and need Fetch ` +
          'v10. Kafka 2.1 and later support that version, but this broker has not reported it. Check whether a ' +
          'proxy hides its versions (ApiVersions), or whether that request timed out',
        withOffset,
      );
    case UNSUPPORTED_VERSION:
      return new ConnectorError(
        'FORMAT_UNSUPPORTED',
        `the broker cannot convert the messages of ${at}`,
        withOffset,
      );
    case TOPIC_AUTHORIZATION_FAILED:
      return new ConnectorError(
        'BROKER_ERROR',
        `reading ${at} is not allowed (TOPIC_AUTHORIZATION_FAILED): the client needs Read permission for the topic`,
        context,
      );
    default:
      return new ConnectorError(
        'BROKER_UNREACHABLE',
        `fetching ${at} failed with ${errorName(code)}`,
        context,
      );
  }
}

/**
 * Returns the error for a partition whose OffsetForLeaderEpoch request has failed. All such errors are retriable,
 * except for a missing permission.
 */
export function validationFailure(
  at: TopicPartition,
  offset: number,
  code: number,
  broker: string,
): ConnectorError {
  if (code === TOPIC_AUTHORIZATION_FAILED) return partitionFailure(at, offset, code, broker);
  const { topic, partition } = at;
  const text = `validating offset ${offset} of ${topic}/${partition} at ${broker} failed with ${errorName(code)}`;
  return new ConnectorError('BROKER_UNREACHABLE', text, { topic, partition, broker, brokerCode: code });
}

export function offsetTooLarge({ topic, partition }: TopicPartition, broker: string): ConnectorError {
  const text = `broker ${broker} reports an offset above 2^53 for ${topic}/${partition}, which a JavaScript number cannot hold`;
  return new ConnectorError('OFFSET_INVALID', text, { topic, partition, broker });
}

/**
 * Returns the error for a message or compressed batch that does not fit into the largest fetch that the settings allow.
 * `cut` is the part of it that was fetched.
 */
export function tooLarge(
  { topic, partition }: TopicPartition,
  offset: number,
  cut: Buffer,
  needsBytes: number,
  limitBytes: number,
): ConnectorError {
  const size = needsBytes > 0 ? `needs ${needsBytes} bytes` : 'does not fit';
  return new ConnectorError(
    'MESSAGE_TOO_LARGE',
    `the message or batch at ${topic}/${partition} offset ${offset} ${size}, more than fetch.max.bytes (${limitBytes}); ` +
      'raise fetch.max.bytes, or seek to nextOffset to skip it',
    { topic, partition, offset, nextOffset: Math.max(offset, lastOffsetOfCut(cut)) + 1 },
  );
}
