import * as zlib from 'node:zlib';

import { silentLogger } from '../../../../lib/common/logger';
import { NoDecoderError } from '../../../../lib/kafka/compression/damage';
import { Library, unbundledRequire } from '../../../../lib/kafka/compression/Library';
import { lz4Library } from '../../../../lib/kafka/compression/lz4Library';
import { logSlowPaths } from '../../../../lib/kafka/compression/slowPaths';
import { snappyLibrary } from '../../../../lib/kafka/compression/snappyLibrary';
import { zstdLibrary } from '../../../../lib/kafka/compression/zstdLibrary';
import { compressed as compress } from '../../../../lib/testing/kafka/log/codecs';
import { withKeywords } from '../../../support/keywords';
import { AMPLE_BYTES, CODEC_NUMBERS, inflate } from './support/inflate';
import { vectorsOf } from './support/vectors';
import { zstdFrameOf } from './support/zstdWriter';

const MIB = 1 << 20;
const NAMES = ['lz4', 'zstd'] as const;
const LIBRARIES = { lz4: lz4Library, zstd: zstdLibrary };

/** A set that decompresses to this many MiB of the letter a. */
function largeSet(codec: (typeof NAMES)[number], mebibytes: number): Buffer {
  if (codec === 'zstd') {
    return zstdFrameOf(Array.from({ length: 8 * mebibytes }, () => ({ kind: 1, size: MIB / 8, body: [97] })));
  }
  const frame = compress(CODEC_NUMBERS.lz4, 2, Buffer.alloc(MIB / 16, 'a'));
  const blocks = new Array<Buffer>(16 * mebibytes).fill(frame.subarray(7, -4));
  return Buffer.concat([frame.subarray(0, 7), ...blocks, frame.subarray(-4)]);
}

describe.each(NAMES)('the library for %s', (codec) => {
  const library = LIBRARIES[codec];
  const small = compress(CODEC_NUMBERS[codec], 2, Buffer.from('small'));
  /** The size of the memory that the next set is decoded in. */
  const memoryBytes = (): number | undefined => library.decode(small, 5)?.buffer.byteLength;

  // Otherwise a fallback decoder would hide that it never works.
  it.each(vectorsOf(codec).filter(({ magic }) => magic === 2))('reads $name', ({ compressed, plain }) => {
    expect(library.decode(compressed, plain.length)?.equals(plain)).toBe(true);
  });

  it('reads the next set after a damaged one and after one above the limit', () => {
    const damaged = Buffer.concat([Buffer.alloc(1), small]);

    expect(library.decode(damaged, AMPLE_BYTES)).toBeNull();
    expect(library.decode(small, 5)?.toString()).toBe('small');
    for (const maxBytes of [4, 2]) {
      expect(library.decode(small, maxBytes)).toBeNull();
      expect(library.decode(small, 5)?.toString()).toBe('small');
    }
  });

  it('does not grow its memory while it decodes many sets', () => {
    const before = memoryBytes();
    for (let count = 0; count < 1000; count++) library.decode(small, 100_000 + count);

    expect(memoryBytes()).toBe(before);
  });

  it('releases the memory that it used for a large set', () => {
    const before = memoryBytes() ?? 0;
    const output = library.decode(largeSet(codec, 16), 16 * MIB);

    expect(output).toHaveLength(16 * MIB);
    expect(output?.buffer.byteLength).toBeGreaterThan(before);
    expect(memoryBytes()).toBeLessThanOrEqual(before);
  });

  it('does not take its fast path for a set above 16 MiB, and retains no memory from that set', () => {
    const before = memoryBytes() ?? 0;
    const set = largeSet(codec, 17);

    expect(library.decode(set, 17 * MIB)).toBeNull();
    expect(memoryBytes()).toBeLessThanOrEqual(before);
    expect(inflate(codec, set, { maxBytes: 17 * MIB }).equals(Buffer.alloc(17 * MIB, 'a'))).toBe(true);
    expect(memoryBytes()).toBeLessThanOrEqual(before);
  });
});

it('zstd does not call a frame damaged if libzstd has no memory for it', () => {
  const frame = compress(CODEC_NUMBERS.zstd, 2, Buffer.from('small'));
  const decode = jest.spyOn(zstdLibrary, 'decodeAnySize').mockReturnValue(-64);
  let outcome: string;
  try {
    outcome = String(inflate('zstd', frame));
  } catch (error) {
    outcome = error instanceof NoDecoderError ? 'no decoder' : String(error);
  }
  decode.mockRestore();

  expect(outcome).toBe('zstdDecompressSync' in zlib ? 'small' : 'no decoder');
});

// Our own decoder returns the same bytes, only more slowly, so no other spec would notice if it took over.
it.each(vectorsOf('snappy').filter(({ plain }) => plain.length > 0))(
  'the library for snappy reads every block of $name',
  ({ compressed, plain }) => {
    const decode = jest.spyOn(snappyLibrary, 'decode');
    const output = inflate('snappy', compressed);
    const results = decode.mock.results.map(({ value }): unknown => value);
    decode.mockRestore();

    expect(output.equals(plain)).toBe(true);
    expect(results).not.toHaveLength(0);
    expect(results).not.toContain(null);
  },
);

it('the library for snappy reads a raw block, and returns null for one that is damaged or too large', () => {
  const block = Buffer.from([3, 2 << 2, 97, 98, 99]);
  expect(snappyLibrary.decode(block, 3)?.toString()).toBe('abc');
  expect(snappyLibrary.decode(block.subarray(0, 3), 3)).toBeNull();
  expect(snappyLibrary.decode(block, 2)).toBeNull();
  // What is missing must not be filled in from the block before.
  expect(snappyLibrary.decode(Buffer.from([3, 1 << 2, 97, 98]), 3)).toBeNull();
});

it('a library that cannot be loaded is tried once, and the failure is logged once per logger', () => {
  const name = 'no-such-package';
  const load = jest.fn((): unknown => unbundledRequire()(name));
  const library = new Library(name, 'this job', load);
  const loggers = [0, 1].map(() => ({ ...silentLogger, info: jest.fn() }));
  const useAndLog = (): void => {
    expect(library.get()).toBeNull();
    loggers.forEach(logSlowPaths);
  };

  loggers.forEach(logSlowPaths);
  useAndLog();
  useAndLog();

  expect(load).toHaveBeenCalledTimes(1);
  for (const { info } of loggers) {
    expect(info.mock.calls).toEqual([
      [withKeywords('this job is slower … no-such-package … Cannot find module')],
    ]);
  }
});
