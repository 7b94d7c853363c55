import type { GroupSummary, PartitionDescription } from '../../admin/types';

/** How far a member may be behind when it commits. */
const SLACK_MS = 10_000;
/** The defaults of `auto.commit.interval.ms`, in ZooKeeper groups and in coordinator groups. */
const LONG_PAUSE_MS = 60_000;
const SHORT_PAUSE_MS = 5_000;

/**
 * Whether the reader of a partition keeps up. The lag counts from the last commit, so it grows between two commits however
 * fast the reader is, and its trend says nothing.
 */
export class Pace {
  #last: { readonly offset: number; readonly atMs: number } | null = null;
  /** The round before the last commit, and the longest that the pause before this commit can have been. */
  #beforeCommitMs: number | null = null;
  #pauseMs: number | null = null;
  /** An earlier end of the log, and how long the reader took to reach the one before. */
  #goal: { readonly offset: number; readonly setMs: number; readonly lastTookMs: number } | null = null;
  #isKeepingUp = false;

  get isKeepingUp(): boolean {
    return this.#isKeepingUp;
  }

  record(row: PartitionDescription, kind: GroupSummary['kind'], atMs: number): void {
    const { currentOffset: offset, lag, lagSeconds } = row;
    if (offset === null || lag === null) return;
    if (this.#last !== null && this.#last.offset !== offset) {
      if (this.#beforeCommitMs !== null) this.#pauseMs = atMs - this.#beforeCommitMs;
      this.#beforeCommitMs = this.#last.atMs;
    }
    this.#last = { offset, atMs };
    const estimateMs = this.#estimateWaitMs(offset, lag, atMs);
    const waitMs = lagSeconds === null ? estimateMs : lagSeconds * 1000;
    const pauseMs = this.#pauseMs ?? (kind === 'coordinator' ? SHORT_PAUSE_MS : LONG_PAUSE_MS);
    this.#isKeepingUp = waitMs < SLACK_MS + Math.min(pauseMs, LONG_PAUSE_MS);
  }

  /** For messages without timestamps. Infinite until the reader has reached a goal. */
  #estimateWaitMs(offset: number, lag: number, atMs: number): number {
    const end = offset + lag;
    // The goal lies beyond the end if the topic was created again.
    if (this.#goal === null || offset >= this.#goal.offset || this.#goal.offset > end) {
      const lastTookMs = lag === 0 ? 0 : atMs - (this.#goal?.setMs ?? -Infinity);
      this.#goal = { offset: end, setMs: atMs, lastTookMs };
    }
    return Math.max(this.#goal.lastTookMs, atMs - this.#goal.setMs);
  }
}
