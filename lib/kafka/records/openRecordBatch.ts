import type { AbortedTransactions } from './AbortedTransactions';
import { InflatedSet } from './InflatedSet';
import type { Inflating } from './inflateSet';
import { emptyFields } from './MessageFields';
import { APPEND_TIME_BIT, CODEC_BITS, readInt64 } from './messageFormat';
import {
  BASE_TIMESTAMP_AT,
  BATCH_ATTRIBUTES_AT,
  CONTROL_BIT,
  lastOffsetOfBatch,
  MAX_TIMESTAMP_AT,
  PRODUCER_ID_AT,
  RECORD_COUNT_AT,
  RECORDS_AT,
  TRANSACTIONAL_BIT,
} from './recordBatch';
import { RecordReader } from './RecordReader';

/* A control batch has one record. Its key is a version (int16) and a type (int16). */
const MARKER_KEY_BYTES = 4;
const MARKER_TYPE_AT = 2;
const ABORT = 0;

/**
 * Returns a reader for the records of the batch in the entry at `bytes[at..end)`, whose checksum is correct. Returns null if none
 * of them is delivered: they are transaction markers, aborted, removed by compaction, or below `from`.
 */
export function openRecordBatch(
  bytes: Buffer,
  view: DataView,
  at: number,
  end: number,
  from: number,
  inflating: Inflating,
  aborted: AbortedTransactions | null,
): RecordReader | null {
  const firstOffset = readInt64(view, at);
  const lastOffset = lastOffsetOfBatch(view, at);
  const attributes = view.getUint8(at + BATCH_ATTRIBUTES_AT);
  const count = view.getInt32(at + RECORD_COUNT_AT);
  const recordsAt = at + RECORDS_AT;
  const producerId = readInt64(view, at + PRODUCER_ID_AT);
  const isAppendTime = (attributes & APPEND_TIME_BIT) !== 0;
  const base = {
    firstOffset,
    lastOffset,
    timestamp: readInt64(view, at + BASE_TIMESTAMP_AT),
    appendTimestamp: isAppendTime ? readInt64(view, at + MAX_TIMESTAMP_AT) : null,
  };
  if (count === 0 && recordsAt === end) return null;
  const codec = attributes & CODEC_BITS;
  const open = (): RecordReader => {
    if (codec === 0) return new RecordReader(bytes, recordsAt, end, count, base);
    const header = { codec, magic: 2, firstOffset, lastOffset } as const;
    const set = new InflatedSet(inflating, header, bytes.subarray(recordsAt, end));
    return new RecordReader(set.bytes, 0, set.bytes.length, count, base, set);
  };
  if ((attributes & CONTROL_BIT) !== 0) {
    // This also applies below `from`; otherwise later batches would count as part of its transaction.
    if (aborted !== null && isAbortMarker(open())) aborted.abortMarker(producerId, lastOffset);
    return null;
  }
  if ((attributes & TRANSACTIONAL_BIT) !== 0 && aborted?.covers(producerId, lastOffset)) return null;
  return lastOffset < from ? null : open();
}

/** Whether a control batch marks its producer's transaction as aborted. */
function isAbortMarker(marker: RecordReader): boolean {
  const into = emptyFields();
  if (!marker.next(into, 0) || into.key === null) return false;
  return into.key.length >= MARKER_KEY_BYTES && into.key.readInt16BE(MARKER_TYPE_AT) === ABORT;
}
