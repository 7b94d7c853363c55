import * as zlib from 'node:zlib';

import { builtInCodecs } from '../../../lib/kafka/compression/codecs';
import { Library, libraryFailures } from '../../../lib/kafka/compression/Library';
import { zstdLibrary } from '../../../lib/kafka/compression/zstdLibrary';
import { crcLibrary } from '../../../lib/kafka/records/crcLibrary';

/**
 * Makes the compression and checksum libraries appear to be missing, so that their fallbacks run. The zstd library stays
 * if Node has no zstd, because it has no fallback then. Returns a function that undoes this.
 */
export function hideLibraries(): () => void {
  // eslint-disable-next-line @typescript-eslint/unbound-method
  const { get } = Library.prototype;
  const getNothing = (): null => null;
  Library.prototype.get = getNothing;
  const decodeAnySize = zstdLibrary.decodeAnySize.bind(zstdLibrary);
  if (!('zstdDecompressSync' in zlib)) {
    zstdLibrary.decodeAnySize = (...args) => {
      Library.prototype.get = get;
      try {
        return decodeAnySize(...args);
      } finally {
        Library.prototype.get = getNothing;
      }
    };
  }
  return () => {
    Library.prototype.get = get;
    zstdLibrary.decodeAnySize = decodeAnySize;
  };
}

export function withoutLibraries<Result>(work: () => Result): Result {
  const undo = hideLibraries();
  try {
    return work();
  } finally {
    undo();
  }
}

/**
 * Loads all compression and checksum libraries in advance. Otherwise, a spec that measures the memory needed to read a
 * message set would also count the libraries. Throws if a library is missing.
 */
export function loadLibraries(): void {
  builtInCodecs.snappy(Buffer.from('010061', 'hex'), 1);
  builtInCodecs.lz4(Buffer.from('04224d1860408202000000106100000000', 'hex'), 1);
  builtInCodecs.zstd(Buffer.from('28b52ffd200109000061', 'hex'), 1);
  crcLibrary.get();
  if (libraryFailures.length > 0) throw new Error(libraryFailures.join('\n'));
}
