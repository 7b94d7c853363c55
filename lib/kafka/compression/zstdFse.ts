import { DamagedError } from './damage';

/**
 * A decoding table for zstd's finite state entropy (FSE) coding. `entries[state]` packs three values: `symbol | (bits
 * << 8) | (nextState << 16)`.
 */
export interface FseTable {
  /** The base-2 logarithm of the table size, which is the number of bits in a state. */
  readonly log: number;
  readonly entries: Uint32Array;
}

const MAX_SYMBOLS = 256;
const MIN_LOG = 5;

/* The non-null assertions below are safe, because all positions and symbols are range-checked before use. */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/** The value that `endOfFseTable` returns. `readFseTable` sets it. */
let nextAt = 0;

/** Returns the input position after the table that the last call of `readFseTable` has read. */
export function endOfFseTable(): number {
  return nextAt;
}

/** Reads the description of an FSE table from `input[start..end)`, and builds the decoding table. */
export function readFseTable(
  input: Buffer,
  start: number,
  end: number,
  maxLog: number,
  maxSymbol: number,
): FseTable {
  const counts = new Int16Array(MAX_SYMBOLS);
  let bitAt = start * 8 + 4;
  const log = (byteAt(input, start, end) & 0x0f) + MIN_LOG;
  if (log > maxLog) throw new DamagedError('a zstd table is too large', start);
  // This loop ends even if the input is too short, because `remaining` keeps decreasing. Bits beyond the end of the
  // input are read as zeros. Zeros decode to a symbol count of -1, which reduces `remaining` by 1.
  let remaining = 1 << log;
  let symbol = 0;
  while (remaining > 0) {
    const bits = 32 - Math.clz32(remaining + 1);
    let value = bitsAt(input, bitAt, end) & ((1 << bits) - 1);
    const lowerMask = (1 << (bits - 1)) - 1;
    const threshold = (1 << bits) - 2 - remaining;
    bitAt += bits;
    if ((value & lowerMask) < threshold) {
      value &= lowerMask;
      bitAt--;
    } else if (value > lowerMask) {
      value -= threshold;
    }
    const count = value - 1;
    remaining -= Math.abs(count);
    counts[symbol++] = count;
    if (count !== 0) continue;
    // Skip a run of symbols with count 0. Their entries in `counts` are already 0.
    for (let zeros = 3; zeros === 3; symbol += zeros) {
      zeros = bitsAt(input, bitAt, end) & 3;
      bitAt += 2;
    }
  }
  nextAt = (bitAt + 7) >>> 3;
  if (nextAt > end || symbol > maxSymbol + 1)
    throw new DamagedError('a zstd table has too many symbols or no end', start);
  return fseTable(counts.subarray(0, symbol), log);
}

/**
 * Builds an FSE decoding table. `counts[symbol]` is the symbol's probability as a share of `1 << log`, where -1 means a
 * share of less than one.
 */
export function fseTable(counts: ArrayLike<number>, log: number): FseTable {
  const size = 1 << log;
  const entries = new Uint32Array(size);
  const next = new Uint16Array(MAX_SYMBOLS);
  let high = size;
  for (let symbol = 0; symbol < counts.length; symbol++) {
    const count = counts[symbol]!;
    next[symbol] = Math.abs(count);
    if (count === -1) entries[--high] = symbol;
  }
  const step = (size >>> 1) + (size >>> 3) + 3;
  let at = 0;
  for (let symbol = 0; symbol < counts.length; symbol++) {
    for (let times = counts[symbol]!; times > 0; times--) {
      entries[at] = symbol;
      do at = (at + step) & (size - 1);
      while (at >= high);
    }
  }
  for (let state = 0; state < size; state++) {
    const symbol = entries[state]!;
    const number = next[symbol]!++;
    const bits = log - (31 - Math.clz32(number));
    entries[state] = symbol | (bits << 8) | (((number << bits) - size) << 16);
  }
  return { log, entries };
}

/** Returns an FSE table that always decodes to `symbol`. */
export function fseTableOfOne(symbol: number): FseTable {
  return { log: 0, entries: Uint32Array.of(symbol) };
}

/** Returns at least 16 bits of the input, starting at bit position `bitAt`. Bits after `end` are read as 0. */
function bitsAt(input: Buffer, bitAt: number, end: number): number {
  const at = bitAt >>> 3;
  const word =
    byteAt(input, at, end) | (byteAt(input, at + 1, end) << 8) | (byteAt(input, at + 2, end) << 16);
  return word >>> (bitAt & 7);
}

function byteAt(input: Buffer, at: number, end: number): number {
  return at < end ? input[at]! : 0;
}
