import { errorText } from '../../common/errorText';
import { inflate, DecompressedSet } from './DecompressedSet';
import type { Inflating } from './inflateSet';
import type { CurrentMessage, MessageRun, TimestampType } from './MessageFields';
import { ENTRY_HEADER_BYTES, readInt64, SIZE_AT, MIN_MESSAGE_BYTES, MAX_OFFSET } from './messageFormat';
import { MessageReadError } from './MessageReadError';
import { readMessage } from './readMessage';

/**
 * The maximum nesting depth of compressed message sets. Correct producers use one level, and buggy ones have used two.
 * The limit allows one level more than that.
 */
const MAX_DEPTH = 3;

/** Reads the messages inside a compressed wrapper message of format 0 or 1. */
export class CompressedSet implements MessageRun {
  readonly #inflating: Inflating;
  /** The decompressed message set. The constructor checks that its entries are complete and have increasing offsets. */
  readonly set: DecompressedSet;
  /** The byte position of the next entry in the decompressed bytes. */
  #at = 0;
  /** The number to add to the offset of an inner message to get its offset in the partition. */
  readonly #base: number;
  /** The timestamp of the wrapper message that contains this message set. */
  readonly #timeMs: number;
  readonly #timestampType: TimestampType | null;
  /** The nesting depth of this message set. It is 1 for a set that is not inside another compressed set. */
  readonly #depth: number;
  /** The nested compressed set that is being read, or null if there is none. */
  #inner: CompressedSet | null = null;

  /** Decompresses the wrapper's value. Throws MessageReadError if that fails or if its contents are malformed. */
  constructor(wrapper: CurrentMessage, codec: number, inflating: Inflating, depth = 1) {
    const { offset, lentValue: value, timeMs, timestampType } = wrapper;
    const magic = timestampType === null ? 0 : 1;
    const damaged = (why: string, cause?: unknown): MessageReadError =>
      new MessageReadError('MESSAGE_CORRUPT', why, null, offset, cause);
    if (value === null) throw damaged('a compressed set without a value');
    if (depth > MAX_DEPTH) throw damaged(`compressed sets are nested more than ${MAX_DEPTH} deep`);
    this.#timeMs = timeMs;
    this.#timestampType = timestampType;
    this.#inflating = inflating;
    this.#depth = depth;
    const header = { codec, magic, firstOffset: null, lastOffset: offset } as const;
    this.set = new DecompressedSet(inflating, header, value, inflate(inflating, header, value));
    try {
      this.#base = innerOffsetBase(this.set.source.view, magic, offset);
    } catch (error) {
      throw damaged(errorText(error), error);
    }
  }

  get isDetached(): boolean {
    return this.set.source.isDetached;
  }

  next(into: CurrentMessage, from: number): boolean {
    for (;;) {
      if (this.#inner !== null) {
        if (this.#inner.next(into, from)) return true;
        this.#inner = null;
      }
      const { set } = this;
      if (set.lacks(this.#at + ENTRY_HEADER_BYTES)) this.#at += set.restore();
      const { bytes, view } = set.source;
      if (this.#at === bytes.length) return false;
      const entryBytes = ENTRY_HEADER_BYTES + view.getInt32(this.#at + SIZE_AT);
      const offset = this.#base + readInt64(view, this.#at);
      this.#at += entryBytes;
      if (offset < from) continue;
      if (set.lacks(this.#at)) this.#at += set.restore();
      if (set.needsTrim) this.#at += set.trim(this.#at - entryBytes, this.#at);
      const codec = readMessage(set.source, this.#at - entryBytes, this.#at, offset, into);
      this.#setTime(into);
      if (codec === 0) return true;
      this.#inner = new CompressedSet(into, codec, this.#inflating, this.#depth + 1);
    }
  }

  /**
   * Applies the wrapper's timestamp to an inner message. In format 1, the wrapper determines the timestamp type. If
   * that type is log append time, the wrapper's timestamp also replaces the timestamp of the inner message.
   */
  #setTime(into: CurrentMessage): void {
    const timestampType = this.#timestampType;
    if (timestampType === null || into.timestampType === null) return;
    into.timestampType = timestampType;
    if (timestampType === 'append') into.timeMs = this.#timeMs;
  }
}

/** Thrown if the contents of a compressed set are malformed. `MessageCursor` adds the topic, partition and offset. */
class InnerSetError extends Error {
  override readonly name = 'InnerSetError';
}

/**
 * Returns the number to add to the offsets inside a compressed message set to get offsets in the partition. The wrapper
 * is the message that contains the set.
 *
 * - In format 0, inner offsets are absolute, so the result is 0.
 * - In format 1, inner offsets are relative and start at 0. The wrapper has the absolute offset of the last message,
 *   even if compaction has left gaps. So the result is the wrapper's offset minus the last inner offset.
 * - An old log cleaner may have left format 0 messages inside a format 1 wrapper. Their offsets are absolute, and the
 *   last one equals the wrapper's offset. So the same subtraction correctly gives 0.
 * - Some old producers set the wrapper's offset to 0. The inner offsets are then absolute, so the result is 0.
 *
 * To find the last inner offset, the function scans the whole set before any message is delivered. It throws if an
 * inner message is incomplete or out of order. That can only be the producer's fault, because the wrapper's checksum
 * was correct.
 */
function innerOffsetBase(view: DataView, wrapperMagic: number, wrapperOffset: number): number {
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
