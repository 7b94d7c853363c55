import { errorCodeOf, NONE, OFFSET_OUT_OF_RANGE } from '../protocol/errorCodes';
import { type Generation, isSince } from '../protocol/Generation';
import { acceptOldSet, acceptSet } from './acceptSet';
import { AppendRefusal, RequestRefusal } from './AppendRefusal';
import { checkEntries, producedEntries } from './checkEntries';
import { convertedSet } from './convertSet';
import { MAGIC_AT, type MessageFormat } from './entryLayout';
import { type EpochEnd, LeaderEpochs } from './LeaderEpochs';
import { ProducerStates } from './ProducerStates';
import { type BatchHeader, readBatchHeader } from './recordBatch';
import { type FoundTimestamp, StoredEntries, storedEntry } from './StoredEntries';

export type { MessageFormat } from './entryLayout';

export interface LogOptions {
  readonly generation: Generation;
  /** The format in which messages are stored. Messages in other formats are converted. */
  readonly format: MessageFormat;
  /** As `message.timestamp.type`: whether messages keep the producer's timestamp or get the broker's. */
  timestampType: 'CreateTime' | 'LogAppendTime';
  /** As `max.message.bytes`: the largest size of an entry, including its offset and size. */
  maxMessageBytes: number;
  /** As `message.timestamp.after.max.ms`: how far in the future a producer's timestamp may be. */
  maxAheadMs: number;
}

export interface AppendResult {
  readonly errorCode: number;
  /** -1 with an error, or if there was nothing to append. */
  readonly baseOffset: number;
  /** -1 unless the messages have the broker's time. For a batch that was sent twice, its largest timestamp. */
  readonly logAppendTimeMs: number;
  /** -1 with errors for which brokers do not return it. */
  readonly logStartOffset: number;
}

export interface ReadLimits {
  readonly maxBytes: number;
  /** True if the first entry is returned completely, even if it is larger than `maxBytes`. */
  readonly isFirstWhole: boolean;
}

export interface Readable {
  readonly errorCode: number;
  /** The size of the stored data. Converted data can have another size. */
  readonly sizeBytes: number;
  /** True if not even the first entry fits. From version 3 on, Fetch then returns nothing instead of its beginning. */
  readonly isFirstCut: boolean;
}

export interface ReadResult extends Pick<Readable, 'errorCode' | 'isFirstCut'> {
  readonly records: Buffer;
}

const NOTHING = Buffer.alloc(0);

/**
 * The messages of a partition, in memory, stored as a broker of its release does: entries (messages, compressed sets or
 * batches) stay unchanged if the real broker leaves them unchanged. All replicas share the log, so its end is also the
 * high watermark.
 */
export class PartitionLog {
  readonly options: LogOptions;
  readonly #entries = new StoredEntries();
  readonly #producers: ProducerStates;
  readonly #listeners = new Set<() => void>();
  #epochs = new LeaderEpochs();
  #startOffset = 0;
  #endOffset = 0;

  /** Options that are not readonly may change at any time. */
  constructor(options: LogOptions) {
    this.options = options;
    this.#producers = new ProducerStates(options.generation);
  }

  /** Offset of the first message that can be read. */
  get startOffset(): number {
    return this.#startOffset;
  }

  /** Offset of the next message. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** The leader epoch at the start of the log. */
  get firstEpoch(): number {
    return this.#epochs.first;
  }

  /** The latest timestamp that a new message may have at this moment. */
  get latestTimestampMs(): number {
    const { timestampType, maxAheadMs } = this.options;
    return timestampType === 'CreateTime' ? Date.now() + maxAheadMs : Infinity;
  }

  /**
   * Appends the records that a Produce request of this version has for the partition, either all or none. Throws
   * RangeError where real brokers close the connection: for null, and in 1.1 for record sets that are not allowed from
   * version 3 on.
   */
  append(records: Buffer | null, produceVersion: number): AppendResult {
    try {
      if (records === null) throw new RangeError('null instead of records');
      return this.#append(records, produceVersion);
    } catch (error) {
      if (!(error instanceof AppendRefusal)) throw error;
      return this.#refusal(error);
    }
  }

  /**
   * Reads from the beginning of the entry that contains `offset`, in this format or an older one. Like a broker, it
   * cuts the last entry if it does not fit. Reading at the end returns nothing; an offset after the end or before the
   * start is an error.
   */
  read(offset: number, limits: ReadLimits, format: MessageFormat): ReadResult {
    const { errorCode, sizeBytes, isFirstCut } = this.measure(offset, limits);
    if (errorCode !== NONE) return { errorCode, records: NOTHING, isFirstCut };
    const { generation, format: storedFormat } = this.options;
    try {
      const stored = this.#entries.read(offset, sizeBytes);
      // Like brokers, this checks only the log's format, not that of the stored entries.
      const needsOlder = storedFormat > format;
      const records = needsOlder ? convertedSet(stored, { generation, format, fromOffset: offset }) : stored;
      return { errorCode: NONE, records, isFirstCut };
    } catch (error) {
      if (!(error instanceof AppendRefusal)) throw error;
      return { errorCode: errorCodeOf(error.errorName), records: NOTHING, isFirstCut: false };
    }
  }

  /** How much `read` would return, without reading it. */
  measure(offset: number, { maxBytes, isFirstWhole }: ReadLimits): Readable {
    if (offset < this.#startOffset || offset > this.#endOffset) {
      return { errorCode: OFFSET_OUT_OF_RANGE, sizeBytes: 0, isFirstCut: false };
    }
    const firstBytes = this.#entries.sizeAt(offset);
    const limitBytes = Math.max(maxBytes, isFirstWhole ? firstBytes : 0);
    const sizeBytes = Math.min(limitBytes, this.#entries.sizeFrom(offset));
    return { errorCode: NONE, sizeBytes, isFirstCut: limitBytes < firstBytes };
  }

  /** The first message with this timestamp or a later one, for ListOffsets from version 1 on; null if there is none. */
  offsetForTimestamp(timestampMs: number): FoundTimestamp | null {
    // Format 0 has no timestamps.
    if (this.options.format === 0) return null;
    return this.#entries.findTimestamp(timestampMs, this.#startOffset);
  }

  /** The message with the largest timestamp, for ListOffsets from version 7 on; null if there is none. */
  newestMessage(): FoundTimestamp | null {
    return this.#entries.findNewest(this.#startOffset);
  }

  /** Moves the start of the log, as retention does. Throws RangeError for an offset after the end. */
  deleteBefore(offset: number): void {
    if (offset > this.#endOffset)
      throw new RangeError(`Offset ${offset} is after the end of the log, ${this.#endOffset}`);
    if (offset <= this.#startOffset) return;
    this.#startOffset = offset;
    this.#entries.deleteBefore(offset);
    this.#producers.forgetBefore(offset);
    this.#epochs = this.#epochs.from(offset);
  }

  /** True for the start of the log and the end of each entry: a replica that lags ends at such an offset. */
  canEndAt(offset: number): boolean {
    return offset === this.#startOffset || (offset > this.#startOffset && this.#entries.endsBefore(offset));
  }

  /** Deletes all messages from an offset on at which the log can end. A new epoch must begin next. */
  truncate(endOffset: number): void {
    this.#endOffset = endOffset;
    this.#entries.deleteFrom(endOffset);
    this.#producers.forgetFrom(endOffset);
  }

  /** Batches that are appended from now on have this leader epoch. */
  beginEpoch(leaderEpoch: number): void {
    this.#epochs = this.#epochs.with(leaderEpoch, this.#endOffset);
  }

  /** See LeaderEpochs.endOf. Formats before 2 have no epochs. */
  endOfEpoch(leaderEpoch: number): EpochEnd | null {
    return this.options.format < 2 ? null : this.#epochs.endOf(leaderEpoch, this.#endOffset);
  }

  /** A log with the same messages and epochs, which knows no producers. */
  copy(): PartitionLog {
    const copy = new PartitionLog({ ...this.options });
    for (const entry of this.#entries) copy.#entries.push(entry);
    copy.#epochs = this.#epochs;
    copy.#startOffset = this.#startOffset;
    copy.#endOffset = this.#endOffset;
    return copy;
  }

  /** Calls the listener after each append that added messages, until the returned function is called. */
  onAppend(listener: () => void): () => void {
    // A new function, so that a listener that is added twice is called twice.
    const call = (): void => listener();
    this.#listeners.add(call);
    return () => void this.#listeners.delete(call);
  }

  #append(records: Buffer, produceVersion: number): AppendResult {
    const { generation, format, maxMessageBytes, timestampType } = this.options;
    const entries = producedEntries(records, generation, produceVersion);
    checkEntries(entries, { generation, maxMessageBytes });
    if (entries.length === 0) return this.#result(-1, -1);
    const baseOffset = this.#endOffset;
    const accepting = { generation, format, maxMessageBytes, nextOffset: baseOffset };
    const isOld = generation === '0.8' || generation === '0.9';
    const appendTimeMs = !isOld && timestampType === 'LogAppendTime' ? Date.now() : null;
    const accepted = isOld
      ? acceptOldSet(entries, accepting)
      : acceptSet(entries, {
          ...accepting,
          appendTimeMs,
          latestTimestampMs: this.latestTimestampMs,
          leaderEpoch: this.#epochs.last,
        });
    const ofProducers = accepted.filter(isBatch).map(readBatchHeader).filter(hasProducer);
    for (const header of ofProducers) {
      const duplicate = this.#producers.duplicateOf(header);
      if (duplicate !== null) return this.#result(duplicate.baseOffset, duplicate.maxTimestampMs);
      this.#producers.check(header);
    }
    for (const header of ofProducers) this.#producers.add(header);
    this.#store(accepted);
    return this.#result(baseOffset, appendTimeMs ?? -1);
  }

  #store(accepted: readonly Buffer[]): void {
    for (const bytes of accepted) {
      const entry = storedEntry(bytes);
      this.#entries.push(entry);
      this.#endOffset = entry.lastOffset + 1;
    }
    if (accepted.length === 0) return;
    for (const listener of [...this.#listeners]) listener();
  }

  #result(baseOffset: number, logAppendTimeMs: number): AppendResult {
    return { errorCode: NONE, baseOffset, logAppendTimeMs, logStartOffset: this.#startOffset };
  }

  #refusal(refusal: AppendRefusal): AppendResult {
    // Brokers before 2.4 have no separate error code for an invalid record.
    const isOlder = refusal.errorName === 'INVALID_RECORD' && !isSince(this.options.generation, '3.9');
    const errorName = isOlder ? 'CORRUPT_MESSAGE' : refusal.errorName;
    const isTold =
      errorName !== 'CORRUPT_MESSAGE' &&
      errorName !== 'MESSAGE_TOO_LARGE' &&
      !(refusal instanceof RequestRefusal);
    return {
      errorCode: errorCodeOf(errorName),
      baseOffset: -1,
      logAppendTimeMs: -1,
      logStartOffset: isTold ? this.#startOffset : -1,
    };
  }
}

function isBatch(entry: Buffer): boolean {
  return entry.readInt8(MAGIC_AT) === 2;
}

function hasProducer({ producerId }: BatchHeader): boolean {
  return producerId >= 0;
}
