import type { MonotonicMs } from '../common/delay';
import type { MemoryBudget } from './memory/MemoryBudget';
import type { PartitionTopicInfo } from './partition/PartitionTopicInfo';

/**
 * How many chunks a partition may hold when the queue limits each partition separately. A chunk is the data that one
 * fetch returned for one partition. With two, the application can read one while the next is being fetched.
 */
const CHUNKS_PER_PARTITION = 2;
/**
 * The maximum number of extra chunks (fetch results) that a partition may get although the queue is full. Extra chunks
 * let a partition catch up if it has been fetched less often than the stream's other partitions.
 */
const MAX_MISSED_CHUNKS = 4;
/**
 * A stream normally stops fetching while its queue is full. It keeps fetching if it is expected to read all queued data
 * within `AHEAD_MS`, and that data is no larger than `MAX_AHEAD_BYTES`.
 */
const AHEAD_MS = 50;
const MAX_AHEAD_BYTES = 8 * 1024 * 1024;
/**
 * A stream's reading speed is measured only on chunks (fetch results) of at least this size. Smaller chunks give
 * unreliable measurements. Chunks are normally this large only when there is a backlog.
 */
const MIN_CHUNK_BYTES = 256 * 1024;

export interface BlockingQueueSettings {
  /** How many fetched chunks may wait in the queue (the setting `queued.max.message.chunks`). */
  readonly maxChunks: number;
  /** True if the stream may keep fetching although `maxChunks` is reached, provided that it reads quickly. */
  readonly readsAhead: boolean;
  readonly budget: MemoryBudget;
  /**
   * Wakes the fetchers. If a partition is passed, that partition's state has changed. If none is passed, the queue has
   * free space. This callback and `wakeLoop` only schedule work, and do none synchronously.
   */
  readonly wakeFetchers: (changed?: PartitionTopicInfo) => void;
  readonly wakeLoop: () => void;
}

interface Entry {
  /** How many of the partition's unread chunks (fetch results) count towards the limit of the queue. */
  chunks: number;
  isQueued: boolean;
  /**
   * How many chunks (fetch results) the partition has received. If another partition has received more, this one may be
   * fetched although the queue is full, so that it can catch up.
   *
   * To keep the catching up short, the count skips ahead if it trails by more than `MAX_MISSED_CHUNKS`. For example, a
   * partition with 10 chunks against another's 100 is treated as if it had 96.
   */
  received: number;
  /**
   * True if the partition has run out of fetched data although the broker has more messages. It stays true until the
   * partition has received as many chunks (fetch results) as any other partition of the stream.
   */
  isStarved: boolean;
  /** When the partition last received data while it was catching up (see `isStarved`). */
  fedMs: MonotonicMs;
}

/**
 * The queue between the fetchers and one stream. The fetchers and the loop that reads the stream wake each other only
 * through this queue.
 *
 * A chunk is what one fetch returned for one partition. The chunks themselves are stored in each partition's reader.
 * The queue only counts them, and keeps the order in which the loop visits the partitions.
 *
 * A fetcher never blocks on the queue, because that would delay the other partitions of its broker. Instead it calls
 * {@link accepts} before it fetches. One fetch may return more chunks than there is space for, so the queue can exceed
 * its limit by one chunk per partition.
 *
 * The fetcher of a fast broker could take all free space while the fetcher of a slow broker is still waiting for a
 * response. The slow broker's partitions would then starve. To prevent that, a partition that has received fewer chunks
 * than another may be fetched although the queue is full. It may then have one chunk waiting, or up to
 * `MAX_MISSED_CHUNKS` if the stream reads quickly.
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
   * The number of chunks (fetch results) that wait to be read. Those of paused partitions are not counted, because they
   * may stay for a long time and must not block the other partitions.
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
   * True if no partition's unread data can be holding up the fetches of another. That is the case if the queue is
   * empty, or if each partition has its own limit.
   *
   * The fetcher uses this to tell why a partition has run out of data. If the queue is not the cause, the network is,
   * and larger fetches may help.
   */
  get isDry(): boolean {
    return this.#limitsEach || this.#chunks === 0;
  }

  /** Returns true if there is space for more data of this partition, so that it may be fetched. */
  accepts(partition: PartitionTopicInfo): boolean {
    // Do not fetch while the option `notBefore` delays the partition's next message. The delay may last for months, and
    // more fetched data would only take memory from other partitions.
    if (partition.reader.isDelayed) return false;
    if (partition.reader.waitingChunks > 0 && partition.isDeliveryPaused) return false;
    return this.#hasSpaceFor(partition);
  }

  /**
   * Returns the milliseconds since the partition last received data, or Infinity if it is not starved. A partition is
   * starved if it has run out of fetched data although the broker has more messages.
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
   * Chooses whether the limit on fetched data applies to each partition separately (true) or to the whole queue
   * (false). A loop that reads several partitions concurrently uses separate limits, so that a slow partition does not
   * block the others.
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

  /**
   * Called when some of the partition's fetched data may have been consumed or discarded. Wakes the fetchers if there
   * is space now.
   */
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
    // The queue is full, but this partition has been fetched less often than the others. Let it catch up by allowing it
    // one waiting chunk (fetch result). Allow several if the stream reads quickly, because such a stream would finish a
    // single chunk long before the next fetch returns.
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
  /**
   * The size of the chunk (fetch result) that the stream is reading. `#openedMs` is the time at which the stream began
   * to read that chunk.
   */
  #readingBytes = 0;
  #openedMs: MonotonicMs = 0;

  fetched(): void {
    this.isDue = false;
  }

  /**
   * Measures how fast the stream has read its previous chunk (fetch result), and decides whether to fetch ahead. Called
   * when the stream starts to read a new chunk of `bytes` bytes.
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
