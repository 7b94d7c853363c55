import { crc32c } from './crc32c';
import { MessageReadError } from './MessageReadError';
import { MAX_OFFSET, readInt64 } from './messageFormat';
import {
  CHECKED_FROM,
  CHECKSUM_AT,
  lastOffsetOfBatch,
  RECORD_COUNT_AT,
  RECORDS_AT,
} from './recordBatch';

const OFFSET_BYTES = 8;

/** Whether the record batch in the complete entry at `view[at..end)` has a correct checksum. */
export function hasValidChecksum(view: DataView, at: number, end: number): boolean {
  return crc32c(view, at + CHECKED_FROM, end) === view.getInt32(at + CHECKSUM_AT);
}

/** Offset of the entry at `at`, or Infinity if no entry fits there. */
export function nextEntryOffset(view: DataView, at: number): number {
  const offset = at + OFFSET_BYTES <= view.byteLength ? readInt64(view, at) : -1;
  return offset > 0 && offset <= MAX_OFFSET ? offset : Infinity;
}

/**
 * Returns the last offset of the record batch in the complete entry at `view[at..end)` after checking its checksum. Throws
 * MessageReadError for a damaged batch. Returns null if the whole batch is below `from`; for a damaged batch the next
 * entry must confirm that, because its own header may be wrong.
 */
export function checkedLastOffset(view: DataView, at: number, end: number, from: number): number | null {
  const firstOffset = readInt64(view, at);
  const lastOffset = lastOffsetOfBatch(view, at);
  if (lastOffset >= 0 && hasValidChecksum(view, at, end)) return lastOffset;
  if (nextEntryOffset(view, end) <= from) return null;
  const why = lastOffset < 0 ? 'the header of its batch is malformed' : 'its checksum is wrong';
  throw new MessageReadError('MESSAGE_CORRUPT', why, firstOffset, lastOffsetOfDamaged(view, at, end, from));
}

/**
 * Returns the last offset that is lost with a damaged batch. The last offset in its header is only trusted up to the start of the
 * next batch and up to its number of records, unless `from` shows that its offsets have gaps (compaction).
 */
function lastOffsetOfDamaged(view: DataView, at: number, end: number, from: number): number {
  const firstOffset = readInt64(view, at);
  if (end - at < RECORDS_AT) return firstOffset;
  const declared = Math.min(lastOffsetOfBatch(view, at), nextEntryOffset(view, end) - 1);
  const counted = firstOffset + view.getInt32(at + RECORD_COUNT_AT) - 1;
  return Math.max(firstOffset, counted >= from ? Math.min(declared, counted) : declared);
}
