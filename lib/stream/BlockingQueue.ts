import type { MonotonicMs } from '../common/delay';
import type { MemoryBudget } from './memory/MemoryBudget';
import type { PartitionTopicInfo } from './partition/PartitionTopicInfo';

/**
 * How many fetched chunks a partition may hold if each partition has its own limit. Two allow the application to read
 * one chunk while the next is being fetched.
 */
const CHUNKS_PER_PARTITION = 2;
/**
 * A partition that has received fewer chunks than the other partitions of its stream may catch up by at most this many
 * chunks.
 */
const MAX_MISSED_CHUNKS = 4;
/**
 * A stream with a full queue still fetches ahead if it will have read its queued data within `AHEAD_MS`, and if that
 * data is no larger than `MAX_AHEAD_BYTES`.
 */
const AHEAD_MS = 50;
const MAX_AHEAD_BYTES = 8 * 1024 * 1024;
/**
 * The smallest chunk from which the reading speed of a stream is measured. Chunks are this large only when there is a
 * backlog, and smaller chunks give unreliable measurements.
 */
const MIN_CHUNK_BYTES = 256 * 1024;

export interface BlockingQueueSettings {
  /** How many fetched chunks may wait in the queue (the setting `queued.max.message.chunks`). */
  readonly maxChunks: number;
  /** True if a stream that reads quickly may fetch ahead, and so exceed `maxChunks`. */
  readonly readsAhead: boolean;
  readonly budget: MemoryBudget;
  /**
   * Wakes the fetchers. `changed` is the partition whose state has changed; without it, the call means that the queue
   * has free space. Like `wakeLoop`, this callback only schedules work, and does none synchronously.
   */
  readonly wakeFetchers: (changed?: PartitionTopicInfo) => void;
  readonly wakeLoop: () => void;
}

interface Entry {
  /** How many of the partition's unread chunks (fetch results) count towards the limit of the queue. */
  chunks: number;
  isQueued: boolean;
  /**
   * How many chunks the partition has received. The count is raised if necessary, so that it is never more than
   * `MAX_MISSED_CHUNKS` below the highest count in the stream.
   */
  received: number;
  /**
   * True if the partition ran out of fetched chunks although the broker had more messages. Stays true until it has
   * received as many chunks as every other partition of the stream.
   */
  isStarved: boolean;
  /** The last time at which the partition received data while it was starved (see `isStarved`). */
  fedMs: MonotonicMs;
}

/**
 * The queue between the fetchers and one stream. The fetchers and the stream's loop wake each other only through it.
 * The fetched data is not stored here: each partition's reader holds its own chunks (a chunk is what one fetch returned
 * for one partition). The queue counts those chunks, and keeps the order in which the loop visits the partitions.
 *
 * A fetcher never blocks on the queue, because that would delay the other partitions of its broker. Instead it calls
 * {@link accepts} before it fetches. One fetch may return more chunks than there is space for, so the queue can exceed
 * its limit by one chunk per partition.
 *
 * Free space goes to the first fetcher that checks for it, so a fetcher that is in a long poll for another stream
 * always comes too late. To keep its partitions from starving, a partition that has received fewer chunks than the
 * others may be fetched even if the queue is full. If the stream fetches ahead, such a partition may have up to
 * `MAX_MISSED_CHUNKS` chunks waiting.
 */
export class BlockingQueue {
  readonly budget: MemoryBudget;
  readonly #settings: BlockingQueueSettings;
  /** Decides when to fetch although the queue is full. Null if the user has set the queue's limit explicitly. */
  readonly #readAhead: ReadAhead | null;
  /** The bookkeeping for each partition that the stream currently reads. */
  readonly #entries = new Map<PartitionTopicInfo, Entry>();
  #turns: PartitionTopicInfo[] = [];
  #current: PartitionTopicInfo | undefined;
  /**
   * The number of waiting chunks. Chunks of paused partitions are not counted, because they may stay for a long time
   * and must not block the other partitions.
   */
  #chunks = 0;
  /** The highest number of chunks (fetch results) that any one partition of the stream has received. */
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

  /** The number of fetched chunks that wait to be read. It can exceed the limit of the queue. */
  get size(): number {
    return this.partitions.reduce((sum, { reader }) => sum + reader.waitingChunks, 0);
  }

  /** How many messages the stream has read so far, and the total size of their keys and values. */
  get totals(): { readonly records: number; readonly bytes: number } {
    return { records: this.#recordsRead, bytes: this.#bytesRead };
  }

  // --- called by the fetchers --------------------------------------------------------------------------------------

  /**
   * True if the queue cannot be what holds up a fetch: it is empty, or each partition has its own limit. A partition
   * without fetched data is then waiting only for the network.
   */
  get isDry(): boolean {
    return this.#limitsEach || this.#chunks === 0;
  }

  /** Returns true if there is space for more data of this partition, so that it may be fetched. */
  accepts(partition: PartitionTopicInfo): boolean {
    // The next message is not due yet (`notBefore`). That may last for months, and fetching more would only take memory
    // from other partitions.
    if (partition.reader.isDelayed) return false;
    if (partition.reader.waitingChunks > 0 && partition.isDeliveryPaused) return false;
    return this.#hasSpaceFor(partition);
  }

  /**
   * Returns the milliseconds since a starved partition last received data. A partition is starved if it ran out of data
   * because its fetches came too late. Returns Infinity if the partition is not starved.
   */
  sinceStarvedChunkMs(partition: PartitionTopicInfo): number {
    const entry = this.#entries.get(partition);
    return entry?.isStarved === true ? performance.now() - entry.fedMs : Infinity;
  }

  /** Called when the partition has received new data or a new high watermark. Wakes the loop. */
  added(partition: PartitionTopicInfo): void {
    this.#readAhead?.fetched();
    this.#recount(partition);
    this.lineUp(partition);
    this.#settings.wakeLoop();
  }

  /** Wakes both the loop and the fetchers after a change to the partition, such as a seek or the end of a pause. */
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

  /** Removes the partitions that are no longer being read. */
  prune(): void {
    for (const partition of this.#entries.keys()) if (!partition.isRunning) this.#entries.delete(partition);
    this.#turns = this.#turns.filter(({ isRunning }) => isRunning);
    if (this.#current?.isRunning === false) this.#current = undefined;
  }

  // --- called by the loop ------------------------------------------------------------------------------------------

  /**
   * The partition that the loop is reading from. If the application starts a new loop, that loop continues with this
   * partition.
   */
  get current(): PartitionTopicInfo | undefined {
    return this.#current;
  }

  /**
   * Switches the loop to another partition, and returns it: `next` if given, otherwise the partition that has waited
   * longest. Returns undefined if no partition is waiting.
   */
  nextTurn(next?: PartitionTopicInfo): PartitionTopicInfo | undefined {
    this.#current = next ?? this.#turns.shift();
    const entry = next === undefined && this.#current !== undefined && this.#entries.get(this.#current);
    if (entry) entry.isQueued = false;
    return this.#current;
  }

  /** Appends the partition to the list of partitions that the loop will visit, unless it is already in that list. */
  lineUp(partition: PartitionTopicInfo): void {
    const entry = this.#entries.get(partition);
    if (entry === undefined || entry.isQueued) return;
    entry.isQueued = true;
    this.#turns.push(partition);
  }

  /** Wakes the loop and makes it visit every partition again. */
  lineUpAll(): void {
    for (const partition of this.#entries.keys()) this.lineUp(partition);
    this.#settings.wakeLoop();
  }

  /**
   * Switches between one chunk limit for each partition (true) and one for the whole queue (false). A loop that reads
   * several partitions concurrently uses separate limits, so that a slow partition does not block the others.
   */
  limitEach(limitsEach: boolean): void {
    if (limitsEach === this.#limitsEach) return;
    this.#limitsEach = limitsEach;
    this.lineUpAll();
    this.#settings.wakeFetchers();
  }

  /** Called when the loop starts to read a chunk of `bytes` bytes, which frees the chunk's place in the queue. */
  opened(partition: PartitionTopicInfo, bytes: number): void {
    if (!this.#limitsEach)
      this.#readAhead?.opened(bytes, () =>
        this.partitions.reduce((sum, one) => sum + one.reader.waitingBytes, 0),
      );
    this.freed(partition);
  }

  /** Called when the partition may hold less fetched data than before. Wakes the fetchers if there is space now. */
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

/**
 * Lets a fast stream fetch before its queue is empty, so that the stream does not have to wait for the broker after
 * each response.
 */
class ReadAhead {
  /** True if the stream should fetch now, even though its queue is full. */
  isDue = false;
  /** True if the most recent measurement found that the stream reads fast enough to fetch ahead. */
  isFast = false;
  /** The size of the fetched chunk that the stream is reading. `#openedMs` is the time at which it started on it. */
  #readingBytes = 0;
  #openedMs: MonotonicMs = 0;

  fetched(): void {
    this.isDue = false;
  }

  /**
   * Updates the measured speed. Called when the stream has finished one chunk and starts the next, which has `bytes`
   * bytes.
   */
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
