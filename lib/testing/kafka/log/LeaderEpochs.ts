/** An epoch of a log, with the offset after its last message. */
export interface EpochEnd {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

interface EpochStart {
  readonly leaderEpoch: number;
  readonly startOffset: number;
}

/** Where each leader epoch of a log starts (KIP-101). The object never changes, so copies of a log can share it. */
export class LeaderEpochs {
  /** Epochs and offsets both ascend. Only the last epoch can be without messages. */
  readonly #starts: readonly EpochStart[];

  constructor(starts: readonly EpochStart[] = [{ leaderEpoch: 0, startOffset: 0 }]) {
    this.#starts = starts;
  }

  /** The epoch at the start of the log. */
  get first(): number {
    return this.#starts[0]?.leaderEpoch ?? 0;
  }

  /** The epoch of new messages. */
  get last(): number {
    return this.#starts.at(-1)?.leaderEpoch ?? 0;
  }

  /** With a new epoch from this offset on. It replaces the epochs that start there or later. */
  with(leaderEpoch: number, startOffset: number): LeaderEpochs {
    const earlier = this.#starts.filter((one) => one.startOffset < startOffset);
    return new LeaderEpochs([...earlier, { leaderEpoch, startOffset }]);
  }

  /** Without the epochs whose messages are all before this offset. */
  from(startOffset: number): LeaderEpochs {
    const first = this.#starts.findLastIndex((one) => one.startOffset <= startOffset);
    return new LeaderEpochs(
      this.#starts.slice(first).map((one, index) => (index === 0 ? { ...one, startOffset } : one)),
    );
  }

  /**
   * The end of this epoch, or of the last one before it that the log has. An epoch before the first one ends where the
   * log starts. Null for -1, and for an epoch after the last one.
   */
  endOf(leaderEpoch: number, logEndOffset: number): EpochEnd | null {
    if (leaderEpoch === this.last) return { leaderEpoch, endOffset: logEndOffset };
    const index = this.#starts.findIndex((one) => one.leaderEpoch > leaderEpoch);
    const next = this.#starts[index];
    if (next === undefined || leaderEpoch === -1) return null;
    return { leaderEpoch: this.#starts[index - 1]?.leaderEpoch ?? leaderEpoch, endOffset: next.startOffset };
  }
}
