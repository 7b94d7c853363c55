import type { PartitionState } from './kafka/cluster/KafkaState';
import { NO_TIMESTAMP } from './kafka/log/entryLayout';

/** A message in a topic, as `messages` returns it. */
export interface StoredMessage {
  /** The partition that holds the message. */
  readonly partition: number;
  /** The offset of the message in its partition. */
  readonly offset: number;
  /** The message key, or null if it has none. */
  readonly key: Buffer | null;
  /** The message value, or null for a tombstone. */
  readonly value: Buffer | null;
  /** The timestamp in milliseconds since 1970, or null if the message has none, as with Kafka 0.8 and 0.9. */
  readonly timestampMs: number | null;
  /** The message headers, in their order. Their keys may repeat. */
  readonly headers: readonly StoredHeader[];
}

/** A header of a message in a topic. */
export interface StoredHeader {
  /** The name of the header. */
  readonly key: string;
  /** The value of the header, or null if it has none. */
  readonly value: Buffer | null;
}

/** Returns the messages of a partition. Their bytes are copies, so a test that changes them cannot damage the log. */
export function storedMessages({ partition, log }: PartitionState): StoredMessage[] {
  return log.messages().map(({ offset, key, value, timestampMs, headers }) => ({
    partition,
    offset,
    key: copyOf(key),
    value: copyOf(value),
    timestampMs: timestampMs === NO_TIMESTAMP ? null : timestampMs,
    headers: headers.map((header) => ({ key: header.key, value: copyOf(header.value) })),
  }));
}

function copyOf(bytes: Buffer | null): Buffer | null {
  return bytes && Buffer.from(bytes);
}
