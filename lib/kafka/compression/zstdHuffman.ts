import { DamagedError } from './damage';
import { endOfFseTable, readFseTable } from './zstdFse';

/**
 * A Huffman decoding table for zstd literals. `entries` is indexed by the next `log` bits of the stream, and each entry
 * is `symbol | (codeLength << 8)`.
 */
export interface HuffmanTable {
  /** Length of the longest code in bits. */
  readonly log: number;
  readonly entries: Uint16Array;
}

const MAX_BITS = 11;
const MAX_WEIGHTS = 255;
const MAX_WEIGHTS_LOG = 6;
/**
 * If the header byte of a Huffman table is at least this value, `header - 127` uncompressed 4-bit weights follow. A
 * smaller header byte is the size of the compressed weights.
 */
const PLAIN_WEIGHTS = 128;

/* The non-null assertions below are safe, because positions are bounds-checked before bytes are read or written. */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/** The value that `endOfHuffmanTable` returns. `readHuffmanTable` sets it. */
let nextAt = 0;

/** Returns the input position after the table that the last call of `readHuffmanTable` has read. */
export function endOfHuffmanTable(): number {
  return nextAt;
}

/** Reads the description of a Huffman table from `input[start..end)`, and builds the decoding table. */
export function readHuffmanTable(input: Buffer, view: DataView, start: number, end: number): HuffmanTable {
  if (start >= end) throw new DamagedError('a zstd block ends before its Huffman table', start);
  const weights = new Uint8Array(MAX_WEIGHTS + 1);
  const header = input[start]!;
  const plainWeights = header - PLAIN_WEIGHTS + 1;
  const sizeBytes = plainWeights > 0 ? (plainWeights + 1) >>> 1 : header;
  nextAt = start + 1 + sizeBytes;
  if (nextAt > end) throw new DamagedError('a zstd block ends in the middle of its Huffman table', start);
  let count: number;
  if (plainWeights > 0) {
    count = plainWeights;
    for (let index = 0; index < count; index++) {
      const byte = input[start + 1 + (index >>> 1)]!;
      weights[index] = (index & 1) === 0 ? byte >>> 4 : byte & 0x0f;
    }
  } else {
    count = readWeights(input, view, start + 1, nextAt, weights);
  }
  return huffmanTable(weights, count, start);
}

/** Decompresses FSE-coded Huffman weights into `weights` until the bit stream ends. Returns the number of weights. */
function readWeights(input: Buffer, view: DataView, start: number, end: number, weights: Uint8Array): number {
  const { log, entries } = readFseTable(input, start, end, MAX_WEIGHTS_LOG, MAX_BITS + 1);
  const base = endOfFseTable();
  let bitsLeft = bitsBelowMark(input, base, end) - 2 * log;
  if (bitsLeft < 0) throw new DamagedError('a zstd Huffman table ends too early', end);
  let state = bitsBelow(view, base, bitsLeft + log, log);
  let other = bitsBelow(view, base, bitsLeft, log);
  for (let count = 0; count < MAX_WEIGHTS;) {
    const entry = entries[state]!;
    weights[count++] = entry & 0xff;
    const bits = (entry >>> 8) & 0xff;
    bitsLeft -= bits;
    if (bitsLeft < 0) {
      if (count === MAX_WEIGHTS) break;
      weights[count++] = entries[other]! & 0xff;
      return count;
    }
    state = other;
    other = (entry >>> 16) + bitsBelow(view, base, bitsLeft, bits);
  }
  throw new DamagedError('a zstd Huffman table has too many weights', start);
}

/**
 * Builds a Huffman decoding table from `count` weights. The weight of the last symbol is not stored, but is derived
 * from the rule that the total must be a power of two.
 */
function huffmanTable(weights: Uint8Array, count: number, start: number): HuffmanTable {
  let sum = 0;
  for (let index = 0; index < count; index++) {
    if (weights[index]! > MAX_BITS)
      throw new DamagedError('a zstd Huffman table has codes that are too long', start);
    sum += (1 << weights[index]!) >>> 1;
  }
  const log = 32 - Math.clz32(sum);
  const left = (1 << log) - sum;
  if (sum === 0 || log > MAX_BITS || (left & (left - 1)) !== 0) {
    throw new DamagedError('a zstd Huffman table has an invalid set of codes', start);
  }
  weights[count] = 32 - Math.clz32(left);
  const entries = new Uint16Array(1 << log);
  let at = 0;
  for (let weight = 1; weight <= log; weight++) {
    for (let symbol = 0; symbol <= count; symbol++) {
      if (weights[symbol] !== weight) continue;
      const from = at;
      at += 1 << (weight - 1);
      entries.fill(symbol | ((log + 1 - weight) << 8), from, at);
    }
  }
  return { log, entries };
}

/** Decodes the literal stream in `input[start..end)`, which must exactly fill `output[from..to)`. */
export function decodeHuffmanStream(
  input: Buffer,
  view: DataView,
  start: number,
  end: number,
  output: Uint8Array,
  from: number,
  to: number,
  { log, entries }: HuffmanTable,
): void {
  const mask = (1 << log) - 1;
  let bitsLeft = bitsBelowMark(input, start, end);
  let out = from;
  // Decode two symbols per step. Each 32-bit read has at least 25 unread bits, which is enough for two codes.
  for (const last = to - 2; out <= last && bitsLeft >= 2 * MAX_BITS; out += 2) {
    const wordEnd = (bitsLeft + 7) >>> 3;
    const word = view.getUint32(start + wordEnd - 4, true);
    const shift = bitsLeft - wordEnd * 8 + 32 - log;
    const first = entries[(word >>> shift) & mask]!;
    const second = entries[(word >>> (shift - (first >>> 8))) & mask]!;
    output[out] = first;
    output[out + 1] = second;
    bitsLeft -= (first >>> 8) + (second >>> 8);
  }
  for (; out < to && bitsLeft > 0; out++) {
    const wordEnd = (bitsLeft + 7) >>> 3;
    const word = view.getUint32(start + wordEnd - 4, true);
    const entry = entries[(word >>> (bitsLeft - wordEnd * 8 + 32 - log)) & mask]!;
    output[out] = entry;
    bitsLeft -= entry >>> 8;
  }
  if (out !== to || bitsLeft !== 0) throw new DamagedError('a zstd literal stream has a wrong length', start);
}

/**
 * Returns the number of data bits in the bit stream at `input[start..end)`. The highest set bit of the last byte is an
 * end marker, and the stream is read backwards from there.
 */
export function bitsBelowMark(input: Buffer, start: number, end: number): number {
  const last = end > start ? input[end - 1]! : 0;
  if (last === 0) throw new DamagedError('a zstd bit stream has no end mark', end);
  return (end - start) * 8 - 8 + 31 - Math.clz32(last);
}

/**
 * Returns `count` bits (at most 25) of the stream that begins at byte `start`, from bit position `bits` upwards. It may
 * read up to 4 bytes before `start`, which is safe because a zstd frame begins with a 4-byte magic number.
 */
function bitsBelow(view: DataView, start: number, bits: number, count: number): number {
  const wordEnd = (bits + count + 7) >>> 3;
  const word = view.getUint32(start + wordEnd - 4, true);
  return (word >>> (bits - wordEnd * 8 + 32)) & ((1 << count) - 1);
}
