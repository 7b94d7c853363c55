import { entry, type SpecMessage } from '../../kafka/support/encodeMessageSet';

/** The timestamps of ListOffsets that have a meaning. */
const [LARGEST, NEWEST, SMALLEST_LOCAL] = [-1, -3, -4];

/** The log of one partition, as a broker stores it. */
export class ScriptedLog {
  readonly #entries: { readonly offset: number; readonly bytes: Buffer }[] = [];
  /** The first offset that still exists. */
  start = 0;
  /** The offset after the last message. */
  end = 0;
  /** The first offset of an open transaction. Readers of committed messages are told that the log ends there. */
  lastStableOffset: number | null = null;
  /** The first offset that is not only in remote storage. */
  localStart = 0;
  /** The response to OffsetForLeaderEpoch. */
  endOfEpoch = (leaderEpoch: number): { leaderEpoch?: number; endOffset?: number; errorCode?: number } => ({
    leaderEpoch,
    endOffset: this.end,
  });
  /** The error code that is returned instead of messages. */
  errorCode = 0;
  /** The error code in responses to ListOffsets. */
  listErrorCode = 0;
  /** Returned to readers of committed messages. */
  aborted: readonly { readonly producerId: number; readonly firstOffset: number }[] = [];
  /** Every response is cut after this many bytes, whatever was requested. */
  cutAtBytes = Number.POSITIVE_INFINITY;
  /** The data that a fetch returns, from its start. Replaces the log if set. */
  records: ((offset: number) => Buffer) | null = null;

  append(...messages: readonly Omit<SpecMessage, 'offset'>[]): void {
    for (const message of messages) this.appendRaw(this.end, entry({ ...message, offset: this.end }));
  }

  /** Appends an encoded entry: for damaged and compressed ones, and batches, whose offset here is their last one. */
  appendRaw(offset: number, bytes: Buffer): void {
    this.#entries.push({ offset, bytes });
    this.end = offset + 1;
  }

  /** Retention: deletes everything before this offset. */
  deleteBelow(offset: number): void {
    this.start = offset;
    this.end = Math.max(this.end, offset);
  }

  /** Deletes everything from this offset on. */
  truncate(offset: number): void {
    this.#entries.length = this.#entries.findLastIndex((one) => one.offset < offset) + 1;
    this.end = offset;
  }

  /** The response to ListOffsets. */
  offsetAt(timestamp: number, isCommittedOnly: boolean): number {
    if (timestamp === LARGEST) return (isCommittedOnly ? this.lastStableOffset : null) ?? this.end;
    if (timestamp === NEWEST) return this.#entries.at(-1)?.offset ?? -1;
    return timestamp === SMALLEST_LOCAL ? Math.max(this.start, this.localStart) : this.start;
  }

  read(offset: number, maxBytes: number): Buffer {
    if (this.records !== null) return this.records(offset).subarray(0, maxBytes);
    return Buffer.concat(this.#from(offset)).subarray(0, Math.min(maxBytes, this.cutAtBytes));
  }

  /**
   * Reads like a broker from Fetch v3 on: nothing if the first entry does not fit, or the complete entry if
   * `isFirst`: nothing precedes it in the response.
   */
  readWhole(offset: number, maxBytes: number, isFirst: boolean): Buffer {
    if (this.records !== null || this.cutAtBytes !== Number.POSITIVE_INFINITY)
      return this.read(offset, maxBytes);
    const firstBytes = this.#from(offset)[0]?.length ?? 0;
    if (firstBytes <= maxBytes) return this.read(offset, maxBytes);
    return isFirst ? this.read(offset, firstBytes) : Buffer.alloc(0);
  }

  #from(offset: number): Buffer[] {
    const from = Math.max(offset, this.start);
    return this.#entries.flatMap((one) => (one.offset >= from ? [one.bytes] : []));
  }
}
