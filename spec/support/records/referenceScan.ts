import { hasValidChecksum, lastOffsetOf } from './referenceBatch';

const MAX_OFFSET = BigInt(Number.MAX_SAFE_INTEGER) - 1n;

/**
 * The result of scanning a message set: the size of its valid part, the next offset to fetch (-1 if no message or batch
 * is valid), and whether the scan stopped at damaged data.
 */
export interface ReferenceScan {
  readonly validBytes: number;
  readonly nextOffset: bigint;
  readonly damaged: boolean;
}

/** Finds the complete entries (messages or batches) at the start of `bytes`, and the next offset to fetch. */
export function scanByReference(bytes: Buffer): ReferenceScan {
  let at = 0;
  let last: bigint | null = null;
  while (bytes.length - at >= 12) {
    const size = bytes.readInt32BE(at + 8);
    if (size < 14) return { validBytes: at, nextOffset: offsetAfter(last), damaged: true };
    if (size > bytes.length - at - 12) break;
    const entry = bytes.subarray(at, at + 12 + size);
    const offset = entry.readBigInt64BE(0);
    const isBatch = entry.readInt8(16) === 2;
    const lastHere = isBatch ? trustedLast(entry, bytes.subarray(at + entry.length)) : offset;
    const isOutOfOrder = isBatch && last !== null && offset <= last;
    if (offset < 0n || offset > MAX_OFFSET || lastHere === null || isOutOfOrder) {
      return { validBytes: at, nextOffset: offsetAfter(last), damaged: true };
    }
    // Keep the largest offset so far, because brokers sometimes send an entry of format 0 or 1 twice.
    if (last === null || lastHere > last) last = lastHere;
    at += entry.length;
  }
  return { validBytes: at, nextOffset: offsetAfter(last), damaged: false };
}

/**
 * Returns the last offset of `batch`, or null if it is unknown. `rest` holds the bytes after the batch.
 *
 * The last offset in the header is suspect if it is invalid or overlaps the next message or batch. If the checksum is
 * wrong too, the batch is assumed to end just before that next message or batch.
 */
function trustedLast(batch: Buffer, rest: Buffer): bigint | null {
  const stated = lastOffsetOf(batch);
  const nextEntryOffset = rest.length >= 8 ? rest.readBigInt64BE(0) : -1n;
  const next = nextEntryOffset > 0n && nextEntryOffset <= MAX_OFFSET ? nextEntryOffset : null;
  if (stated !== null && (next === null || stated < next)) return stated;
  if (hasValidChecksum(batch)) return stated;
  return next === null ? null : next - 1n;
}

function offsetAfter(last: bigint | null): bigint {
  return last === null ? -1n : last + 1n;
}
