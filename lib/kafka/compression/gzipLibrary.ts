import { constants, createGunzip, gzipSync, type Gunzip, type ZlibReset } from 'node:zlib';

import { Library } from './Library';

/** The stream keeps a buffer of this size. For larger sets, a new stream is a small part of the cost. */
export const MAX_SMALL_BYTES = 32 * 1024;

/** Not documented, but Node keeps them for packages such as minizlib, with which npm unpacks. */
interface SyncGunzip extends Gunzip, ZlibReset {
  _handle: { close(): void };
  /** Does the work of `gunzipSync`. It also adds a listener for errors, and closes and removes the handle. */
  _processChunk(input: Buffer, flush: number): Buffer;
}

/** `gunzipSync` sets up a stream for each call, which takes longer than a small set does. This keeps one stream open. */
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

/** Returns a view that is valid until the next call. Null if the set is damaged or not small, or if the runtime has no such stream. */
export function gunzipSmall(compressed: Buffer): Buffer | null {
  try {
    return gzipLibrary.get()?.(compressed) ?? null;
  } catch {
    gzipLibrary.forget();
    return null;
  }
}
