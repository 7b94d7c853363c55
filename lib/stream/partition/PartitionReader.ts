import type { ConnectorError } from '../../common/errors';
import type { Message } from '../../common/types';
import type { MessageCursor } from '../../kafka/records/MessageCursor';
import type { MessageDecoder } from '../decoders';
import type { ChunkMemory } from '../memory/PartitionMemory';
import { LogHistory } from './LogHistory';
import type { PartitionTopicInfo } from './PartitionTopicInfo';

/** What one fetch has returned. Each message is decoded when a loop takes it. */
interface Chunk {
  readonly kind: 'messages';
  readonly cursor: MessageCursor;
  readonly memory: ChunkMemory;
  /** The position after the chunk. */
  readonly nextOffset: number;
}

/**
 * What a loop learns after the messages that were fetched before it. `failure` stops the partition. `unauthorized` does
 * not: fetching continues once the permission is granted.
 */
type Notice =
  | { readonly kind: 'reset'; readonly nextOffset: number; readonly history: LogHistory }
  | { readonly kind: 'failure' | 'unauthorized'; readonly error: ConnectorError };

/**
 * Holds what was fetched for a partition, hands it out to the loops, and knows how far the application has got. It
 * outlives the loops, so each one continues where the last has stopped.
 *
 * Delivered: the application has received the message. Processed: it has finished with it.
 */
export class PartitionReader {
  readonly #partition: PartitionTopicInfo;
  /** Messages come from these three in turn: the buffer, the open chunk, and the chunks that wait. */
  #buffer: Message[] = [];
  #chunk: Chunk | null = null;
  #waiting: (Chunk | Notice)[] = [];
  /** The index of the next message in the buffer, and the bytes from there on. */
  #bufferAt = 0;
  #bufferBytes = 0;
  #isDelayed = false;
  /** The position after everything that has left its chunk. */
  #readOffset = 0;
  /** Earlier messages are in the metrics already. */
  #countedOffset = 0;
  /** The size of the message that was read last. */
  #lastBytes = 0;
  #deliveredOffset: number | null = null;
  #processedOffset: number | null = null;
  #workEndOffset: number | null = null;
  #history = new LogHistory(null);
  #jumps = 0;
  /** The last offsets without messages that were found: transaction markers, aborted or compacted messages. */
  #gap: { readonly from: number; readonly to: number } | null = null;

  constructor(partition: PartitionTopicInfo) {
    this.#partition = partition;
  }

  // --- the application's position -------------------------------------------------------------------------------

  /** Null while the position is unknown. `forEach` keeps it at `processedOffset`, so that no commit includes unfinished work. */
  get deliveredOffset(): number | null {
    return this.#deliveredOffset;
  }

  /** This is what automatic commits store. */
  get processedOffset(): number | null {
    return this.#processedOffset;
  }

  /** The position after the last message that the application has received, also in the work of `forEachBatch`. */
  get receivedOffset(): number | null {
    return this.#workEndOffset ?? this.#deliveredOffset;
  }

  /** The log that these positions belong to. Commits take their epoch and topic from it. */
  get history(): LogHistory {
    return this.#history;
  }

  /** How often the position has been set. Messages that were taken before the last time no longer count. */
  get jumps(): number {
    return this.#jumps;
  }

  markDelivered(nextOffset: number): void {
    this.#deliveredOffset = nextOffset;
  }

  /** Everything before this position is done. Default: everything that was delivered. */
  markProcessed(nextOffset = this.#deliveredOffset): void {
    if (nextOffset !== null && this.#processedOffset !== null && nextOffset > this.#processedOffset)
      this.#deliveredOffset = this.#processedOffset = nextOffset;
  }

  /** The work of `forEachBatch` gets a batch that ends here; null: its batches no longer count. */
  markWorkEnd(nextOffset: number | null): void {
    this.#workEndOffset = nextOffset === null ? null : Math.max(nextOffset, this.#workEndOffset ?? 0);
  }

  /** Moves the position up to the next message. All earlier ones must be done. */
  passGap(): void {
    this.markProcessed(this.#buffer[this.#bufferAt]?.offset ?? this.#readOffset);
  }

  /** The furthest known position with the same next message. Committed, it leaves no lag after the last one (KIP-1094). */
  pastGap(nextOffset: number): number {
    const gap = this.#gap;
    return gap !== null && nextOffset >= gap.from ? Math.max(nextOffset, gap.to) : nextOffset;
  }

  moveTo(nextOffset: number | null, history: LogHistory): void {
    this.#jumps += 1;
    this.#history = history;
    this.#deliveredOffset = this.#processedOffset = nextOffset;
    this.#readOffset = this.#countedOffset = nextOffset ?? 0;
    this.#workEndOffset = this.#gap = null;
  }

  // --- what was fetched -----------------------------------------------------------------------------------------

  /** The chunks that are not open yet. A notice counts as one. */
  get waitingChunks(): number {
    return this.#waiting.length;
  }

  get waitingBytes(): number {
    return this.#waiting.reduce(
      (sum, one) => sum + (one.kind === 'messages' ? one.memory.fetchedBytes : 0),
      0,
    );
  }

  get chunkCount(): number {
    return this.#waiting.length + (this.#chunk === null ? 0 : 1);
  }

  /** The messages that have left their chunks, and that no loop has taken yet. */
  get buffered(): { readonly first: Message | undefined; readonly count: number; readonly bytes: number } {
    const at = this.#bufferAt;
    return { first: this.#buffer[at], count: this.#buffer.length - at, bytes: this.#bufferBytes };
  }

  /** Whether the next message was not due when a loop last looked (`notBefore`). */
  get isDelayed(): boolean {
    return this.#isDelayed;
  }

  /** Whether a loop would find nothing to do. */
  get isEmpty(): boolean {
    return (
      this.chunkCount === 0 && this.#buffer.length === 0 && this.#readOffset <= (this.#processedOffset ?? 0)
    );
  }

  get canOpen(): boolean {
    const isNext = this.#chunk === null && this.#waiting[0]?.kind === 'messages';
    return isNext && !this.#partition.isBeyondEnd(this.#readOffset);
  }

  add(fetched: Chunk | Notice): void {
    this.#waiting.push(fetched);
    this.#partition.queue.added(this.#partition);
  }

  /** Opens the next chunk, if the last one has ended and no notice comes first. */
  open(): boolean {
    if (!this.canOpen) return false;
    this.#chunk = this.#waiting.shift() as Chunk;
    this.#partition.queue.opened(this.#partition, this.#chunk.memory.fetchedBytes);
    return true;
  }

  /** The next message. Undefined at the end of the open chunk or of the loop, and before an error, which becomes a notice. */
  read<K, V>(decoder: MessageDecoder<K, V>): Message<K, V> | undefined {
    const jumps = this.#jumps;
    let offset = 0;
    try {
      if (this.#buffer.length > 0) {
        const raw = this.#shiftBuffer();
        if (raw === undefined) return undefined;
        offset = raw.offset;
        return decoder.finish(raw);
      }
      const cursor = this.#advance(decoder);
      if (cursor === null) return undefined;
      offset = cursor.offset;
      this.#count(offset, cursor.sizeBytes);
      return decoder.read(this.#partition, cursor);
    } catch (error) {
      // The decoder may have called seek.
      if (jumps === this.#jumps) this.failAt(offset, error as ConnectorError);
      return undefined;
    }
  }

  /**
   * As many of the next messages as `read` returns, until one of the limits is reached.
   *
   * @param isDue - only with a raw decoder. The first message that it refuses comes next.
   */
  take<K, V>(
    decoder: MessageDecoder<K, V>,
    maxMessages: number,
    maxBytes: number,
    isDue?: (raw: Message) => boolean,
  ): Message<K, V>[] | undefined {
    const jumps = this.#jumps;
    const first = this.read(decoder);
    if (first === undefined || (isDue !== undefined && !this.#admits(first as Message, isDue)))
      return undefined;
    const messages = [first];
    for (
      let bytes = this.#lastBytes;
      messages.length < maxMessages && bytes < maxBytes;
      bytes += this.#lastBytes
    ) {
      const message = this.read(decoder);
      if (message === undefined || (isDue !== undefined && !this.#admits(message as Message, isDue))) break;
      messages.push(message);
    }
    // `isDue` may have called seek.
    return isDue === undefined || jumps === this.#jumps ? messages : undefined;
  }

  /**
   * Collects a batch in the buffer, from as many chunks as it takes, so that the partition is fetched on. Returns whether a
   * later chunk could add more.
   */
  fill(decoder: MessageDecoder<unknown, unknown>, maxMessages: number, maxBytes: number): boolean {
    while (this.#buffer.length - this.#bufferAt < maxMessages && this.#bufferBytes < maxBytes) {
      const cursor = this.#advance(decoder);
      if (cursor !== null) this.#keep(cursor, decoder);
      else if (!this.open()) return this.chunkCount === 0 && !this.#partition.isBeyondEnd(this.#readOffset);
    }
    return false;
  }

  /** Takes back messages that a loop has taken undecoded, and not finished. They come next. */
  unread(messages: readonly Message[]): void {
    this.#setBuffer([...messages, ...this.#buffer.slice(this.#bufferAt)]);
  }

  /** The message at this offset, which was taken last or with the last ones, cannot be decoded. */
  failAt(offset: number, error: ConnectorError): void {
    this.#setBuffer([]);
    this.#readOffset = offset;
    this.#dropChunks([{ kind: 'failure', error }]);
  }

  /**
   * The notice that follows the last message.
   *
   * @param isHeld - whether the loop must not read on. It still learns of a missing permission, without which the end of
   *   the partition cannot be looked up.
   */
  takeNotice(isHeld: boolean): Notice | undefined {
    const waiting = this.#waiting;
    const isNext = this.#chunk === null && this.#buffer.length === 0 && waiting[0]?.kind !== 'messages';
    const at = isHeld ? waiting.findIndex(({ kind }) => kind === 'unauthorized') : isNext ? 0 : -1;
    const notice = at < 0 ? undefined : (waiting.splice(at, 1)[0] as Notice | undefined);
    if (isHeld || notice !== undefined) this.#partition.queue.freed(this.#partition);
    return notice;
  }

  /** Drops everything after the last delivered message. */
  discard(): void {
    this.#setBuffer([]);
    this.#readOffset = this.#deliveredOffset ?? 0;
    this.#dropChunks([]);
  }

  /** Moves the cursor of the open chunk to its next message; null if the loop gets none. */
  #advance(decoder: MessageDecoder<unknown, unknown>): MessageCursor | null {
    const chunk = this.#chunk;
    if (chunk === null) return null;
    // A finished chunk is closed even beyond the end: the log may have become shorter, and its error waits behind the chunk.
    if (this.#partition.isBeyondEnd(this.#readOffset) && this.#readOffset < chunk.nextOffset) return null;
    const { cursor } = chunk;
    try {
      if (!cursor.advance()) return this.#close(chunk);
    } catch (error) {
      this.#dropChunks([{ kind: 'failure', error: error as ConnectorError }]);
      return null;
    }
    const isForNextLoop = this.#partition.isBeyondEnd(cursor.offset);
    if (isForNextLoop) {
      this.#foundGap(cursor.offset);
      this.#keep(cursor, decoder);
    }
    this.#readOffset = cursor.offset + 1;
    return isForNextLoop ? null : cursor;
  }

  #admits(raw: Message, isDue: (raw: Message) => boolean): boolean {
    const jumps = this.#jumps;
    if (isDue(raw)) return true;
    if (jumps !== this.#jumps) return false;
    this.unread([raw]);
    this.#isDelayed = true;
    return false;
  }

  #shiftBuffer(): Message | undefined {
    const raw = this.#buffer[this.#bufferAt] as Message;
    if (this.#partition.isBeyondEnd(raw.offset)) return undefined;
    this.#count(raw.offset, bytesOf(raw));
    this.#bufferBytes -= this.#lastBytes;
    if (this.#isDelayed) {
      this.#isDelayed = false;
      this.#partition.queue.freed(this.#partition);
    }
    if (++this.#bufferAt === this.#buffer.length) this.#setBuffer([]);
    return raw;
  }

  #keep(cursor: MessageCursor, decoder: MessageDecoder<unknown, unknown>): void {
    this.#buffer.push(decoder.raw.read(this.#partition, cursor));
    this.#bufferBytes += cursor.sizeBytes;
  }

  #setBuffer(messages: Message[]): void {
    this.#buffer = messages;
    this.#bufferAt = 0;
    this.#isDelayed = false;
    this.#bufferBytes = messages.reduce((sum, message) => sum + bytesOf(message), 0);
  }

  #count(offset: number, bytes: number): void {
    this.#lastBytes = bytes;
    if (offset < this.#countedOffset) return;
    this.#countedOffset = offset + 1;
    this.#partition.queue.count(bytes);
  }

  #close({ nextOffset, memory }: Chunk): null {
    this.#foundGap(nextOffset);
    this.#chunk = null;
    memory.release();
    this.#partition.queue.freed(this.#partition);
    return null;
  }

  /** There is no message between the last one and this offset. */
  #foundGap(to: number): void {
    const from = this.#readOffset;
    if (to <= from) return;
    this.#gap = { from: from === this.#gap?.to ? this.#gap.from : from, to };
    this.#readOffset = to;
  }

  #dropChunks(rest: Notice[]): void {
    this.#chunk = null;
    this.#waiting = rest;
    this.#partition.memory.releaseAll();
    this.#partition.queue.freed(this.#partition);
  }
}

/** Of the key and the value. */
export function bytesOf({ key, value }: Message): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}
