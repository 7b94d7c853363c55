import { MAGIC_AT, readInt64 } from './entryLayout';
import { readTimestamp } from './messageEntry';
import { messagesOf } from './readEntry';
import { readBatchHeader } from './recordBatch';

/** An entry of the log: a single message, a compressed message set or a record batch. */
export interface StoredEntry {
  readonly bytes: Buffer;
  readonly lastOffset: number;
  /** The largest timestamp in the entry, or -1 if its messages have no timestamps. */
  readonly maxTimestampMs: number;
  /** The leader epoch of the batch, or -1 for message formats 0 and 1, which have none. */
  readonly leaderEpoch: number;
}

export interface FoundTimestamp {
  readonly timestampMs: number;
  readonly offset: number;
  /** The leader epoch of the message's batch, or -1 for message formats 0 and 1, which have none. */
  readonly leaderEpoch: number;
}

export function storedEntry(bytes: Buffer): StoredEntry {
  if (bytes.readInt8(MAGIC_AT) === 2) {
    const { lastOffset, maxTimestampMs, leaderEpoch } = readBatchHeader(bytes);
    return { bytes, lastOffset, maxTimestampMs, leaderEpoch };
  }
  return { bytes, lastOffset: readInt64(bytes, 0), maxTimestampMs: readTimestamp(bytes), leaderEpoch: -1 };
}

/** The messages and record batches of a log, ordered by offset. */
export class StoredEntries {
  #entries: StoredEntry[] = [];
  /** The byte position of each entry, counted from the first entry that the log ever had. */
  #positions: number[] = [];
  #storedBytes = 0;

  [Symbol.iterator](): Iterator<StoredEntry> {
    return this.#entries.values();
  }

  push(entry: StoredEntry): void {
    this.#entries.push(entry);
    this.#positions.push(this.#storedBytes);
    this.#storedBytes += entry.bytes.length;
  }

  /**
   * Returns up to `maxBytes` bytes, starting with the entry that contains `offset`. The result may end in the middle of
   * an entry.
   */
  read(offset: number, maxBytes: number): Buffer {
    const parts: Buffer[] = [];
    let left = maxBytes;
    for (let index = this.#indexOf(offset); left > 0; index++) {
      const entry = this.#entries[index];
      if (entry === undefined) break;
      const part = entry.bytes.length > left ? entry.bytes.subarray(0, left) : entry.bytes;
      parts.push(part);
      left -= part.length;
    }
    const [first] = parts;
    return first !== undefined && parts.length === 1 ? first : Buffer.concat(parts);
  }

  /** Returns the size in bytes of the first entry that ends at or after `offset`, or 0 if there is no such entry. */
  sizeAt(offset: number): number {
    return this.#entries[this.#indexOf(offset)]?.bytes.length ?? 0;
  }

  /** Returns the total size in bytes of the entry that contains `offset` and all later entries. */
  sizeFrom(offset: number): number {
    return this.#storedBytes - (this.#positions[this.#indexOf(offset)] ?? this.#storedBytes);
  }

  deleteBefore(offset: number): void {
    const index = this.#indexOf(offset);
    this.#entries = this.#entries.slice(index);
    this.#positions = this.#positions.slice(index);
  }

  /** Deletes the entry that contains `offset`, and all later ones. */
  deleteFrom(offset: number): void {
    const index = this.#indexOf(offset);
    this.#storedBytes = this.#positions[index] ?? this.#storedBytes;
    this.#entries = this.#entries.slice(0, index);
    this.#positions = this.#positions.slice(0, index);
  }

  /** Returns true if the last offset of some entry is exactly `offset - 1`. */
  endsBefore(offset: number): boolean {
    return this.#entries[this.#indexOf(offset - 1)]?.lastOffset === offset - 1;
  }

  /** Returns the first message at or after `startOffset` whose timestamp is at least `timestampMs`, or null. */
  findTimestamp(timestampMs: number, startOffset: number): FoundTimestamp | null {
    for (const { bytes, maxTimestampMs, leaderEpoch } of this.#entries) {
      if (maxTimestampMs < timestampMs || maxTimestampMs === -1) continue;
      const found = messagesOf(bytes).messages.find(
        (message) => message.timestampMs >= timestampMs && message.offset >= startOffset,
      );
      if (found !== undefined) return { timestampMs: found.timestampMs, offset: found.offset, leaderEpoch };
    }
    return null;
  }

  /** Returns the first message that has the largest timestamp in the log, or null if no message has a timestamp. */
  findNewest(startOffset: number): FoundTimestamp | null {
    let newestMs = -1;
    for (const { maxTimestampMs } of this.#entries) newestMs = Math.max(newestMs, maxTimestampMs);
    return newestMs === -1 ? null : this.findTimestamp(newestMs, startOffset);
  }

  /**
   * Returns the index of the first entry whose last offset is at least `offset`, or the entry count if there is none.
   */
  #indexOf(offset: number): number {
    let low = 0;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries[middle]?.lastOffset ?? Infinity) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
