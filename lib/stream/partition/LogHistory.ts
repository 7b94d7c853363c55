import type { CommittedOffset, TopicIdentity } from '../../cluster/TopicIdentity';
import { NO_EPOCH } from '../../kafka/protocol/leaderEpoch';
import type { EpochRange } from '../../kafka/records/messageSet';

/**
 * How many leader epochs are remembered. That is enough, because replicas diverge only within the last few elections.
 */
const MAX_RANGES = 64;

/**
 * Identifies the log that a partition's offsets refer to. Offsets alone are ambiguous: they may hold other messages
 * after the topic is recreated, or after an unclean leader election. So this class stores the identity of the topic,
 * and the leader epoch of each range of fetched offsets (KIP-320).
 */
export class LogHistory {
  #topic: TopicIdentity | null;
  /** The offset and leader epoch at which reading began. That epoch may have begun at an earlier offset. */
  #start: CommittedOffset | null;
  /** The fetched offset range of each leader epoch, oldest first. */
  #ranges: EpochRange[] = [];

  constructor(topic: TopicIdentity | null, start: CommittedOffset | null = null) {
    this.#topic = topic;
    this.#start = start;
  }

  /**
   * The identity of the topic that the offsets belong to, which distinguishes it from other topics that have had the
   * same name. Null while unknown. For example, a seek in a recreated topic leaves the identity unknown until the
   * partition's leader has been found.
   */
  get topic(): TopicIdentity | null {
    return this.#topic;
  }

  bind(topic: TopicIdentity): void {
    this.#topic = topic;
  }

  /** Returns the leader epoch of the message before `nextOffset`, or `NO_EPOCH` if that is unknown. */
  epochBefore(nextOffset: number): number {
    if (nextOffset === this.#start?.nextOffset) return this.#start.leaderEpoch;
    const range = this.#ranges.findLast(({ firstOffset }) => firstOffset < nextOffset);
    return range !== undefined && nextOffset <= range.nextOffset ? range.epoch : NO_EPOCH;
  }

  /**
   * Returns the offset at which this leader epoch ends: all fetched messages from there on have later epochs. Returns
   * Infinity if nothing has been fetched.
   */
  endOf(epoch: number): number {
    const last = this.#ranges.findLast((range) => range.epoch <= epoch);
    return last?.nextOffset ?? this.#ranges[0]?.firstOffset ?? Infinity;
  }

  /**
   * Records the leader epochs of the messages that a fetch at `fetchOffset` has returned. They replace any recorded
   * epochs from that offset on.
   */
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

  /**
   * Returns a copy of this history without the offsets from `position` on. If no fetched messages come before
   * `position`, the copy starts there, and takes its leader epoch from `position`.
   */
  upTo(position: CommittedOffset): LogHistory {
    const ranges = this.#rangesBelow(position.nextOffset);
    const isAtStart = position.nextOffset === this.#start?.nextOffset;
    const part = new LogHistory(this.topic, ranges.length > 0 || isAtStart ? this.#start : position);
    part.#ranges = ranges;
    return part;
  }

  /**
   * Forgets all recorded leader epochs. Called if the partition's leader does not know the epoch of the fetch offset.
   */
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
