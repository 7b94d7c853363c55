import type { Inflate } from './codecs';
import { DamagedError, TooLargeError } from './damage';
import { int32BE } from './integers';
import { type Allocate, resultBuffer, resultOf } from './outputBuffer';
import { decodeSnappyBlock, snappyBlockSize } from './snappyBlock';
import { snappyLibrary } from './snappyLibrary';

interface Block {
  readonly start: number;
  readonly end: number;
}

/**
 * The magic bytes at the start of a snappy-java stream. They are followed by two version numbers: the stream's format
 * version, and the oldest version that is compatible with it.
 */
const MAGIC = Buffer.from('\x82SNAPPY\0', 'latin1');
const MAGIC_HIGH = int32BE(MAGIC, 0);
const MAGIC_LOW = int32BE(MAGIC, 4);
const VERSION_AT = 8;
const HEADER_BYTES = 16;
const SIZE_BYTES = 4;
const FIRST_BLOCK_AT = HEADER_BYTES + SIZE_BYTES;

/**
 * Decompresses snappy data in either format that producers use: blocks in snappy-java's framing, or a single raw block.
 * The formats cannot be confused: read as a raw block, the framing's magic bytes would be an invalid back-reference.
 */
export function inflateSnappy(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  if (!hasHeader(compressed, 0)) return snappyBlock(compressed, maxBytes, allocate);
  // Most batches fit into one block. For a small one, the list of blocks would cost as much as decompressing it.
  if (isOneBlock(compressed)) return inflateFrom(FIRST_BLOCK_AT, compressed, maxBytes, allocate);
  return inflateBlocks(compressed, blocksOf(compressed), maxBytes, allocate);
}

/** Decompresses one raw block. */
export function snappyBlock(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  return inflateFrom(0, compressed, maxBytes, allocate);
}

/**
 * Decompresses the raw block `compressed[start..)`. The WebAssembly decoder is tried first. If it is unavailable or
 * rejects the block, the JavaScript decoder is used, which can report exactly what is wrong.
 */
function inflateFrom(start: number, compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const sizeBytes = snappyBlockSize(compressed, start, compressed.length);
  assertFits(sizeBytes, maxBytes);
  const decoded = snappyLibrary.decode(compressed, sizeBytes, start);
  if (decoded !== null) return resultOf(decoded, allocate);
  const output = resultBuffer(sizeBytes, allocate);
  decodeSnappyBlock(compressed, start, compressed.length, output, 0, sizeBytes);
  return output;
}

/** Decompresses raw blocks into one buffer, with the same two decoders. */
function inflateBlocks(
  compressed: Buffer,
  blocks: readonly Block[],
  maxBytes: number,
  allocate?: Allocate,
): Buffer {
  let sizeBytes = 0;
  for (const { start, end } of blocks) sizeBytes += snappyBlockSize(compressed, start, end);
  assertFits(sizeBytes, maxBytes);
  const output = resultBuffer(sizeBytes, allocate);
  let out = 0;
  for (const { start, end } of blocks) {
    const outEnd = out + snappyBlockSize(compressed, start, end);
    const decoded = snappyLibrary.decode(compressed.subarray(start, end), outEnd - out);
    if (decoded === null) decodeSnappyBlock(compressed, start, end, output, out, outEnd);
    else output.set(decoded, out);
    out = outEnd;
  }
  return output;
}

function assertFits(sizeBytes: number, maxBytes: number): void {
  if (sizeBytes > maxBytes) throw new TooLargeError(maxBytes);
}

/** Decompresses snappy data like `inflateSnappy`, but calls the application's `inflateBlock` for each raw block. */
export function inflateSnappyWith(inflateBlock: Inflate, compressed: Buffer, maxBytes: number): Buffer {
  if (!hasHeader(compressed, 0)) return inflateBlock(compressed, maxBytes);
  const parts: Buffer[] = [];
  let sizeBytes = 0;
  for (const { start, end } of blocksOf(compressed)) {
    const part = inflateBlock(compressed.subarray(start, end), maxBytes - sizeBytes);
    parts.push(part);
    sizeBytes += part.length;
  }
  const [first] = parts;
  return first !== undefined && parts.length === 1 ? first : Buffer.concat(parts, sizeBytes);
}

function hasHeader(bytes: Buffer, at: number): boolean {
  return (
    at + VERSION_AT <= bytes.length &&
    int32BE(bytes, at) === MAGIC_HIGH &&
    int32BE(bytes, at + 4) === MAGIC_LOW
  );
}

/** Returns true if a snappy-java stream consists of a valid header and exactly one block. */
function isOneBlock(stream: Buffer): boolean {
  const blockBytes = stream.length - FIRST_BLOCK_AT;
  return blockBytes > 0 && int32BE(stream, VERSION_AT) >= 1 && int32BE(stream, HEADER_BYTES) === blockBytes;
}

/**
 * Returns the positions of the raw blocks in a snappy-java stream. Streams may be concatenated, so another stream
 * header can follow a block.
 */
function blocksOf(stream: Buffer): Block[] {
  const blocks: Block[] = [];
  let at = 0;
  while (at < stream.length) {
    if (hasHeader(stream, at)) {
      if (stream.length - at < HEADER_BYTES)
        throw new DamagedError('a snappy stream ends inside its header', at);
      const version = int32BE(stream, at + VERSION_AT);
      if (version < 1) throw new DamagedError(`a snappy stream of version ${version}`, at + VERSION_AT);
      at += HEADER_BYTES;
      continue;
    }
    if (stream.length - at < SIZE_BYTES) throw new DamagedError('a snappy stream ends inside a size', at);
    const start = at + SIZE_BYTES;
    const sizeBytes = int32BE(stream, at);
    if (sizeBytes <= 0 || sizeBytes > stream.length - start) {
      throw new DamagedError(
        `a snappy stream has ${stream.length - start} bytes for a block of ${sizeBytes}`,
        at,
      );
    }
    at = start + sizeBytes;
    blocks.push({ start, end: at });
  }
  return blocks;
}
