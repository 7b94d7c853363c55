import { ByteReader } from './ByteReader';
import { ByteWriter } from './ByteWriter';
import type { Encoding, Type } from './types';

export interface FieldTraits<T> {
  /** The first version that has the field. Default: 0. */
  readonly since?: number;
  /** The last version that has the field. By default, all later versions have it. */
  readonly until?: number;
  /**
   * The first version in which the field may be null. Default: 0. In earlier versions, writing null writes the
   * `fallback` value instead, and reading null is an error.
   */
  readonly nullableSince?: number;
  /**
   * If this is set, the field is a tagged field with this tag. It is written only if its value differs from `fallback`.
   */
  readonly tag?: number;
  /**
   * The default value of the field. It is returned when reading a version that lacks the field, and written when the
   * caller omits the field. If it is not given, the default value of the field's type applies.
   */
  readonly fallback?: T;
}

/** A field of a message, as in Kafka's message definitions. */
export interface Field<T, W = T> extends FieldTraits<T> {
  readonly type: Type<T, W>;
  readonly fallback: T;
}

/** The field definitions of a struct, by field name. */
export type Fields = Readonly<Record<string, Field<never, never> | Field<unknown, never>>>;
type ReadOf<F> = F extends { readonly type: { read(reader: ByteReader): infer T } } ? T : never;
type WriteOf<F> = F extends { readonly type: { write(writer: ByteWriter, value: infer W): void } }
  ? W
  : never;

/** The result of reading a struct. It has all fields: those that the version lacks have their default value. */
export type Read<F> = { readonly [K in keyof F]: ReadOf<F[K]> };
/** The input for writing a struct. Every field is optional, and an omitted field is written with its default value. */
export type Write<F> = { readonly [K in keyof F]?: WriteOf<F[K]> };

export function field<T, W>(type: Type<T, W>, traits: FieldTraits<T> = {}): Field<T, W> {
  return { type, fallback: type.fallback, ...traits };
}

/**
 * A protocol type that consists of named fields. `fields` is exposed so that specs can compare it with Kafka's layout.
 */
export interface Struct<F> extends Type<Read<F>, Write<F>> {
  readonly fields: F;
}

interface NamedField extends Required<Pick<Field<unknown>, 'type' | 'fallback' | 'tag'>> {
  readonly name: string;
  readonly isNullable: boolean;
}

/** The fields that a struct has in one protocol version. */
interface VersionFields {
  readonly plain: readonly NamedField[];
  /** The tagged fields, sorted by tag. */
  readonly tagged: readonly NamedField[];
  readonly minPlainBytes: number;
}

const NO_TAG = -1;

/**
 * Defines a struct from its fields, which must be listed in wire order. Each version uses only the fields that it has.
 */
export function struct<F extends Fields>(fields: F): Struct<F> {
  const entries = Object.entries(fields) as unknown as [string, Field<unknown>][];
  const fallbacks = Object.fromEntries(entries.map(([name, { fallback }]) => [name, fallback]));
  const known: VersionFields[] = [];
  // The fields are cached by version and by `isFlexible`. The version alone is not enough, because several APIs may
  // share this struct, and each API switches to the flexible encoding (KIP-482) at a different version.
  const fieldsIn = (encoding: Encoding): VersionFields =>
    (known[encoding.version * 2 + Number(encoding.isFlexible)] ??= select(entries, encoding));
  return {
    fields,
    fallback: fallbacks as Read<F>,
    minBytes: (encoding) => fieldsIn(encoding).minPlainBytes + Number(encoding.isFlexible),
    read(reader) {
      const { plain, tagged } = fieldsIn(reader);
      const value: Record<string, unknown> = { ...fallbacks };
      for (const one of plain) value[one.name] = readField(reader, one);
      if (tagged.length === 0) reader.tags();
      else readTagged(reader, tagged, value);
      return value as Read<F>;
    },
    write(writer, given) {
      const { plain, tagged } = fieldsIn(writer);
      const value = given as Record<string, unknown>;
      for (const one of plain) writeField(writer, one, value[one.name]);
      if (writer.isFlexible) writeTagged(writer, tagged, value);
    },
  };
}

/** The protocol type of a struct that may be null. */
export interface NullableStruct<F> extends Type<Read<F> | null, Write<F> | null> {
  readonly present: Struct<F>;
}

/** Defines a struct that may be null. It is encoded with a leading byte, which is negative for null. */
export function nullableStruct<F extends Fields>(fields: F): NullableStruct<F> {
  const present = struct(fields);
  return {
    present,
    fallback: null,
    minBytes: () => 1,
    read: (reader) => (reader.int8() < 0 ? null : present.read(reader)),
    write(writer, value) {
      writer.int8(value === null ? -1 : 1);
      if (value !== null) present.write(writer, value);
    },
  };
}

function select(entries: readonly [string, Field<unknown>][], encoding: Encoding): VersionFields {
  const { version } = encoding;
  const present = entries
    .filter(([, { since = 0, until = Infinity }]) => version >= since && version <= until)
    .map(([name, { type, fallback, tag = NO_TAG, nullableSince = 0 }]) => {
      return { name, type, fallback, tag, isNullable: version >= nullableSince };
    });
  const plain = present.filter(({ tag }) => tag === NO_TAG);
  return {
    plain,
    tagged: present.filter(({ tag }) => tag !== NO_TAG).sort((a, b) => a.tag - b.tag),
    minPlainBytes: plain.reduce((sum, { type }) => sum + type.minBytes(encoding), 0),
  };
}

function readField(reader: ByteReader, { name, type, isNullable }: NamedField): unknown {
  const value = type.read(reader);
  if (value === null && !isNullable) throw reader.malformed(`null in ${name}`);
  return value;
}

function writeField(writer: ByteWriter, { type, fallback, isNullable }: NamedField, given: unknown): void {
  type.write(writer, given === undefined || (given === null && !isNullable) ? fallback : given);
}

function readTagged(reader: ByteReader, tagged: readonly NamedField[], into: Record<string, unknown>): void {
  reader.tags((tag, bytes) => {
    const known = tagged.find((one) => one.tag === tag);
    if (known) into[known.name] = readField(new ByteReader(bytes, reader.version, true), known);
  });
}

function writeTagged(
  writer: ByteWriter,
  tagged: readonly NamedField[],
  value: Record<string, unknown>,
): void {
  const present: [number, Buffer][] = [];
  for (const one of tagged) {
    if (value[one.name] === undefined) continue;
    const bytes = bytesOf(writer, one, value[one.name]);
    // Write a tagged field only if its value differs from its default. The encoded bytes are compared, because `===`
    // would treat two empty arrays as different.
    if (!bytes.equals(bytesOf(writer, one, one.fallback))) present.push([one.tag, bytes]);
  }
  writer.unsignedVarint(present.length);
  for (const [tag, bytes] of present) {
    writer.unsignedVarint(tag);
    writer.unsignedVarint(bytes.length);
    writer.raw(bytes);
  }
}

function bytesOf({ version }: ByteWriter, one: NamedField, value: unknown): Buffer {
  const inner = new ByteWriter(version, true);
  writeField(inner, one, value);
  return inner.toBuffer();
}
