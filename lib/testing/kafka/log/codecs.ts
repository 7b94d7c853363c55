import { gzipSync } from 'node:zlib';

import { builtInCodecs, inflaterOf } from '../../../kafka/compression/codecs';
import { AppendRefusal } from './AppendRefusal';
import { lz4 } from './compression/lz4';
import { snappy } from './compression/snappy';
import { zstd } from './compression/zstd';
import type { MessageFormat } from './entryLayout';

/** The compression codecs. A codec's index in this array is its id in the attributes of messages and batches. */
export const CODEC_NAMES = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
/**
 * The name of a compression codec: "none", "gzip", "snappy", "lz4" or "zstd".
 *
 * @useDeclaredType
 */
export type LogCodec = (typeof CODEC_NAMES)[number];

export const NO_CODEC = 0;
export const LZ4 = 3;
export const ZSTD = 4;

/** The maximum size of decompressed data, so that a small compressed batch cannot exhaust the memory. */
const MAX_INFLATED_BYTES = 256 * 1024 * 1024;

/**
 * Decompresses a message set or record batch. If the data is corrupt, throws an AppendRefusal with the error code that
 * real brokers return.
 */
export function inflated(codec: number, format: MessageFormat, compressed: Buffer): Buffer {
  const inflate = inflaterOf(builtInCodecs, codec, format);
  if (inflate === null) throw new AppendRefusal('UNKNOWN_SERVER_ERROR', `unknown codec ${codec}`);
  try {
    return inflate(compressed, MAX_INFLATED_BYTES);
  } catch (error) {
    throw new AppendRefusal(
      'UNKNOWN_SERVER_ERROR',
      `invalid ${CODEC_NAMES[codec] ?? ''} set: ${String(error)}`,
    );
  }
}

/** Compresses encoded messages with a codec. `format` is their message format, which affects the lz4 header. */
export function compressed(codec: number, format: MessageFormat, bytes: Buffer): Buffer {
  switch (CODEC_NAMES[codec]) {
    case 'gzip':
      return gzipSync(bytes);
    case 'snappy':
      return snappy(bytes);
    case 'lz4':
      return lz4(bytes, format === 0);
    case 'zstd':
      return zstd(bytes);
    default:
      return bytes;
  }
}
