import fc from 'fast-check';
import {
  bool,
  bytes,
  int16,
  int32,
  int64,
  int8,
  lenientBytes,
  lenientString,
  nullableBytes,
  nullableString,
  string,
  uuid,
} from '../../../lib/kafka/protocol/encoding/types';
import { type AnyField, type AnyType, isIn, isItems, isNullableStruct, isStruct } from './typeShapes';

const buffers = fc.uint8Array({ maxLength: 200 }).map((array) => Buffer.from(array));
const VALUES = new Map<AnyType, fc.Arbitrary<unknown>>([
  [bool, fc.boolean()],
  [int8, fc.integer({ min: -0x80, max: 0x7f })],
  [int16, fc.integer({ min: -0x8000, max: 0x7fff })],
  [int32, fc.integer()],
  [int64, fc.maxSafeInteger()],
  [uuid, fc.uint8Array({ minLength: 16, maxLength: 16 }).map((id) => Buffer.from(id).toString('base64url'))],
  [string, fc.string({ unit: 'grapheme' })],
  [nullableString, fc.option(fc.string({ unit: 'grapheme' }))],
  [bytes, buffers],
  [lenientString, fc.string()],
  [lenientBytes, buffers],
  [nullableBytes, fc.option(buffers)],
]);

/** Generates arbitrary values of a type for one version. Fields that the version lacks get their fallback value. */
export function valuesOf(type: AnyType, version: number, isFlexible: boolean): fc.Arbitrary<unknown> {
  if (isStruct(type)) {
    const entries = Object.entries(type.fields);
    return fc.record(
      Object.fromEntries(entries.map(([name, one]) => [name, fieldValues(one, version, isFlexible)])),
      { noNullPrototype: true },
    );
  }
  if (isNullableStruct(type)) return fc.option(valuesOf(type.present, version, isFlexible));
  if (isItems(type)) {
    const arrays = fc.array(valuesOf(type.item, version, isFlexible), { maxLength: 3 });
    return type.fallback === null ? fc.option(arrays) : arrays;
  }
  return VALUES.get(type) ?? fc.constant(type.fallback);
}

function fieldValues(one: AnyField, version: number, isFlexible: boolean): fc.Arbitrary<unknown> {
  const { nullableSince = 0, tag, fallback } = one;
  if (!isIn(one, version) || (tag !== undefined && !isFlexible)) return fc.constant(fallback);
  const values = valuesOf(one.type, version, isFlexible);
  return version < nullableSince ? values.map((value) => value ?? fallback) : values;
}
