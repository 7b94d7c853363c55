import type { ByteReader } from './ByteReader';
import type { ByteWriter } from './ByteWriter';

/** The protocol version that is being read or written. Both `ByteReader` and `ByteWriter` provide these properties. */
export interface Encoding {
  readonly version: number;
  readonly isFlexible: boolean;
}

export interface Readable<T> {
  read(reader: ByteReader): T;
}

export interface Writable<W> {
  write(writer: ByteWriter, value: W): void;
}

/** A data type of the Kafka protocol, with the functions that read and write its values. */
export interface Type<T, W = T> extends Readable<T>, Writable<W> {
  /** The default value for fields of this type. It is used when a version lacks the field, or the writer omits it. */
  readonly fallback: T;
  /**
   * Returns the smallest number of bytes that an encoded value can have. Readers use it to reject an array whose stated
   * length could not fit into the remaining bytes.
   */
  minBytes(encoding: Encoding): number;
}

/** The all-zero UUID in base64url, which Kafka uses to mean "no id". */
export const NO_UUID = 'A'.repeat(22);

const compactOr =
  (prefixBytes: number) =>
  ({ isFlexible }: Encoding): number =>
    isFlexible ? 1 : prefixBytes;

export const int8: Type<number> = {
  fallback: 0,
  minBytes: () => 1,
  read: (reader) => reader.int8(),
  write: (writer, value) => writer.int8(value),
};

export const int16: Type<number> = {
  fallback: 0,
  minBytes: () => 2,
  read: (reader) => reader.int16(),
  write: (writer, value) => writer.int16(value),
};

export const int32: Type<number> = {
  fallback: 0,
  minBytes: () => 4,
  read: (reader) => reader.int32(),
  write: (writer, value) => writer.int32(value),
};

/** The int64 type, used for offsets, timestamps and producer ids. Values beyond 2^53 are read as Infinity. */
export const int64: Type<number> = {
  fallback: 0,
  minBytes: () => 8,
  read: (reader) => reader.int64(),
  write: (writer, value) => writer.int64(value),
};

export const bool: Type<boolean> = {
  fallback: false,
  minBytes: () => 1,
  read: (reader) => reader.int8() !== 0,
  write: (writer, value) => writer.int8(value ? 1 : 0),
};

/** The UUID type. Its 16 bytes are represented in base64url, the form in which Kafka prints UUIDs. */
export const uuid: Type<string> = {
  fallback: NO_UUID,
  minBytes: () => 16,
  read: (reader) => reader.uuid(),
  write: (writer, value) => writer.raw(Buffer.from(value, 'base64url')),
};

export const nullableString: Type<string | null> = {
  fallback: null,
  minBytes: compactOr(2),
  read: (reader) => reader.nullableString(),
  write: (writer, value) => writer.string(value),
};

export const string: Type<string> = { ...nullableString, fallback: '', read: (reader) => reader.string() };

/** The type of byte fields that may be null. It is also used for the records in a fetch response. */
export const nullableBytes: Type<Buffer | null> = {
  fallback: null,
  minBytes: compactOr(4),
  read: (reader) => reader.nullableBytes(),
  write: (writer, value) => writer.bytes(value),
};

export const bytes: Type<Buffer> = {
  ...nullableBytes,
  fallback: Buffer.alloc(0),
  read(reader) {
    const value = reader.nullableBytes();
    if (value === null) throw reader.malformed('null instead of bytes');
    return value;
  },
};

/*
 * These two types read null as an empty value. They are used for response fields that the protocol declares as
 * non-null, but in which some servers send null.
 */
export const lenientString: Type<string> = { ...string, read: (reader) => reader.nullableString() ?? '' };
export const lenientBytes: Type<Buffer> = { ...bytes, read: (reader) => reader.bytes() };

/** The protocol type of an array. `item` is the type of its elements. */
export interface Items<T, W, N = never> extends Type<readonly T[] | N, readonly W[] | N> {
  readonly item: Type<T, W>;
}

export function nullableArray<T, W>(item: Type<T, W>): Items<T, W, null> {
  const readItem = (reader: ByteReader): T => item.read(reader);
  return {
    item,
    fallback: null,
    minBytes: compactOr(4),
    read: (reader) => reader.nullableArray(item.minBytes(reader), readItem),
    write(writer, value) {
      writer.lengthOf(value);
      for (const one of value ?? []) item.write(writer, one);
    },
  };
}

export function array<T, W>(item: Type<T, W>): Items<T, W> {
  const readItem = (reader: ByteReader): T => item.read(reader);
  return {
    ...nullableArray(item),
    fallback: [],
    read: (reader) => reader.array(item.minBytes(reader), readItem),
  };
}
