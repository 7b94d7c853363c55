import * as zlib from 'node:zlib';

import { DamagedError, TooLargeError } from './damage';
import { type Allocate, finishedOutput, outputFor, resultOf } from './outputBuffer';
import { zstdStream } from './zlibStreams';
import { type ZstdFrame, zstdFramesOf, BLOCK_HEADER_BYTES, RLE_BLOCK, RAW_BLOCK } from './zstdFrames';
import { zstdLibrary } from './zstdLibrary';
import { ZstdLiterals } from './zstdLiterals';
import { ZstdSequences } from './zstdSequences';

type NativeZstd = (bytes: Buffer, options: { maxOutputLength: number; chunkSize: number }) => Buffer;

/**
 * Node's own zstd decompressor, or undefined before Node 22.15. The cast is needed because the types of Node 20 lack
 * it.
 */
const native = (zlib as { readonly zstdDecompressSync?: NativeZstd }).zstdDecompressSync;

const MIN_CHUNK_BYTES = 1024;
const MAX_CHUNK_BYTES = 1024 * 1024;

/** For less compressed data, resetting the reused stream costs more on Node 22.15 than the stream saves. */
const STREAM_FROM_BYTES = 1024;

/**
 * For compressed data below this size, the WebAssembly library is faster than `zstdDecompressSync`, which sets up a new
 * stream and window for each call.
 */
const LIBRARY_BELOW_BYTES = native === undefined ? Infinity : 32 * 1024;

const withoutLibrary: typeof zstdInJs = native === undefined ? zstdInJs : zstdNative(native);

/**
 * Decompresses all zstd frames in `compressed`. It tries Node's reused stream and then the WebAssembly decoder, each for
 * the sizes that suit it. The rest goes to `zstdDecompressSync`, or to the JavaScript decoder if Node has no zstd. Only
 * these two report what is wrong with the data.
 */
export function zstd(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const frames = zstdFramesOf(compressed);
  let decoded = decodeInStream(compressed, frames, maxBytes);
  if (compressed.length < LIBRARY_BELOW_BYTES)
    decoded ??= zstdLibrary.decode(compressed, boundOf(frames, maxBytes));
  return decoded === null ? withoutLibrary(compressed, maxBytes, allocate) : resultOf(decoded, allocate);
}

/**
 * Returns a view that is valid until the next call, or null if another decoder is needed. The stream gets only a single,
 * complete frame, because it may stop after the first one, and accept an incomplete one without an error.
 */
function decodeInStream(compressed: Buffer, frames: readonly ZstdFrame[], maxBytes: number): Buffer | null {
  if (zstdStream === null || compressed.length < STREAM_FROM_BYTES) return null;
  const [frame] = frames;
  if (frame?.start !== 0 || frame.end !== compressed.length) return null;
  if (frame.boundBytes > zstdStream.maxBytes) return null;
  const output = zstdStream.decode(compressed);
  if (output === null || output.length > maxBytes) return null;
  return frame.contentBytes === null || frame.contentBytes === output.length ? output : null;
}

/**
 * Decompresses zstd data in JavaScript. This is the fallback for Node versions before 22.15, which have no built-in
 * zstd. The function is exported only for tests.
 */
export function zstdInJs(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const frames = zstdFramesOf(compressed);
  const output = outputFor(boundOf(frames, maxBytes));
  const to = Math.min(output.length, maxBytes);
  let out = 0;
  for (const frame of frames) {
    const outEnd = decodeZstdFrame(compressed, frame, output, out, to);
    if (outEnd < 0) throw overflowError(frame, maxBytes);
    assertContentSize(frame, outEnd - out);
    out = outEnd;
  }
  return finishedOutput(output, out, allocate);
}

/**
 * Wraps Node's zstd function so that it is called with one complete frame at a time. On its own, Node's function stops
 * after the first frame, and accepts an incomplete frame without an error. The wrapper is exported only for tests.
 */
export function zstdNative(decompress: NativeZstd): (compressed: Buffer, maxBytes: number) => Buffer {
  return (compressed, maxBytes) => {
    const frames = zstdFramesOf(compressed);
    boundOf(frames, maxBytes);
    const parts: Buffer[] = [];
    let out = 0;
    for (const frame of frames) {
      // One spare byte lets zlib detect the end of the output without allocating a second chunk.
      const boundBytes = Math.min(frame.boundBytes, maxBytes) + 1;
      const chunkSize = Math.min(Math.max(boundBytes, MIN_CHUNK_BYTES), MAX_CHUNK_BYTES);
      const maxOutputLength = Math.max(maxBytes - out, 1);
      const part = decompress(compressed.subarray(frame.start, frame.end), { maxOutputLength, chunkSize });
      assertContentSize(frame, part.length);
      out += part.length;
      if (out > maxBytes) throw new TooLargeError(maxBytes);
      parts.push(part);
    }
    const [first] = parts;
    return first !== undefined && parts.length === 1 ? slim(first) : Buffer.concat(parts, out);
  };
}

/**
 * Returns an upper bound for the decompressed size of the frames, at most `maxBytes`. Throws TooLargeError if the sizes
 * stated in the frame headers already exceed `maxBytes`.
 */
function boundOf(frames: readonly ZstdFrame[], maxBytes: number): number {
  let declaredBytes = 0;
  let boundBytes = 0;
  for (const frame of frames) {
    declaredBytes += frame.contentBytes ?? 0;
    boundBytes += frame.boundBytes;
  }
  if (declaredBytes > maxBytes) throw new TooLargeError(maxBytes);
  return Math.min(boundBytes, maxBytes);
}

function assertContentSize({ contentBytes, start }: ZstdFrame, sizeBytes: number): void {
  if (contentBytes === null || contentBytes === sizeBytes) return;
  throw new DamagedError(`a zstd frame contains ${sizeBytes} bytes instead of ${contentBytes}`, start);
}

/**
 * Creates the error for output that does not fit into the output buffer. If the frame header states a size, the frame
 * is reported as corrupt. Otherwise the output has exceeded `maxBytes`.
 */
function overflowError({ contentBytes, start }: ZstdFrame, maxBytes: number): Error {
  return contentBytes === null
    ? new TooLargeError(maxBytes)
    : new DamagedError(`a zstd frame contains more than its ${contentBytes} bytes`, start);
}

/**
 * Returns a copy of `bytes` if it is a view that would keep a much larger buffer in memory, and `bytes` itself
 * otherwise.
 */
function slim(bytes: Buffer): Buffer {
  return bytes.buffer.byteLength > 2 * bytes.length ? Buffer.from(bytes) : bytes;
}

/**
 * Decompresses a frame to `output[from..to)`. Returns the position after the last byte written, or -1 if the output
 * does not fit. The frame's content checksum is not verified, because Kafka's own checksum covers the data.
 */
function decodeZstdFrame(input: Buffer, frame: ZstdFrame, output: Buffer, from: number, to: number): number {
  const view = new DataView(input.buffer, input.byteOffset, input.length);
  const literals = new ZstdLiterals(input, view);
  const sequences = new ZstdSequences(input, view, output, from);
  let at = frame.blocksAt;
  let out = from;
  for (let last = false; !last;) {
    const header = input.readUIntLE(at, BLOCK_HEADER_BYTES);
    const kind = (header >>> 1) & 3;
    const size = header >>> 3;
    const start = at + BLOCK_HEADER_BYTES;
    const end = start + (kind === RLE_BLOCK ? 1 : size);
    if (kind === RAW_BLOCK || kind === RLE_BLOCK) {
      if (size > to - out) return -1;
      if (kind === RAW_BLOCK) input.copy(output, out, start, end);
      else output.fill(input.readUInt8(start), out, out + size);
      out += size;
    } else {
      const blockEnd = Math.min(out + frame.maxBlockBytes, to);
      const sequencesAt = literals.read(start, end, frame.maxBlockBytes);
      const outEnd = sequences.execute(sequencesAt, end, literals, out, blockEnd);
      if (outEnd < 0) {
        if (blockEnd < out + frame.maxBlockBytes) return -1;
        throw new DamagedError(`a zstd block decompresses to more than ${frame.maxBlockBytes} bytes`, at);
      }
      out = outEnd;
    }
    at = end;
    last = (header & 1) === 1;
  }
  return out;
}
