import { gzipSync } from 'node:zlib';

import { lz4Frame } from './writeLz4';
import { snappyBlock, snappyXerial } from './writeSnappy';
import { zstdFrame } from './writeZstd';

const NO_CODEC = 0;
export const GZIP = 1;
export const SNAPPY = 2;
export const LZ4 = 3;
export const ZSTD = 4;

/** All codecs except "none". */
export const CODECS = [GZIP, SNAPPY, LZ4, ZSTD] as const;

/**
 * The encoders for each codec. Most codecs have several, because producers differ in framing, block size and other
 * options.
 */
const STYLES: Readonly<Record<number, readonly ((bytes: Buffer) => Buffer)[]>> = {
  [NO_CODEC]: [(bytes) => bytes],
  [GZIP]: [(bytes) => gzipSync(bytes, { level: 1 }), (bytes) => gzipSync(bytes, { level: 9 })],
  [SNAPPY]: [
    snappyBlock,
    (bytes) => snappyXerial(bytes, 32_768),
    // Use tiny blocks, so that even a small message set is split into several blocks.
    (bytes) => snappyXerial(bytes, 70),
  ],
  [LZ4]: [
    (bytes) => lz4Frame(bytes),
    (bytes) => lz4Frame(bytes, { contentSize: true, contentChecksum: true }),
    (bytes) => lz4Frame(bytes, { blockBytes: 90, blockChecksums: true }),
    (bytes) => lz4Frame(bytes, { uncompressed: true, contentChecksum: true }),
  ],
  [ZSTD]: [(bytes) => zstdFrame(bytes), (bytes) => zstdFrame(bytes, { blockBytes: 80, withSize: true })],
};

/**
 * Compresses `bytes` with `codec`. `style` selects one of the codec's encoder variants (framing, block size and so on).
 * It is taken modulo the number of variants, so it can be arbitrarily large.
 */
export function compress(codec: number, bytes: Buffer, style = 0): Buffer {
  const styles = STYLES[codec];
  const write = styles?.[style % styles.length];
  if (write === undefined) throw new Error(`unknown codec ${codec}`);
  return write(bytes);
}
