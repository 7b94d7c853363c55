/** Larger than most sets. Kafka's lz4 blocks have 64 KiB, zstd blocks 128 KiB. */
const SCRATCH_BYTES = 256 * 1024;

/** Reused by codecs whose header does not contain the size. It is never returned to callers. */
let scratch: Buffer | null = null;

/** A buffer for up to `maxBytes` bytes. It is valid until the next call. */
export function outputFor(maxBytes: number): Buffer {
  if (maxBytes > SCRATCH_BYTES) return Buffer.allocUnsafeSlow(maxBytes);
  scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  return scratch;
}

/** Copies the output into a buffer of its own size. */
export function finishedOutput(output: Buffer, usedBytes: number): Buffer {
  const wastedBytes = output.length - usedBytes;
  if (output !== scratch && wastedBytes <= usedBytes >>> 3) return output.subarray(0, usedBytes);
  const exact = Buffer.allocUnsafe(usedBytes);
  output.copy(exact, 0, 0, usedBytes);
  return exact;
}
