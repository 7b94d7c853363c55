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

/**
 * A range of offsets that were written in the same leader epoch. For message formats 0 and 1, `epoch` is `NO_EPOCH`.
 */
export interface EpochRange {
  readonly epoch: number;
  readonly firstOffset: number;
  nextOffset: number;
}

/** The result of scanning the entries of a message set without reading the messages. */
export interface MessageSetScan {
  /** The total size of the complete, valid entries at the start of the data. */
  readonly validBytes: number;
  /**
   * The offset after the last complete entry, at which the next fetch starts. It is -1 if there is no complete entry.
   */
  readonly nextOffset: number;
  /** True if the data ends with an incomplete message or batch, which the broker cut off at the fetch size limit. */
  readonly partial: boolean;
  /**
   * If the first message or batch is incomplete, the size that it would have in full. 0 if it is complete or its size
   * is unknown.
   */
  readonly needsBytes: number;
  /** True if the scan stopped at an invalid entry. */
  readonly damaged: boolean;
  /** The leader epochs of the complete entries, in offset order. */
  readonly epochs: readonly EpochRange[];
}

/**
 * Scans fetched data by reading the header of each entry, without parsing its messages. Never throws.
 *
 * The scan stops and sets `damaged` at an entry that has one of these faults:
 *
 * - Its size is impossible.
 * - Its offset is negative or beyond 2^53-2.
 * - It is a batch that starts before the previous entry ends.
 * - It is a batch whose last offset cannot be determined.
 *
 * A damaged entry is never skipped silently: `nextOffset` stays before it, so it is fetched again until the application
 * seeks past it. Always pass all of `records` to `MessageCursor`. The cursor delivers the messages before the damaged
 * entry, and then throws MESSAGE_CORRUPT.
 *
 * Checksums are normally left to the cursor. The scan verifies a checksum only if a batch header has an implausible
 * last offset, because the next fetch would otherwise start at a wrong offset.
 *
 * Since Kafka 2.0, brokers pad down-converted data with an incomplete entry of offset -1. Padding counts as neither
 * `partial` nor `damaged`. If a broker had nothing to convert, for example because it found only transaction markers,
 * the padding is all that it sends. The broker may answer every fetch that way without waiting, so the caller must back
 * off as it does after an empty response.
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
    // Keep the highest offset rather than the latest. Some brokers repeat the first messages when they down-convert, so
    // offsets can go backwards.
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
 * Returns the last offset of a record batch, or -1 if it cannot be determined.
 *
 * The value in the batch header is trusted if it is plausible: valid, below the high watermark, and below the first
 * offset of the next batch. An implausible value is used only if the batch's checksum is correct. If the checksum is
 * wrong, the batch is assumed to end just before the next batch. This assumption lets the scan continue, because
 * `MessageCursor` may be able to skip the corrupt batch and read the later ones.
 */
function lastOffsetOf(source: SetBytes, at: number, end: number, highWatermark: number): number {
  const last = lastOffsetOfBatch(source.view, at);
  const next = nextEntryOffset(source, end);
  if (last >= 0 && last < highWatermark && last < next) return last;
  if (hasValidBatchCrc(source, at, end)) return last;
  return next === Infinity ? -1 : next - 1;
}

/**
 * Returns the last offset of a message or batch of which only the beginning was fetched. If the header of a batch is
 * incomplete, it returns the batch's first offset instead. The result is negative if the bytes show no valid offset.
 */
export function lastOffsetOfCut(cut: Buffer): number {
  if (cut.length < ENTRY_HEADER_BYTES) return -1;
  const view = viewOf(cut);
  const isBatch = cut.length >= RECORDS_AT && view.getInt8(MAGIC_AT) === RECORD_BATCH;
  // The offset field of a record batch is its first offset. In formats 0 and 1, the field is the last offset.
  const offset = isBatch ? lastOffsetOfBatch(view, 0) : readInt64(view, 0);
  return offset <= MAX_OFFSET ? offset : -1;
}
