/** A leader epoch and its end offset, which is the offset after the last message of that epoch. */
export interface EpochEnd {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

interface EpochStart {
  readonly leaderEpoch: number;
  readonly startOffset: number;
}

/**
 * The start offset of each leader epoch in a log (KIP-101). Instances are immutable, so copies of a log can share them.
 */
export class LeaderEpochs {
  /** Sorted by epoch, and therefore also by offset. Every epoch except the last has at least one message. */
  readonly #starts: readonly EpochStart[];

  constructor(starts: readonly EpochStart[] = [{ leaderEpoch: 0, startOffset: 0 }]) {
    this.#starts = starts;
  }

  /** The leader epoch at the log start offset. */
  get first(): number {
    return this.#starts[0]?.leaderEpoch ?? 0;
  }

  /** The current leader epoch, in which new messages are written. */
  get last(): number {
    return this.#starts.at(-1)?.leaderEpoch ?? 0;
  }

  /** Returns a copy with a new epoch that starts at `startOffset`. Epochs that start at or after it are removed. */
  with(leaderEpoch: number, startOffset: number): LeaderEpochs {
    const earlier = this.#starts.filter((one) => one.startOffset < startOffset);
    return new LeaderEpochs([...earlier, { leaderEpoch, startOffset }]);
  }

  /** Returns a copy for a log that now starts at `startOffset`, without the epochs that end before that offset. */
  from(startOffset: number): LeaderEpochs {
    const first = this.#starts.findLastIndex((one) => one.startOffset <= startOffset);
    return new LeaderEpochs(
      this.#starts.slice(first).map((one, index) => (index === 0 ? { ...one, startOffset } : one)),
    );
  }

  /**
   * Returns the end offset of a leader epoch. If the log does not have that epoch, returns the closest earlier epoch
   * and its end offset. If the log has no earlier epoch either, the end offset is the log start offset. Returns null
   * for epoch -1 and for an epoch newer than the current one.
   */
  endOf(leaderEpoch: number, logEndOffset: number): EpochEnd | null {
    if (leaderEpoch === this.last) return { leaderEpoch, endOffset: logEndOffset };
    const index = this.#starts.findIndex((one) => one.leaderEpoch > leaderEpoch);
    const next = this.#starts[index];
    if (next === undefined || leaderEpoch === -1) return null;
    return { leaderEpoch: this.#starts[index - 1]?.leaderEpoch ?? leaderEpoch, endOffset: next.startOffset };
  }
}
