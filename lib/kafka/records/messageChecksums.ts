import { crc32 } from './crc32';
import { crc32c } from './crc32c';
import { ENTRY_HEADER_BYTES, MAGIC_AT, MIN_MESSAGE_BYTES, RECORD_BATCH, SIZE_AT } from './messageFormat';
import { SetBytes } from './SetBytes';

const CRC_BYTES = 4;

/**
 * Describes the checksum of one message format: its position in an entry, and the function that computes it. The
 * checksum covers all bytes of the entry after the checksum field.
 */
interface Checksum {
  readonly crcAt: number;
  readonly of: (source: SetBytes, start: number, end: number) => number;
}

const OF_MESSAGES: Checksum = {
  crcAt: 12,
  of: ({ bytes, view }, start, end) => crc32(bytes, view, start, end),
};
const OF_BATCHES: Checksum = { crcAt: 17, of: ({ view }, start, end) => crc32c(view, start, end) };

/**
 * The buffer into which several small messages or batches are copied, so that a single CRC call can verify all their
 * checksums. It is small enough to fit into the CPU cache.
 */
const scratch = new SetBytes(Buffer.allocUnsafeSlow(32 * 1024));
/**
 * A message or batch up to this size is copied together with its neighbours, so that a single CRC call can verify them
 * all. A larger one is verified on its own, because copying it would cost more than a separate call.
 */
const MAX_JOINED_BYTES = 4096;

/** Returns true if the message of format 0 or 1 at `source[at..end)` has a correct checksum. */
export function hasValidCrc(source: SetBytes, at: number, end: number): boolean {
  return isValid(OF_MESSAGES, source, at, end);
}

/** Returns true if the record batch at `source[at..end)` has a correct checksum. */
export function hasValidBatchCrc(source: SetBytes, at: number, end: number): boolean {
  return isValid(OF_BATCHES, source, at, end);
}

function isValid(checksum: Checksum, source: SetBytes, at: number, end: number): boolean {
  const { view, checked } = source;
  if (at < checked.from || at >= checked.to) {
    checked.from = at;
    checked.to = endOfRun(checksum, source, at);
    checked.isValid = checked.to > end && areAllValid(checksum, source, at, checked.to);
  }
  const crcAt = at + checksum.crcAt;
  return checked.isValid || checksum.of(source, crcAt + CRC_BYTES, end) === view.getInt32(crcAt);
}

/**
 * Returns the end position of the consecutive entries, starting at `from`, that can be verified in one pass. They must
 * be small and complete, use the given kind of checksum, and together fit into the scratch buffer.
 */
function endOfRun(checksum: Checksum, { bytes, view }: SetBytes, from: number): number {
  const limit = Math.min(bytes.length, from + scratch.bytes.length);
  let at = from;
  while (
    at + MAGIC_AT < limit &&
    (view.getInt8(at + MAGIC_AT) === RECORD_BATCH) === (checksum === OF_BATCHES)
  ) {
    const sizeBytes = view.getInt32(at + SIZE_AT);
    if (
      sizeBytes < MIN_MESSAGE_BYTES ||
      sizeBytes > Math.min(MAX_JOINED_BYTES, limit - at - ENTRY_HEADER_BYTES)
    )
      break;
    at += ENTRY_HEADER_BYTES + sizeBytes;
  }
  return at;
}

/**
 * Returns true if all entries (messages or batches) in `bytes[from..to)` have correct checksums. It calls the CRC
 * function only once for all of them, because for a small entry, the call takes longer than the computation.
 *
 * A CRC has a 32-bit state that starts as all ones. Each step XORs the next four input bytes into the state, and the
 * result is the final state inverted. So after a valid entry, the state is the inverse of the entry's stored checksum.
 * The function copies the entries, and makes two edits to each, so that the CRC restarts there:
 *
 * 1. It overwrites the entry's header with the state expected after the previous entry, followed by zeros. If the
 *    previous entry was valid, the state is XORed with itself and becomes zero.
 * 2. It inverts the four bytes after the header. That has the same effect as starting with a state of all ones.
 *
 * If all entries are valid, the result therefore equals the checksum of the last entry. After a corrupt entry, the
 * state does not become zero, and the result differs.
 */
function areAllValid({ crcAt, of }: Checksum, { bytes, view }: SetBytes, from: number, to: number): boolean {
  const sizeBytes = bytes.copy(scratch.bytes, 0, from, to);
  const copy = scratch.view;
  const checkedAt = crcAt + CRC_BYTES;
  let crc = 0;
  for (let at = 0; at < sizeBytes; at += ENTRY_HEADER_BYTES + view.getInt32(from + at + SIZE_AT)) {
    for (let zeroAt = crcAt; zeroAt > 0; zeroAt -= CRC_BYTES) copy.setInt32(at + zeroAt, 0);
    copy.setInt32(at, ~crc, true);
    copy.setInt32(at + checkedAt, ~view.getInt32(from + at + checkedAt));
    crc = view.getInt32(from + at + crcAt);
  }
  return of(scratch, 0, sizeBytes) === crc;
}
