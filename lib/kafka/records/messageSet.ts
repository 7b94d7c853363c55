import { NO_EPOCH } from '../protocol/leaderEpoch';
import { hasValidBatchCrc } from './messageChecksums';
import {
  ENTRY_HEADER_BYTES,
  MIN_MESSAGE_BYTES,
  MAX_OFFSET,
  readInt64,
  MAGIC_AT,
  RECORD_BATCH,
  SIZE_AT,
  viewOf,
} from './messageFormat';
import { LEADER_EPOCH_AT, nextEntryOffset, lastOffsetOfBatch, RECORDS_AT } from './recordBatch';
import { SetBytes } from './SetBytes';

/** Consecutive entries that one leader has written. Formats 0 and 1 have `NO_EPOCH`. */
export interface EpochRange {
  readonly epoch: number;
  readonly firstOffset: number;
  nextOffset: number;
}

/** The result of scanning the entries of a message set without reading the messages. */
export interface MessageSetScan {
  /** Size of the complete entries at the start. */
  readonly validBytes: number;
  /** The offset after the complete entries, where the next fetch starts; -1 if there is no complete entry. */
  readonly nextOffset: number;
  /** True if another entry follows that is truncated by the fetch size. */
  readonly partial: boolean;
  /** The fetch size needed for the first entry if that one is truncated; 0 if it is complete or its size is unknown. */
  readonly needsBytes: number;
  /** True if the scan stopped at an invalid entry. */
  readonly damaged: boolean;
  /** Of the complete entries. */
  readonly epochs: readonly EpochRange[];
}

/**
 * Scans the entries of a set by their offsets and sizes only. Never throws.
 *
 * An entry is `damaged` if its size is impossible, if its offset is negative or beyond 2^53-2, or if it is a batch that starts
 * before the previous entry ends. Such an entry is never skipped silently: `nextOffset` stays before it. Always pass all of
 * `records` to the cursor; it delivers the messages before the damage and then throws MESSAGE_CORRUPT. Until the application
 * seeks past the damage, a fetch at `nextOffset` returns the same damaged entry.
 *
 * The cursor checks checksums. The one exception is a batch whose header claims an impossible last offset, because the next fetch
 * would start at a wrong offset.
 *
 * Since 2.0, brokers pad a converted set with a truncated entry of offset -1, which is neither `partial` nor `damaged`. If that is
 * the only entry, the broker had nothing to convert, for example only transaction markers. Treat it like an empty response: it
 * may arrive immediately and repeatedly, so back off.
 */
export function scanMessageSet(records: Buffer, highWatermark = Infinity): MessageSetScan {
  const source = new SetBytes(records);
  const { view } = source;
  const length = records.length;
  let at = 0;
  let lastOffset = -1;
  let needsBytes = 0;
  let damaged = false;
  const epochs: EpochRange[] = [];
  let range: EpochRange | undefined;
  while (length - at >= ENTRY_HEADER_BYTES) {
    const sizeBytes = view.getInt32(at + SIZE_AT);
    const entryBytes = ENTRY_HEADER_BYTES + sizeBytes;
    if (sizeBytes < MIN_MESSAGE_BYTES) {
      damaged = true;
      break;
    }
    if (entryBytes > length - at) {
      needsBytes = entryBytes;
      break;
    }
    const offset = readInt64(view, at);
    const isBatch = view.getInt8(at + MAGIC_AT) === RECORD_BATCH;
    const last = isBatch ? lastOffsetOf(source, at, at + entryBytes, highWatermark) : offset;
    if (offset < 0 || offset > MAX_OFFSET || last < 0 || (isBatch && offset <= lastOffset)) {
      damaged = true;
      break;
    }
    // Some brokers repeat the first entries when they convert, see MessageCursor.
    if (last > lastOffset) lastOffset = last;
    const epoch = isBatch ? Math.max(NO_EPOCH, view.getInt32(at + LEADER_EPOCH_AT)) : NO_EPOCH;
    if (range?.epoch === epoch) range.nextOffset = lastOffset + 1;
    else epochs.push((range = { epoch, firstOffset: offset, nextOffset: lastOffset + 1 }));
    at += entryBytes;
  }
  const padding = length - at >= 8 && view.getInt32(at) < 0;
  const partial = at < length && !damaged && !padding;
  return {
    validBytes: at,
    nextOffset: at === 0 ? -1 : lastOffset + 1,
    partial,
    needsBytes: partial && at === 0 ? needsBytes : 0,
    damaged,
    epochs,
  };
}

/**
 * Returns the last offset of a batch, or -1 if it is damaged. A last offset beyond the high watermark or the next batch is only
 * trusted if the checksum is correct. Otherwise the batch ends before the next one, since the cursor may skip it entirely.
 */
function lastOffsetOf(source: SetBytes, at: number, end: number, highWatermark: number): number {
  const last = lastOffsetOfBatch(source.view, at);
  const next = nextEntryOffset(source, end);
  if (last >= 0 && last < highWatermark && last < next) return last;
  if (hasValidBatchCrc(source, at, end)) return last;
  return next === Infinity ? -1 : next - 1;
}

/** Last offset of a truncated entry, or -1 if it is unknown. */
export function lastOffsetOfCut(cut: Buffer): number {
  if (cut.length < ENTRY_HEADER_BYTES) return -1;
  const view = viewOf(cut);
  const isBatch = cut.length >= RECORDS_AT && view.getInt8(MAGIC_AT) === RECORD_BATCH;
  // In formats 0 and 1, a compressed set has the offset of its last message. A batch has that of its first.
  const offset = isBatch ? lastOffsetOfBatch(view, 0) : readInt64(view, 0);
  return offset <= MAX_OFFSET ? offset : -1;
}
