/** A function that returns a buffer of at least `sizeBytes` bytes. */
export type Allocate = (sizeBytes: number) => Buffer;

/** The largest result that a codec may lend. For so few bytes, a new Buffer costs more than the copy. */
export const MAX_LENT_BYTES = 2048;

/** Returns true if a result may be valid only until the next call of a codec. See `Inflate`. */
export function isLent(result: Buffer): boolean {
  return result.length <= MAX_LENT_BYTES;
}

const freshBuffer: Allocate = (sizeBytes) => Buffer.allocUnsafe(sizeBytes);

/** Returns a buffer of exactly `sizeBytes` bytes for the decompressed data, using memory from `allocate`. */
export function resultBuffer(sizeBytes: number, allocate = freshBuffer): Buffer {
  const buffer = allocate(sizeBytes);
  return buffer.length === sizeBytes ? buffer : buffer.subarray(0, sizeBytes);
}

/** Returns decompressed bytes that are in a temporary buffer. They are copied, unless they may be lent. */
export function resultOf(bytes: Buffer, allocate?: Allocate): Buffer {
  if (allocate !== undefined && isLent(bytes)) return bytes;
  const result = resultBuffer(bytes.length, allocate);
  result.set(bytes);
  return result;
}

/** The size of the shared scratch buffer, which is enough for most batches. Kafka's lz4 blocks have 64 KiB. */
const SCRATCH_BYTES = 256 * 1024;

/** The output buffer that the JavaScript lz4 decoder reuses for small outputs. Results are lent or copied out of it. */
let scratch: Buffer | null = null;

/** Returns a temporary output buffer with room for `maxBytes` bytes. It is valid only until the next call. */
export function outputFor(maxBytes: number): Buffer {
  if (maxBytes > SCRATCH_BYTES) return Buffer.allocUnsafeSlow(maxBytes);
  scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  return scratch;
}

/**
 * Returns the first `usedBytes` of a buffer from `outputFor` as the final result. They go through `resultOf` if the buffer is
 * the shared scratch buffer, or if too much of it is unused.
 */
export function finishedOutput(output: Buffer, usedBytes: number, allocate?: Allocate): Buffer {
  const wastedBytes = output.length - usedBytes;
  const used = output.subarray(0, usedBytes);
  return output !== scratch && wastedBytes <= usedBytes >>> 3 ? used : resultOf(used, allocate);
}
