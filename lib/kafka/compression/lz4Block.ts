import { copyLiterals, copyMatch } from './copies';
import { DamagedError } from './damage';

const MIN_MATCH_BYTES = 4;
const RUN_MASK = 15;

/* The non-null assertions below are safe, because positions are bounds-checked before bytes are read or written. */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/**
 * Decompresses the lz4 block in `input[start..end)` to `output[from..to)`. Returns the position after the last byte
 * written, or -1 if the output does not fit. Matches may refer back as far as `output[windowStart]`. Bytes of `output`
 * after the returned position may be overwritten.
 */
export function decodeLz4Block(
  input: Buffer,
  start: number,
  end: number,
  output: Buffer,
  from: number,
  to: number,
  windowStart: number,
): number {
  const source = new DataView(input.buffer, input.byteOffset, input.length);
  const target = new DataView(output.buffer, output.byteOffset, output.length);
  let at = start;
  let out = from;
  for (;;) {
    if (at >= end) throw new DamagedError('an lz4 block ends without its last literals', at);
    const tokenAt = at;
    const token = input[at++]!;
    let length = token >>> 4;
    if (length === RUN_MASK) {
      let byte: number;
      do {
        if (at === end) throw new DamagedError('an lz4 block ends inside a length', tokenAt);
        byte = input[at++]!;
        length += byte;
      } while (byte === 255);
    }
    if (length > end - at) throw new DamagedError('an lz4 block ends in the middle of its literals', tokenAt);
    if (length > to - out) return -1;
    copyLiterals(input, source, at, length, output, target, out);
    at += length;
    out += length;
    if (at === end) return out;

    if (end - at < 2) throw new DamagedError('an lz4 block ends in the middle of a distance', at);
    const distance = input[at]! | (input[at + 1]! << 8);
    at += 2;
    if (distance === 0 || distance > out - windowStart) {
      throw new DamagedError('an lz4 match starts before its window', at - 2);
    }
    length = (token & RUN_MASK) + MIN_MATCH_BYTES;
    if (length === RUN_MASK + MIN_MATCH_BYTES) {
      let byte: number;
      do {
        if (at === end) throw new DamagedError('an lz4 block ends inside a length', tokenAt);
        byte = input[at++]!;
        length += byte;
      } while (byte === 255);
    }
    if (length > to - out) return -1;
    copyMatch(output, target, out, distance, length);
    out += length;
  }
}

/**
 * Returns true if the lz4 block in `input[start..end)` has a match with distance 0. The block must otherwise be valid.
 */
export function hasZeroDistance(input: Buffer, start: number, end: number): boolean {
  for (let at = start; ;) {
    const token = input[at++]!;
    let length = token >>> 4;
    if (length === RUN_MASK) {
      while (input[at++] === 255) length += 255;
      length += input[at - 1]!;
    }
    at += length;
    if (!(at < end)) return false;
    if ((input[at]! | input[at + 1]!) === 0) return true;
    at += 2;
    if ((token & RUN_MASK) === RUN_MASK) while (input[at++] === 255);
  }
}
