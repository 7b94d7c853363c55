import { constants, createGunzip, gzipSync, type Gunzip, type ZlibReset } from 'node:zlib';

import { Library } from './Library';

/**
 * The maximum output size for the gunzip stream that is reused between batches. That stream keeps a buffer of this
 * size. Larger data is decompressed with `gunzipSync`. `gunzipSync` sets up a new stream for each call, but for large
 * data that takes only a small part of the total time.
 */
export const MAX_SMALL_BYTES = 32 * 1024;

/**
 * A gunzip stream with two internal members. They are undocumented, but Node keeps them because packages such as
 * minizlib, which npm uses, depend on them.
 */
interface SyncGunzip extends Gunzip, ZlibReset {
  _handle: { close(): void };
  /**
   * Decompresses synchronously, as `gunzipSync` does. As side effects, it adds an 'error' listener, closes the handle,
   * and sets `_handle` to null.
   */
  _processChunk(input: Buffer, flush: number): Buffer;
}

/**
 * A gunzip stream that stays open and is reused. `gunzipSync` creates a stream for each call, which takes longer than
 * decompressing a small batch.
 */
const gzipLibrary = new Library('a reusable stream of node:zlib', 'gzip', () => {
  const stream = createGunzip({
    chunkSize: MAX_SMALL_BYTES + 1,
    maxOutputLength: MAX_SMALL_BYTES,
  }) as SyncGunzip;
  const handle = stream._handle;
  handle.close = () => undefined;
  const decode = (compressed: Buffer): Buffer => {
    const output = stream._processChunk(compressed, constants.Z_FINISH);
    stream._handle = handle;
    stream.removeAllListeners('error').reset();
    return output;
  };
  for (const probe of ['first', 'second']) {
    if (String(decode(gzipSync(probe, { chunkSize: constants.Z_MIN_CHUNK }))) !== probe)
      throw new Error('it returns wrong bytes');
  }
  return decode;
});

/**
 * Decompresses gzip data with the reusable stream, and returns a view that is valid only until the next call. Returns
 * null if the data is corrupt, if the output exceeds `MAX_SMALL_BYTES`, or if the runtime cannot reuse a stream.
 */
export function gunzipSmall(compressed: Buffer): Buffer | null {
  try {
    return gzipLibrary.get()?.(compressed) ?? null;
  } catch {
    gzipLibrary.forget();
    return null;
  }
}
