import { DamagedError, TooLargeError } from './damage';
import { decodeLz4Block } from './lz4Block';
import { type Lz4Header, readLz4Header } from './lz4Header';
import { finishedOutput, outputFor } from './outputBuffer';
import { xxHash32 } from './xxHash32';

/** Set in the size of an uncompressed block. */
const STORED = 0x8000_0000;
const SIZE_BYTES = 4;
const CHECKSUM_BYTES = 4;
/** The maximum compression ratio: a length byte adds at most this to a match. */
const MAX_BYTES_PER_BYTE = 255;

/** Decompresses one frame. Further bytes are an error; the JVM's reader would silently lose them. */
export function lz4Frame(compressed: Buffer, maxBytes: number): Buffer {
  const header = readLz4Header(compressed);
  const boundBytes = boundOf(compressed, header);
  const { contentBytes } = header;
  if (contentBytes !== null) {
    if (contentBytes > boundBytes) {
      throw new DamagedError(`an lz4 frame of ${compressed.length} bytes claims to hold ${contentBytes}`, 0);
    }
    if (contentBytes > maxBytes) throw new TooLargeError(maxBytes);
  }
  const output = outputFor(Math.min(contentBytes ?? boundBytes, maxBytes));
  const sizeBytes = decodeBlocks(compressed, header, output, maxBytes);
  if (contentBytes !== null && contentBytes !== sizeBytes) {
    throw new DamagedError(`an lz4 frame contains ${sizeBytes} bytes instead of ${contentBytes}`, 0);
  }
  if (header.contentChecksum) {
    const checksumAt = compressed.length - CHECKSUM_BYTES;
    if (xxHash32(output, 0, sizeBytes) !== compressed.readUInt32LE(checksumAt)) {
      throw new DamagedError('an lz4 frame has a wrong content checksum', checksumAt);
    }
  }
  return finishedOutput(output, sizeBytes);
}

/** Checks the sizes of all blocks. Returns their maximum decompressed size. */
function boundOf(compressed: Buffer, header: Lz4Header): number {
  const { endAt, maxBlockBytes, blockChecksums, contentChecksum } = header;
  const checksumBytes = blockChecksums ? CHECKSUM_BYTES : 0;
  let boundBytes = 0;
  let at = endAt;
  for (;;) {
    if (compressed.length - at < SIZE_BYTES)
      throw new DamagedError('an lz4 frame ends without its end mark', at);
    const size = compressed.readUInt32LE(at);
    if (size === 0) break;
    const blockBytes = size % STORED;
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
    const size = compressed.readUInt32LE(at);
    at += SIZE_BYTES;
    if (size === 0) return out;
    const end = at + (size % STORED);
    if (header.blockChecksums && xxHash32(compressed, at, end) !== compressed.readUInt32LE(end)) {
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

/** The output buffer fits everything allowed, so either the limit or the size in the header was exceeded. */
function overflowError({ contentBytes }: Lz4Header, maxBytes: number, at: number): Error {
  return contentBytes === null
    ? new TooLargeError(maxBytes)
    : new DamagedError(`an lz4 frame contains more than its ${contentBytes} bytes`, at);
}
