import fc from 'fast-check';

import { hasValidBatchCrc, hasValidCrc } from '../../../../lib/kafka/records/messageChecksums';
import { SetBytes } from '../../../../lib/kafka/records/SetBytes';
import { BATCH_CRC_AT, encodeBatch } from '../../../support/records/encodeBatch';
import { CRC_AT, damaged, entry } from '../support/encodeMessageSet';

const FORMATS = [
  {
    name: 'messages of format 0',
    crcAt: CRC_AT,
    check: hasValidCrc,
    of: (offset: number, value: Buffer) => entry({ offset, magic: 0, value }),
  },
  {
    name: 'messages of format 1',
    crcAt: CRC_AT,
    check: hasValidCrc,
    of: (offset: number, value: Buffer) => entry({ offset, magic: 1, value }),
  },
  {
    name: 'record batches',
    crcAt: BATCH_CRC_AT,
    check: hasValidBatchCrc,
    of: (baseOffset: number, value: Buffer) =>
      encodeBatch({ baseOffset, records: [{ offsetDelta: 0, value }] }),
  },
];

describe.each(FORMATS)('$name', ({ crcAt, check, of }) => {
  const small = [0, 1, 2, 3].map((offset) => of(offset, Buffer.alloc(offset * 30, offset)));

  /** Whether each of these entries counts as valid. */
  function verdictsOf(entries: readonly Buffer[], set = new SetBytes(Buffer.concat(entries))): boolean[] {
    let at = 0;
    return entries.map(({ length }) => check(set, at, (at += length)));
  }

  it('have their checksums verified together', () => {
    const set = new SetBytes(Buffer.concat(small));
    expect(verdictsOf(small, set)).toEqual([true, true, true, true]);
    expect(set.checked).toEqual({ from: 0, to: set.bytes.length, isValid: true });
  });

  it('fail the checksum if any one bit is flipped, while their neighbours pass', () => {
    const missed = small.flatMap((one, index) =>
      Array.from({ length: (one.length - crcAt) * 8 }, (_, bit) => bit).filter((bit) => {
        const verdicts = verdictsOf(small.with(index, damaged(one, crcAt + (bit >> 3), 1 << (bit & 7))));
        return verdicts.some((isValid, at) => isValid === (at === index));
      }),
    );
    expect(missed).toEqual([]);
  });
});

describe('entries', () => {
  it('fail the checksum only if they are damaged themselves, in any mix of formats and sizes', () => {
    const message = fc.record({
      format: fc.constantFrom(...FORMATS),
      sizeBytes: fc.oneof({ arbitrary: fc.nat(200), weight: 10 }, fc.nat(40_000)),
      damageAt: fc.oneof({ arbitrary: fc.constant(null), weight: 10 }, fc.nat()),
    });
    fc.assert(
      fc.property(fc.array(message, { maxLength: 30, size: 'max' }), (messages) => {
        const entries = messages.map(({ format: { crcAt, of }, sizeBytes, damageAt }, offset) => {
          const one = of(offset, Buffer.alloc(sizeBytes, offset));
          return damageAt === null ? one : damaged(one, crcAt + (damageAt % (one.length - crcAt)));
        });
        const set = new SetBytes(Buffer.concat(entries));
        let at = 0;
        const verdicts = entries.map(({ length }, index) =>
          messages[index]?.format.check(set, at, (at += length)),
        );
        expect(verdicts).toEqual(messages.map(({ damageAt }) => damageAt === null));
      }),
      { numRuns: 50 },
    );
  });
});
