import { copyLiterals, copyMatch } from './copies';
import { DamagedError } from './damage';

/** The maximum compression ratio of snappy, rounded up: a 3-byte copy instruction produces at most 64 bytes. */
const MAX_BYTES_PER_BYTE = 22;
const MAX_LENGTH_BYTES = 5;

/* The non-null assertions below are safe, because positions are bounds-checked before bytes are read or written. */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/**
 * Returns the decompressed size stated at the start of the raw block in `input[start..end)`. Throws if a block of this
 * length cannot hold that much.
 */
export function snappyBlockSize(input: Buffer, start: number, end: number): number {
  let size = 0;
  let at = start;
  for (let factor = 1; ; factor *= 128) {
    if (at === end) throw new DamagedError('a snappy block ends in the middle of its size', at);
    const byte = input[at++]!;
    size += (byte & 0x7f) * factor;
    if (byte < 0x80) break;
    if (at - start === MAX_LENGTH_BYTES)
      throw new DamagedError('the size of a snappy block has too many bytes', at);
  }
  if (size > (end - at) * MAX_BYTES_PER_BYTE) {
    throw new DamagedError(`a snappy block of ${end - start} bytes claims to hold ${size}`, start);
  }
  return size;
}

/**
 * Decompresses the raw block in `input[start..end)` to `output[from..to)`, where `to - from` is its `snappyBlockSize`.
 */
export function decodeSnappyBlock(
  input: Buffer,
  start: number,
  end: number,
  output: Buffer,
  from: number,
  to: number,
): void {
  const source = new DataView(input.buffer, input.byteOffset, input.length);
  const target = new DataView(output.buffer, output.byteOffset, output.length);
  let at = start;
  let out = from;
  while (input[at++]! >= 0x80);
  while (at < end) {
    const tagAt = at;
    const tag = input[at++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let length = (tag >>> 2) + 1;
      if (length > 60) {
        const sizeBytes = length - 60;
        if (sizeBytes > end - at) throw new DamagedError('a snappy block ends inside a literal', tagAt);
        length = input.readUIntLE(at, sizeBytes) + 1;
        at += sizeBytes;
      }
      if (length > end - at) throw new DamagedError('a snappy block ends inside a literal', tagAt);
      if (length > to - out) throw tooLong(tagAt);
      copyLiterals(input, source, at, length, output, target, out);
      at += length;
      out += length;
      continue;
    }
    let length = (tag >>> 2) + 1;
    let distance: number;
    if (end - at < kind) throw new DamagedError('a snappy block ends inside a copy', tagAt);
    if (kind === 1) {
      length = ((tag >>> 2) & 7) + 4;
      distance = ((tag >>> 5) << 8) | input[at++]!;
    } else if (kind === 2) {
      distance = input[at]! | (input[at + 1]! << 8);
      at += 2;
    } else {
      if (end - at < 4) throw new DamagedError('a snappy block ends inside a copy', tagAt);
      distance = source.getUint32(at, true);
      at += 4;
    }
    if (distance === 0 || distance > out - from) {
      throw new DamagedError('a snappy copy starts before its block', tagAt);
    }
    if (length > to - out) throw tooLong(tagAt);
    copyMatch(output, target, out, distance, length);
    out += length;
  }
  if (out !== to) throw new DamagedError(`a snappy block ends ${to - out} bytes early`, end);
}

function tooLong(at: number): DamagedError {
  return new DamagedError('a snappy block decompresses to more than its size', at);
}
