import { cutRecords } from '../records/cutRecords';
import { isIn, type ApiDefinition, type FieldDefinition, type Fields, type Value } from './messageDefinition';
import { PartReader, Unreadable, type Part } from './PartReader';

/** A response in parts that cover all of its bytes, and the fields that could be read. */
export interface CutResponse {
  readonly parts: readonly Part[];
  readonly fields: Fields;
}

const API_VERSIONS = 18;

/**
 * Cuts a response to this request, given without its frame length. Bytes that do not fit the definition become one
 * part.
 */
export function cutResponse(api: ApiDefinition, version: number, bytes: Buffer): CutResponse {
  const reader = new PartReader(bytes);
  const isFlexible = isIn(api.response.flexibleVersions, version);
  const into: Record<string, Value> = {};
  try {
    reader.int32('correlationId');
    if (isFlexible && api.response.apiKey !== API_VERSIONS) reader.unsignedVarint('header.tags');
    new BodyCutter(reader, version, isFlexible).fields(api.response.fields, '', into);
    reader.rest('(left over)');
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
    reader.rest('(not readable)');
  }
  return { parts: reader.parts, fields: into };
}

class BodyCutter {
  readonly #reader: PartReader;
  readonly #version: number;
  readonly #isFlexible: boolean;

  constructor(reader: PartReader, version: number, isFlexible: boolean) {
    this.#reader = reader;
    this.#version = version;
    this.#isFlexible = isFlexible;
  }

  fields(definitions: readonly FieldDefinition[], prefix: string, into: Record<string, Value>): void {
    const isTagged = (field: FieldDefinition): boolean =>
      field.tag !== null && isIn(field.taggedVersions, this.#version);
    const present = definitions.filter(({ versions }) => isIn(versions, this.#version));
    for (const field of present) {
      if (!isTagged(field)) into[field.name] = this.#field(field, prefix + field.name);
    }
    if (!this.#isFlexible) return;
    const count = this.#reader.unsignedVarint(`${prefix}tags`);
    for (let index = 0; index < count; index++) {
      const name = `${prefix}tags[${index}]`;
      const tag = this.#reader.unsignedVarint(`${name}.tag`);
      const sizeBytes = this.#reader.unsignedVarint(`${name}.size`);
      const known = present.find((field) => isTagged(field) && field.tag === tag);
      if (known === undefined) this.#reader.take(`${name}.value`, sizeBytes);
      else into[known.name] = this.#field(known, prefix + known.name);
    }
  }

  #field(field: FieldDefinition, name: string): Value {
    if (!field.isArray) return this.#single(field, name);
    const count = this.#length(`${name}.length`, field.canBeCompact, 4);
    if (count < 0) return null;
    if (count > this.#reader.left) throw new Unreadable(`${name}: ${count} items`);
    return Array.from({ length: count }, (_, index) => this.#single(field, `${name}[${index}]`));
  }

  #single(field: FieldDefinition, name: string): Value {
    const { type, fields, canBeCompact } = field;
    if (fields !== null) {
      const isNullable = !field.isArray && isIn(field.nullableVersions, this.#version);
      if (isNullable && this.#reader.int8(`${name}.isThere`) < 0) return null;
      const into: Record<string, Value> = {};
      this.fields(fields, `${name}.`, into);
      return into;
    }
    switch (type) {
      case 'bool':
        return this.#reader.int8(name) !== 0;
      case 'int8':
        return this.#reader.int8(name);
      case 'int16':
        return this.#reader.int16(name);
      case 'int32':
        return this.#reader.int32(name);
      case 'int64':
        return this.#reader.int64(name);
      case 'uuid':
        return this.#reader.take(name, 16).toString('hex');
      case 'string':
        return this.#sized(name, canBeCompact, 2)?.toString('utf8') ?? null;
      case 'bytes':
        return this.#sized(name, canBeCompact, 4);
      case 'records':
        return this.#records(name, canBeCompact);
      default:
        throw new Error(`cannot read fields of type ${type}`);
    }
  }

  #sized(name: string, canBeCompact: boolean, lengthBytes: 2 | 4): Buffer | null {
    const length = this.#length(`${name}.size`, canBeCompact, lengthBytes);
    return length < 0 ? null : this.#reader.take(name, length);
  }

  #records(name: string, canBeCompact: boolean): Buffer | null {
    const length = this.#length(`${name}.size`, canBeCompact, 4);
    if (length < 0) return null;
    if (length > this.#reader.left) throw new Unreadable(`${name}: ${length} bytes`);
    const bytes = this.#reader.peek(0, length);
    cutRecords(this.#reader, name, length);
    return bytes;
  }

  #length(name: string, canBeCompact: boolean, lengthBytes: 2 | 4): number {
    if (this.#isFlexible && canBeCompact) return this.#reader.unsignedVarint(name) - 1;
    return lengthBytes === 2 ? this.#reader.int16(name) : this.#reader.int32(name);
  }
}
