import * as zlib from 'node:zlib';

import { ReusedStream, type ZlibCodec } from './ReusedStream';

/** For larger data, setting up a new stream takes only a small part of the total time. */
export const gzipStream = new ReusedStream('gzip', 32 * 1024, {
  createStream: zlib.createGunzip,
  compress: (word) => zlib.gzipSync(word, { chunkSize: zlib.constants.Z_MIN_CHUNK }),
  finish: zlib.constants.Z_FINISH,
});

// The types of Node 20 lack zstd.
// eslint-disable-next-line n/no-unsupported-features/node-builtins -- it may be undefined
const { createZstdDecompress } = zlib as {
  readonly createZstdDecompress?: ZlibCodec['createStream'];
};
const ZSTD_E_END = 2;

/** Null before Node 22.15. It has room for one full block, which is enough for most batches. */
export const zstdStream =
  createZstdDecompress === undefined
    ? null
    : new ReusedStream('zstd', 128 * 1024, {
        createStream: createZstdDecompress,
        compress: storedFrameOf,
        finish: ZSTD_E_END,
      });

/** A zstd frame with one uncompressed block. A real compressor would need much memory for each self-test. */
function storedFrameOf(word: string): Buffer {
  const frameHeader = [0x28, 0xb5, 0x2f, 0xfd, 0x20, word.length];
  const lastBlockHeader = [(word.length << 3) | 1, 0, 0];
  return Buffer.from([...frameHeader, ...lastBlockHeader, ...Buffer.from(word)]);
}
