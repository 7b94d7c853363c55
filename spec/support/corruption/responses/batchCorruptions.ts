import { changed, type Chance } from '../corruption';
import { compress } from '../../records/compress';
import {
  BATCH_BASE_TIMESTAMP_AT,
  BATCH_COUNT_AT,
  BATCH_LAST_DELTA_AT,
  BATCH_MAX_TIMESTAMP_AT,
  BATCH_PRODUCER_AT,
  varint,
} from '../../records/encodeBatch';
import { SlowReader } from '../../records/SlowReader';
import { replaced, type RecordCorruption } from './corruption';
import { isBatch, openedPayload, payloadOf } from './entries';
import { ofEntry } from './entryCorruptions';
import { putWrongInt32, putWrongInt64, wrongInt32, wrongInt64 } from './wrongNumbers';

/** A varint in a batch's uncompressed records: its byte range (`to` is exclusive), value, and integer width. */
interface Varint {
  readonly from: number;
  readonly to: number;
  readonly value: bigint;
  readonly bits: 32 | 64;
}

/** The position of a record in a batch's payload, and all varints in that record. */
interface FoundRecord {
  readonly from: number;
  readonly to: number;
  readonly numbers: readonly Varint[];
}

/** Finds the records in a batch's uncompressed payload. Stops at the first record that cannot be parsed. */
function recordsIn(payload: Buffer): FoundRecord[] {
  const reader = new SlowReader(payload);
  const records: FoundRecord[] = [];
  try {
    while (reader.left > 0) records.push(recordAt(reader));
  } catch {
    // The payload is already damaged here, so return only the records before this point.
  }
  return records;
}

function recordAt(reader: SlowReader): FoundRecord {
  const from = reader.at;
  const numbers: Varint[] = [];
  const number = (bits: 32 | 64 = 32): bigint => {
    const at = reader.at;
    const value = reader.varint(bits);
    numbers.push({ from: at, to: reader.at, value, bits });
    return value;
  };
  const sizedBytes = (): void => void reader.sized(number());
  number();
  reader.take(1);
  number(64);
  number();
  sizedBytes();
  sizedBytes();
  for (let left = number(); left > 0n; left -= 1n) {
    sizedBytes();
    sizedBytes();
  }
  return { from, to: reader.at, numbers };
}

/**
 * Creates a corruption that changes the records of a batch, and compresses them again if they were compressed. In the
 * batch header, only the size changes.
 */
function ofPayload(
  kind: string,
  change: (payload: Buffer, chance: Chance) => Buffer | null,
  weight = 1,
): RecordCorruption {
  return ofEntry(
    kind,
    (entry, { chance }) => {
      const payload = isBatch(entry) ? payloadOf(entry) : null;
      const opened = payload?.codec === 0 ? payload.bytes : payload && openedPayload(payload);
      const damaged = opened && change(opened, chance);
      if (!payload || !damaged) return null;
      return payload.with(compress(payload.codec, damaged, chance.below(5)));
    },
    weight,
  );
}

/**
 * Creates a corruption that rewrites one varint in a record. If the record's size changes as a result, the record's
 * length field is updated with a probability of 50%.
 */
function ofNumber(
  kind: string,
  write: (number: Varint, chance: Chance) => Buffer,
  weight = 1,
): RecordCorruption {
  return ofPayload(
    kind,
    (payload, chance) => {
      const records = recordsIn(payload);
      if (records.length === 0) return null;
      const record = chance.of(records);
      const number = chance.of(record.numbers);
      const [length] = record.numbers;
      const damaged = replaced(payload, number.from, number.to, write(number, chance));
      if (length === undefined || number === length || chance.isTrue(0.5)) return damaged;
      const longer = BigInt(damaged.length - payload.length);
      return replaced(damaged, length.from, length.to, varint(length.value + longer));
    },
    weight,
  );
}

/** Returns the size to which a varint is padded: `payloadBytes`, but no less than the varint's current size. */
function stretched({ from, to }: Varint, payloadBytes: number): number {
  return Math.max(to - from, payloadBytes);
}

/** Encodes a varint, and pads it to `byteCount` bytes without changing its value. */
function longer(value: bigint, byteCount: number): Buffer {
  const bytes = [...varint(value)];
  while (bytes.length < byteCount) {
    bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) | 0x80;
    bytes.push(0);
  }
  return Buffer.from(bytes);
}

const ofBatch = (kind: string, change: (copy: Buffer, chance: Chance) => void): RecordCorruption =>
  ofEntry(kind, (entry, { chance }) =>
    isBatch(entry) ? changed(entry, (copy) => change(copy, chance)) : null,
  );

/** Corruptions of record batches (message format 2), both of the batch header and of the records. */
export const batchCorruptions: readonly RecordCorruption[] = [
  ofBatch('the number of records', (copy, chance) => putWrongInt32(copy, BATCH_COUNT_AT, chance)),
  ofBatch('the last offset of a batch', (copy, chance) => putWrongInt32(copy, BATCH_LAST_DELTA_AT, chance)),
  ofBatch('the timestamps of a batch', (copy, chance) =>
    putWrongInt64(copy, chance.of([BATCH_BASE_TIMESTAMP_AT, BATCH_MAX_TIMESTAMP_AT]), chance),
  ),
  ofBatch('the producer of a batch', (copy, chance) =>
    chance.isTrue(0.5)
      ? copy.writeBigInt64BE(BigInt(chance.of([-1, 7, 8])), BATCH_PRODUCER_AT)
      : putWrongInt64(copy, BATCH_PRODUCER_AT, chance),
  ),
  ofNumber(
    'a number in a record',
    ({ value, bits }, chance) =>
      varint(bits === 64 ? wrongInt64(value, chance) : wrongInt32(Number(value), chance)),
    6,
  ),
  ofNumber('a varint with redundant bytes', (number, chance) =>
    longer(number.value, stretched(number, chance.of([2, 5, 6, 10, 11]))),
  ),
  ofNumber('a varint with too many bits', (_, chance) =>
    Buffer.from([...new Array<number>(chance.of([4, 9])).fill(0x80), chance.between(1, 0x80)]),
  ),
  ofNumber('a varint without an end', (_, chance) =>
    Buffer.alloc(chance.between(1, 12), 0x80 | chance.below(128)),
  ),
  ofPayload('a missing record', (payload, chance) => {
    const records = recordsIn(payload);
    if (records.length === 0) return null;
    const { from, to } = chance.of(records);
    return replaced(payload, from, to, Buffer.alloc(0));
  }),
  ofPayload('a repeated record', (payload, chance) => {
    const records = recordsIn(payload);
    if (records.length === 0) return null;
    const { from, to } = chance.of(records);
    return replaced(payload, to, to, payload.subarray(from, to));
  }),
  ofPayload('swapped records', (payload, chance) => {
    const records = recordsIn(payload);
    const at = chance.below(Math.max(1, records.length - 1));
    const [one, other] = [records[at], records[at + 1]];
    if (one === undefined || other === undefined) return null;
    const both = [payload.subarray(other.from, other.to), payload.subarray(one.from, one.to)];
    return replaced(payload, one.from, other.to, Buffer.concat(both));
  }),
];
