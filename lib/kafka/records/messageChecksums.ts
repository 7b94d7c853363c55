import { crc32 } from './crc32';
import { crc32c } from './crc32c';
import { ENTRY_HEADER_BYTES, MAGIC_AT, MIN_MESSAGE_BYTES, RECORD_BATCH, SIZE_AT } from './messageFormat';
import { SetBytes } from './SetBytes';

const CRC_BYTES = 4;

/** Each entry has a checksum of all that follows it. */
interface Checksum {
  readonly crcAt: number;
  readonly of: (source: SetBytes, start: number, end: number) => number;
}

const OF_MESSAGES: Checksum = {
  crcAt: 12,
  of: ({ bytes, view }, start, end) => crc32(bytes, view, start, end),
};
const OF_BATCHES: Checksum = { crcAt: 17, of: ({ view }, start, end) => crc32c(view, start, end) };

/** Entries are checked together up to this size, which stays in the processor's cache. */
const scratch = new SetBytes(Buffer.allocUnsafeSlow(32 * 1024));
/** Copying a larger entry costs more than a call of its own. */
const MAX_JOINED_BYTES = 4096;

/** Whether the message of format 0 or 1 in the entry at `source[at..end)` has the right checksum. */
export function hasValidCrc(source: SetBytes, at: number, end: number): boolean {
  return isValid(OF_MESSAGES, source, at, end);
}

/** The same for a record batch. */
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

/** The end of the small, complete entries from `from` on that have this kind of checksum and fit into the scratch buffer. */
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
 * Checks many entries with one checksum, because a call of the library costs more than a small entry does.
 *
 * A CRC keeps a 32-bit state, XORs the next four bytes into it, and returns its inverse. After a valid entry, the state is the
 * inverse of the stored checksum. A copy of the entries has that value in place of the next entry's header, followed by zeros.
 * That clears the state, and inverting the next four bytes stands in for the initial state of all ones. So each entry starts
 * afresh, and the result is the checksum of the last one. After a damaged entry the state is not cleared, and the difference
 * carries through to the result.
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
