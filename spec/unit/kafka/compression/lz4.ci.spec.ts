import fc from 'fast-check';

import { isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { keywords } from '../../../support/keywords';
import { PATHS, takePath } from '../support/bothPaths';
import { errorOf, inflate } from './support/inflate';
import {
  compressedBlock,
  type FrameOptions,
  lz4FrameOf,
  lz4Frames,
  slowXxHash32,
  uint32,
} from './support/lz4Writer';

const PLAIN: FrameOptions = {
  linked: false,
  blockChecksums: false,
  contentChecksum: false,
  contentSize: false,
  kafkaChecksum: false,
};
const frame = (body: readonly number[], options: Partial<FrameOptions> = {}, content = ''): Buffer => {
  const all = { ...PLAIN, ...options };
  return lz4FrameOf([compressedBlock(Buffer.from(body), all)], Buffer.from(content), all);
};
const ABC = [3 << 4, 97, 98, 99];

describe.each(PATHS)('lz4 %s', (path) => {
  takePath(path);

  it('decompresses all kinds of frames in each format that may have their header checksum', () => {
    fc.assert(
      fc.property(lz4Frames, ({ compressed, plain, options }) => {
        const before = Buffer.from(compressed);
        for (const magic of options.kafkaChecksum ? ([0] as const) : ([0, 1, 2] as const)) {
          expect(inflate('lz4', compressed, { magic, maxBytes: plain.length }).equals(plain)).toBe(true);
        }
        expect(compressed.equals(before)).toBe(true);
      }),
      { numRuns: 300 },
    );
  });

  it.each([false, true])(
    'rejects the distance 0 in an otherwise valid frame (block checksums: %p)',
    (blockChecksums) => {
      const options = { ...PLAIN, blockChecksums };
      // 300 zeros as literals and 300 as a match, so that both lengths continue after the token.
      const zeros = [0xff, 255, 30, ...Buffer.alloc(300), 1, 0, 255, 26];
      const blockWith = (distance: number): Buffer =>
        compressedBlock(
          Buffer.from([...zeros, ...ABC, distance, 0, 12 << 4, ...Buffer.alloc(12, 'z')]),
          options,
        );
      const frameWith = (distance: number): Buffer =>
        lz4FrameOf([blockWith(1), blockWith(distance)], Buffer.alloc(0), options);

      expect(inflate('lz4', frameWith(3)).toString('latin1', 1219)).toBe(`abcabca${'z'.repeat(12)}`);
      expect(() => inflate('lz4', frameWith(0))).toThrow('match starts before its window');
      const large = lz4FrameOf([1, 1, 1, 1, 0].map(blockWith), Buffer.alloc(0), options);
      expect(() => inflate('lz4', large)).toThrow('match starts before its window');
    },
  );

  it("accepts Kafka's old header checksum only in format 0 (KAFKA-3160)", () => {
    const old = frame(ABC, { kafkaChecksum: true });

    expect(inflate('lz4', old, { magic: 0 }).toString()).toBe('abc');
    for (const magic of [1, 2] as const) {
      expect(() => inflate('lz4', old, { magic })).toThrow(
        keywords('frame … wrong header checksum … byte 6'),
      );
    }
  });

  it('rejects any other wrong header checksum in every format', () => {
    for (const magic of [0, 1, 2] as const) {
      const wrong = frame(ABC);
      wrong.writeUInt8(wrong.readUInt8(6) ^ 1, 6);

      expect(() => inflate('lz4', wrong, { magic })).toThrow(
        keywords('frame … wrong header checksum … byte 6'),
      );
    }
  });

  it('detects any flipped bit in bytes covered by a checksum', () => {
    const options = { blockChecksums: true, contentChecksum: true, contentSize: true };
    const whole = frame([...ABC], options, 'abc');
    for (let bit = 0; bit < whole.length * 8; bit++) {
      const flipped = Buffer.from(whole);
      flipped.writeUInt8(flipped.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);

      expect(() => inflate('lz4', flipped)).toThrow(/ at byte \d+$/);
    }
  });

  it.each([
    ['empty input', Buffer.alloc(0), 'frame … inside its header … byte 0'],
    ['other data', Buffer.from('no frame of lz4'), 'magic number … byte 0'],
    ['a skippable frame, like the JVM', skippable(), 'magic number … byte 0'],
    ['a missing end mark', frame(ABC).subarray(0, -4), 'frame … without its end mark … byte 15'],
    ['a truncated block', frame(ABC).subarray(0, -5), 'frame ends … the block … byte 7'],
    [
      'a missing content checksum',
      frame(ABC, { contentChecksum: true }, 'abc').subarray(0, -1),
      'frame … without its checksum … byte 22',
    ],
    [
      'a wrong content checksum',
      frame(ABC, { contentChecksum: true }, 'abd'),
      'frame … wrong content checksum … byte 19',
    ],
    [
      'a wrong content size',
      frame(ABC, { contentSize: true }, 'abcd'),
      'frame contains 3 bytes instead of 4 … byte 0',
    ],
    [
      'a second frame, which the JVM would drop',
      Buffer.concat([frame(ABC), frame(ABC)]),
      '19 extra bytes … byte 19',
    ],
    [
      'a content size that is impossible for so few bytes',
      frame(ABC, { contentSize: true }, 'x'.repeat(2_000)),
      'frame of 27 bytes … 2000 … byte 0',
    ],
  ])('rejects %s', (_name, compressed, message) => {
    const error = errorOf(() => inflate('lz4', compressed));

    expect(error.message).toMatch(keywords(message));
    expect(isTooLarge(error)).toBe(false);
  });

  it.each([
    ['another version', 0x80, 0x40, 'frame … unknown version … byte 4'],
    ['a reserved flag', 0x62, 0x40, 'frame … unknown version … byte 4'],
    ['unsupported small blocks', 0x60, 0x30, 'frame … unknown block size … byte 5'],
    ['reserved bits', 0x60, 0x41, 'frame … unknown block size … byte 5'],
    ['a dictionary', 0x61, 0x40, 'frame … dictionary … byte 4'],
  ])('rejects a header with %s', (_name, flags, sizes, message) => {
    const header = Buffer.from([
      0x04,
      0x22,
      0x4d,
      0x18,
      flags,
      sizes,
      ...((flags & 1) === 0 ? [] : [1, 0, 0, 0]),
    ]);

    expect(
      errorOf(() => inflate('lz4', Buffer.concat([withChecksum(header), Buffer.alloc(4)]))).message,
    ).toMatch(keywords(message));
  });

  it.each([
    ['a missing token', [], undefined],
    ['a truncated length', [0xf0, 255], 'block … inside a length … byte 11'],
    ['truncated literals', [3 << 4, 97], 'block ends … literals … byte 11'],
    ['a truncated distance', [...ABC, 1], 'block ends … distance … byte 15'],
    ['a truncated match length', [0x3f, 97, 98, 99, 1, 0, 255], 'block … inside a length … byte 11'],
    ['a match that starts before the beginning', [...ABC, 4, 0, 0], 'match … before its window … byte 15'],
    ['a match of distance 0', [...ABC, 0, 0, 0], 'match … before its window … byte 15'],
    ['a match at its end', [...ABC, 1, 0], 'block … without its last literals … byte 17'],
  ])('rejects a block with %s', (_name, body, message) => {
    const error = errorOf(() => inflate('lz4', frame(body)));

    // An empty block is the end mark, so the real one is left over.
    expect(error.message).toMatch(keywords(message ?? '4 extra bytes … byte 11'));
  });

  it('lets only linked blocks copy from earlier blocks', () => {
    const second = [0, 3, 0, 0];
    const blocks = [ABC, second].map((body) => compressedBlock(Buffer.from(body), PLAIN));
    const linked = lz4FrameOf(blocks, Buffer.alloc(0), { ...PLAIN, linked: true });

    expect(inflate('lz4', linked).toString()).toBe('abcabca');
    expect(() => inflate('lz4', lz4FrameOf(blocks, Buffer.alloc(0), PLAIN))).toThrow(
      keywords('match … before its window … byte 20'),
    );
  });

  it('rejects a block that decompresses to more than the header allows, and one that is too long itself', () => {
    const lengths = new Array<number>(300).fill(255);

    expect(() => inflate('lz4', frame([0x1f, 97, 1, 0, ...lengths, 0, 0]))).toThrow(
      keywords('block … more than 65536 bytes … byte 7'),
    );
    expect(() => inflate('lz4', frame(new Array<number>(65_537).fill(0)))).toThrow(
      keywords('block of 65537 bytes … maximum … 65536 … byte 7'),
    );
  });

  it('rejects output above the limit, whatever the header says', () => {
    const long = [0x1f, 97, 1, 0, ...new Array<number>(200).fill(255), 0, 0];
    for (const options of [{}, { contentSize: true }]) {
      const compressed = frame(long, options, 'a'.repeat(1 + 19 + 200 * 255));

      expect(inflate('lz4', compressed, { maxBytes: 51_020 }).toString()).toBe('a'.repeat(51_020));
      expect(isTooLarge(errorOf(() => inflate('lz4', compressed, { maxBytes: 51_019 })))).toBe(true);
    }
  });
});

function skippable(): Buffer {
  return Buffer.concat([Buffer.from([0x50, 0x2a, 0x4d, 0x18]), uint32(3), Buffer.from('abc')]);
}

/** Adds the right checksum to a header, which contains the flags of the frame. */
function withChecksum(header: Buffer): Buffer {
  return Buffer.concat([header, Buffer.from([(slowXxHash32(header.subarray(4)) >>> 8) & 0xff])]);
}
