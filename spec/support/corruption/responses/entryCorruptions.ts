import { changed } from '../corruption';
import { replaced, type ChangeEntry, type RecordCorruption } from './corruption';
import {
  attributesAt,
  changeOne,
  entriesIn,
  HEADER_BYTES,
  isBatch,
  keyLengthAt,
  MAGIC_AT,
  SIZE_AT,
  sized,
} from './entries';
import { flipBit, putWrongInt32, putWrongInt64 } from './wrongNumbers';

/**
 * Creates a corruption that applies `change` to one random entry (a message or a record batch). If `change` returns
 * null, the next entry is tried.
 */
export function ofEntry(kind: string, change: ChangeEntry, weight = 1): RecordCorruption {
  return {
    kind,
    weight,
    ofRecords: (records, context) => changeOne(records, context.chance, (entry) => change(entry, context)),
  };
}

/** Creates a corruption that reorders, adds or removes whole messages or batches in a message set. */
function ofEntries(
  kind: string,
  change: (entries: Buffer[], at: number, other: Buffer | null) => readonly Buffer[] | null,
): RecordCorruption {
  return {
    kind,
    ofRecords: (records, { chance, otherRecords }) => {
      const { entries, rest } = entriesIn(records);
      if (entries.length === 0) return null;
      const others = entriesIn(otherRecords).entries;
      const other = others.length === 0 ? null : chance.of(others);
      const damaged = change(entries, chance.below(entries.length), other);
      return damaged === null ? null : Buffer.concat([...damaged, rest]);
    },
  };
}

/** Corruptions that remove, repeat, reorder, insert or replace whole messages or batches in a message set. */
export const rowCorruptions: readonly RecordCorruption[] = [
  ofEntries('a missing entry', (entries, at) => entries.toSpliced(at, 1)),
  ofEntries('a repeated entry', (entries, at) => entries.toSpliced(at, 0, ...entries.slice(at, at + 1))),
  ofEntries('swapped entries', (entries, at) => {
    const [one, other] = [entries[at], entries[at + 1]];
    return one === undefined || other === undefined ? null : entries.toSpliced(at, 2, other, one);
  }),
  ofEntries('an entry moved to the end', (entries, at) =>
    entries.length < 3 ? null : [...entries.toSpliced(at, 1), ...entries.slice(at, at + 1)],
  ),
  ofEntries('an extra entry from another response', (entries, at, other) =>
    other === null ? null : entries.toSpliced(at, 0, other),
  ),
  ofEntries('an entry replaced with one from another response', (entries, at, other) =>
    other === null ? null : entries.with(at, other),
  ),
];

/** Corruptions of a single message or batch in any format. Most change a header field, such as the size or offset. */
export const headerCorruptions: readonly RecordCorruption[] = [
  ofEntry('the size of an entry', (entry, { chance }) =>
    changed(entry, (copy) => putWrongInt32(copy, SIZE_AT, chance)),
  ),
  ofEntry('the offset of an entry', (entry, { chance }) =>
    changed(entry, (copy) => putWrongInt64(copy, 0, chance)),
  ),
  ofEntry('another format', (entry, { chance }) =>
    changed(entry, (copy) => copy.writeInt8(chance.of([0, 1, 2, 3, 4, 127, -1, -128]), MAGIC_AT)),
  ),
  ofEntry('another codec', (entry, { chance }) =>
    changed(entry, (copy) => {
      const at = attributesAt(copy);
      copy.writeUInt8((copy.readUInt8(at) & ~7) | chance.below(8), at);
    }),
  ),
  ofEntry('other attributes', (entry, { chance }) =>
    changed(entry, (copy) =>
      flipBit(copy, attributesAt(copy) - (isBatch(copy) ? chance.below(2) : 0), chance),
    ),
  ),
  ofEntry('bytes inserted into an entry, with a valid size', (entry, { chance }) => {
    const at = chance.between(HEADER_BYTES, entry.length + 1);
    return sized(replaced(entry, at, at, chance.bytes(chance.between(1, 9))));
  }),
  ofEntry('bytes removed from an entry, with a valid size', (entry, { chance }) => {
    const at = chance.between(HEADER_BYTES, entry.length);
    const damaged = replaced(entry, at, Math.min(entry.length, at + chance.between(1, 9)), Buffer.alloc(0));
    return damaged.length <= MAGIC_AT + 1 ? null : sized(damaged);
  }),
];

/** Corruptions of key length, value length and timestamp in formats 0 and 1. */
export const messageCorruptions: readonly RecordCorruption[] = [
  ofEntry(
    'the length of a key',
    (entry, { chance }) => {
      const at = keyLengthAt(entry);
      if (isBatch(entry) || at + 4 > entry.length) return null;
      return changed(entry, (copy) => putWrongInt32(copy, at, chance));
    },
    2,
  ),
  ofEntry(
    'the length of a value',
    (entry, { chance }) => {
      const keyAt = keyLengthAt(entry) + 4;
      if (isBatch(entry) || keyAt > entry.length) return null;
      const at = keyAt + Math.max(0, entry.readInt32BE(keyAt - 4));
      if (at + 4 > entry.length) return null;
      return changed(entry, (copy) => putWrongInt32(copy, at, chance));
    },
    2,
  ),
  ofEntry('the timestamp of a message', (entry, { chance }) => {
    if (entry.readInt8(MAGIC_AT) !== 1 || entry.length < 26) return null;
    return changed(entry, (copy) => putWrongInt64(copy, 18, chance));
  }),
];
