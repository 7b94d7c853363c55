import type { TopicPartition } from '../../../lib';

export interface Transaction {
  /** The offset of its first message. */
  readonly firstOffset: number;
  state: 'open' | 'commit' | 'abort';
}

/** What a log holds at one offset. */
export interface Entry {
  readonly offset: number;
  /** No two entries of a cluster have the same time. */
  readonly timeMs: number;
  readonly transaction: Transaction | null;
  /** True for the marker that ends the transaction, and false for a message. */
  readonly isMarker: boolean;
}

/** The model of a partition's log. A recreated topic has new `Log` objects, so `===` tells whether two logs are the same. */
export class Log implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** All entries by offset, including those that retention has deleted. */
  readonly entries: Entry[] = [];
  /** The first offset that retention has left. */
  start = 0;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get name(): string {
    return `${this.topic}/${this.partition}`;
  }

  get end(): number {
    return this.entries.length;
  }

  get openTransaction(): Transaction | null {
    return this.entries.find(({ transaction }) => transaction?.state === 'open')?.transaction ?? null;
  }

  /** The last stable offset, at which a member waits for the open transaction. */
  get stableEnd(): number {
    return this.openTransaction?.firstOffset ?? this.end;
  }

  /** Returns the offset in the log that is nearest to `offset`. */
  clamp(offset: number): number {
    return Math.min(Math.max(offset, this.start), this.end);
  }

  /** Returns the first offset with this time or a later one, or else the end. */
  offsetAt(timeMs: number): number {
    return this.clamp(this.entries.filter((entry) => entry.timeMs < timeMs).length);
  }

  /** Returns the offsets in a range that have a message for a member, at the latest when the open transaction commits. */
  messages(from: number, to: number): number[] {
    return this.entries
      .slice(from, to)
      .filter(({ isMarker, transaction }) => !isMarker && transaction?.state !== 'abort')
      .map(({ offset }) => offset);
  }
}
