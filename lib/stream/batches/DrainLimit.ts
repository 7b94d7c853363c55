import type { MonotonicMs } from '../../common/delay';
import type { TopicPartition } from '../../common/types';
import { fittingSize, KEPT_BATCHES, NO_SHORTER, SizeLimit, type MeasuredBatch } from './SizeLimit';

/** A cut aims at this fraction of the allowed time, so that a little jitter does not cause the next one. */
export const GOAL = 0.8;
/** A message of a cut batch may take this many times as long as one of a whole batch. */
const ALLOWED_COST = 1.1;
/** A cut is undone when it has lost this fraction of a whole batch's time. The slack absorbs single slow calls. */
const MAX_LOSS = 1 / 4;
/** A cut that was undone stays so for at least this many whole batches, which makes up for `MAX_LOSS`. */
const MIN_UNDONE_BATCHES = 10;
/** The weight of the latest whole batch in its partition's mean. */
const LATEST_WEIGHT = 1 / 4;
/** If a message of a whole batch took this many times as long as those of the cut batches, that batch was an outlier. */
const OUTLIER_COST = 1.2;

type Cost = Pick<MeasuredBatch, 'size' | 'tookMs'>;

/** What a cut has shown about batches that take too long. */
export interface Finding {
  readonly slow: MeasuredBatch;
  /** The size that fits the allowed time. Null if smaller batches cost speed. */
  readonly fittingSize: number | null;
}

interface Cut {
  readonly limit: SizeLimit;
  /** The whole batch that took too long. */
  readonly cause: MeasuredBatch;
  /** How much longer the cut batches have taken than `ALLOWED_COST` permits. Negative if they were faster. */
  lossMs: number;
  /** The same for the last cut batch alone. */
  lastLossMs: number;
  /** The sum of the cut batches, by partition number. */
  readonly totals: Map<number, Cost>;
  /** For how long cut batches have been running, as of `lastEndMs`. */
  ageMs: number;
  lastEndMs: MonotonicMs;
}

/**
 * Limits the batches of one topic to what the application can finish while a rebalance waits. A batch is "whole" if
 * this limit has not made it smaller, and "cut" otherwise.
 *
 * A cut costs nothing if the application handles one message after the other, but it slows down a bulk insert. So cut
 * batches are always compared with whole ones, and never with each other, which would let small losses add up.
 */
export class DrainLimit {
  readonly #allowedMs: number;
  /** The mean of the recent whole batches, by partition number. */
  readonly #means = new Map<number, Cost>();
  #cut: Cut | null = null;
  /** What a message took under the last cut that was undone, and until when that result is trusted. */
  #undone = { messageMs: 0, untilMs: 0 };

  constructor(allowedMs: number) {
    this.#allowedMs = allowedMs;
  }

  of(at: TopicPartition): number {
    return this.#cut?.limit.of(at) ?? Infinity;
  }

  /** Returns a finding if the batch has taken too long, and a cut has been tried in vain. */
  afterWholeBatch(batch: MeasuredBatch): Finding | null {
    const { at, size, tookMs } = batch;
    const nowMs = performance.now();
    const mean = this.#means.get(at.partition) ?? { size, tookMs };
    // A cut that was undone is not tried again soon, unless whole batches have become just as slow as the cut ones.
    const isCostly =
      nowMs < this.#undone.untilMs && this.#undone.messageMs > ALLOWED_COST * messageMsOf(mean);
    const isSlow = tookMs > this.#allowedMs;
    const cuts = isSlow && !isCostly;
    // The batch that causes a cut may be an outlier, so the cut is compared with earlier batches if there are any.
    this.#means.set(at.partition, cuts ? mean : meanWith(batch, mean));
    if (!cuts) return isSlow ? { slow: batch, fittingSize: null } : null;
    this.#cut = {
      limit: new SizeLimit(fittingSize(size, tookMs, GOAL * this.#allowedMs)),
      cause: batch,
      lossMs: Math.max(0, this.#cut?.lossMs ?? 0),
      lastLossMs: 0,
      totals: new Map(),
      ageMs: 0,
      lastEndMs: nowMs,
    };
    return null;
  }

  /** Returns a finding if the batch confirms the cut. */
  afterCutBatch({ at, size, tookMs }: MeasuredBatch): Finding | null {
    const cut = this.#cut;
    if (cut === null) return null;
    const { limit, cause } = cut;
    const nowMs = performance.now();
    const whole = this.#means.get(at.partition) ?? cause;
    const lossMs = tookMs - ALLOWED_COST * size * messageMsOf(whole);
    const before = cut.totals.get(at.partition);
    const total = { size: size + (before?.size ?? 0), tookMs: tookMs + (before?.tookMs ?? 0) };
    cut.totals.set(at.partition, total);
    const isUseless = before === undefined && lossMs > 0 && tookMs >= whole.tookMs * NO_SHORTER;
    // A large loss counts only if it is repeated, so that one hanging call does not undo the cut. Gains are limited
    // too, so that old ones cannot hide new losses.
    const countedMs = Math.min(lossMs, Math.max(this.#allowedMs, cut.lastLossMs));
    cut.lossMs = Math.max(-cause.tookMs, cut.lossMs + countedMs);
    cut.lastLossMs = lossMs;
    cut.ageMs += Math.min(tookMs, nowMs - cut.lastEndMs);
    cut.lastEndMs = nowMs;

    const isMuchFaster = messageMsOf(whole) > OUTLIER_COST * messageMsOf(total);
    const wasOutlier = this.#means.has(at.partition) && total.tookMs > whole.tookMs && isMuchFaster;
    if (isUseless || cut.lossMs > MAX_LOSS * cause.tookMs) {
      // A slow phase of the application can make a cheap cut look costly, so the result expires.
      const keptMs = Math.max(
        KEPT_BATCHES * Math.min(tookMs, cause.tookMs),
        MIN_UNDONE_BATCHES * cause.tookMs,
      );
      this.#undone = { messageMs: messageMsOf(total), untilMs: nowMs + keptMs };
      this.#undo();
    } else if (wasOutlier || cut.ageMs > KEPT_BATCHES * cause.tookMs) {
      // Measure a whole batch again, because one that was unusually slow hides the cost of the cut.
      this.#undo();
    } else if (tookMs > this.#allowedMs) limit.set(at, fittingSize(size, tookMs, GOAL * this.#allowedMs));
    else
      limit.set(at, Math.max(limit.of(at), Math.min(2 * size, fittingSize(size, tookMs, this.#allowedMs))));

    // After a single slow call, a cut batch may take the expected time by chance, but the limit then keeps growing.
    const isConfirmed = this.of(at) <= size && cut.lossMs <= 0 && !isMuchFaster;
    return isConfirmed
      ? { slow: cause, fittingSize: fittingSize(total.size, total.tookMs, GOAL * this.#allowedMs) }
      : null;
  }

  #undo(): void {
    this.#cut = null;
    this.#means.clear();
  }
}

function meanWith(batch: Cost, { size, tookMs }: Cost): Cost {
  return {
    size: size + (batch.size - size) * LATEST_WEIGHT,
    tookMs: tookMs + (batch.tookMs - tookMs) * LATEST_WEIGHT,
  };
}

function messageMsOf({ size, tookMs }: Cost): number {
  return tookMs / size;
}
