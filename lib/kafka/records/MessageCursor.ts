import { ConnectorError } from '../../common/errors';
import { builtInCodecs, type Codecs } from '../compression/codecs';
import { AbortedTransactions, type AbortedTransaction } from './AbortedTransactions';
import { CompressedSet } from './CompressedSet';
import type { Inflating, SetMemory } from './inflateSet';
import { CurrentMessage, MISSING, NO_HEADERS, type MessageRun } from './MessageFields';
import {
  ATTRIBUTES_AT,
  CODEC_BITS,
  ENTRY_HEADER_BYTES,
  MIN_MESSAGE_BYTES,
  MAGIC_AT,
  MAX_OFFSET,
  readInt64,
  RECORD_BATCH,
  SIZE_AT,
} from './messageFormat';
import { MessageReadError } from './MessageReadError';
import { readMessage } from './readMessage';
import { openRecordBatch, checkedLastOffset } from './recordBatch';
import { NO_BYTES, SetBytes } from './SetBytes';

export interface MessageCursorOptions {
  /** Maximum decompressed size of one set; a larger one is MESSAGE_TOO_LARGE. Default: 128 MiB. */
  readonly maxInflatedBytes?: number;
  /** Default: the built-in codecs. */
  readonly codecs?: Codecs;
  /** Transactions whose records are skipped (`isolation.level` read_committed). Default: none. */
  readonly abortedTransactions?: readonly AbortedTransaction[];
  /** Limits how much of a decompressed set is kept. Default: all of it. */
  readonly memory?: SetMemory;
  /** Whether the memory of the set is reused after `unpin`. Default: false. */
  readonly isBorrowed?: boolean;
}

const DEFAULT_MAX_INFLATED_BYTES = 128 * 1024 * 1024;

/**
 * Reads the messages of a fetched set one by one, in any mix of formats. Each message is decoded on demand, so
 * a set that is dropped unread costs nothing. Compressed sets and record batches are expanded in
 * place, and transaction markers are skipped.
 *
 * The checksum of every delivered message is checked, and that of every compressed set or batch before it is opened. Messages
 * below `fromOffset` are skipped without a check, so that `seek` can skip a damaged message inside a set. A whole batch is only
 * skipped if its checksum or the next batch confirms its last offset. Repeated offsets are skipped as well: since 2.0, brokers
 * send the first messages twice when they convert a set that starts with a transaction marker (seen with 3.9.1).
 *
 * `advance()` throws a ConnectorError with topic, partition, offset and nextOffset. Every later call throws the same error, so
 * that damage is never mistaken for the end of the set.
 */
export class MessageCursor extends CurrentMessage {
  /** The fetched set. */
  #set: SetBytes;
  /** Position of the next entry. */
  #at = 0;
  /** Position of the last entry read. */
  #entryAt = 0;
  /** The largest offset so far. A batch's first offset has no checksum, so its order is the only thing to check. */
  #lastOffset = -1;
  /** The largest offset before the last entry read. */
  #lastOffsetBefore = -1;
  /** The messages of that entry, if it contains several. */
  #run: MessageRun | null = null;
  /** The lowest offset to deliver next: after the last message, or `fromOffset`. */
  #nextOffset: number;
  /** The error that was thrown, if any. */
  #failure: ConnectorError | null = null;
  readonly #topic: string;
  readonly #partition: number;
  readonly #inflating: Inflating;
  /** Null if there are none. */
  readonly #aborted: AbortedTransactions | null;

  constructor(
    records: Buffer,
    fromOffset: number,
    topic: string,
    partition: number,
    options: MessageCursorOptions = {},
  ) {
    super();
    const {
      maxInflatedBytes = DEFAULT_MAX_INFLATED_BYTES,
      codecs = builtInCodecs,
      abortedTransactions = [],
    } = options;
    this.#set = new SetBytes(records, options.isBorrowed === true ? 'windows' : 'views');
    this.#nextOffset = fromOffset;
    this.#topic = topic;
    this.#partition = partition;
    this.#inflating = { codecs, maxBytes: maxInflatedBytes, memory: options.memory, spare: null };
    this.#aborted = abortedTransactions.length === 0 ? null : new AbortedTransactions(abortedTransactions);
  }

  /** Whether it no longer needs any of its set. */
  get isDone(): boolean {
    return this.#set === NO_BYTES;
  }

  /**
   * Copies the unread bytes, if they are borrowed or a small part of the response that they keep in memory. An uncompressed entry
   * that is being read is opened again; the messages already delivered are below the next offset. Clears the fields.
   */
  unpin(): void {
    const { bytes, sharing } = this.#set;
    if (this.isDone || (sharing === 'views' && bytes.length * 2 >= bytes.buffer.byteLength)) return;
    const at = this.#run === null ? this.#at : this.#entryAt;
    this.#set = new SetBytes(Buffer.from(bytes.subarray(at)));
    this.#clearFields();
    if (this.#run?.set) {
      this.#at -= at;
      this.#entryAt = 0;
      this.#run.set.moveTo(this.#set.lend(0, this.#at));
      return;
    }
    this.#at = 0;
    if (this.#run !== null) this.#lastOffset = this.#lastOffsetBefore;
    this.#run = null;
  }

  /** Moves to the next message and fills in the fields. Returns false at the end or at a truncated last entry. */
  advance(): boolean {
    if (this.#failure !== null) throw this.#failure;
    try {
      if (!this.#nextInEntry() && !this.#nextEntry()) return false;
      this.#nextOffset = this.offset + 1;
      return true;
    } catch (error) {
      throw error instanceof MessageReadError ? this.#fail(error) : error;
    }
  }

  #nextInEntry(): boolean {
    return this.#run?.next(this, this.#nextOffset) === true;
  }

  /** Moves to the first message after the current entry. */
  #nextEntry(): boolean {
    for (;;) {
      if (this.#run !== null) {
        this.#inflating.spare = this.#run.set?.spare ?? null;
        this.#run = null;
        this.#clearFields();
      }
      const { bytes, view } = this.#set;
      const at = this.#at;
      const leftBytes = bytes.length - at - ENTRY_HEADER_BYTES;
      if (leftBytes < 0) return this.#finish();
      const sizeBytes = view.getInt32(at + SIZE_AT);
      if (sizeBytes < MIN_MESSAGE_BYTES)
        throw this.#invalidEntry(`an entry has an impossible size of ${sizeBytes} bytes`);
      if (sizeBytes > leftBytes) return this.#finish();
      const offset = readInt64(view, at);
      if (offset < 0 || offset > MAX_OFFSET) throw this.#invalidEntry('an entry has an invalid offset');
      this.#entryAt = at;
      this.#lastOffsetBefore = this.#lastOffset;
      this.#at = at + ENTRY_HEADER_BYTES + sizeBytes;
      if (view.getInt8(at + MAGIC_AT) === RECORD_BATCH) {
        this.#openBatch(at, offset);
      } else {
        if (offset > this.#lastOffset) this.#lastOffset = offset;
        if (!this.#isOld(at, offset) && this.#open(at, offset)) return true;
      }
      if (this.#nextInEntry()) return true;
    }
  }

  #finish(): false {
    this.#set = NO_BYTES;
    this.#inflating.spare = null;
    this.#clearFields();
    return false;
  }

  /** They would keep their entry in memory. */
  #clearFields(): void {
    this.source = NO_BYTES;
    this.keyBytes = this.valueBytes = MISSING;
    this.headers = NO_HEADERS;
  }

  /** Whether an entry in format 0 or 1 is below the next offset. */
  #isOld(at: number, offset: number): boolean {
    if (offset >= this.#nextOffset) return false;
    // A compressed set has the offset of its last message, but some old producers always set it to 0.
    return offset !== 0 || (this.#set.view.getInt8(at + ATTRIBUTES_AT) & CODEC_BITS) === 0;
  }

  /** Opens an entry in format 0 or 1. Returns true if it is a single message, which is then in the fields. */
  #open(at: number, offset: number): boolean {
    const codec = readMessage(this.#set, at, this.#at, offset, this);
    if (codec === 0) return true;
    this.#run = new CompressedSet(this, codec, this.#inflating);
    return false;
  }

  #openBatch(at: number, offset: number): void {
    if (offset <= this.#lastOffset) {
      throw this.#invalidEntry(`a batch that starts at offset ${offset} follows offset ${this.#lastOffset}`);
    }
    const end = this.#at;
    const from = this.#nextOffset;
    const lastOffset = checkedLastOffset(this.#set, at, end, from);
    if (lastOffset === null) return;
    this.#lastOffset = lastOffset;
    this.#run = openRecordBatch(this.#set, at, end, from, this.#inflating, this.#aborted);
  }

  /** The error for an entry whose offset is unusable: it names the expected offset, and nextOffset is one further. */
  #invalidEntry(what: string): MessageReadError {
    return new MessageReadError('MESSAGE_CORRUPT', `found ${what}`, this.#nextOffset, this.#nextOffset);
  }

  /** Never names an offset below the next one, because a seek there would lead back to the damage. */
  #fail(error: MessageReadError): ConnectorError {
    const topic = this.#topic;
    const partition = this.#partition;
    const offset = Math.max(error.firstOffset ?? 0, this.#nextOffset);
    const nextOffset = Math.max(error.lastOffset, offset) + 1;
    const messages =
      nextOffset - offset === 1 ? `message ${offset}` : `messages ${offset} to ${nextOffset - 1}`;
    this.#failure = new ConnectorError(
      error.code,
      `${messages} of ${topic} partition ${partition} cannot be read: ${error.message}; ` +
        `seek to nextOffset ${nextOffset} to skip`,
      { topic, partition, offset, nextOffset, cause: error.cause },
    );
    return this.#failure;
  }
}
