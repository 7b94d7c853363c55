import { errorName } from '../kafka/protocol/errorNames';
import type { PartitionState, TopicState } from './kafka/cluster/KafkaState';
import type { LogCodec } from './kafka/log/codecs';
import { splitEntries } from './kafka/log/entryLayout';
import { encodeRecords, type OutgoingMessage } from './kafka/log/writeEntries';
import { partitionForKey } from './partitionForKey';
import type { EmbeddedMessage } from './produceArguments';

/** Partition and offset of a message that was written. */
export interface EmbeddedMessagePlace {
  /** The partition to which the message was written. */
  readonly partition: number;
  /** The offset of the message in its partition. */
  readonly offset: number;
}

/** An encoded batch of messages that is appended to one partition. */
interface EncodedBatch {
  readonly partition: PartitionState;
  /** The position of each message of the batch in the array that was passed to `produceInto`. */
  readonly indexes: readonly number[];
  readonly records: Buffer;
}

/**
 * Upper bounds on the encoding overhead in any message format: per batch, per message, and per key, value or header
 * field. They are used to estimate how many messages fit into a batch.
 */
const BATCH_BYTES = 100;
const MESSAGE_BYTES = 40;
const PART_BYTES = 5;

/** Maps each message format (magic byte) to a version of the Produce request that can carry it. */
const PRODUCE_VERSIONS = { 0: 0, 1: 2, 2: 7 } as const;

/**
 * Appends messages to the logs of a topic's partitions. All batches are validated first, so normally nothing is written
 * if one is rejected. A partial write is possible only if the log recompresses a batch and finds it too large (see
 * `lateRefusal`).
 * @throws RangeError for an unknown partition, and for messages that are too large or whose timestamp is too far in the
 *   future
 */
export function produceInto(
  topic: TopicState,
  messages: readonly EmbeddedMessage[],
  codec: LogCodec = 'none',
): EmbeddedMessagePlace[] {
  const batches = encodeBatches(topic, messages, codec);
  const refusals = batches.flatMap((batch) => [
    ...refusalOfSize(topic.name, batch),
    ...refusalOfTime(topic.name, batch, messages),
  ]);
  if (refusals.length > 0) throw new RangeError(refusals.join('\n'));
  const places: EmbeddedMessagePlace[] = [];
  for (const { partition, indexes, records } of batches) {
    const { errorCode, baseOffset } = partition.log.append(
      records,
      PRODUCE_VERSIONS[partition.log.options.format],
    );
    if (errorCode !== 0)
      throw new RangeError(lateRefusal(topic.name, partition.partition, errorCode, places));
    for (const [count, index] of indexes.entries()) {
      places[index] = { partition: partition.partition, offset: baseOffset + count };
    }
  }
  return places;
}

function encodeBatches(
  topic: TopicState,
  messages: readonly EmbeddedMessage[],
  codec: LogCodec,
): readonly EncodedBatch[] {
  const { partitions } = topic;
  const queues = new Map<number, number[]>();
  for (const [index, message] of messages.entries()) {
    const partition = message.partition ?? defaultPartition(message, index, partitions.length);
    const queue = queues.get(partition) ?? [];
    if (queue.length === 0) queues.set(partition, queue);
    queue.push(index);
  }
  const timestampMs = Date.now();
  return [...queues].flatMap(([number, queue]) => {
    const partition = partitionOf(topic, number);
    const { format, maxMessageBytes } = partition.log.options;
    const outgoing = new Map(
      queue.map((index) => [index, outgoingMessage(messages[index] ?? { value: null })]),
    );
    return splitIntoBatches(outgoing, maxMessageBytes).map((batch) => ({
      partition,
      indexes: [...batch.keys()],
      records: encodeRecords([...batch.values()], { format, codec, timestampMs }),
    }));
  });
}

function defaultPartition({ key = null }: EmbeddedMessage, index: number, partitionCount: number): number {
  const bytes = bytesOf(key);
  return bytes === null ? index % partitionCount : partitionForKey(bytes, partitionCount);
}

/** Splits messages into batches. As a producer would, it fills each batch as far as max.message.bytes allows. */
function splitIntoBatches(
  messages: ReadonlyMap<number, OutgoingMessage>,
  maxBytes: number,
): readonly ReadonlyMap<number, OutgoingMessage>[] {
  const batches: Map<number, OutgoingMessage>[] = [];
  let leftBytes = 0;
  for (const [index, message] of messages) {
    const sizeBytes = maxBytesOf(message);
    if (batches.length === 0 || sizeBytes > leftBytes) {
      batches.push(new Map());
      leftBytes = maxBytes - BATCH_BYTES;
    }
    batches.at(-1)?.set(index, message);
    leftBytes -= sizeBytes;
  }
  return batches;
}

function maxBytesOf({ key, value, headers = [] }: OutgoingMessage): number {
  const parts = [key, value, ...headers.map((header) => header.value)];
  const names = headers.reduce((sum, header) => sum + Buffer.byteLength(header.key) + PART_BYTES, 0);
  return parts.reduce((sum, part) => sum + (part?.length ?? 0) + PART_BYTES, names + MESSAGE_BYTES);
}

/**
 * Returns the partition with this number.
 * @throws RangeError for an unknown partition
 */
export function partitionOf({ name, partitions }: TopicState, partition: number): PartitionState {
  const found = partitions[partition];
  if (found !== undefined) return found;
  throw new RangeError(
    `Unknown partition ${partition} of topic ${name}. Partitions: 0 to ${partitions.length - 1}`,
  );
}

/** Checks that no timestamp in the batch is too far in the future. Returns the error messages: one or none. */
function refusalOfTime(
  topic: string,
  { partition: { partition, log }, indexes }: EncodedBatch,
  messages: readonly EmbeddedMessage[],
): readonly string[] {
  const latest = indexes.reduce((max, index) => Math.max(max, messages[index]?.timestampMs ?? 0), 0);
  if (latest <= log.latestTimestampMs) return [];
  return [
    `Partition ${topic}/${partition} refuses the messages: INVALID_TIMESTAMP, ` +
      `${latest} is more than message.timestamp.after.max.ms (${log.options.maxAheadMs}) in the future`,
  ];
}

/** Checks that the batch does not exceed max.message.bytes. Returns the error messages: one or none. */
function refusalOfSize(
  topic: string,
  { partition: { partition, log }, records }: EncodedBatch,
): readonly string[] {
  const { maxMessageBytes } = log.options;
  const largest = splitEntries(records).reduce((max, { length }) => Math.max(max, length), 0);
  if (largest <= maxMessageBytes) return [];
  return [
    `Partition ${topic}/${partition} refuses the messages: MESSAGE_TOO_LARGE, ` +
      `${largest} bytes, but max.message.bytes is ${maxMessageBytes}`,
  ];
}

/**
 * Returns the error message for a batch that passed the validation in `produceInto` but was then rejected by the log.
 * This can happen with compressed batches in message format 0. The log recompresses such a batch with new offsets, and
 * the result may exceed the size limit.
 */
function lateRefusal(
  topic: string,
  partition: number,
  errorCode: number,
  written: readonly EmbeddedMessagePlace[],
): string {
  const others = [...new Set(Object.values(written).map((place) => place.partition))];
  const isWritten =
    others.length === 0 ? '' : `. Messages for these partitions were written: ${others.join(', ')}`;
  return `Partition ${topic}/${partition} refuses the messages: ${errorName(errorCode)}${isWritten}`;
}

function outgoingMessage({ key = null, value, timestampMs, headers = [] }: EmbeddedMessage): OutgoingMessage {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
    ...(timestampMs === undefined ? {} : { timestampMs }),
  };
}

function bytesOf(value: Uint8Array | string | null): Buffer | null {
  if (value === null || Buffer.isBuffer(value)) return value;
  if (typeof value === 'string') return Buffer.from(value, 'utf8');
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}
