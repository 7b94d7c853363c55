import type { InflatedSet } from './InflatedSet';
import { NO_BYTES } from './SetBytes';

/** The fields of one message. */
export interface MessageFields {
  readonly offset: number;
  /** Null differs from empty. */
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** Milliseconds; null in format 0 and if the producer set none. */
  readonly timestamp: number | null;
  /** Whether the producer or the broker set the timestamp; null in format 0. */
  readonly timestampType: TimestampType | null;
  /** Empty before format 2. */
  readonly headers: readonly MessageHeader[];
}

export type TimestampType = 'create' | 'append';

export interface MessageHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** Shared by all messages without headers. */
export const NO_HEADERS: readonly MessageHeader[] = Object.freeze([]);

/** Kafka's value for a null field's size, and for a missing timestamp. */
export const MISSING = -1;

/** The message that a reader is at. Readers reuse this object, and Buffers are only made for the fields that are read. */
export class CurrentMessage implements MessageFields {
  offset = -1;
  /** Never null, so that V8 can update it without an allocation. */
  timeMs = MISSING;
  timestampType: TimestampType | null = null;
  headers = NO_HEADERS;
  /** Contains the key and the value. */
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

  /** This and the next may change after the next message, so they are only for a decoder that keeps no view. */
  get lentKey(): Buffer | null {
    return this.keyBytes === MISSING ? null : this.source.lend(this.keyAt, this.keyBytes);
  }

  get lentValue(): Buffer | null {
    return this.valueBytes === MISSING ? null : this.source.lend(this.valueAt, this.valueBytes);
  }

  /** This and the next never change, but are only for a decoder that keeps no view. */
  get keptKey(): Buffer | null {
    return this.keyBytes === MISSING ? null : this.source.keep(this.keyAt, this.keyBytes);
  }

  get keptValue(): Buffer | null {
    return this.valueBytes === MISSING ? null : this.source.keep(this.valueAt, this.valueBytes);
  }

  get timestamp(): number | null {
    return this.timeMs === MISSING ? null : this.timeMs;
  }

  /** Of the key and the value. */
  get sizeBytes(): number {
    return Math.max(0, this.keyBytes) + Math.max(0, this.valueBytes);
  }
}

/** The messages in one entry of a fetched set: a compressed set or a record batch. */
export interface MessageRun {
  /** Null if the entry is not compressed. */
  readonly set: InflatedSet | null;
  /**
   * Fills in the next message at or after offset `from`. Returns false after the last one.
   * Messages below `from` are skipped without a check. Throws {@link MessageReadError}.
   */
  next(into: CurrentMessage, from: number): boolean;
}
