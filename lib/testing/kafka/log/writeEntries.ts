import { CODEC_NAMES, compressed, type LogCodec, NO_CODEC } from './codecs';
import { type LoggedMessage, type MessageFormat, type MessageHeader, NO_TIMESTAMP } from './entryLayout';
import { writeMessage } from './messageEntry';
import { finishBatch, NO_PRODUCER, type ProducerOfBatch } from './recordBatch';

export interface OutgoingMessage {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** The message headers. They are dropped in message formats 0 and 1. */
  readonly headers?: readonly MessageHeader[];
  /** The message timestamp. Defaults to `RecordsOptions.timestampMs`, and is dropped in message format 0. */
  readonly timestampMs?: number;
}

export interface RecordsOptions {
  readonly format: MessageFormat;
  readonly codec: LogCodec;
  /** The timestamp to use for messages that have none of their own. */
  readonly timestampMs: number;
}

/**
 * Encodes messages as a producer sends them, with offsets starting at 0. In format 2, the result is a single record
 * batch. Returns an empty buffer if there are no messages.
 */
export function encodeRecords(
  messages: readonly OutgoingMessage[],
  { format, codec, timestampMs }: RecordsOptions,
): Buffer {
  if (messages.length === 0) return Buffer.alloc(0);
  const logged = messages.map((message, offset) => ({ offset, timestampMs, headers: [], ...message }));
  const traits = { codec: CODEC_NAMES.indexOf(codec), appendTimeMs: null, leaderEpoch: -1 };
  return Buffer.concat(writeEntries(format, logged, traits));
}

/** Settings that apply to all messages that are encoded together. */
export interface EntryTraits {
  /** The id of the compression codec. */
  readonly codec: number;
  /** The broker's timestamp, which replaces the producer's timestamps (LogAppendTime), or null to keep them. */
  readonly appendTimeMs: number | null;
  /** The leader epoch of the batch, or -1 if it is unknown. Only format 2 stores it. */
  readonly leaderEpoch: number;
  /**
   * True if the inner messages of a compressed set keep their own timestamps even when `appendTimeMs` is set. The
   * broker's timestamp is then written only to the wrapper message.
   */
  readonly keepsTimesInside?: boolean;
}

/**
 * Encodes a non-empty list of messages in the given format. Format 2 produces one record batch. Formats 0 and 1 produce
 * one entry per message, or a single wrapper message if a codec is used. Only format 2 keeps headers, and format 0 also
 * drops timestamps.
 */
export function writeEntries(
  format: MessageFormat,
  messages: readonly LoggedMessage[],
  traits: EntryTraits,
  producer?: ProducerOfBatch,
): Buffer[] {
  if (format === 2) return [writeRecordBatch(messages, traits, producer)];
  const { codec, appendTimeMs, keepsTimesInside = false } = traits;
  const isAppendTime = appendTimeMs !== null;
  const messageTimeMs = codec !== NO_CODEC && keepsTimesInside ? null : appendTimeMs;
  // In a compressed message set of format 1, the inner offsets are relative and start at 0.
  const base = format === 1 && codec !== NO_CODEC ? (messages[0]?.offset ?? 0) : 0;
  let maxTimestampMs = NO_TIMESTAMP;
  const entries = messages.map(({ offset, timestampMs, key, value }) => {
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    return writeMessage(format, {
      offset: offset - base,
      codec: NO_CODEC,
      key,
      value,
      isAppendTime: messageTimeMs !== null,
      timestampMs: messageTimeMs ?? timestampMs,
    });
  });
  if (codec === NO_CODEC) return entries;
  const wrapper = writeMessage(format, {
    offset: messages.at(-1)?.offset ?? 0,
    codec,
    isAppendTime,
    timestampMs: appendTimeMs ?? maxTimestampMs,
    key: null,
    value: compressed(codec, format, Buffer.concat(entries)),
  });
  return [wrapper];
}

/** Encodes a non-empty list of messages as one record batch, whose base offset is the offset of the first message. */
function writeRecordBatch(
  messages: readonly LoggedMessage[],
  { codec, appendTimeMs, leaderEpoch }: EntryTraits,
  { producerId, producerEpoch, baseSequence }: ProducerOfBatch = NO_PRODUCER,
): Buffer {
  const baseOffset = messages[0]?.offset ?? 0;
  const baseTimestampMs = messages[0]?.timestampMs ?? NO_TIMESTAMP;
  const records = new RecordWriter();
  const record = new RecordWriter();
  let maxTimestampMs = NO_TIMESTAMP;
  for (const { offset, timestampMs, key, value, headers } of messages) {
    maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    record.clear();
    record.byte(0);
    record.varint(timestampMs - baseTimestampMs);
    record.varint(offset - baseOffset);
    record.sized(key);
    record.sized(value);
    record.varint(headers.length);
    for (const header of headers) {
      record.sized(Buffer.from(header.key, 'utf8'));
      record.sized(header.value);
    }
    records.sized(record.written);
  }
  return finishBatch(
    {
      baseOffset,
      lastOffset: messages.at(-1)?.offset ?? baseOffset,
      leaderEpoch,
      codec,
      baseTimestampMs,
      maxTimestampMs: appendTimeMs ?? maxTimestampMs,
      isAppendTime: appendTimeMs !== null,
      producerId,
      producerEpoch,
      baseSequence,
      count: messages.length,
    },
    compressed(codec, 2, records.written),
  );
}

/** A growing buffer for encoding the varints and length-prefixed fields of records. */
class RecordWriter {
  #bytes = Buffer.allocUnsafe(1024);
  #length = 0;

  /** The bytes written so far. This is a view of the internal buffer, not a copy. */
  get written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
  }

  /** Writes a zigzag-encoded varint. */
  varint(value: number): void {
    let rest = value < 0 ? -2 * value - 1 : 2 * value;
    for (; rest > 0x7f; rest = Math.floor(rest / 128)) this.byte((rest % 128) | 0x80);
    this.byte(rest);
  }

  byte(value: number): void {
    this.#grow(1);
    this.#bytes[this.#length++] = value;
  }

  raw(bytes: Buffer): void {
    this.#grow(bytes.length);
    bytes.copy(this.#bytes, this.#length);
    this.#length += bytes.length;
  }

  sized(bytes: Buffer | null): void {
    this.varint(bytes?.length ?? -1);
    if (bytes !== null) this.raw(bytes);
  }

  #grow(sizeBytes: number): void {
    if (this.#length + sizeBytes <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.#length + sizeBytes));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}
