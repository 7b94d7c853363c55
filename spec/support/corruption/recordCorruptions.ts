import { changed, type Chance, type Corruption } from './corruption';
import { withChangedPart } from './fetchedParts';
import { EXTREMES } from './frameCorruptions';
import {
  attributesAt,
  checkedFrom,
  checksumAt,
  entriesOf,
  insideOf,
  lengthsAt,
  MAGIC_AT,
  rewrapped,
  SIZE_AT,
  withChecksum,
} from './recordEntries';

const MAX_NESTED = 6;
/** The lowest and the highest number, -1, 0, one that never ends, and one that is a byte too long. */
const EXTREME_VARINTS = ['ffffffff0f', 'feffffff0f', '01', '00', 'ffffffffff', '808080808001'].map((hex) =>
  Buffer.from(hex, 'hex'),
);

type Entries = readonly Buffer[];

function flippedAfter(entry: Buffer, from: number, chance: Chance): Buffer {
  return changed(entry, (copy) => {
    const at = chance.between(from, copy.length);
    copy.writeUInt8(copy.readUInt8(at) ^ (1 << chance.below(8)), at);
  });
}

/** Changes one of the entries. */
function one(entries: Entries, chance: Chance, change: (entry: Buffer) => Buffer): Buffer {
  const index = chance.below(entries.length);
  return Buffer.concat(entries.map((entry, n) => (n === index ? change(entry) : entry)));
}

/** Changes the records of one partition. Everything around them stays valid. */
function ofRecords(
  kind: string,
  isPlausible: boolean,
  change: (entries: Entries, chance: Chance) => Buffer | null,
): Corruption {
  return {
    kind,
    isPlausible,
    weight: 2,
    apply: (response, chance) =>
      withChangedPart(response, chance, (part) => {
        const entries = part.records === null ? [] : entriesOf(part.records);
        const records = entries.length === 0 ? null : change(entries, chance);
        return records && { records };
      }),
  };
}

/** Changes the content of a compressed set and updates its checksum. */
function ofInside(kind: string, change: (inside: Buffer, chance: Chance) => Buffer): Corruption {
  return ofRecords(kind, true, (entries, chance) => {
    const wrapped = entries.flatMap((entry) => {
      const inside = insideOf(entry);
      return inside === null ? [] : [{ entry, inside }];
    });
    if (wrapped.length === 0) return null;
    const { entry, inside } = chance.of(wrapped);
    return rewrapped(entry, change(inside, chance));
  });
}

/** Corruptions of the messages in a response to Fetch. */
export const recordCorruptions: readonly Corruption[] = [
  ofRecords('a flipped bit under the checksum', false, (entries, chance) =>
    one(entries, chance, (entry) => flippedAfter(entry, checksumAt(entry), chance)),
  ),
  ofRecords('a flipped bit, the checksum made right', true, (entries, chance) =>
    one(entries, chance, (entry) => withChecksum(flippedAfter(entry, checkedFrom(entry), chance))),
  ),
  ofRecords('another format or codec, the checksum made right', true, (entries, chance) =>
    one(entries, chance, (entry) =>
      withChecksum(
        changed(entry, (copy) =>
          copy.writeUInt8(chance.below(256), chance.of([MAGIC_AT, attributesAt(entry)])),
        ),
        entry,
      ),
    ),
  ),
  ofRecords('an extreme length, the checksum made right', true, (entries, chance) =>
    one(entries, chance, (entry) =>
      withChecksum(
        changed(entry, (copy) => copy.writeInt32BE(chance.of(EXTREMES), chance.of(lengthsAt(entry)))),
      ),
    ),
  ),
  ofRecords('an extreme offset', true, (entries, chance) =>
    one(entries, chance, (entry) =>
      changed(entry, (copy) => {
        copy.writeInt32BE(chance.of(EXTREMES), 0);
        if (chance.isTrue(0.5)) copy.writeInt32BE(chance.of(EXTREMES), 4);
      }),
    ),
  ),
  ofRecords('an extreme size of a message', false, (entries, chance) =>
    one(entries, chance, (entry) =>
      changed(entry, (copy) => copy.writeInt32BE(chance.of(EXTREMES.filter((n) => n < 14)), SIZE_AT)),
    ),
  ),
  ofRecords('messages in the wrong order', true, (entries, chance) =>
    Buffer.concat(chance.shuffled([...entries, ...entries])),
  ),
  ofRecords('messages of garbage', true, (entries, chance) =>
    Buffer.concat([...entries.slice(0, chance.below(entries.length)), chance.bytes(chance.between(1, 90))]),
  ),
  ofRecords('compressed sets inside one another', true, (entries, chance) => {
    const wrapper = entries.find((entry) => insideOf(entry) !== null);
    if (wrapper === undefined) return null;
    let nested = wrapper;
    for (let n = chance.between(1, MAX_NESTED); n > 0; n -= 1) nested = rewrapped(wrapper, nested);
    return nested;
  }),
  ofInside('a flipped bit in a compressed set', (inside, chance) => flippedAfter(inside, 0, chance)),
  ofInside('a cut compressed set', (inside, chance) => inside.subarray(0, chance.below(inside.length))),
  ofInside('an extreme number in a compressed set', (inside, chance) =>
    changed(inside, (copy) => {
      const at = chance.below(copy.length - 6);
      // The records of a batch have lengths of one to five bytes.
      if (chance.isTrue(0.5)) copy.writeInt32BE(chance.of(EXTREMES), at);
      else copy.set(chance.of(EXTREME_VARINTS), at);
    }),
  ),
];
