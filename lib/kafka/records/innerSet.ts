import { ENTRY_HEADER_BYTES, MIN_MESSAGE_BYTES, MAX_OFFSET, readInt64, SIZE_AT } from './messageFormat';

/** Thrown for a compressed set with malformed contents. The cursor adds topic, partition and offset. */
export class InnerSetError extends Error {
  override readonly name = 'InnerSetError';
}

/**
 * Returns what to add to the offsets inside a compressed set.
 *
 * In format 1, inner offsets start at 0 and the wrapper has the offset of the last message, also in compacted sets with gaps.
 * The base is the difference. Messages of format 0 have absolute offsets, even inside a format 1 wrapper if an old log cleaner
 * left them there; the last one then equals the wrapper's offset, and the difference is 0. Some old producers set the wrapper's
 * offset to 0; inner offsets are then absolute.
 *
 * This reads the whole set before its first message is delivered, because it needs the last offset. Unlike a fetched set, a
 * compressed set must be complete: its wrapper's checksum was correct, so the producer already sent it truncated or unordered.
 */
export function innerOffsetBase(view: DataView, wrapperMagic: number, wrapperOffset: number): number {
  const last = lastOffsetInside(view);
  if (wrapperOffset === 0) return 0;
  if (last > wrapperOffset) {
    throw new InnerSetError(`its last offset ${last} is greater than its wrapper's offset`);
  }
  return wrapperMagic === 0 ? 0 : wrapperOffset - last;
}

function lastOffsetInside(view: DataView): number {
  const length = view.byteLength;
  let lastOffset = -1;
  let at = 0;
  while (at < length) {
    const leftBytes = length - at - ENTRY_HEADER_BYTES;
    const sizeBytes = leftBytes >= 0 ? view.getInt32(at + SIZE_AT) : 0;
    if (sizeBytes < MIN_MESSAGE_BYTES || sizeBytes > leftBytes) {
      throw new InnerSetError(`its contents are malformed at byte ${at} of ${length}`);
    }
    const offset = readInt64(view, at);
    if (offset <= lastOffset || offset > MAX_OFFSET) {
      throw new InnerSetError(`inside it, offset ${offset} follows ${lastOffset}`);
    }
    lastOffset = offset;
    at += ENTRY_HEADER_BYTES + sizeBytes;
  }
  if (lastOffset === -1) throw new InnerSetError('it contains no message');
  return lastOffset;
}
