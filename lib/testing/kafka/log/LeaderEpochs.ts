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

  /**
   * Returns a copy in which `leaderEpoch` starts at `startOffset`. The copy omits all older epochs whose start offset
   * is `startOffset` or higher.
   */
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
   * Returns a leader epoch together with its end offset.
   * - If the log has the requested epoch, the result is that epoch.
   * - Otherwise, the result is the closest earlier epoch in the log.
   * - If the log has only later epochs, the result is the requested epoch, with the log start offset as its end offset.
   * - If the requested epoch is -1 or newer than the current epoch, the result is null.
   */
  endOf(leaderEpoch: number, logEndOffset: number): EpochEnd | null {
    if (leaderEpoch === this.last) return { leaderEpoch, endOffset: logEndOffset };
    const index = this.#starts.findIndex((one) => one.leaderEpoch > leaderEpoch);
    const next = this.#starts[index];
    if (next === undefined || leaderEpoch === -1) return null;
    return { leaderEpoch: this.#starts[index - 1]?.leaderEpoch ?? leaderEpoch, endOffset: next.startOffset };
  }
}
