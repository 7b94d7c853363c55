import { DecodingError } from './DecodingError';
import type { AbortedTransaction } from './fetchResponse';
import { openCompressed, type ZstdReader } from './openCompressed';
import { isOldDamage, lastOffsetOf, readBatch } from './referenceBatch';
import { readEntry, readInnerSet, type TimeOfWrapper } from './referenceMessage';
import { ReferenceTransactions } from './ReferenceTransactions';

/** The largest valid offset. It is one below MAX_SAFE_INTEGER, so that the next offset is still a safe integer. */
export const MAX_OFFSET = BigInt(Number.MAX_SAFE_INTEGER) - 1n;
const ENTRY_HEADER_BYTES = 12;
const MIN_ENTRY_BYTES = 14;
const MAGIC_AT = 16;
const MAX_NESTED = 3;

export interface ReferenceHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** The decoded fields of a message. */
export interface ReferenceMessage {
  readonly offset: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly timestamp: bigint | null;
  /**
   * False if the timestamp, or a number from which it was computed, is beyond 2^53. The library's own decoder cannot
   * represent such numbers exactly, so its timestamp may differ.
   */
  readonly isTimeExact: boolean;
  readonly timestampType: 'create' | 'append' | null;
  readonly headers: readonly ReferenceHeader[];
}

export interface ReferenceFailure {
  readonly code: string;
  readonly why: string;
  /** The first offset that could not be read because of the failure. */
  readonly offset: bigint;
  /** The offset after the failure, where reading continues. */
  readonly nextOffset: bigint;
  /** Whether the failure is a wrong checksum. */
  readonly isChecksum: boolean;
}

export interface ReferenceResult {
  readonly messages: readonly ReferenceMessage[];
  /** The failure that ended the decoding. Null if all complete entries were decoded. */
  readonly failure: ReferenceFailure | null;
  /** How many times the decoder tried to decompress a message set or batch, whether or not it succeeded. */
  readonly setsOpened: number;
}

export interface ReferenceOptions {
  readonly fromOffset: bigint;
  /** The maximum size of a compressed message set or batch after decompression. */
  readonly maxInflatedBytes: number;
  /** The aborted transactions, whose records are skipped. */
  readonly aborted: readonly AbortedTransaction[];
  /** Decompresses the zstd frames that the specs' own simple zstd reader cannot, such as those with entropy coding. */
  readonly zstd: ZstdReader;
}

interface Compressed {
  readonly codec: number;
  readonly magic: number;
  readonly payload: Buffer;
}

/**
 * Decodes a partition's data from a Fetch response, in any mixture of message formats 0, 1 and 2. Specs compare the
 * library's decoder with this one, so the two share no code. This decoder is slow and simple, uses BigInts, and is
 * strict where the protocol is ambiguous.
 */
export class ReferenceDecoder {
  readonly #options: ReferenceOptions;
  readonly #messages: ReferenceMessage[] = [];
  readonly #transactions: ReferenceTransactions;
  /** The largest offset among the messages and batches that have been read so far. */
  #largest = -1n;
  /** Messages below this offset are skipped. */
  #nextOffset: bigint;
  #setsOpened = 0;

  constructor(options: ReferenceOptions) {
    this.#options = options;
    this.#nextOffset = options.fromOffset;
    this.#transactions = new ReferenceTransactions(options.aborted);
  }

  /** Decodes the messages in `bytes`, and stops at the first failure. */
  decode(bytes: Buffer): ReferenceResult {
    const failure = this.#failureIn(() => this.#fetchedSet(bytes));
    return { messages: this.#messages, failure, setsOpened: this.#setsOpened };
  }

  #failureIn(read: () => void): ReferenceFailure | null {
    try {
      read();
    } catch (error) {
      if (!(error instanceof DecodingError)) throw error;
      const { code, message: why, isChecksum } = error;
      // The unreadable range starts no earlier than the next expected offset, since earlier messages were delivered.
      const offset = max(error.firstOffset ?? this.#nextOffset, this.#nextOffset);
      const nextOffset = max(error.lastOffset ?? offset, offset) + 1n;
      return { code, why, offset, nextOffset, isChecksum };
    }
    return null;
  }

  #fetchedSet(bytes: Buffer): void {
    let at = 0;
    while (bytes.length - at >= ENTRY_HEADER_BYTES) {
      const size = bytes.readInt32BE(at + 8);
      if (size < MIN_ENTRY_BYTES) throw new DecodingError('MESSAGE_CORRUPT', `an entry of ${size} bytes`);
      if (size > bytes.length - at - ENTRY_HEADER_BYTES) return; // cut off by the size of the fetch
      const offset = bytes.readBigInt64BE(at);
      if (offset < 0n || offset > MAX_OFFSET) throw new DecodingError('MESSAGE_CORRUPT', `offset ${offset}`);
      const entry = bytes.subarray(at, at + ENTRY_HEADER_BYTES + size);
      at += entry.length;
      if (entry.readInt8(MAGIC_AT) === 2) this.#batch(entry, offset, offsetAt(bytes, at));
      else this.#entry(entry, offset);
    }
  }

  #deliver(message: ReferenceMessage): void {
    if (message.offset < this.#nextOffset) return;
    this.#messages.push(message);
    this.#nextOffset = message.offset + 1n;
  }

  #batch(entry: Buffer, firstOffset: bigint, nextEntryOffset: bigint | null): void {
    const lastOffset = lastOffsetOf(entry);
    // Check that offsets increase, because a batch's checksum does not cover its base offset.
    if (firstOffset <= this.#largest)
      throw new DecodingError('MESSAGE_CORRUPT', `offset ${firstOffset} again`);
    const inflate = (codec: number, payload: Buffer): Buffer =>
      this.#inflated({ codec, magic: 2, payload }, firstOffset, lastOffset ?? firstOffset);
    const context = { nextEntryOffset, from: this.#nextOffset, transactions: this.#transactions, inflate };
    if (isOldDamage(entry, context)) return;
    for (const record of readBatch(entry, context)) {
      // Records below the next offset are not decoded any further, so damage inside them is ignored.
      if (record.offset >= this.#nextOffset) this.#deliver(record.content());
    }
    this.#largest = lastOffset ?? firstOffset;
  }

  /** Decodes a top-level entry of format 0 or 1. */
  #entry(entry: Buffer, offset: bigint): void {
    const mayHoldMore = offset === 0n && (entry.readUInt8(17) & 7) !== 0;
    this.#largest = max(this.#largest, offset);
    if (offset < this.#nextOffset && !mayHoldMore) return;
    this.#message(entry, offset, null, 0);
  }

  /** Decodes a message, or all messages inside it if it is a compressed set. */
  #message(entry: Buffer, offset: bigint, time: TimeOfWrapper | null, depth: number): void {
    const { codec, magic, message } = readEntry(entry, offset, time);
    if (codec === 0) {
      this.#deliver(message);
      return;
    }
    const lost = { firstOffset: null, lastOffset: offset };
    if (message.value === null)
      throw new DecodingError('MESSAGE_CORRUPT', 'a compressed set without a value', lost);
    if (depth === MAX_NESTED) throw new DecodingError('MESSAGE_CORRUPT', 'too many nested sets', lost);
    const inner = this.#inflated({ codec, magic, payload: message.value }, null, offset);
    for (const one of readInnerSet(inner, magic, offset)) {
      if (one.offset < this.#nextOffset) continue;
      this.#message(one.entry, one.offset, magic === 0 ? null : message, depth + 1);
    }
  }

  #inflated({ codec, magic, payload }: Compressed, firstOffset: bigint | null, lastOffset: bigint): Buffer {
    this.#setsOpened += 1;
    const { maxInflatedBytes, zstd } = this.#options;
    const opened = openCompressed(codec, magic, payload, maxInflatedBytes, zstd);
    if (Buffer.isBuffer(opened)) return opened;
    throw new DecodingError(opened.code, opened.why, { firstOffset, lastOffset });
  }
}

/**
 * Returns the Kafka offset of the message or batch that starts at `bytes[at]`. Returns null if its offset field is
 * truncated or invalid.
 */
function offsetAt(bytes: Buffer, at: number): bigint | null {
  const offset = bytes.length - at >= 8 ? bytes.readBigInt64BE(at) : 0n;
  return offset > 0n && offset <= MAX_OFFSET ? offset : null;
}

function max(one: bigint, other: bigint): bigint {
  return one > other ? one : other;
}

/** Decodes fetched bytes with a new `ReferenceDecoder`, and skips the messages below `fromOffset`. */
export function decodeByReference(bytes: Buffer, options: ReferenceOptions): ReferenceResult {
  return new ReferenceDecoder(options).decode(bytes);
}
