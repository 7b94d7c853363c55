import { changed, type Chance, type Corruption } from './corruption';
import { withChangedPart } from './fetchedParts';
import { EXTREMES } from './frameCorruptions';
import { RECORD_CORRUPTIONS } from './responses/corruptions';
import { changeOne, fixChecksums, MAGIC_AT, MIN_SIZE_BYTES, SIZE_AT } from './responses/entries';
import { flipBit } from './responses/wrongNumbers';

/** Creates a corruption that changes the records of one partition in a Fetch response, and leaves the rest valid. */
function ofRecords(kind: string, change: (records: Buffer, chance: Chance) => Buffer | null): Corruption {
  return {
    kind,
    weight: 2,
    apply: (response, chance) =>
      withChangedPart(response, chance, (part) => {
        const records = part.records && change(part.records, chance);
        return records && { records };
      }),
  };
}

function ofEntry(kind: string, change: (copy: Buffer, chance: Chance) => void): Corruption {
  return ofRecords(kind, (records, chance) =>
    changeOne(records, chance, (entry) => changed(entry, (copy) => change(copy, chance))),
  );
}

/** Corruptions of the messages in a response to Fetch. */
export const recordCorruptions: readonly Corruption[] = [
  // Flip a bit after the magic byte, where the checksum detects the change in every message format.
  ofEntry('a flipped bit under the checksum', (copy, chance) =>
    flipBit(copy, chance.between(MAGIC_AT + 1, copy.length), chance),
  ),
  ofEntry('an extreme size of a message', (copy, chance) =>
    copy.writeInt32BE(chance.of(EXTREMES.filter((n) => n < MIN_SIZE_BYTES)), SIZE_AT),
  ),
  {
    ...ofRecords('any damage, the checksums made right', (records, chance) => {
      const damaged = chance.of(RECORD_CORRUPTIONS).ofRecords(records, { chance, otherRecords: records });
      return damaged && changed(damaged, fixChecksums);
    }),
    weight: 20,
    isPlausible: true,
  },
];
