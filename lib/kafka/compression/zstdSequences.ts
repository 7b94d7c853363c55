import { copyLiterals, copyMatch } from './copies';
import { DamagedError } from './damage';
import { endOfFseTable, type FseTable, fseTableOfOne, readFseTable, fseTable } from './zstdFse';
import { bitsBelowMark } from './zstdHuffman';
import type { ZstdLiterals } from './zstdLiterals';

/**
 * The largest offset code that is accepted. Larger codes mean distances beyond the maximum window size, and their extra
 * bits may not fit into one 32-bit read.
 */
const MAX_OFFSET_CODE = 27;

const PREDEFINED = 0;
const RLE = 1;
const FSE_COMPRESSED = 2;

/** The number of bits that a single 32-bit read is guaranteed to provide, whatever the bit position. */
const WORD_BITS = 25;

/*
 * The non-null assertions below are safe, because positions are bounds-checked before bytes are read or written, and
 * symbols are checked when their table is read.
 */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/**
 * Decodes and executes the sequences of each block in a zstd frame. A sequence copies some literals and then a match.
 * The class keeps the FSE tables and the recent match distances, which carry over from block to block.
 */
export class ZstdSequences {
  readonly #input: Buffer;
  /** A DataView of `#input`. */
  readonly #view: DataView;
  readonly #output: Buffer;
  /** A DataView of `#output`. */
  readonly #outputView: DataView;
  /** The position in the output at which this frame starts. A match must not refer to earlier bytes. */
  readonly #frameStart: number;
  /**
   * The three FSE tables that were used last, which the next block may reuse. Null before the first sequences are read.
   */
  #literalLengths: FseTable | null = null;
  #offsets: FseTable | null = null;
  #matchLengths: FseTable | null = null;
  /** The three most recent match distances, newest first. The initial values are defined by the zstd format. */
  #distance1 = 1;
  #distance2 = 4;
  #distance3 = 8;
  /** The position of the next byte to read from the input. */
  #at = 0;

  constructor(input: Buffer, view: DataView, output: Buffer, frameStart: number) {
    this.#input = input;
    this.#view = view;
    this.#output = output;
    this.#outputView = new DataView(output.buffer, output.byteOffset, output.length);
    this.#frameStart = frameStart;
  }

  /**
   * Decompresses the block whose sequences are in `input[start..end)` to `output[from..to)`. Returns the position after
   * the last byte written, or -1 if the output does not fit. Later bytes of the output buffer may be overwritten.
   */
  execute(start: number, end: number, literals: ZstdLiterals, from: number, to: number): number {
    const count = this.#readCount(start, end);
    if (count === 0) {
      if (this.#at !== end)
        throw new DamagedError('a zstd block without sequences has extra bytes', this.#at);
      return this.#appendLiterals(literals.bytes, literals.start, literals.end, from, to);
    }
    if (this.#at >= end) throw truncated(end);
    const modes = this.#input[this.#at++]!;
    if ((modes & 3) !== 0) throw new DamagedError('a zstd block with unknown tables', this.#at - 1);
    this.#literalLengths = this.#table(modes >>> 6, LITERAL_LENGTH, this.#literalLengths, end);
    this.#offsets = this.#table((modes >>> 4) & 3, OFFSET, this.#offsets, end);
    this.#matchLengths = this.#table((modes >>> 2) & 3, MATCH_LENGTH, this.#matchLengths, end);
    return this.#run(count, end, literals, from, to);
  }

  #run(count: number, end: number, literals: ZstdLiterals, from: number, to: number): number {
    const view = this.#view;
    const output = this.#output;
    const target = this.#outputView;
    const frameStart = this.#frameStart;
    const { entries: literalLengths, log: literalLengthLog } = this.#literalLengths!;
    const { entries: offsets, log: offsetLog } = this.#offsets!;
    const { entries: matchLengths, log: matchLengthLog } = this.#matchLengths!;
    const { bytes: literalBytes, end: literalsEnd } = literals;
    const literalView = new DataView(literalBytes.buffer, literalBytes.byteOffset, literalBytes.length);
    const base = this.#at;
    let literalAt = literals.start;
    let out = from;
    let distance1 = this.#distance1;
    let distance2 = this.#distance2;
    let distance3 = this.#distance3;
    let bitsLeft = bitsBelowMark(this.#input, base, end);
    let literalState = bitsBefore(view, base, bitsLeft, literalLengthLog);
    bitsLeft -= literalLengthLog;
    let offsetState = bitsBefore(view, base, bitsLeft, offsetLog);
    bitsLeft -= offsetLog;
    let matchState = bitsBefore(view, base, bitsLeft, matchLengthLog);
    bitsLeft -= matchLengthLog;

    for (let left = count; ;) {
      if (bitsLeft < 0) throw new DamagedError('a zstd block has too few bits for its sequences', base);
      const literalEntry = literalLengths[literalState]!;
      const offsetEntry = offsets[offsetState]!;
      const matchEntry = matchLengths[matchState]!;
      const offsetCode = offsetEntry & 0xff;
      const literalCode = literalEntry & 0xff;
      const matchCode = matchEntry & 0xff;
      if (offsetCode > MAX_OFFSET_CODE) throw invalidDistance(base);
      const matchBits = MATCH_LENGTH_BITS[matchCode]!;
      const literalBits = LITERAL_LENGTH_BITS[literalCode]!;
      let offset = 1 << offsetCode;
      let matchLength = MATCH_LENGTH_BASES[matchCode]!;
      let literalLength = LITERAL_LENGTH_BASES[literalCode]!;
      const extraBits = offsetCode + matchBits + literalBits;
      if (extraBits <= WORD_BITS) {
        const wordEnd = (bitsLeft + 7) >>> 3;
        const word = view.getUint32(base + wordEnd - 4, true);
        let shift = bitsLeft - wordEnd * 8 + 32 - offsetCode;
        offset += (word >>> shift) & (offset - 1);
        shift -= matchBits;
        matchLength += (word >>> shift) & ((1 << matchBits) - 1);
        shift -= literalBits;
        literalLength += (word >>> shift) & ((1 << literalBits) - 1);
      } else {
        const highBits = offsetCode >>> 1;
        const lowBits = offsetCode - highBits;
        offset += bitsBefore(view, base, bitsLeft, highBits) << lowBits;
        offset += bitsBefore(view, base, bitsLeft - highBits, lowBits);
        matchLength += bitsBefore(view, base, bitsLeft - offsetCode, matchBits);
        literalLength += bitsBefore(view, base, bitsLeft - offsetCode - matchBits, literalBits);
      }
      bitsLeft -= extraBits;
      if (bitsLeft < 0) throw new DamagedError('a zstd block has too few bits for its sequences', base);

      let distance: number;
      if (offset > 3) {
        distance = offset - 3;
        distance3 = distance2;
        distance2 = distance1;
        distance1 = distance;
      } else {
        // In zstd, the offset values 1 to 3 mean "reuse a recent match distance". Normally, 1 is the most recent
        // distance, 2 the second most recent, and 3 the third. In a sequence without literals, reusing the most recent
        // distance would be pointless, because it would only extend the previous match. So in such a sequence, 1 is the
        // second most recent distance, 2 is the third, and 3 is the most recent distance minus 1.
        const place = literalLength === 0 ? offset + 1 : offset;
        if (place === 1) {
          distance = distance1;
        } else {
          distance = place === 2 ? distance2 : place === 3 ? distance3 : distance1 - 1;
          if (place !== 2) distance3 = distance2;
          distance2 = distance1;
          distance1 = distance;
        }
      }

      if (literalLength > literalsEnd - literalAt) {
        throw new DamagedError('a zstd block has too few literals for its sequences', base);
      }
      if (literalLength + matchLength > to - out) return -1;
      copyLiterals(literalBytes, literalView, literalAt, literalLength, output, target, out);
      literalAt += literalLength;
      out += literalLength;
      if (distance <= 0 || distance > out - frameStart) throw invalidDistance(base);
      copyMatch(output, target, out, distance, matchLength);
      out += matchLength;

      if (--left === 0) break;
      const literalStateBits = (literalEntry >>> 8) & 0xff;
      const matchStateBits = (matchEntry >>> 8) & 0xff;
      const offsetStateBits = (offsetEntry >>> 8) & 0xff;
      literalState = (literalEntry >>> 16) + bitsBefore(view, base, bitsLeft, literalStateBits);
      bitsLeft -= literalStateBits;
      matchState = (matchEntry >>> 16) + bitsBefore(view, base, bitsLeft, matchStateBits);
      bitsLeft -= matchStateBits;
      offsetState = (offsetEntry >>> 16) + bitsBefore(view, base, bitsLeft, offsetStateBits);
      bitsLeft -= offsetStateBits;
    }
    if (bitsLeft !== 0) throw new DamagedError('a zstd block has extra bits after its sequences', base);
    this.#distance1 = distance1;
    this.#distance2 = distance2;
    this.#distance3 = distance3;
    return this.#appendLiterals(literalBytes, literalAt, literalsEnd, out, to);
  }

  #appendLiterals(bytes: Buffer, start: number, end: number, out: number, to: number): number {
    if (end - start > to - out) return -1;
    bytes.copy(this.#output, out, start, end);
    return out + end - start;
  }

  /** Reads the number of sequences. */
  #readCount(start: number, end: number): number {
    if (start >= end) throw truncated(start);
    const byte = this.#input[start]!;
    const bytes = byte < 128 ? 1 : byte < 255 ? 2 : 3;
    if (bytes > end - start) throw truncated(start);
    this.#at = start + bytes;
    if (bytes === 1) return byte;
    if (bytes === 2) return ((byte - 128) << 8) + this.#input[start + 1]!;
    return this.#view.getUint16(start + 1, true) + 0x7f00;
  }

  #table(
    mode: number,
    { maxLog, maxSymbol, predefined }: SequenceCode,
    last: FseTable | null,
    end: number,
  ): FseTable {
    const at = this.#at;
    switch (mode) {
      case PREDEFINED:
        return predefined;
      case RLE: {
        const symbol = at < end ? this.#input[this.#at++]! : MAX_OFFSET_CODE * 10;
        if (symbol > maxSymbol) throw new DamagedError('a zstd block with an unknown code', at);
        return fseTableOfOne(symbol);
      }
      case FSE_COMPRESSED: {
        const table = readFseTable(this.#input, at, end, maxLog, maxSymbol);
        this.#at = endOfFseTable();
        return table;
      }
      default:
        if (last === null) throw new DamagedError('a zstd block reuses a missing table', at);
        return last;
    }
  }
}

/**
 * Returns the next `count` bits (at most 25) of a stream that is read backwards and has `bitsLeft` unread bits. Reading
 * past the start of the stream is harmless, because the caller detects it afterwards.
 */
function bitsBefore(view: DataView, start: number, bitsLeft: number, count: number): number {
  const wordEnd = (bitsLeft + 7) >> 3;
  const word = view.getUint32(start + wordEnd - 4, true);
  return (word >>> (bitsLeft - wordEnd * 8 + 32 - count)) & ((1 << count) - 1);
}

function invalidDistance(at: number): DamagedError {
  return new DamagedError('a zstd match starts before its frame', at);
}

function truncated(at: number): DamagedError {
  return new DamagedError('a zstd block ends in the middle of its sequences', at);
}

/**
 * The limits and the default table for one of the three values in a sequence: literal length, offset or match length.
 */
interface SequenceCode {
  readonly maxLog: number;
  readonly maxSymbol: number;
  /** The table that the zstd format predefines for blocks that do not include their own. */
  readonly predefined: FseTable;
}

const LITERAL_LENGTH: SequenceCode = {
  maxLog: 9,
  maxSymbol: 35,
  predefined: fseTable(
    [
      4, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 3, 2, 1, 1, 1, 1, 1, -1, -1,
      -1, -1,
    ],
    6,
  ),
};
const OFFSET: SequenceCode = {
  maxLog: 8,
  maxSymbol: 31,
  predefined: fseTable(
    [1, 1, 1, 1, 1, 1, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1],
    5,
  ),
};
const MATCH_LENGTH: SequenceCode = {
  maxLog: 9,
  maxSymbol: 52,
  predefined: fseTable(
    [
      1, 4, 3, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
      1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1, -1, -1,
    ],
    6,
  ),
};

/**
 * These tables give the number of extra bits and the base length for each literal length code and match length code.
 */
const LITERAL_LENGTH_BITS = Uint8Array.of(
  ...new Array<number>(16).fill(0),
  ...[1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16],
);
const LITERAL_LENGTH_BASES = basesOf(LITERAL_LENGTH_BITS, 0);
const MATCH_LENGTH_BITS = Uint8Array.of(
  ...new Array<number>(32).fill(0),
  ...[1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16],
);
const MATCH_LENGTH_BASES = basesOf(MATCH_LENGTH_BITS, 3);

function basesOf(bits: Uint8Array, first: number): Uint32Array {
  const bases = new Uint32Array(bits.length);
  let base = first;
  for (const [code, count] of bits.entries()) {
    bases[code] = base;
    base += 1 << count;
  }
  return bases;
}
