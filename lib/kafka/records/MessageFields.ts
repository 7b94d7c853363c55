import type { DecompressedSet } from './DecompressedSet';
import { NO_BYTES } from './SetBytes';

/** The fields of one message. */
export interface MessageFields {
  readonly offset: number;
  /** The message key. Null means that the message has no key, which is different from an empty key. */
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** The timestamp in milliseconds since the epoch. Null in message format 0, or if the producer set no timestamp. */
  readonly timestamp: number | null;
  /** `create` if the producer set the timestamp, `append` if the broker did. Null in message format 0. */
  readonly timestampType: TimestampType | null;
  /** The record headers. The array is empty for message formats 0 and 1, which have no headers. */
  readonly headers: readonly MessageHeader[];
}

export type TimestampType = 'create' | 'append';

export interface MessageHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** The empty array that all messages without headers share. */
export const NO_HEADERS: readonly MessageHeader[] = Object.freeze([]);

/** The value that Kafka writes as the length of a null field, and in place of a missing timestamp. */
export const MISSING = -1;

/**
 * The message at a reader's current position. Readers reuse this object for every message, and a Buffer for the key or
 * value is created only when that property is read.
 */
export class CurrentMessage implements MessageFields {
  offset = -1;
  /**
   * The timestamp, or `MISSING` if there is none. The field is never null, because V8 can update a field without
   * allocating memory only if the field always holds a number.
   */
  timeMs = MISSING;
  timestampType: TimestampType | null = null;
  headers = NO_HEADERS;
  /** The bytes that contain the key and the value. `keyAt` and `valueAt` are positions in these bytes. */
  source = NO_BYTES;
  keyAt = 0;
  keyBytes = MISSING;
  valueAt = 0;
  valueBytes = MISSING;

  get key(): Buffer | null {
    return this.keyBytes === MISSING ? null : this.source.shareSmall(this.keyAt, this.keyBytes);
  }

  get value(): Buffer | null {
    return this.valueBytes === MISSING ? null : this.source.share(this.valueAt, this.valueBytes);
  }

  /**
   * `lentKey` and `lentValue` return views whose bytes may be overwritten once the reader moves to the next message.
   * Pass them only to a decoder that keeps no reference to its input.
   */
  get lentKey(): Buffer | null {
    return this.keyBytes === MISSING ? null : this.source.lend(this.keyAt, this.keyBytes);
  }

  get lentValue(): Buffer | null {
    return this.valueBytes === MISSING ? null : this.source.lend(this.valueAt, this.valueBytes);
  }

  /**
   * `keptKey` and `keptValue` return Buffers whose contents never change. They can therefore be decoded even after the
   * reader has moved to the next message. These Buffers must not reach the application: pass them only to a decoder
   * whose result holds no reference to its input.
   */
  get keptKey(): Buffer | null {
    return this.keyBytes === MISSING ? null : this.source.keep(this.keyAt, this.keyBytes);
  }

  get keptValue(): Buffer | null {
    return this.valueBytes === MISSING ? null : this.source.keep(this.valueAt, this.valueBytes);
  }

  get timestamp(): number | null {
    return this.timeMs === MISSING ? null : this.timeMs;
  }

  /** The size of the key plus the size of the value. */
  get sizeBytes(): number {
    return Math.max(0, this.keyBytes) + Math.max(0, this.valueBytes);
  }
}

/** A reader for the messages inside one compressed message set or record batch. */
export interface MessageRun {
  /** The decompressed bytes that are being read. Null for a record batch that is uncompressed or small. */
  readonly set: DecompressedSet | null;
  /** True if the application has detached the bytes that are being read. */
  readonly isDetached: boolean;
  /**
   * Stores the next message whose offset is at least `from` in `into`. Returns false if no message is left. Messages
   * below `from` are skipped without validation. Throws {@link MessageReadError} for a message that cannot be read.
   */
  next(into: CurrentMessage, from: number): boolean;
}
