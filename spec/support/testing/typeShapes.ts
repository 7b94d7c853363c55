import type { Field, NullableStruct, Struct } from '../../../lib/kafka/protocol/encoding/struct';
import type { Items, Type } from '../../../lib/kafka/protocol/encoding/types';

export type AnyType = Type<unknown, never>;
export type AnyField = Field<unknown, never>;
export type AnyStruct = Struct<Record<string, AnyField>>;

export function isStruct(type: AnyType): type is AnyStruct {
  return 'fields' in type;
}

export function isNullableStruct(type: AnyType): type is NullableStruct<Record<string, AnyField>> {
  return 'present' in type;
}

export function isItems(type: AnyType): type is Items<unknown, never, null> {
  return 'item' in type;
}

export function isIn({ since = 0, until = Infinity }: AnyField, version: number): boolean {
  return version >= since && version <= until;
}
