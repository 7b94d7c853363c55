import type { Logger } from '../../common/logger';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { BlockLimit } from './BlockLimit';
import { DrainLimit, type Finding } from './DrainLimit';
import { fittingSize, SizeLimit, type MeasuredBatch } from './SizeLimit';

/**
 * A topic gets its limits only when one of its batches has taken this long. Until then nothing needs a cut, and the
 * bookkeeping would be a noticeable part of the work.
 */
const QUICK_MS = 50;

/** The size of a process's first batch of a topic. It fits a drain timeout of 25 s if a message takes up to 780 ms. */
const FIRST_SIZE = 32;

/** The time limits that the batches of a group member must fit. */
export interface BatchTimes {
  /** What to call `drainMs` in a warning, if it is not the setting. */
  readonly drainLimit?: string;
  /** If the event loop is blocked for this long, the group session may expire. */
  readonly dangerousMs: number;
  /** `rebalance.drain.timeout.ms`, or Infinity if batches are not fitted to it. */
  readonly drainMs: number;
  /** `max.poll.interval.ms` */
  readonly pollMs: number;
}

/** The batch sizes that one loop allows. */
export interface BatchSizes {
  readonly minMessages: number;
  readonly maxMessages: number;
  /** True if the user has set the option `maxMessages`. Such batches are not fitted to the drain timeout. */
  readonly isChosen: boolean;
}

/** What is known about a batch when its processing starts. */
export interface StartedBatch extends Pick<MeasuredBatch, 'at' | 'size'> {
  readonly minMessages: number;
  /** How `DrainLimit` counts the batch. Null if it does not. */
  readonly kind: 'whole' | 'cut' | null;
  /** How many sessions the member had lost by then. */
  readonly lostSessions: number;
}

export interface BatchResult extends Pick<MeasuredBatch, 'tookMs' | 'blockedMs'> {
  /** False if the application threw, or finished only a part of the batch. */
  readonly isComplete: boolean;
  /** True if the application has called `markProcessed`, so that a rebalance does not repeat the whole batch. */
  readonly hasMarked: boolean;
  /** True if the stream has lost its partitions after `max.poll.interval.ms`. */
  readonly isLeftOut: boolean;
}

/** One size limit for each of the `BatchTimes`. The lowest applies, so undoing one cut never undoes another. */
interface TopicLimits {
  readonly block: BlockLimit;
  readonly drain: DrainLimit;
  poll: SizeLimit;
}

/**
 * Makes batches smaller if processing them takes too long for the group. The limits last as long as the connector, even
 * if the application restarts its iteration or a new group session begins.
 */
export class BatchLimits {
  readonly times: BatchTimes;
  readonly #logger: Logger;
  readonly #topics = new Map<string, TopicLimits>();
  /** By topic, the limit that grows from `FIRST_SIZE` as batches prove fast enough. */
  readonly #proven = new Map<string, number>();
  readonly #warned = new Set<keyof TopicLimits>();
  readonly #quickMs: number;
  #lostSessions = 0;

  constructor(times: BatchTimes, logger: Logger) {
    this.times = times;
    this.#logger = logger;
    this.#quickMs = Math.min(QUICK_MS, times.dangerousMs / 4, times.drainMs / 4, times.pollMs / 4);
  }

  /** Returns how many messages the next batch of this partition may have. */
  sizeFor(at: TopicPartition, { minMessages, maxMessages, isChosen }: BatchSizes): number {
    const limits = this.#topics.get(at.topic);
    const isFitted = !isChosen && this.times.drainMs !== Infinity;
    const proven = Math.min(maxMessages, isFitted ? (this.#proven.get(at.topic) ?? FIRST_SIZE) : Infinity);
    if (limits === undefined) return Math.max(minMessages, proven);
    const { block, drain, poll } = limits;
    const size = Math.min(proven, block.of(at), poll.of(at), isChosen ? Infinity : drain.of(at));
    return Math.max(minMessages, size);
  }

  /**
   * @param backlog - how many messages the partition has, from the batch's first one on. If they would have filled the
   *   batch, it counts as full, because large messages fill a fetch before they reach `maxMessages`.
   */
  start(at: TopicPartition, size: number, backlog: number, sizes: BatchSizes): StartedBatch {
    const { minMessages, maxMessages, isChosen } = sizes;
    const counts =
      !isChosen && minMessages < maxMessages && Math.max(size, backlog) >= this.sizeFor(at, sizes);
    // A retry keeps its size, so it can be larger than the limit.
    const limit = Math.max(minMessages, this.#topics.get(at.topic)?.drain.of(at) ?? Infinity);
    const kind = limit < maxMessages ? (size <= limit ? 'cut' : null) : 'whole';
    return { at, size, minMessages, kind: counts ? kind : null, lostSessions: this.#lostSessions };
  }

  /** Adjusts the limits after a batch has been processed. */
  end({ at, size, minMessages, kind, lostSessions }: StartedBatch, result: BatchResult): void {
    const { tookMs, blockedMs, isComplete, hasMarked, isLeftOut } = result;
    // At least double the size, because the time may be a fixed cost per batch. `DrainLimit` cuts what is too slow.
    const grown = Math.max(2 * size, fittingSize(size, tookMs, 0.4 * this.times.drainMs));
    if (isComplete && grown > (this.#proven.get(at.topic) ?? FIRST_SIZE)) this.#proven.set(at.topic, grown);
    if (Math.max(tookMs, blockedMs) < this.#quickMs && !this.#topics.has(at.topic)) return;
    const { pollMs } = this.times;
    const batch = { at, size, tookMs, blockedMs };
    const limits = this.#limitsOf(at);
    const { block, drain } = limits;

    const isCutForBlock = block.adjust(batch, minMessages);
    if (lostSessions !== this.#lostSessions) block.sessionLost();
    if (isCutForBlock) this.#warnOfBlock(batch, block.of(at));

    if (isComplete && kind === 'cut') this.#warnOfDrain(drain.afterCutBatch(batch), hasMarked);
    else if (isComplete && kind === 'whole' && !isCutForBlock)
      this.#warnOfDrain(drain.afterWholeBatch(batch), hasMarked);

    if (isLeftOut && tookMs > pollMs / 2) {
      limits.poll = new SizeLimit(fittingSize(size, tookMs, pollMs / 2));
      this.#warnOfPoll(batch, limits.poll.of(at));
    } else if (isComplete && tookMs <= pollMs / 4) limits.poll.double(batch);
  }

  sessionLost(): void {
    this.#lostSessions += 1;
    for (const { block } of this.#topics.values()) block.sessionLost();
  }

  #limitsOf({ topic }: TopicPartition): TopicLimits {
    let limits = this.#topics.get(topic);
    if (limits === undefined) {
      const { dangerousMs, drainMs } = this.times;
      limits = {
        block: new BlockLimit(dangerousMs),
        drain: new DrainLimit(drainMs / 2),
        poll: new SizeLimit(),
      };
      this.#topics.set(topic, limits);
    }
    return limits;
  }

  #warnOfBlock({ at, size, blockedMs }: MeasuredBatch, limit: number): void {
    this.#warnOnce(
      'block',
      `the event loop was blocked for ${Math.round(blockedMs)} ms during a batch of ${keyOf(at)} ` +
        `(size ${size}), which delays heartbeats and can make the session expire. Batches of this topic ` +
        `are limited to ${limit} or minMessages, whichever is more, as long as that shortens the ` +
        'blocks. If it does, lower maxMessages. Or run the work in a thread with forEachInThread',
    );
  }

  #warnOfDrain(finding: Finding | null, hasMarked: boolean): void {
    if (finding === null || finding.slow.size === 1) return;
    const { drainMs, drainLimit = `rebalance.drain.timeout.ms (${drainMs})` } = this.times;
    const tooLong = `${durationText(finding.slow)}, which is more than half of ${drainLimit}`;
    const harm = hasMarked
      ? 'Other partitions and rebalances may have to wait for such batches'
      : 'A rebalance can repeat such batches';
    const advice =
      finding.fittingSize === null
        ? 'Smaller ones have lowered the throughput, so raise that timeout'
        : sizeAdvice(finding.fittingSize);
    this.#warnOnce('drain', `${tooLong}. ${harm}. ${advice}`);
  }

  #warnOfPoll(batch: MeasuredBatch, limit: number): void {
    if (batch.size === 1) return;
    this.#warnOnce(
      'poll',
      `${durationText(batch)}, which is too long for max.poll.interval.ms (${this.times.pollMs}), so its stream ` +
        `has lost its partitions. ${sizeAdvice(limit)}`,
    );
  }

  #warnOnce(about: keyof TopicLimits, text: string): void {
    if (!this.#warned.has(about)) this.#logger.warn(text);
    this.#warned.add(about);
  }
}

function durationText({ at, size, tookMs }: MeasuredBatch): string {
  return `a batch of ${keyOf(at)} (size ${size}) took ${Math.round(tookMs)} ms`;
}

function sizeAdvice(size: number): string {
  return (
    'The connector now makes batches smaller. ' +
    `Set maxMessages to ${size}, and any minMessages no higher. If your work needs large batches, raise that timeout instead`
  );
}
