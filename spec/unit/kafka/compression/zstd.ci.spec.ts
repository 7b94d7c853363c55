import * as zlib from 'node:zlib';

import fc from 'fast-check';

import { isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { zstd, zstdNative } from '../../../../lib/kafka/compression/zstd';
import { keywords } from '../../../support/keywords';
import { POOL_BYTES } from '../../../support/poolBytes';
import { errorOf } from './support/inflate';
import { noise, plainTexts } from './support/plainTexts';
import { vectorsOf } from './support/vectors';
import { zstdFrameOf, zstdFrames, zstdFramesOfFarMatches } from './support/zstdWriter';

type NativeZstd = Parameters<typeof zstdNative>[0];

const native = (zlib as { readonly zstdDecompressSync?: NativeZstd }).zstdDecompressSync;
const implementations: [string, typeof zstd][] = [
  ['with the library', zstd],
  ...(native === undefined ? [] : [['in Node', zstdNative(native)] as [string, typeof zstd]]),
];
const STORED_ABC = { kind: 0, size: 3, body: [...Buffer.from('abc')] };
const ABC = zstdFrameOf([STORED_ABC]);
const SKIPPABLE = Buffer.from([0x5f, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 1, 2, 3]);
const AMPLE_BYTES = 1 << 20;
const MIXED = vectorsOf('zstd').filter(({ plain }) => plain === plainTexts.mixed);

describe.each(implementations)('zstd %s', (_name, inflate) => {
  it('decompresses stored, repeated and compressed blocks', () => {
    fc.assert(
      fc.property(zstdFrames, ({ compressed, plain }) => {
        expect(inflate(compressed, plain.length).equals(plain)).toBe(true);
        expect(isTooLarge(errorOf(() => inflate(compressed, plain.length - 1)))).toBe(true);
      }),
      { numRuns: 300 },
    );
  });

  it('decompresses matches over long distances', () => {
    fc.assert(
      fc.property(zstdFramesOfFarMatches(noise(66_000)), ({ compressed, plain }) => {
        expect(inflate(compressed, plain.length).equals(plain)).toBe(true);
      }),
      { numRuns: 30 },
    );
  });

  it('decompresses consecutive frames and ignores skippable ones', () => {
    const compressed = Buffer.concat([SKIPPABLE, ABC, SKIPPABLE, ABC, SKIPPABLE]);

    expect(inflate(compressed, 6).toString()).toBe('abcabc');
    expect(isTooLarge(errorOf(() => inflate(compressed, 5)))).toBe(true);
    expect(inflate(SKIPPABLE, 5)).toHaveLength(0);
  });

  it.each(MIXED)('decompresses two frames without matches between them: $name', (vector) => {
    const { compressed, plain } = vector;

    const both = inflate(Buffer.concat([compressed, compressed]), AMPLE_BYTES);

    expect(both.equals(Buffer.concat([plain, plain]))).toBe(true);
  });

  it.each([
    ['empty input', Buffer.alloc(0), 'no zstd frame at byte 0'],
    ['other data', Buffer.from('no frame of zstd'), 'magic number … byte 0'],
    ['other bytes after it', Buffer.concat([ABC, Buffer.alloc(20)]), 'magic number … byte 12'],
    ['a byte after it', Buffer.concat([ABC, Buffer.alloc(1)]), 'middle of the frame … byte 12'],
    ['a truncated second frame', Buffer.concat([ABC, ABC.subarray(0, -1)]), 'middle of the frame … byte 12'],
    [
      'a missing last block',
      Buffer.concat([ABC.subarray(0, 6), Buffer.from([24, 0, 0, 97, 98, 99])]),
      'middle of the frame … byte 0',
    ],
    ['a truncated skippable frame', SKIPPABLE.subarray(0, -1), 'middle of the frame … byte 0'],
    [
      'a block of an unknown kind',
      zstdFrameOf([{ ...STORED_ABC, kind: 3 }]),
      'block … unknown kind … byte 6',
    ],
    [
      'a block above 128 KiB',
      zstdFrameOf([{ kind: 1, size: 131_073, body: [7] }]),
      'block of 131073 bytes … maximum … 131072 … byte 6',
    ],
    ['a reserved flag', flipped(ABC, 4, 0x08), 'frame … unknown kind … byte 4'],
    ['a dictionary', header(0x01, 0, 7), 'frame … dictionary … byte 6'],
    ['a window above 128 MiB', header(0x00, 17 * 8 + 1), 'frame … window of 150994944 bytes … byte 5'],
    [
      'a size that is impossible for its blocks',
      header(0xa0, 0xff, 0xff, 0xff, 0xff),
      'frame of 15 bytes … 4294967295 … byte 5',
    ],
    ['a truncated size', ABC.subarray(0, 4), 'middle of the frame … byte 0'],
    ['a size that differs from the output', sized(4), 'frame of 12 bytes … 4 … byte 5'],
  ])('rejects %s', (_what, compressed, message) => {
    const error = errorOf(() => inflate(compressed, AMPLE_BYTES));

    expect(error.message).toMatch(keywords(message));
    expect(isTooLarge(error)).toBe(false);
  });

  it('rejects Huffman weights that take no bits, on which fzstd 0.1.1 hangs', () => {
    const compressed = Buffer.from('28b52ffd20645d0000a2c00104f0030080558100', 'hex');

    expect(isTooLarge(errorOf(() => inflate(compressed, AMPLE_BYTES)))).toBe(false);
  });

  it('rejects the greatest number of the longest matches immediately', () => {
    // 98,046 matches of up to 131,074 bytes each, from a block of 12 bytes.
    const body = [0x08, 7, 0xff, 0xff, 0xff, 0x54, 0, 0, 52, 0xff, 0xff, 0x01];
    const compressed = zstdFrameOf(new Array(1_000).fill({ kind: 2, size: body.length, body }) as never);
    const startedMs = performance.now();

    expect(isTooLarge(errorOf(() => inflate(compressed, AMPLE_BYTES)))).toBe(false);
    // To decode all of them would take many minutes.
    expect(performance.now() - startedMs).toBeLessThan(20_000);
  });

  it('reports output above the stated size as damage', () => {
    for (const contentBytes of [1, 2]) {
      const compressed = header(0x80, 0, contentBytes, 0, 0, 0);
      const error = errorOf(() => inflate(compressed, AMPLE_BYTES));

      expect(isTooLarge(error)).toBe(false);
    }
  });

  it('uses the size in the header as a limit', () => {
    expect(inflate(sized(3), 3).toString()).toBe('abc');
    expect(isTooLarge(errorOf(() => inflate(sized(3), 2)))).toBe(true);
    expect(errorOf(() => inflate(sized(2), AMPLE_BYTES)).message).toMatch(/zstd|corrupt/i);
  });

  it('returns a buffer that keeps little other memory alive', () => {
    for (const { compressed } of vectorsOf('zstd')) {
      const bytes = inflate(compressed, AMPLE_BYTES);

      expect(bytes.buffer.byteLength).toBeLessThanOrEqual(Math.max(2 * bytes.length, POOL_BYTES));
    }
  });
});

/** A header and a stored block. */
function header(...bytes: number[]): Buffer {
  return Buffer.concat([ABC.subarray(0, 4), Buffer.from(bytes), ABC.subarray(6)]);
}

/** A single-segment frame with one byte for its size. */
function sized(contentBytes: number): Buffer {
  return header(0x20, contentBytes);
}

function flipped(bytes: Buffer, at: number, bits: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ bits, at);
  return copy;
}
