import * as zlib from 'node:zlib';

import { DamagedError, NoDecoderError, TooLargeError } from './damage';
import { type Allocate, resultOf } from './outputBuffer';
import { zstdStream } from './zlibStreams';
import { type ZstdFrame, zstdFramesOf } from './zstdFrames';
import { zstdLibrary } from './zstdLibrary';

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
const LIBRARY_BELOW_BYTES = 32 * 1024;

/** libzstd's result if the output does not fit (ZSTD_error_dstSize_tooSmall). */
const OUTPUT_TOO_SMALL = -70;
/** libzstd's result if it cannot allocate its context (ZSTD_error_memory_allocation). */
const NO_MEMORY = -64;

const inNode = native === undefined ? null : zstdNative(native);

/**
 * Decompresses all zstd frames in `compressed`. If Node has zstd, this tries Node's reused stream and then the
 * WebAssembly decoder, each for the sizes that suit it. The rest goes to `zstdDecompressSync`, which also reports what is
 * wrong with the data. If Node has no zstd, the WebAssembly decoder does everything.
 */
export function zstd(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const frames = zstdFramesOf(compressed);
  if (inNode === null) return resultOf(decodeInLibrary(compressed, frames, maxBytes), allocate);
  let decoded = decodeInStream(compressed, frames, maxBytes);
  if (compressed.length < LIBRARY_BELOW_BYTES)
    decoded ??= zstdLibrary.decode(compressed, boundOf(frames, maxBytes));
  return decoded === null ? inNode(compressed, maxBytes) : resultOf(decoded, allocate);
}

/** Returns a view that is valid until the next call. Throws on any failure, because no other decoder is left to try. */
function decodeInLibrary(compressed: Buffer, frames: readonly ZstdFrame[], maxBytes: number): Buffer {
  const boundBytes = boundOf(frames, maxBytes);
  const output = zstdLibrary.decodeAnySize(compressed, boundBytes, 0);
  if (output === null || output === NO_MEMORY) {
    throw new NoDecoderError(
      'zstd needs WebAssembly in this version of Node, and WebAssembly is turned off (as by --jitless) or cannot get ' +
        'memory (as under ulimit -v); use Node 22.15 or later',
    );
  }
  if (typeof output !== 'number') return output;
  if (output < 0 && output !== OUTPUT_TOO_SMALL)
    throw new DamagedError(`libzstd reports error ${-output} for the frames that start`, 0);
  const sizesAreStated = frames.every(({ contentBytes }) => contentBytes !== null);
  if (boundBytes === maxBytes && !sizesAreStated) throw new TooLargeError(maxBytes);
  throw new DamagedError(
    `more than the ${boundBytes} bytes that their headers allow are in the frames that start`,
    0,
  );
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
 * Returns a copy of `bytes` if it is a view that would keep a much larger buffer in memory, and `bytes` itself
 * otherwise.
 */
function slim(bytes: Buffer): Buffer {
  return bytes.buffer.byteLength > 2 * bytes.length ? Buffer.from(bytes) : bytes;
}
