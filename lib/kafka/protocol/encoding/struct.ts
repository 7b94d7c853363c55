import { ByteReader } from './ByteReader';
import { ByteWriter } from './ByteWriter';
import type { Encoding, Type } from './types';

export interface FieldTraits<T> {
  /** First version that has it; default 0. */
  readonly since?: number;
  /** Last version that has it. */
  readonly until?: number;
  /**
   * First version that allows null; default 0. In earlier versions, null is written as the fallback, and
   * refused when it is read.
   */
  readonly nullableSince?: number;
  /** Makes it a tagged field with this number, which is written only if it differs from its fallback. */
  readonly tag?: number;
  /** Read in versions without the field, and written if a message leaves it out. Default: that of the type. */
  readonly fallback?: T;
}

/** A field of a message, as in Kafka's message definitions. */
export interface Field<T, W = T> extends FieldTraits<T> {
  readonly type: Type<T, W>;
  readonly fallback: T;
}

/** Fields by their names. */
export type Fields = Readonly<Record<string, Field<never, never> | Field<unknown, never>>>;
type ReadOf<F> = F extends { readonly type: { read(reader: ByteReader): infer T } } ? T : never;
type WriteOf<F> = F extends { readonly type: { write(writer: ByteWriter, value: infer W): void } }
  ? W
  : never;

/** What is read: all fields, in every version. */
export type Read<F> = { readonly [K in keyof F]: ReadOf<F[K]> };
/** What can be written: fields that are left out get their fallback. */
export type Write<F> = { readonly [K in keyof F]?: WriteOf<F[K]> };

export function field<T, W>(type: Type<T, W>, traits: FieldTraits<T> = {}): Field<T, W> {
  return { type, fallback: type.fallback, ...traits };
}

/** A type made of fields. They are public so that specs can compare the layout with Kafka's. */
export interface Struct<F> extends Type<Read<F>, Write<F>> {
  readonly fields: F;
}

interface NamedField extends Required<Pick<Field<unknown>, 'type' | 'fallback' | 'tag'>> {
  readonly name: string;
  readonly isNullable: boolean;
}

/** The fields of one version. */
interface VersionFields {
  readonly plain: readonly NamedField[];
  /** Ordered by their tags. */
  readonly tagged: readonly NamedField[];
  readonly minPlainBytes: number;
}

const NO_TAG = -1;

/** Fields in the order in which they are sent. Each version has only some of them. */
export function struct<F extends Fields>(fields: F): Struct<F> {
  const entries = Object.entries(fields) as unknown as [string, Field<unknown>][];
  const fallbacks = Object.fromEntries(entries.map(([name, { fallback }]) => [name, fallback]));
  const known: VersionFields[] = [];
  // Structs are shared between requests, which become flexible in different versions.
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

/** The type of a struct that may be missing. */
export interface NullableStruct<F> extends Type<Read<F> | null, Write<F> | null> {
  readonly present: Struct<F>;
}

/** A byte before the fields is negative for null. */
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
    // Compared as bytes, because an empty array that equals the fallback is a different object.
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
