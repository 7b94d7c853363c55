import type { MonotonicMs } from '../../common/delay';
import type { TopicPartition } from '../../common/types';
import { fittingSize, KEPT_BATCHES, NO_SHORTER, SizeLimit, type MeasuredBatch } from './SizeLimit';

/** A block that is this many times as long as an earlier one has another cause. */
const MUCH_LONGER = 1.5;
/**
 * Only a batch with at most this fraction of the earlier size shows whether cuts have helped. A larger one is too
 * likely to hold an expensive message again.
 */
const MUCH_SMALLER = 1 / 8;
/** How many batches must show a fixed cost before it is believed. */
const SAMPLES = 3;
/** If a single message blocks for less than this, a batch of two is safe enough to try. */
const SAFE_TO_DOUBLE_MS = 1_000;
/** A lost session is blamed on a block that ended at most this long before the member learned of the loss. */
const BLAME_MS = 30_000;

/** One cut, together with the later ones that blocks of about the same length have caused. */
interface Cut {
  readonly cause: MeasuredBatch;
  readonly limitBefore: SizeLimit;
  /** How many much smaller batches have blocked about as long as the cause. */
  noEffectCount: number;
  /** How many batches in a row have blocked much longer than their size explains. */
  fixedPartCount: number;
}

/**
 * Limits the batches of one topic if they block the event loop for so long that heartbeats are late.
 *
 * A cut assumes that the block is proportional to the size. But it may come from a fixed cost per call, or from other
 * code. So if much smaller batches block about as long, the cut is undone, and such blocks are tolerated for a while.
 * A member without a group has no session to lose, so its batches are never cut.
 */
export class EventLoopLimit {
  readonly #times: { readonly dangerousMs: number };
  #limit = new SizeLimit();
  /** Null unless there is a cut that may be undone. */
  #cut: Cut | null = null;
  /** The length of the blocks that a cut has failed to shorten. */
  #tolerated = { blockedMs: 0, untilMs: 0 };
  #lastBlock: { readonly batch: MeasuredBatch; readonly endMs: MonotonicMs } | null = null;
  /** After a lost session, only short blocks can raise the limit until this time. */
  #cautiousUntilMs: MonotonicMs = 0;

  /** @param times - read for each batch, because a new session can lower `dangerousMs` */
  constructor(times: { readonly dangerousMs: number }) {
    this.#times = times;
  }

  of(at: TopicPartition): number {
    return this.#limit.of(at);
  }

  /**
   * Returns true if the batch has caused a cut.
   *
   * @param minSize - the size below which the loop ignores this limit
   */
  adjust(batch: MeasuredBatch, minSize: number): boolean {
    const { at, size, blockedMs } = batch;
    const cut = this.#cut;
    if (blockedMs <= this.#times.dangerousMs / 4) {
      if (cut !== null) cut.fixedPartCount = 0;
      this.#limit.double(batch);
      return false;
    }
    const nowMs = performance.now();
    const isDangerous = blockedMs >= this.#times.dangerousMs;
    const isCautious = nowMs < this.#cautiousUntilMs;
    if (isDangerous) this.#lastBlock = { batch, endMs: nowMs };

    const isNoShorter =
      cut !== null && size < cut.cause.size && isAboutAsLong(blockedMs, cut.cause.blockedMs);
    const showsNoEffect =
      isNoShorter && size >= this.of(at) && size <= Math.max(minSize, cut.cause.size * MUCH_SMALLER);
    if (showsNoEffect && ++cut.noEffectCount >= SAMPLES) {
      this.#limit = cut.limitBefore;
      this.#cut = null;
      this.#tolerated = { blockedMs: cut.cause.blockedMs, untilMs: nowMs + KEPT_BATCHES * batch.tookMs };
      return false;
    }
    if (nowMs < this.#tolerated.untilMs && blockedMs < this.#tolerated.blockedMs * MUCH_LONGER) {
      // Earlier cuts may have been useless too, so keep doubling the size as long as the block stays the same.
      if (!isCautious && isAboutAsLong(blockedMs, this.#tolerated.blockedMs)) this.#limit.double(batch);
      return false;
    }
    if (!isDangerous) {
      if (!isCautious) this.#growIfFixed(batch);
      return false;
    }
    if (size === 1) {
      // No smaller batch can show whether the size matters, so try a batch of two, unless that has been done.
      const mayTry = !isCautious && cut?.cause.size !== 2 && blockedMs < SAFE_TO_DOUBLE_MS;
      this.#limit = new SizeLimit(mayTry ? 2 : 1);
      return true;
    }
    // A batch above the limit was already running at the last cut, so it only repeats that cut.
    const limitBefore = cut !== null && size > this.of(at) ? cut.limitBefore : this.#limit;
    this.#cut = isNoShorter ? cut : { cause: batch, limitBefore, noEffectCount: 0, fixedPartCount: 0 };
    this.#cutToFit(batch);
    return true;
  }

  /** If a batch has just blocked the event loop, makes a cut that is not undone. */
  sessionLost(): void {
    const nowMs = performance.now();
    if (this.#lastBlock === null || nowMs - this.#lastBlock.endMs > BLAME_MS) return;
    const { batch } = this.#lastBlock;
    this.#cutToFit(batch);
    this.#cut = null;
    this.#tolerated = { blockedMs: 0, untilMs: 0 };
    this.#cautiousUntilMs = nowMs + KEPT_BATCHES * batch.blockedMs;
  }

  /**
   * Blocks that keep being much longer than the cut expected have a fixed part, so they may never get short enough to
   * double the size. The size then grows only as far as is safe even without a fixed part.
   */
  #growIfFixed({ at, size, blockedMs }: MeasuredBatch): void {
    const cut = this.#cut;
    if (cut === null || size < this.of(at)) return;
    const expectedMs = (cut.cause.blockedMs * size) / cut.cause.size;
    if (cut.fixedPartCount < SAMPLES)
      cut.fixedPartCount = blockedMs >= MUCH_LONGER * expectedMs ? cut.fixedPartCount + 1 : 0;
    if (cut.fixedPartCount === SAMPLES)
      this.#limit.set(at, Math.ceil((size * this.#times.dangerousMs) / blockedMs));
  }

  #cutToFit({ size, blockedMs }: MeasuredBatch): void {
    this.#limit = new SizeLimit(fittingSize(size, blockedMs, this.#times.dangerousMs / 2));
  }
}

function isAboutAsLong(ms: number, earlierMs: number): boolean {
  return ms >= earlierMs * NO_SHORTER && ms < earlierMs * MUCH_LONGER;
}
