import { builtInCodecs } from '../../../lib/kafka/compression/codecs';
import { Library, libraryFailures } from '../../../lib/kafka/compression/Library';
import { crcLibrary } from '../../../lib/kafka/records/crcLibrary';

/**
 * Makes all compression and checksum libraries appear to be missing, as in a bundled application. Returns a function
 * that undoes this.
 */
export function hideLibraries(): () => void {
  // eslint-disable-next-line @typescript-eslint/unbound-method
  const { get } = Library.prototype;
  Library.prototype.get = () => null;
  return () => {
    Library.prototype.get = get;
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
