import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import { keyOf, namesOf } from '../common/partitionNames';
import type { NextOffset } from '../common/types';
import type { IsolationLevel } from '../kafka/protocol/isolationLevel';
import { END_UNKNOWN, NO_END, type PartitionTopicInfo } from './partition/PartitionTopicInfo';

/** How often to check whether a log has become shorter. */
const REVIEW_MS = 1_000;
const BACKOFF = { firstMs: 100, maxMs: 2_000 };
/** An election or the restart of a broker takes less time. */
const WARN_AFTER_MS = 5_000;

type Leaders = Pick<Cluster, 'lookUpOffsets'>;

/**
 * Where a loop with `until` stops. A partition delivers nothing while its end is looked up, so messages that the
 * loop itself causes are never part of it.
 */
export class EndOffsets {
  readonly #settings: { readonly logger: Logger; readonly isolationLevel: IsolationLevel };
  /** Whether the stream has the partitions of a finished rebalance. Otherwise more may be about to come. */
  readonly #isSettled: () => boolean;
  #partitions: readonly PartitionTopicInfo[] = [];
  /** Null before the first claim. */
  #cluster: Leaders | null = null;
  /** Ends the look-up; null unless a loop reads to the end. */
  #lookUp: AbortController | null = null;
  /** The offsets that the loop has listed, by key. */
  #limits: ReadonlyMap<string, number> = new Map();

  constructor(
    settings: { readonly logger: Logger; readonly isolationLevel: IsolationLevel },
    isSettled: () => boolean,
  ) {
    this.#settings = settings;
    this.#isSettled = isSettled;
  }

  /** Partitions that stay with the stream keep their ends. */
  assign(partitions: readonly PartitionTopicInfo[], cluster: Leaders): void {
    const isSet = this.#lookUp !== null;
    const known = new Map(isSet ? this.#partitions.map((one) => [keyOf(one), one.endOffset]) : []);
    this.clear();
    this.#partitions = partitions;
    this.#cluster = cluster;
    if (isSet) this.#start(known);
  }

  /** Makes the partitions stop at their current ends, or at these offsets if they come first. */
  set(limits: readonly NextOffset[]): void {
    this.#limits = new Map(limits.map((at) => [keyOf(at), at.nextOffset]));
    this.#start(new Map());
  }

  /**
   * Whether all partitions are at their ends.
   *
   * @throws ConnectorError if only partitions are left that have stopped with an error: they would never get there
   */
  areReached(): boolean {
    if (this.#lookUp === null || !this.#isSettled()) return false;
    if (!this.#partitions.every((one) => one.isAtEnd || one.hasThrown || !one.isRunning)) return false;
    const failure = this.#partitions.find((one) => !one.isAtEnd && one.isRunning)?.failure ?? null;
    if (failure !== null) throw failure;
    return true;
  }

  /** Lets the partitions continue beyond their ends. */
  clear(): void {
    if (this.#lookUp === null) return;
    this.#lookUp.abort();
    this.#lookUp = null;
    for (const partition of this.#partitions) partition.setEnd(NO_END);
  }

  /** @param known - the ends that need no look-up */
  #start(known: ReadonlyMap<string, number>): void {
    const { signal } = (this.#lookUp = new AbortController());
    setMaxListeners(Infinity, signal); // asking many brokers at once is not a leak
    for (const partition of this.#partitions) partition.setEnd(known.get(keyOf(partition)) ?? END_UNKNOWN);
    if (this.#cluster !== null) void this.#keepEnds(this.#cluster, signal);
  }

  /** Looks up the ends. A log may become shorter (a recreated topic, an unclean election), and then never reach its end. */
  async #keepEnds(cluster: Leaders, signal: AbortSignal): Promise<void> {
    const { logger, isolationLevel } = this.#settings;
    let error: unknown;
    let warning: NodeJS.Timeout | undefined;
    const unanswered = new Set<PartitionTopicInfo>();
    const warn = (): void => {
      const names = namesOf([...unanswered]);
      logger.warn(`a loop with until: 'end' is waiting for the end offsets of ${names}`, { error });
    };
    const onOffset = (partition: PartitionTopicInfo, offset: number): void => {
      const { endOffset } = partition;
      unanswered.delete(partition);
      const limit = endOffset === END_UNKNOWN ? (this.#limits.get(keyOf(partition)) ?? NO_END) : endOffset;
      if (!signal.aborted) partition.setEnd(Math.min(offset, limit));
    };
    const onError = (partition: PartitionTopicInfo, cause: unknown): void => {
      error = cause;
      // The end is too large for a number. The fetcher stops the partition, and the loop must receive that error.
      if (ConnectorError.is(cause) && cause.code === 'OFFSET_INVALID') onOffset(partition, NO_END);
    };
    for (let failures = 0; !signal.aborted;) {
      unanswered.clear();
      for (const partition of this.#partitions) if (isUncertain(partition)) unanswered.add(partition);
      warning ??= setTimeout(warn, WARN_AFTER_MS);
      await cluster.lookUpOffsets([...unanswered], {
        time: 'largest',
        isolationLevel,
        signal,
        onOffset,
        onError,
      });
      if (unanswered.size === 0) {
        clearTimeout(warning);
        [warning, failures] = [undefined, 0];
      }
      await delay(unanswered.size === 0 ? REVIEW_MS : backoff(failures++, BACKOFF), signal);
    }
    clearTimeout(warning);
  }
}

function isUncertain({ isRunning, endOffset, fetch, highWatermark }: PartitionTopicInfo): boolean {
  return (
    isRunning && (endOffset === END_UNKNOWN || (fetch.offset === highWatermark && highWatermark < endOffset))
  );
}
