import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { backoff } from '../common/backoff';
import { delay, type MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import { keyOf, namesOf } from '../common/partitionNames';
import type { NextOffset } from '../common/types';
import { END_UNKNOWN, NO_END, type PartitionTopicInfo } from './partition/PartitionTopicInfo';

/**
 * How often a loop with the `until` option checks that its end offsets still exist. If a log has shrunk below the end
 * offset, the loop would otherwise never finish.
 */
const REVIEW_MS = 1_000;
const BACKOFF = { firstMs: 100, maxMs: 2_000 };
/**
 * A warning is logged if the end offsets are still unknown after this time, or if a transaction is still open. It is
 * longer than a leader election or a broker restart usually takes.
 */
const WARN_AFTER_MS = 5_000;
/** With `read_committed`, the brokers would return the start of an open transaction, and the loop would end early. */
const HIGH_WATERMARK = { time: 'largest', isolationLevel: 'read_uncommitted' } as const;

type Leaders = Pick<Cluster, 'lookUpOffsets'>;
/**
 * Called if a stream has no partitions. Resolves when its loop may end, or rejects with the loop's error. The next
 * assignment aborts `signal`, and the outcome is then ignored.
 */
export type ConfirmEmpty = (signal: AbortSignal) => Promise<void>;

/**
 * Looks up and tracks the offsets at which a loop with the `until` option stops.
 *
 * A partition delivers no messages until its end offset is known. So if the application produces messages to the
 * partition that it is reading, they come after the end offset, and the loop does not read them.
 */
export class EndOffsets {
  readonly #logger: Logger;
  /**
   * Returns true if no rebalance is in progress. During a rebalance, the stream may be about to get more partitions.
   */
  readonly #isSettled: () => boolean;
  readonly #wakeLoop: () => void;
  #partitions: readonly PartitionTopicInfo[] = [];
  /** Null until the stream gets its first assignment. */
  #source: { readonly cluster: Leaders; readonly confirmEmpty: ConfirmEmpty } | null = null;
  /** Cancels the look-up of the end offsets. Null unless a loop with `until` is running. */
  #lookUp: AbortController | null = null;
  /** The offsets that the application has listed in the `until` option, by partition key. */
  #limits: ReadonlyMap<string, number> = new Map();
  /** Whether the loop may end if the stream has no partitions. */
  #emptiness: 'unconfirmed' | 'confirmed' | { readonly error: unknown } = 'unconfirmed';
  #wereProcessed = false;

  constructor(logger: Logger, isSettled: () => boolean, wakeLoop: () => void) {
    this.#logger = logger;
    this.#isSettled = isSettled;
    this.#wakeLoop = wakeLoop;
  }

  /** True if the running loop had processed everything up to its end offsets when the stream was closed. */
  get wereProcessed(): boolean {
    return this.#wereProcessed;
  }

  /**
   * Sets the partitions of the stream after a rebalance. Partitions that the stream already had keep their end offsets.
   */
  assign(partitions: readonly PartitionTopicInfo[], cluster: Leaders, confirmEmpty: ConfirmEmpty): void {
    const isSet = this.#lookUp !== null;
    const known = new Map(isSet ? this.#partitions.map((one) => [keyOf(one), one.endOffset]) : []);
    this.clear();
    this.#partitions = partitions;
    this.#source = { cluster, confirmEmpty };
    if (isSet) this.#start(known);
  }

  /** Makes each partition stop at its current end offset, or at its offset in `limits` if that is lower. */
  set(limits: readonly NextOffset[]): void {
    this.#limits = new Map(limits.map((at) => [keyOf(at), at.nextOffset]));
    this.#wereProcessed = false;
    this.#start(new Map());
  }

  /**
   * Returns true if every partition has been read up to its end offset.
   *
   * @throws ConnectorError if all unfinished partitions have failed, because they would never reach their end offsets,
   *   or if the stream's topic does not exist
   */
  areReached(): boolean {
    if (this.#lookUp === null || !this.#isSettled()) return false;
    if (this.#partitions.length === 0) {
      if (typeof this.#emptiness === 'object') throw this.#emptiness.error;
      return this.#emptiness === 'confirmed';
    }
    if (!this.#partitions.every((one) => one.isAtEnd || one.hasThrown || !one.isRunning)) return false;
    const failure = this.#partitions.find((one) => !one.isAtEnd && one.isRunning)?.failure ?? null;
    if (failure !== null) throw failure;
    return true;
  }

  /** Called when the stream is closed. A loop that is still running without partitions may have been about to get some. */
  close(): void {
    const partitions = this.#partitions;
    this.#wereProcessed ||= partitions.length > 0 && partitions.every((one) => one.isProcessedToEnd);
    this.clear();
  }

  /** Removes the end offsets, so that the partitions are read without a limit again. */
  clear(): void {
    if (this.#lookUp === null) return;
    this.#lookUp.abort();
    this.#lookUp = null;
    for (const partition of this.#partitions) partition.setEnd(NO_END);
  }

  /**
   * Starts to look up the end offsets of the partitions. `known` has the end offsets that are already known, by
   * partition key.
   */
  #start(known: ReadonlyMap<string, number>): void {
    const { signal } = (this.#lookUp = new AbortController());
    // Each request to a broker adds an abort listener. Many listeners are not a leak here.
    setMaxListeners(Infinity, signal);
    for (const partition of this.#partitions) partition.setEnd(known.get(keyOf(partition)) ?? END_UNKNOWN);
    if (this.#source === null) return;
    if (this.#partitions.length === 0) void this.#confirm(this.#source.confirmEmpty, signal);
    else void this.#keepEnds(this.#source.cluster, signal);
  }

  async #confirm(confirmEmpty: ConfirmEmpty, signal: AbortSignal): Promise<void> {
    this.#emptiness = 'unconfirmed';
    const emptiness = await confirmEmpty(signal).then(
      () => 'confirmed' as const,
      (error: unknown) => ({ error }),
    );
    if (signal.aborted) return;
    this.#emptiness = emptiness;
    this.#wakeLoop();
  }

  /**
   * Looks up the end offsets, and then rechecks them periodically until the signal is aborted. The rechecks detect a
   * log that has become shorter, so that the loop does not wait for an offset that no longer exists. A log can become
   * shorter if its topic is recreated, or after an unclean leader election.
   */
  async #keepEnds(cluster: Leaders, signal: AbortSignal): Promise<void> {
    const warningsDueMs = new Map<PartitionTopicInfo, MonotonicMs>();
    let error: unknown;
    let warning: NodeJS.Timeout | undefined;
    const unanswered = new Set<PartitionTopicInfo>();
    const warn = (): void => {
      const names = namesOf([...unanswered]);
      this.#logger.warn(`a loop with until: 'end' is waiting for the end offsets of ${names}`, { error });
    };
    const onOffset = (partition: PartitionTopicInfo, offset: number): void => {
      unanswered.delete(partition);
      const limit = this.#limitOf(partition);
      if (!signal.aborted) partition.setEnd(Math.min(offset, limit));
    };
    const onError = (partition: PartitionTopicInfo, cause: unknown): void => {
      error = cause;
      // OFFSET_INVALID means that the end offset is too large for a JavaScript number. The loop does not read a
      // partition whose end offset is unknown, so it would hang. Let it read the partition without an end offset
      // instead. The fetcher will queue an error for the oversized offsets, and the loop will throw that error.
      if (ConnectorError.is(cause) && cause.code === 'OFFSET_INVALID') onOffset(partition, NO_END);
    };
    for (let failures = 0; !signal.aborted;) {
      this.#warnOfTransactions(warningsDueMs);
      unanswered.clear();
      for (const partition of this.#partitions) if (isUncertain(partition)) unanswered.add(partition);
      warning ??= setTimeout(warn, WARN_AFTER_MS);
      await cluster.lookUpOffsets([...unanswered], { ...HIGH_WATERMARK, signal, onOffset, onError });
      if (unanswered.size === 0) {
        clearTimeout(warning);
        [warning, failures] = [undefined, 0];
      }
      await delay(unanswered.size === 0 ? REVIEW_MS : backoff(failures++, BACKOFF), signal);
    }
    clearTimeout(warning);
  }

  #limitOf(partition: PartitionTopicInfo): number {
    const { endOffset } = partition;
    return endOffset === END_UNKNOWN ? (this.#limits.get(keyOf(partition)) ?? NO_END) : endOffset;
  }

  /** Warns once of each long wait for a transaction. `dueMs` has the time of the warning for each waiting partition. */
  #warnOfTransactions(dueMs: Map<PartitionTopicInfo, MonotonicMs>): void {
    const nowMs = performance.now();
    for (const partition of this.#partitions) {
      if (!waitsForTransaction(partition)) dueMs.delete(partition);
      else if (!dueMs.has(partition)) dueMs.set(partition, nowMs + WARN_AFTER_MS);
    }
    const overdue = [...dueMs].flatMap(([partition, atMs]) => (atMs <= nowMs ? partition : []));
    if (overdue.length === 0) return;
    for (const partition of overdue) dueMs.set(partition, Infinity);
    this.#logger.warn(
      `a loop with until is waiting for an open transaction in ${namesOf(overdue)}. It continues when the producer ` +
        "commits or aborts, or after the producer's transaction.timeout.ms",
    );
  }
}

function waitsForTransaction(partition: PartitionTopicInfo): boolean {
  const { isDeliveryPaused, endOffset, highWatermark, fetch, reader } = partition;
  const position = reader.deliveredOffset;
  return (
    !isDeliveryPaused && position !== null && position >= fetch.readableEnd && endOffset <= highWatermark
  );
}

function isUncertain({ isRunning, endOffset, fetch, highWatermark }: PartitionTopicInfo): boolean {
  return (
    isRunning && (endOffset === END_UNKNOWN || (fetch.offset === highWatermark && highWatermark < endOffset))
  );
}
