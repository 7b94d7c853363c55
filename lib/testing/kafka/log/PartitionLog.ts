import { errorCodeOf, NONE, OFFSET_OUT_OF_RANGE } from '../protocol/errorCodes';
import { type Generation, isSince } from '../protocol/Generation';
import { acceptOldSet, acceptSet } from './acceptSet';
import { AppendRefusal, RequestRefusal } from './AppendRefusal';
import { checkEntries, producedEntries } from './checkEntries';
import { convertedSet } from './convertSet';
import { type LoggedMessage, MAGIC_AT, type MessageFormat } from './entryLayout';
import { type EpochEnd, LeaderEpochs } from './LeaderEpochs';
import { ProducerStates } from './ProducerStates';
import { messagesOf } from './readEntry';
import { type BatchHeader, readBatchHeader } from './recordBatch';
import { type FoundTimestamp, StoredEntries, storedEntry } from './StoredEntries';

export type { MessageFormat } from './entryLayout';

export interface LogOptions {
  readonly generation: Generation;
  /** The format in which messages are stored. Messages in other formats are converted. */
  readonly format: MessageFormat;
  /** Whether messages keep the producer's timestamp or get the broker's time (`message.timestamp.type`). */
  timestampType: 'CreateTime' | 'LogAppendTime';
  /** The largest allowed message or batch, including its offset and size fields (`max.message.bytes`). */
  maxMessageBytes: number;
  /** How far in the future a producer's timestamp may be (`message.timestamp.after.max.ms`). */
  maxAheadMs: number;
}

export interface AppendResult {
  readonly errorCode: number;
  /** The offset of the first appended message, or -1 if there was an error or nothing to append. */
  readonly baseOffset: number;
  /**
   * The broker's timestamp if the topic uses LogAppendTime, and otherwise -1. For a duplicate batch from an idempotent
   * producer, it is the largest timestamp of the original batch.
   */
  readonly logAppendTimeMs: number;
  /**
   * The log start offset. It is -1 after CORRUPT_MESSAGE, MESSAGE_TOO_LARGE and errors in the request itself, because
   * real brokers do not report the log start offset with those errors.
   */
  readonly logStartOffset: number;
}

export interface ReadLimits {
  readonly maxBytes: number;
  /** True if the first message or batch is returned in full, even if it is larger than `maxBytes`. */
  readonly isFirstWhole: boolean;
}

export interface ReadSize {
  readonly errorCode: number;
  /** The number of bytes to read, as stored in the log. Conversion to an older format can change the size. */
  readonly sizeBytes: number;
  /**
   * True if the first message or batch alone exceeds the size limit. Fetch versions before 3 then return an incomplete
   * message, and later versions return no data.
   */
  readonly isFirstCut: boolean;
}

export interface ReadResult extends Pick<ReadSize, 'errorCode' | 'isFirstCut'> {
  readonly records: Buffer;
}

const NOTHING = Buffer.alloc(0);

/**
 * The in-memory log of a partition. It consists of entries. An entry is a single message, a compressed message set or a
 * record batch. The log re-encodes an appended entry only in the cases in which a real broker would do so. All replicas
 * share the log, so its end offset is also the high watermark.
 */
export class PartitionLog {
  readonly options: LogOptions;
  readonly #entries = new StoredEntries();
  readonly #producers: ProducerStates;
  readonly #listeners = new Set<() => void>();
  #epochs = new LeaderEpochs();
  #startOffset = 0;
  #endOffset = 0;

  /** @param options - the log keeps a reference to this object, whose mutable fields may be changed at any time */
  constructor(options: LogOptions) {
    this.options = options;
    this.#producers = new ProducerStates(options.generation);
  }

  /** Offset of the first message that can be read. */
  get startOffset(): number {
    return this.#startOffset;
  }

  /** The offset that the next message will get. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** The leader epoch at the log start offset. */
  get firstEpoch(): number {
    return this.#epochs.first;
  }

  /** The largest timestamp that the log would accept in a message right now. */
  get latestTimestampMs(): number {
    const { timestampType, maxAheadMs } = this.options;
    return timestampType === 'CreateTime' ? Date.now() + maxAheadMs : Infinity;
  }

  /**
   * Appends the records that a Produce request contains for this partition. Either all records are appended or none.
   *
   * @throws RangeError where a real broker would close the connection. This happens if `records` is null. With Kafka
   *   1.1 and Produce version 3 or later, it also happens if `records` is not exactly one record batch.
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
   * Reads from the start of the message or batch that contains `offset`. Data in a newer format than `format` is
   * down-converted. As on a real broker, the data ends at the size limit, so the last message or batch may be
   * incomplete. Reading at the end offset returns no data, and an offset outside the log returns OFFSET_OUT_OF_RANGE.
   */
  read(offset: number, limits: ReadLimits, format: MessageFormat): ReadResult {
    const { errorCode, sizeBytes, isFirstCut } = this.measure(offset, limits);
    if (errorCode !== NONE) return { errorCode, records: NOTHING, isFirstCut };
    const { generation, format: storedFormat } = this.options;
    try {
      const stored = this.#entries.read(offset, sizeBytes);
      // Down-convert if the log's configured message format is newer than the client can read. As on a real broker, the
      // format of the stored data plays no part in this decision.
      const needsOlder = storedFormat > format;
      const records = needsOlder ? convertedSet(stored, { generation, format, fromOffset: offset }) : stored;
      return { errorCode: NONE, records, isFirstCut };
    } catch (error) {
      if (!(error instanceof AppendRefusal)) throw error;
      return { errorCode: errorCodeOf(error.errorName), records: NOTHING, isFirstCut: false };
    }
  }

  /** Decodes all messages from the log start offset on. Their keys and values may share memory with the log. */
  messages(): LoggedMessage[] {
    return [...this.#entries]
      .flatMap(({ bytes }) => messagesOf(bytes).messages)
      .filter(({ offset }) => offset >= this.#startOffset);
  }

  /** Returns how many bytes `read` would read, without copying any data. */
  measure(offset: number, { maxBytes, isFirstWhole }: ReadLimits): ReadSize {
    if (offset < this.#startOffset || offset > this.#endOffset) {
      return { errorCode: OFFSET_OUT_OF_RANGE, sizeBytes: 0, isFirstCut: false };
    }
    const firstBytes = this.#entries.sizeAt(offset);
    const limitBytes = Math.max(maxBytes, isFirstWhole ? firstBytes : 0);
    const sizeBytes = Math.min(limitBytes, this.#entries.sizeFrom(offset));
    return { errorCode: NONE, sizeBytes, isFirstCut: limitBytes < firstBytes };
  }

  /**
   * Returns the first message whose timestamp is at least `timestampMs`, or null if there is none. Used by ListOffsets
   * version 1 and later.
   */
  offsetForTimestamp(timestampMs: number): FoundTimestamp | null {
    // Message format 0 has no timestamps to search.
    if (this.options.format === 0) return null;
    return this.#entries.findTimestamp(timestampMs, this.#startOffset);
  }

  /**
   * Returns the message with the largest timestamp, or null if there is none. Used by ListOffsets version 7 and later.
   */
  newestMessage(): FoundTimestamp | null {
    return this.#entries.findNewest(this.#startOffset);
  }

  /** Advances the log start offset, as retention does. Throws a RangeError if `offset` is beyond the end offset. */
  deleteBefore(offset: number): void {
    if (offset > this.#endOffset)
      throw new RangeError(`Offset ${offset} is after the end of the log, ${this.#endOffset}`);
    if (offset <= this.#startOffset) return;
    this.#startOffset = offset;
    this.#entries.deleteBefore(offset);
    this.#producers.forgetBefore(offset);
    this.#epochs = this.#epochs.from(offset);
  }

  /**
   * Returns true if the log can be truncated at `offset`. The offset must be the log start offset or directly follow a
   * batch. A real log cannot end inside a batch either, because followers replicate only whole batches.
   */
  canEndAt(offset: number): boolean {
    return offset === this.#startOffset || (offset > this.#startOffset && this.#entries.endsBefore(offset));
  }

  /**
   * Deletes all messages from `endOffset` on. `canEndAt` must be true for that offset, and the caller must call
   * `beginEpoch` afterwards.
   */
  truncate(endOffset: number): void {
    this.#endOffset = endOffset;
    this.#entries.deleteFrom(endOffset);
    this.#producers.forgetFrom(endOffset);
  }

  /** Starts a new leader epoch. Batches that are appended from now on are stamped with it. */
  beginEpoch(leaderEpoch: number): void {
    this.#epochs = this.#epochs.with(leaderEpoch, this.#endOffset);
  }

  /**
   * Returns the end offset of a leader epoch (see LeaderEpochs.endOf). Returns null for message formats 0 and 1, which
   * have no leader epochs.
   */
  endOfEpoch(leaderEpoch: number): EpochEnd | null {
    return this.options.format < 2 ? null : this.#epochs.endOf(leaderEpoch, this.#endOffset);
  }

  /** Returns a copy of the log with the same messages and leader epochs, but without the idempotent producer state. */
  copy(): PartitionLog {
    const copy = new PartitionLog({ ...this.options });
    for (const entry of this.#entries) copy.#entries.push(entry);
    copy.#epochs = this.#epochs;
    copy.#startOffset = this.#startOffset;
    copy.#endOffset = this.#endOffset;
    return copy;
  }

  /** Registers a listener that is called after each append that adds messages. Returns a function that removes it. */
  onAppend(listener: () => void): () => void {
    // Wrap the listener, so that the Set does not deduplicate a listener that is added twice.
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
    // Brokers before Kafka 2.4 return CORRUPT_MESSAGE instead of INVALID_RECORD. Comparing with 3.9 instead of 2.4
    // gives the same result, because the embedded brokers imitate no release between 1.1 and 3.9.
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
