/*
 * A slow reference decoder for Kafka responses, which the fuzzer compares with the client's decoders. It follows
 * Kafka's own schemas, which are stored as strings in spec/fixtures/testing/kafkaSchemas.json.
 */
import { type SlowReader, Unreadable } from '../../support/records/SlowReader';

export type Value = null | boolean | number | bigint | string | Buffer | readonly Value[] | Fields;
export interface Fields {
  readonly [name: string]: Value;
}

type Decoder = (reader: SlowReader) => Value;

const SIZES: Readonly<Record<string, 1 | 2 | 4>> = { INT8: 1, INT16: 2, INT32: 4 };

/** Converts an int64 as the client does: a value outside the safe integers becomes Infinity or -Infinity. */
export function numberOf(value: number | bigint): number {
  return Number.isSafeInteger(Number(value)) ? Number(value) : Math.sign(Number(value)) * Infinity;
}

/**
 * Returns a decoder for `schema`, in which `{…}` is a structure, `[…]` an array and `<…>` the tagged fields. The
 * decoder skips tagged fields, and throws `Unreadable` for invalid input.
 */
export function decoderOf(schema: string): (reader: SlowReader) => Fields {
  const isFlexible = schema.includes('<');
  let withoutTags = schema;
  while (withoutTags.includes('<')) withoutTags = withoutTags.replace(/<[^<>]*>/g, '');
  const tokens = withoutTags.match(/\w+|\]\?|[[\]{}?]/g) ?? [];
  const next = (): string => tokens.shift() ?? '}';
  const lengthIn = (reader: SlowReader, sizeBytes: 2 | 4): bigint =>
    isFlexible ? unsignedVarint(reader) - 1n : reader.int(sizeBytes);

  const structure = (): ((reader: SlowReader) => Fields) => {
    const fields: [string, Decoder][] = [];
    for (let name = next(); name !== '}'; name = next()) fields.push([name, type(name)]);
    return (reader) => {
      const values = fields.map(([name, decode]) => [name, decode(reader)] as const);
      if (isFlexible) skipTags(reader);
      return Object.fromEntries(values);
    };
  };

  const list = (name: string): Decoder => {
    const decode = type(name);
    const isNullable = next() === ']?';
    return (reader) => {
      const count = lengthIn(reader, 4);
      if (count === -1n && isNullable) return null;
      if (count < 0n) throw new Unreadable(`${count} entries in ${name}`);
      const entries: Value[] = [];
      for (let n = 0n; n < count; n += 1n) entries.push(decode(reader));
      return entries;
    };
  };

  const type = (name: string): Decoder => {
    const token = next().replace('COMPACT_', '');
    const sizeBytes = SIZES[token];
    if (sizeBytes !== undefined) return (reader) => Number(reader.int(sizeBytes));
    switch (token) {
      case '{': {
        const decode = structure();
        if (tokens[0] !== '?') return decode;
        next();
        return (reader) => (reader.int(1) < 0n ? null : decode(reader));
      }
      case '[':
        return list(name);
      case 'INT64':
        return (reader) => reader.int(8);
      case 'BOOLEAN':
        return (reader) => reader.int(1) !== 0n;
      case 'UUID':
        return (reader) => reader.take(16).toString('base64url');
      case 'NULLABLE_STRING':
        return (reader) => reader.sized(lengthIn(reader, 2))?.toString() ?? null;
      // The client accepts null for `clientId` and for BYTES fields, although Kafka's schemas do not allow it. So this
      // decoder accepts it too.
      case 'STRING':
        if (name === 'clientId') return (reader) => reader.sized(lengthIn(reader, 2))?.toString() ?? '';
        return (reader) => reader.take(lengthIn(reader, 2)).toString();
      case 'BYTES':
      case 'RECORDS':
        return (reader) => reader.sized(lengthIn(reader, 4)) ?? Buffer.alloc(0);
      default:
        throw new Error(`unknown type ${token}`);
    }
  };

  next();
  return structure();
}

export function skipTags(reader: SlowReader): void {
  for (let left = unsignedVarint(reader); left > 0n; left -= 1n) {
    unsignedVarint(reader);
    reader.take(unsignedVarint(reader));
  }
}

function unsignedVarint(reader: SlowReader): bigint {
  let value = 0n;
  for (let shift = 0n; shift < 35n; shift += 7n) {
    const [byte = 0] = reader.take(1);
    value += BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  throw new Unreadable('a varint of more than five bytes');
}
