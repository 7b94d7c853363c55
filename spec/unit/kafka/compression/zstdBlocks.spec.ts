import { zstdInJs } from '../../../../lib/kafka/compression/zstd';
import { keywords } from '../../../support/keywords';
import { errorOf } from './support/inflate';
import { zstdFrameOf } from './support/zstdWriter';

const AMPLE_BYTES = 1 << 20;
const STORED_ABC = { kind: 0, size: 3, body: [...Buffer.from('abc')] };
/** Where the body of a block begins after the one with `abc`. */
const BODY_AT = 15;
const ONE_LITERAL = [1 << 3, 97];
/** One symbol for each of the three codes. */
const ONE_SYMBOLS = 0x54;
/** Two symbols of one bit each, 0 and 1. */
const HUFFMAN_TABLE = [128, 0x10];

/** A frame with a compressed block after one with `abc`. */
function frame(body: readonly number[]): Buffer {
  return zstdFrameOf([STORED_ABC, { kind: 2, size: body.length, body }]);
}

/** The header of Huffman literals in one stream: kind 2 has a table, kind 3 reuses the last one. */
function huffman(kind: 2 | 3, literals: number, body: readonly number[]): number[] {
  const header = kind | (literals << 4) | (body.length << 14);
  return [header & 0xff, (header >> 8) & 0xff, header >> 16, ...body];
}

describe('compressed blocks of zstd', () => {
  it('are decoded if they are valid (the baseline for the tests below)', () => {
    const cases: [readonly number[], string][] = [
      [[...ONE_LITERAL, 0], 'abca'],
      [[...ONE_LITERAL, 1, ONE_SYMBOLS, 1, 2, 0, 0b100], 'abcaaaa'],
      [[0, 1, ONE_SYMBOLS, 0, 2, 0, 0b110], 'abcabc'],
      [[...huffman(2, 3, [...HUFFMAN_TABLE, 0b1101]), 0], 'abc\u0001\u0000\u0001'],
    ];
    for (const [body, text] of cases) {
      expect(zstdInJs(frame(body), AMPLE_BYTES).toString()).toBe(text);
    }
  });

  it.each([
    ['no bytes', [], 'block … inside its literals', 0],
    ['fewer literals than announced', [5 << 3, 97, 98], 'block … inside its literals', 0],
    ['a truncated literal size', [0x0c, 1], 'block … inside its literals', 0],
    ['nothing after their literals', ONE_LITERAL, 'block ends … sequences', 2],
    ['a truncated number of sequences', [...ONE_LITERAL, 255, 1], 'block ends … sequences', 2],
    ['extra bytes without sequences', [...ONE_LITERAL, 0, 9], 'block without sequences has extra bytes', 3],
    ['missing tables', [...ONE_LITERAL, 1], 'block ends … sequences', 3],
    ['reserved bits', [...ONE_LITERAL, 1, ONE_SYMBOLS | 1], 'block with unknown tables', 3],
    ['a repeated table that does not exist', [...ONE_LITERAL, 1, 0xc0], 'block reuses a missing table', 4],
    ['an unknown code', [...ONE_LITERAL, 1, ONE_SYMBOLS, 36], 'block with an unknown code', 4],
    ['a truncated code', [...ONE_LITERAL, 1, ONE_SYMBOLS], 'block with an unknown code', 4],
    [
      'a distance of more than 27 bits',
      [...ONE_LITERAL, 1, ONE_SYMBOLS, 0, 28, 0, 1],
      'match … before its frame',
      7,
    ],
    [
      'no end mark in their bits',
      [...ONE_LITERAL, 1, ONE_SYMBOLS, 1, 2, 0, 0],
      'bit stream has no end mark',
      8,
    ],
    ['no bits', [...ONE_LITERAL, 1, ONE_SYMBOLS, 1, 2, 0], 'bit stream has no end mark', 7],
    [
      'extra bits',
      [...ONE_LITERAL, 1, ONE_SYMBOLS, 1, 2, 0, 0b1000],
      'block … extra bits after its sequences',
      7,
    ],
    [
      'too few bits',
      [...ONE_LITERAL, 1, ONE_SYMBOLS, 1, 2, 0, 0b10],
      'block … too few bits for its sequences',
      7,
    ],
    ['too few bits for states', [...ONE_LITERAL, 1, 0, 0b10], 'block … too few bits for its sequences', 4],
    [
      'a match that starts before the frame',
      [0, 1, ONE_SYMBOLS, 0, 2, 0, 0b111],
      'match … before its frame',
      6,
    ],
    ['a match of distance 0', [0, 1, ONE_SYMBOLS, 0, 1, 0, 0b11], 'match … before its frame', 6],
    [
      'too few literals',
      [...ONE_LITERAL, 1, ONE_SYMBOLS, 2, 2, 0, 0b100],
      'block … too few literals for its sequences',
      7,
    ],
    [
      'a reused Huffman table that does not exist',
      [...huffman(3, 2, [0b110]), 0],
      'block reuses a missing Huffman table',
      0,
    ],
    ['no space for a Huffman table', [...huffman(2, 2, []), 0], 'block ends before its Huffman table', 3],
    ['a truncated Huffman table', [...huffman(2, 2, [9, 0]), 0], 'block ends … Huffman table', 3],
    [
      'inconsistent Huffman weights',
      [...huffman(2, 2, [129, 0x31, 1]), 0],
      'Huffman table … invalid set of codes',
      3,
    ],
    ['Huffman weights of 0', [...huffman(2, 2, [128, 0, 1]), 0], 'Huffman table … invalid set of codes', 3],
    [
      'Huffman codes of more than 11 bits',
      [...huffman(2, 2, [128, 0xc0, 1]), 0],
      'Huffman table … codes that are too long',
      3,
    ],
    [
      'endless Huffman weights',
      [...huffman(2, 2, [4, 0xf0, 0x03, 0x00, 0x80, 1]), 0],
      'Huffman table … too many weights',
      4,
    ],
    [
      'too few Huffman weights',
      [...huffman(2, 2, [3, 0xf0, 0x03, 0x80, 1]), 0],
      'Huffman table ends too early',
      7,
    ],
    ['a table that is too large', [...huffman(2, 2, [2, 2, 0, 1]), 0], 'table is too large', 4],
    [
      'extra literal bits',
      [...huffman(2, 2, [...HUFFMAN_TABLE, 0b1101]), 0],
      'literal stream has a wrong length',
      5,
    ],
    [
      'too few literal bits',
      [...huffman(2, 4, [...HUFFMAN_TABLE, 0b1101]), 0],
      'literal stream has a wrong length',
      5,
    ],
    [
      'a table that has too many symbols for its code',
      [...huffman(2, 2, [24, ...new Array<number>(30).fill(0)]), 0],
      'table … too many symbols or no end',
      4,
    ],
    ['a table without an end', [...ONE_LITERAL, 1, 0x80, 0], 'table … too many symbols or no end', 4],
    [
      'streams that end outside the block',
      [0x06 | (6 << 4), (10 << 6) & 0xff, 2, ...HUFFMAN_TABLE, 9, 0, 9, 0, 9, 0, 1, 1, 0],
      'literal stream ends outside its block',
      5,
    ],
    [
      'too few bytes for four streams',
      [0x06 | (6 << 4), (7 << 6) & 0xff, 1, ...HUFFMAN_TABLE, 1, 0, 1, 0, 1, 0],
      'block is too short for four streams',
      5,
    ],
  ])('are rejected with %s', (_what, body, message, at) => {
    expect(errorOf(() => zstdInJs(frame(body), AMPLE_BYTES)).message).toMatch(
      keywords(`${message} … byte ${BODY_AT + at}`),
    );
  });

  it('are rejected with more literals or more output than a block may have', () => {
    const literals = zstdFrameOf([{ kind: 2, size: 5, body: [0x0d, 0x41, 0, 97, 0] }], 0);
    const body = [...ONE_LITERAL, 9, ONE_SYMBOLS, 0, 2, 43, ...new Array<number>(10).fill(0), 1];
    const matches = zstdFrameOf([STORED_ABC, { kind: 2, size: body.length, body }], 0);

    expect(() => zstdInJs(literals, AMPLE_BYTES)).toThrow(keywords('block has 1040 literals … byte 9'));
    expect(() => zstdInJs(matches, AMPLE_BYTES)).toThrow(keywords('block … more than 1024 bytes … byte 12'));
  });

  it('return separate buffers, also when they are decoded in a reused one', () => {
    const filled = (byte: number): Buffer => {
      const block = { kind: 1, size: 125_000, body: [byte] };
      return zstdInJs(zstdFrameOf([block, block]), AMPLE_BYTES);
    };
    const first = filled(1);
    filled(2);

    expect(first.equals(Buffer.alloc(250_000, 1))).toBe(true);
  });
});
