import type { StoredPosition, TopicIdentity } from '../../cluster/TopicIdentity';
import { NO_EPOCH } from '../../kafka/protocol/leaderEpoch';
import type { EpochRange } from '../../kafka/records/messageSet';

/** Logs diverge within the last few elections. */
const MAX_RANGES = 64;

/**
 * The log that positions belong to, as far as it has been fetched: its topic, and which leader wrote which offsets
 * (KIP-320). After an unclean election, the same offsets may hold other messages.
 */
export class LogHistory {
  #topic: TopicIdentity | null;
  /** Where reading began. Its epoch may have begun anywhere before. */
  #start: StoredPosition | null;
  /** Oldest first. */
  #ranges: EpochRange[] = [];

  constructor(topic: TopicIdentity | null, start: StoredPosition | null = null) {
    this.#topic = topic;
    this.#start = start;
  }

  /** Null after a seek in a topic that is gone, until the next leader is found. */
  get topic(): TopicIdentity | null {
    return this.#topic;
  }

  bind(topic: TopicIdentity): void {
    this.#topic = topic;
  }

  /** The epoch of the message before this position; `NO_EPOCH` if that is unknown. */
  epochBefore(nextOffset: number): number {
    if (nextOffset === this.#start?.nextOffset) return this.#start.leaderEpoch;
    const range = this.#ranges.findLast(({ firstOffset }) => firstOffset < nextOffset);
    return range !== undefined && nextOffset <= range.nextOffset ? range.epoch : NO_EPOCH;
  }

  /** From where on only later leaders than this one have written; Infinity if nothing has been fetched. */
  endOf(epoch: number): number {
    const last = this.#ranges.findLast((range) => range.epoch <= epoch);
    return last?.nextOffset ?? this.#ranges[0]?.firstOffset ?? Infinity;
  }

  /** Adds what a fetch at this offset has returned. It replaces what earlier fetches returned from there on. */
  record(fetchOffset: number, fetched: readonly EpochRange[]): void {
    const ranges = this.#rangesBelow(fetchOffset);
    for (const { epoch, firstOffset, nextOffset } of fetched) {
      if (nextOffset <= fetchOffset) continue;
      const earlier = ranges.at(-1)?.epoch === epoch ? ranges.pop() : undefined;
      ranges.push({
        epoch,
        firstOffset: earlier?.firstOffset ?? Math.max(firstOffset, fetchOffset),
        nextOffset,
      });
    }
    this.#ranges = ranges.slice(-MAX_RANGES);
  }

  /** The part before this position. Its epoch is used if the position lies before everything that was fetched. */
  upTo(position: StoredPosition): LogHistory {
    const ranges = this.#rangesBelow(position.nextOffset);
    const isAtStart = position.nextOffset === this.#start?.nextOffset;
    const part = new LogHistory(this.topic, ranges.length > 0 || isAtStart ? this.#start : position);
    part.#ranges = ranges;
    return part;
  }

  /** The brokers do not know these epochs. */
  forgetEpochs(): void {
    this.#start = null;
    this.#ranges = [];
  }

  #rangesBelow(offset: number): EpochRange[] {
    return this.#ranges
      .filter(({ firstOffset }) => firstOffset < offset)
      .map((range) => (range.nextOffset > offset ? { ...range, nextOffset: offset } : range));
  }
}
