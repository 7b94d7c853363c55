import type { InflatedSet } from './InflatedSet';

/** The fields of one message. Readers reuse this object, so only the views are created for each message. */
export interface MessageFields {
  offset: number;
  /** A view of the fetched or decompressed bytes. Null differs from empty. */
  key: Buffer | null;
  value: Buffer | null;
  /** Milliseconds; null in format 0 and if the producer set none. */
  timestamp: number | null;
  /** Whether the producer or the broker set the timestamp; null in format 0. */
  timestampType: TimestampType | null;
  /** Empty before format 2. */
  headers: readonly MessageHeader[];
}

export type TimestampType = 'create' | 'append';

export interface MessageHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** Shared by all messages without headers. */
export const NO_HEADERS: readonly MessageHeader[] = Object.freeze([]);

/** The messages in one entry of a fetched set: a compressed set or a record batch. */
export interface MessageRun {
  /** Null if the entry is not compressed. */
  readonly set: InflatedSet | null;
  /**
   * Fills in the next message at or after offset `from`. Returns false after the last one.
   * Messages below `from` are skipped without a check. Throws {@link MessageReadError}.
   */
  next(into: MessageFields, from: number): boolean;
}

/** Replaces the views by copies, which keep nothing else in memory. */
export function detach<Fields extends MessageFields>(fields: Fields): Fields {
  fields.key = copyOf(fields.key);
  fields.value = copyOf(fields.value);
  if (fields.headers.length > 0)
    fields.headers = fields.headers.map(({ key, value }) => ({ key, value: copyOf(value) }));
  return fields;
}

function copyOf(bytes: Buffer | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes);
}

export function emptyFields(): MessageFields {
  return { offset: -1, key: null, value: null, timestamp: null, timestampType: null, headers: NO_HEADERS };
}
