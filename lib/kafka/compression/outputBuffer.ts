/** A function that returns a buffer of at least `sizeBytes` bytes. */
export type Allocate = (sizeBytes: number) => Buffer;

const freshBuffer: Allocate = (sizeBytes) => Buffer.allocUnsafe(sizeBytes);

/** Returns a buffer of exactly `sizeBytes` bytes for the decompressed data, using memory from `allocate`. */
export function resultBuffer(sizeBytes: number, allocate = freshBuffer): Buffer {
  const buffer = allocate(sizeBytes);
  return buffer.length === sizeBytes ? buffer : buffer.subarray(0, sizeBytes);
}

/** Copies decompressed bytes out of a temporary buffer that will be reused, and returns the copy. */
export function resultOf(bytes: Buffer, allocate?: Allocate): Buffer {
  const result = resultBuffer(bytes.length, allocate);
  result.set(bytes);
  return result;
}

/** The size of the shared scratch buffer, which is enough for most batches. Kafka's lz4 blocks have 64 KiB. */
const SCRATCH_BYTES = 256 * 1024;

/** The output buffer that the JavaScript lz4 decoder reuses for small outputs. Results are always copied out of it. */
let scratch: Buffer | null = null;

/** Returns a temporary output buffer with room for `maxBytes` bytes. It is valid only until the next call. */
export function outputFor(maxBytes: number): Buffer {
  if (maxBytes > SCRATCH_BYTES) return Buffer.allocUnsafeSlow(maxBytes);
  scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  return scratch;
}

/**
 * Returns the first `usedBytes` of a buffer from `outputFor` as the final result. The bytes are copied if the buffer is
 * the shared scratch buffer, or if too much of it is unused.
 */
export function finishedOutput(output: Buffer, usedBytes: number, allocate?: Allocate): Buffer {
  const wastedBytes = output.length - usedBytes;
  const used = output.subarray(0, usedBytes);
  return output !== scratch && wastedBytes <= usedBytes >>> 3 ? used : resultOf(used, allocate);
}
