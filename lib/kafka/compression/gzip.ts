import { gunzipSync } from 'node:zlib';

import { type Allocate, resultOf } from './outputBuffer';
import { gzipStream } from './zlibStreams';

const MIN_CHUNK_BYTES = 1024;
/**
 * The maximum size of one output buffer (chunk) of zlib. After each decompression, Node keeps the last chunk in memory
 * for a while. If a chunk could be as large as a whole batch, memory use would exceed `queued.max.bytes`.
 */
const MAX_CHUNK_BYTES = 1024 * 1024;
/** The maximum compression ratio of deflate. */
const MAX_BYTES_PER_BYTE = 1032;

/**
 * Decompresses gzip data. The gzip trailer states the decompressed size, which may be wrong and is therefore used only
 * as a hint. zlib gets an output buffer of that size plus one byte, so that it can usually finish in one step.
 */
export function gunzip(compressed: Buffer, maxBytes: number, allocate?: Allocate): Buffer {
  const hintBytes = compressed.length >= 4 ? compressed.readUInt32LE(compressed.length - 4) + 1 : 0;
  const small = hintBytes <= gzipStream.maxBytes ? gzipStream.decode(compressed) : null;
  if (small !== null && small.length <= maxBytes) return resultOf(small, allocate);
  const plausibleBytes = Math.min(hintBytes, maxBytes + 1, compressed.length * MAX_BYTES_PER_BYTE);
  const chunkSize = Math.min(Math.max(plausibleBytes, MIN_CHUNK_BYTES), MAX_CHUNK_BYTES);
  return gunzipSync(compressed, { maxOutputLength: maxBytes, chunkSize });
}
