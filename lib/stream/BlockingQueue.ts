import type { MonotonicMs } from '../common/delay';
import type { MemoryBudget } from './memory/MemoryBudget';
import type { PartitionTopicInfo } from './partition/PartitionTopicInfo';

/** With a limit for each partition: one chunk is read while the next one is fetched. */
const CHUNKS_PER_PARTITION = 2;
/** A partition that has received fewer chunks than another one may make up for this many. */
const MAX_MISSED_CHUNKS = 4;
/** A fetch is sent when the queued chunks will last no longer than this, and are no larger than this. */
const AHEAD_MS = 50;
const MAX_AHEAD_BYTES = 8 * 1024 * 1024;
/** Only a backlog has such chunks. Smaller ones say little about the speed of the stream. */
const MIN_CHUNK_BYTES = 256 * 1024;

export interface BlockingQueueSettings {
  /** `queued.max.message.chunks` */
  readonly maxChunks: number;
  /** Whether a fast stream may exceed that. */
  readonly readsAhead: boolean;
  readonly budget: MemoryBudget;
  /** Neither side does any work inside these calls. The fetchers learn of a change to a partition, or else of free space. */
  readonly wakeFetchers: (changed?: PartitionTopicInfo) => void;
  readonly wakeLoop: () => void;
}

interface Entry {
  /** Those that count towards the limit. */
  chunks: number;
  isQueued: boolean;
  /** Chunks received so far, raised if needed so that it is at most `MAX_MISSED_CHUNKS` behind the leading partition. */
  received: number;
  /** Whether it has run out of chunks in spite of a backlog, and has not caught up with the leading partition since. */
  isStarved: boolean;
  /** When it last received a chunk while it was starved. */
  fedMs: MonotonicMs;
}

/**
 * The queue between the fetchers and one stream, and the only way in which they wake each other. The chunks are in the
 * readers of the partitions. The queue counts them, and lines up the partitions that may have something for the loop.
 *
 * A fetcher never blocks on the queue, because that would delay the other partitions of its broker. Instead it asks
 * {@link accepts} before it fetches. One fetch may return more chunks than there is space for, so the queue can exceed
 * its limit by one chunk per partition.
 *
 * Free space goes to the fetcher that asks first, which is never one that is busy with a long poll for another stream.
 * So that its partitions do not starve, one that has missed chunks may be fetched although the queue is full. In a
 * stream that reads ahead, it may then have up to `MAX_MISSED_CHUNKS` waiting.
 */
export class BlockingQueue {
  readonly budget: MemoryBudget;
  readonly #settings: BlockingQueueSettings;
  /** Null if the user has set the limit. */
  readonly #readAhead: ReadAhead | null;
  /** The running partitions of the stream. */
  readonly #entries = new Map<PartitionTopicInfo, Entry>();
  #turns: PartitionTopicInfo[] = [];
  #current: PartitionTopicInfo | undefined;
  /** Without those of paused partitions, which may stay for a long time and must not block the others. */
  #chunks = 0;
  /** The largest `received` of any entry. */
  #mostReceived = 0;
  #limitsEach = false;
  #recordsRead = 0;
  #bytesRead = 0;

  constructor(settings: BlockingQueueSettings) {
    this.budget = settings.budget;
    this.#settings = settings;
    this.#readAhead = settings.readsAhead ? new ReadAhead() : null;
  }

  get partitions(): PartitionTopicInfo[] {
    return [...this.#entries.keys()];
  }

  /** The number of chunks that wait, including those above the limit. */
  get size(): number {
    return this.partitions.reduce((sum, { reader }) => sum + reader.waitingChunks, 0);
  }

  /** The messages that loops have taken, and the bytes of their keys and values. */
  get totals(): { readonly records: number; readonly bytes: number } {
    return { records: this.#recordsRead, bytes: this.#bytesRead };
  }

  // --- the fetchers' side ---------------------------------------------------------------------------------------

  /** Whether a partition without chunks has to wait for the network, and not for the chunks of others. */
  get isDry(): boolean {
    return this.#limitsEach || this.#chunks === 0;
  }

  /** Whether another chunk of this partition may be fetched. */
  accepts(partition: PartitionTopicInfo): boolean {
    // A delay may last for months, in which further chunks would only take memory from other partitions.
    if (partition.reader.isDelayed) return false;
    if (partition.reader.waitingChunks > 0 && partition.isDeliveryPaused) return false;
    return this.#hasSpaceFor(partition);
  }

  /** For a partition that late fetches have starved: how long ago it received its last chunk. Infinity for any other. */
  sinceStarvedChunkMs(partition: PartitionTopicInfo): number {
    const entry = this.#entries.get(partition);
    return entry?.isStarved === true ? performance.now() - entry.fedMs : Infinity;
  }

  /** The partition has a new chunk or watermark. */
  added(partition: PartitionTopicInfo): void {
    this.#readAhead?.fetched();
    this.#recount(partition);
    this.lineUp(partition);
    this.#settings.wakeLoop();
  }

  /** Something has happened to the partition that may concern both sides, such as a seek or the end of a pause. */
  changed(partition: PartitionTopicInfo): void {
    if (partition.isRunning && !this.#entries.has(partition))
      this.#entries.set(partition, {
        chunks: 0,
        isQueued: false,
        received: this.#mostReceived,
        isStarved: false,
        fedMs: 0,
      });
    this.added(partition);
    this.#settings.wakeFetchers(partition);
  }

  /** Forgets the partitions that have stopped. */
  prune(): void {
    for (const partition of this.#entries.keys()) if (!partition.isRunning) this.#entries.delete(partition);
    this.#turns = this.#turns.filter(({ isRunning }) => isRunning);
    if (this.#current?.isRunning === false) this.#current = undefined;
  }

  // --- the loop's side ------------------------------------------------------------------------------------------

  /** The partition whose turn it is. The next loop starts with it. */
  get current(): PartitionTopicInfo | undefined {
    return this.#current;
  }

  /** Ends the current turn, and gives the next one to `next`, or else to the partition that has waited longest. */
  nextTurn(next?: PartitionTopicInfo): PartitionTopicInfo | undefined {
    this.#current = next ?? this.#turns.shift();
    const entry = next === undefined && this.#current !== undefined && this.#entries.get(this.#current);
    if (entry) entry.isQueued = false;
    return this.#current;
  }

  /** Gives the partition a turn after the others, unless it has one coming. */
  lineUp(partition: PartitionTopicInfo): void {
    const entry = this.#entries.get(partition);
    if (entry === undefined || entry.isQueued) return;
    entry.isQueued = true;
    this.#turns.push(partition);
  }

  /** Lets the loop look at all partitions again. */
  lineUpAll(): void {
    for (const partition of this.#entries.keys()) this.lineUp(partition);
    this.#settings.wakeLoop();
  }

  /** A loop that reads several partitions at once gives each a limit of its own, so that a slow one does not block the others. */
  limitEach(limitsEach: boolean): void {
    if (limitsEach === this.#limitsEach) return;
    this.#limitsEach = limitsEach;
    this.lineUpAll();
    this.#settings.wakeFetchers();
  }

  /** A chunk of this size no longer waits. */
  opened(partition: PartitionTopicInfo, bytes: number): void {
    if (!this.#limitsEach)
      this.#readAhead?.opened(bytes, () =>
        this.partitions.reduce((sum, one) => sum + one.reader.waitingBytes, 0),
      );
    this.freed(partition);
  }

  /** The partition may take up less space. */
  freed(partition: PartitionTopicInfo): void {
    this.#recount(partition);
    if (this.#hasSpaceFor(partition)) this.#settings.wakeFetchers();
  }

  count(bytes: number): void {
    this.#recordsRead += 1;
    this.#bytesRead += bytes;
  }

  #hasSpaceFor(partition: PartitionTopicInfo): boolean {
    if (this.#limitsEach) return partition.reader.chunkCount < CHUNKS_PER_PARTITION;
    if (this.#chunks < this.#settings.maxChunks || this.#readAhead?.isDue === true) return true;
    const entry = this.#entries.get(partition);
    if (entry === undefined || entry.received === this.#mostReceived) return false;
    // A fast stream reads several chunks during one long poll, so a single chunk would not last until the next fetch.
    return entry.chunks < (this.#readAhead?.isFast === true ? MAX_MISSED_CHUNKS : 1);
  }

  #recount(partition: PartitionTopicInfo): void {
    const entry = this.#entries.get(partition);
    if (entry === undefined) return;
    const chunks = partition.isDeliveryPaused ? 0 : partition.reader.waitingChunks;
    if (chunks > entry.chunks) {
      entry.received = Math.max(entry.received, this.#mostReceived - MAX_MISSED_CHUNKS) + 1;
      this.#mostReceived = Math.max(this.#mostReceived, entry.received);
      if (entry.isStarved) entry.fedMs = performance.now();
    }
    const { reader, fetch } = partition;
    if (entry.received === this.#mostReceived) entry.isStarved = false;
    else if (reader.chunkCount === 0 && fetch.readableEnd > (fetch.offset ?? Infinity))
      entry.isStarved = true;
    this.#chunks += chunks - entry.chunks;
    entry.chunks = chunks;
  }
}

/** Lets a fast stream fetch before its queue runs out, so that it does not wait for the broker after each response. */
class ReadAhead {
  /** Whether the stream may fetch although its queue is full. */
  isDue = false;
  /** Whether the stream was fast enough to fetch ahead when it opened its last chunk. */
  isFast = false;
  /** The size of the chunk that is being read, and when it was opened. */
  #readingBytes = 0;
  #openedMs: MonotonicMs = 0;

  fetched(): void {
    this.isDue = false;
  }

  /** The stream has read its last chunk, and opens one of this size. */
  opened(bytes: number, waitingBytes: () => number): void {
    const nowMs = performance.now();
    const bytesPerMs = this.#readingBytes / (nowMs - this.#openedMs);
    this.isDue = this.isFast =
      this.#readingBytes >= MIN_CHUNK_BYTES &&
      waitingBytes() <= Math.min(MAX_AHEAD_BYTES, bytesPerMs * AHEAD_MS);
    this.#readingBytes = bytes;
    this.#openedMs = nowMs;
  }
}
