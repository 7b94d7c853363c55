import { DamagedError, TooLargeError } from './damage';
import { uint32LE } from './integers';
import { decodeLz4Block, hasZeroDistance } from './lz4Block';
import { lz4Library } from './lz4Library';
import { type Allocate, finishedOutput, outputFor, resultOf } from './outputBuffer';
import { xxHash32 } from './xxHash32';

/** The bit in an lz4 block's size field that marks the block as uncompressed. */
const STORED = 0x8000_0000;
const SIZE_BYTES = 4;
const CHECKSUM_BYTES = 4;
/** The maximum compression ratio of lz4: each additional length byte extends a match by at most 255 bytes. */
const MAX_BYTES_PER_BYTE = 255;

/**
 * Four zero bytes, which are searched for in the output of liblz4 to detect corrupt input. The lz4 format forbids a
 * match (back-reference) with distance 0. liblz4 reports no error for such a match, and writes at least four zero bytes
 * instead.
 */
const ZEROS = Buffer.alloc(4);
const SEARCH_FROM_BYTES = 1024;

/**
 * Decompresses one lz4 frame. Bytes after the frame are an error here, whereas the JVM client silently drops them. The
 * WebAssembly decoder is tried first. If it is unavailable or rejects the frame, the JavaScript decoder is used, which
 * can report exactly what is wrong.
 */
export function lz4Frame(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const header = readLz4Header(compressed);
  const boundBytes = boundOf(compressed, header);
  const { contentBytes } = header;
  if (contentBytes !== null) {
    if (contentBytes > boundBytes) {
      throw new DamagedError(`an lz4 frame of ${compressed.length} bytes claims to hold ${contentBytes}`, 0);
    }
    if (contentBytes > maxBytes) throw new TooLargeError(maxBytes);
  }
  const roomBytes = Math.min(contentBytes ?? boundBytes, maxBytes);
  const decoded = lz4Library.decode(compressed, roomBytes);
  if (decoded !== null && !hasMatchWithoutSource(compressed, header, decoded))
    return resultOf(decoded, allocate);
  const output = outputFor(roomBytes);
  const sizeBytes = decodeBlocks(compressed, header, output, maxBytes);
  if (contentBytes !== null && contentBytes !== sizeBytes) {
    throw new DamagedError(`an lz4 frame contains ${sizeBytes} bytes instead of ${contentBytes}`, 0);
  }
  if (header.contentChecksum) {
    const checksumAt = compressed.length - CHECKSUM_BYTES;
    if (xxHash32(output, 0, sizeBytes) !== uint32LE(compressed, checksumAt)) {
      throw new DamagedError('an lz4 frame has a wrong content checksum', checksumAt);
    }
  }
  return finishedOutput(output, sizeBytes, allocate);
}

/**
 * Returns true if the frame has a match (back-reference) with distance 0. The lz4 format forbids such a match, but
 * liblz4 accepts it and outputs at least four zero bytes for it.
 *
 * `decoded` is the output of liblz4 for this frame. If it does not contain four zero bytes in a row, the frame cannot
 * have such a match. The function uses this shortcut to avoid parsing large frames.
 */
function hasMatchWithoutSource(compressed: Buffer, header: Lz4Header, decoded: Buffer): boolean {
  if (compressed.length >= SEARCH_FROM_BYTES && !decoded.includes(ZEROS)) return false;
  for (let at = header.endAt; ;) {
    const size = uint32LE(compressed, at);
    if (size === 0) return false;
    const start = at + SIZE_BYTES;
    const end = start + (size & ~STORED);
    if (size < STORED && hasZeroDistance(compressed, start, end)) return true;
    at = header.blockChecksums ? end + CHECKSUM_BYTES : end;
  }
}

/** Validates the sizes of all blocks in a frame, and returns an upper bound for the frame's decompressed size. */
function boundOf(compressed: Buffer, header: Lz4Header): number {
  const { endAt, maxBlockBytes, blockChecksums, contentChecksum } = header;
  const checksumBytes = blockChecksums ? CHECKSUM_BYTES : 0;
  let boundBytes = 0;
  let at = endAt;
  for (;;) {
    if (compressed.length - at < SIZE_BYTES)
      throw new DamagedError('an lz4 frame ends without its end mark', at);
    const size = uint32LE(compressed, at);
    if (size === 0) break;
    const blockBytes = size & ~STORED;
    if (blockBytes > maxBlockBytes) {
      throw new DamagedError(
        `an lz4 block of ${blockBytes} bytes exceeds the maximum of ${maxBlockBytes}`,
        at,
      );
    }
    const nextAt = at + SIZE_BYTES + blockBytes + checksumBytes;
    if (nextAt > compressed.length)
      throw new DamagedError('an lz4 frame ends in the middle of the block', at);
    boundBytes += size >= STORED ? blockBytes : Math.min(blockBytes * MAX_BYTES_PER_BYTE, maxBlockBytes);
    at = nextAt;
  }
  at += SIZE_BYTES + (contentChecksum ? CHECKSUM_BYTES : 0);
  if (at > compressed.length)
    throw new DamagedError('an lz4 frame ends without its checksum', compressed.length);
  if (at < compressed.length) {
    throw new DamagedError(`${compressed.length - at} extra bytes follow the lz4 frame`, at);
  }
  return boundBytes;
}

/** Decompresses the blocks and returns their total size. */
function decodeBlocks(compressed: Buffer, header: Lz4Header, output: Buffer, maxBytes: number): number {
  let at = header.endAt;
  let out = 0;
  for (;;) {
    const sizeAt = at;
    const size = uint32LE(compressed, at);
    at += SIZE_BYTES;
    if (size === 0) return out;
    const end = at + (size & ~STORED);
    if (header.blockChecksums && xxHash32(compressed, at, end) !== uint32LE(compressed, end)) {
      throw new DamagedError('an lz4 block with a wrong checksum', sizeAt);
    }
    const room = Math.min(output.length, maxBytes) - out;
    const boundBytes = Math.min(room, header.maxBlockBytes);
    if (size >= STORED) {
      if (end - at > room) throw overflowError(header, maxBytes, sizeAt);
      compressed.copy(output, out, at, end);
      out += end - at;
    } else {
      const windowStart = header.linkedBlocks ? 0 : out;
      const outEnd = decodeLz4Block(compressed, at, end, output, out, out + boundBytes, windowStart);
      if (outEnd < 0) {
        if (boundBytes < header.maxBlockBytes) throw overflowError(header, maxBytes, sizeAt);
        throw new DamagedError(`an lz4 block decompresses to more than ${boundBytes} bytes`, sizeAt);
      }
      out = outEnd;
    }
    at = header.blockChecksums ? end + CHECKSUM_BYTES : end;
  }
}

/**
 * Creates the error for output that does not fit into the output buffer. If the frame header states a size, the frame
 * is corrupt. Otherwise the output has exceeded `maxBytes`.
 */
function overflowError({ contentBytes }: Lz4Header, maxBytes: number, at: number): Error {
  return contentBytes === null
    ? new TooLargeError(maxBytes)
    : new DamagedError(`an lz4 frame contains more than its ${contentBytes} bytes`, at);
}

/** The header of an lz4 frame. */
interface Lz4Header {
  readonly linkedBlocks: boolean;
  readonly blockChecksums: boolean;
  readonly contentChecksum: boolean;
  /** Decompressed size; null if the header does not contain it. */
  readonly contentBytes: number | null;
  readonly maxBlockBytes: number;
  /** Position of the first block. */
  readonly endAt: number;
}

const MAGIC = 0x184d2204;
const FLAGS_AT = 4;
const BLOCK_SIZE_AT = 5;
const CONTENT_SIZE_AT = 6;
const CONTENT_SIZE_BYTES = 8;
const MIN_HEADER_BYTES = 7;

const VERSION_BITS = 0xc0;
const VERSION_1 = 0x40;
const INDEPENDENT = 0x20;
const BLOCK_CHECKSUM = 0x10;
const CONTENT_SIZE = 0x08;
const CONTENT_CHECKSUM = 0x04;
const RESERVED = 0x02;
const DICTIONARY = 0x01;

/** Reads the header and checks its checksum. */
function readLz4Header(frame: Buffer): Lz4Header {
  const checksumAt = checksumPosition(frame);
  if (frame[checksumAt] !== expectedChecksum(frame, checksumAt)) throw wrongChecksum(checksumAt);
  const flags = frame[FLAGS_AT] ?? 0;
  const blockSize = frame[BLOCK_SIZE_AT] ?? 0;
  if ((flags & VERSION_BITS) !== VERSION_1 || (flags & RESERVED) !== 0) {
    throw new DamagedError('an lz4 frame of an unknown version', FLAGS_AT);
  }
  if ((flags & DICTIONARY) !== 0) throw new DamagedError('an lz4 frame requires a dictionary', FLAGS_AT);
  if ((blockSize & 0x8f) !== 0 || blockSize < 0x40) {
    throw new DamagedError('an lz4 frame has an unknown block size', BLOCK_SIZE_AT);
  }
  return {
    linkedBlocks: (flags & INDEPENDENT) === 0,
    blockChecksums: (flags & BLOCK_CHECKSUM) !== 0,
    contentChecksum: (flags & CONTENT_CHECKSUM) !== 0,
    contentBytes: (flags & CONTENT_SIZE) === 0 ? null : Number(frame.readBigUInt64LE(CONTENT_SIZE_AT)),
    // The block size codes 4 to 7 mean 64 KiB, 256 KiB, 1 MiB and 4 MiB.
    maxBlockBytes: 1 << (2 * (blockSize >>> 4) + 8),
    endAt: checksumAt + 1,
  };
}

/**
 * Returns the lz4 frame with a correct header checksum. If the checksum must be fixed, the result is a copy.
 *
 * Kafka up to 0.9 computed this checksum wrongly, by including the frame's magic number (KAFKA-3160). Newer brokers
 * keep that bug for message format 0, even when they down-convert. So this function fixes only that mistake, and only
 * in format 0. It throws for any other wrong checksum.
 */
export function withValidHeader(frame: Buffer, magic: number): Buffer {
  const checksumAt = checksumPosition(frame);
  const expected = expectedChecksum(frame, checksumAt);
  if (frame[checksumAt] === expected) return frame;
  if (magic !== 0 || frame[checksumAt] !== checksum(frame, 0, checksumAt)) throw wrongChecksum(checksumAt);
  const corrected = Buffer.from(frame);
  corrected[checksumAt] = expected;
  return corrected;
}

function checksumPosition(frame: Buffer): number {
  if (frame.length < MIN_HEADER_BYTES)
    throw new DamagedError('an lz4 frame ends inside its header', frame.length);
  if (uint32LE(frame, 0) !== MAGIC) throw new DamagedError('not the magic number of an lz4 frame', 0);
  const flags = frame[FLAGS_AT] ?? 0;
  const at =
    CONTENT_SIZE_AT +
    ((flags & CONTENT_SIZE) === 0 ? 0 : CONTENT_SIZE_BYTES) +
    ((flags & DICTIONARY) === 0 ? 0 : 4);
  if (at >= frame.length) throw new DamagedError('an lz4 frame ends inside its header', frame.length);
  return at;
}

function expectedChecksum(frame: Buffer, checksumAt: number): number {
  return checksum(frame, FLAGS_AT, checksumAt);
}

/** Returns the lz4 header checksum of `frame[start..end)`, which is the second-lowest byte of the xxHash32. */
function checksum(frame: Buffer, start: number, end: number): number {
  return (xxHash32(frame, start, end) >>> 8) & 0xff;
}

function wrongChecksum(at: number): DamagedError {
  return new DamagedError('an lz4 frame has a wrong header checksum', at);
}
