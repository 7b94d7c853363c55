import { changed, type Chance } from '../corruption';
import type { Field, FieldKind } from '../../records/fetchResponse';
import { FETCH_VERSIONS } from '../../records/fetchResponse';
import type { ByteCorruption, ChangeRecords, RecordCorruption } from './corruption';
import { replaced } from './corruption';
import { flipBit, putWrongInt32 } from './wrongNumbers';

const EXTREME_BYTES = [0, 1, 0x7f, 0x80, 0xfe, 0xff];

const flipped: ChangeRecords = (bytes, { chance }) =>
  bytes.length === 0 ? null : changed(bytes, (copy) => flipBit(copy, chance.below(copy.length), chance));

const set: ChangeRecords = (bytes, { chance }) =>
  bytes.length === 0
    ? null
    : changed(bytes, (copy) => {
        for (let left = chance.between(1, 4); left > 0; left -= 1) {
          copy.writeUInt8(chance.of(EXTREME_BYTES), chance.below(copy.length));
        }
      });

const numbered: ChangeRecords = (bytes, { chance }) =>
  bytes.length < 4
    ? null
    : changed(bytes, (copy) => putWrongInt32(copy, chance.below(copy.length - 3), chance));

const cut: ChangeRecords = (bytes, { chance }) =>
  bytes.length === 0 ? null : bytes.subarray(0, chance.below(bytes.length));

const putIn: ChangeRecords = (bytes, { chance }) => {
  const at = chance.below(bytes.length + 1);
  return replaced(bytes, at, at, chance.bytes(chance.between(1, 9)));
};

const leftOut: ChangeRecords = (bytes, { chance }) => {
  if (bytes.length === 0) return null;
  const at = chance.below(bytes.length);
  return replaced(bytes, at, at + chance.between(1, 9), Buffer.alloc(0));
};

/** Ways to damage a buffer without knowing its format, such as flipping a bit or inserting random bytes. */
export const BLIND_CHANGES: readonly ChangeRecords[] = [flipped, set, numbered, cut, putIn, leftOut];

/** Corruptions that treat one partition's records as raw bytes. The rest of the Fetch response stays valid. */
export const blindRecordCorruptions: readonly RecordCorruption[] = [
  { kind: 'a flipped bit in the records', ofRecords: flipped },
  { kind: 'overwritten bytes in the records', ofRecords: set },
  { kind: 'a changed number in the records', ofRecords: numbered },
  { kind: 'truncated records', ofRecords: cut },
  { kind: 'bytes inserted into the records', ofRecords: putIn },
  { kind: 'bytes removed from the records', ofRecords: leftOut },
];

function pick(fields: readonly Field[], kinds: readonly FieldKind[], chance: Chance): Field | null {
  const those = fields.filter(({ kind, sizeBytes }) => kinds.includes(kind) && sizeBytes > 0);
  return those.length === 0 ? null : chance.of(those);
}

function blind(kind: string, change: ChangeRecords): ByteCorruption {
  return {
    kind,
    ofBytes: ({ body }, version, context) => {
      const damaged = change(body, context);
      return damaged === null ? null : { body: damaged, version };
    },
  };
}

/**
 * Creates a corruption that overwrites a random field of a response, chosen among the fields whose kind is in `kinds`.
 * No other byte changes or moves.
 */
function field(kind: string, kinds: readonly FieldKind[], weight: number): ByteCorruption {
  return {
    kind,
    weight,
    ofBytes: ({ body, fields }, version, { chance }) => {
      const one = pick(fields, kinds, chance);
      if (one === null) return null;
      const { at, sizeBytes } = one;
      const damaged = changed(body, (copy) => {
        if (sizeBytes === 2)
          copy.writeUInt16BE(chance.of([0, 1, 3, 0xff, 0x7fff, 0x8000, 0xfffe, 0xffff]), at);
        else putWrongInt32(copy, sizeBytes === 8 ? at + chance.of([0, 4]) : at, chance);
      });
      return { body: damaged, version };
    },
  };
}

/** Corruptions of the encoded bytes of a whole Fetch response, which may make the response impossible to parse. */
export const responseCorruptions: readonly ByteCorruption[] = [
  blind('a flipped bit in the response', flipped),
  blind('overwritten bytes in the response', set),
  blind('a truncated response', cut),
  blind('bytes inserted into the response', putIn),
  blind('bytes removed from the response', leftOut),
  {
    kind: 'extra bytes after the response',
    ofBytes: ({ body }, version, { chance }) => ({
      body: Buffer.concat([body, chance.bytes(chance.between(1, 30))]),
      version,
    }),
  },
  field('a count or a length in the response', ['count', 'length'], 3),
  field('a number in the response', ['number'], 1),
  {
    kind: 'a response of another version',
    ofBytes: ({ body }, version, { chance }) => ({
      body,
      version: chance.of(FETCH_VERSIONS.filter((other) => other !== version)),
    }),
  },
];
