import { ConnectorError } from '../common/errors';
import { orThrow } from '../common/orError';
import type { LogPlace } from '../common/partitionArguments';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { UNSUPPORTED_FOR_MESSAGE_FORMAT } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import type { MessageQuery, SearchEnd } from './findMessages';
import { isNotFound, type OffsetSource } from './offsetSource';

/** The first version of ListOffsets that can find the message with the largest timestamp (Kafka 3.0). */
const FIRST_WITH_NEWEST = 7;
/**
 * The maximum number of steps when a log is scanned for a timestamp. Each step reads about 2 MiB. After the last step,
 * the search returns an offset that may be too early.
 */
const MAX_SCANS = 16;

interface Position {
  readonly offset: number;
  readonly leaderEpoch: number;
}

export type FoundOffset = Position | ConnectorError;

/**
 * The error for a log that cannot be searched by time, because the timestamps of its messages are missing or
 * unreadable.
 */
export class TimestampsUnavailable extends ConnectorError {}

/**
 * Looks up a partition's earliest offset, its latest offset, or the offset for a time. For a time, the result is the
 * offset of the first message with that timestamp or a later one. If all messages are older, it is the end offset. If
 * the messages have no timestamps, the result is an error, because returning the end offset could skip newer messages.
 */
export function lookUpOffset<P extends TopicPartition>(
  at: P,
  place: LogPlace,
  source: OffsetSource<P>,
): Promise<FoundOffset> {
  if (typeof place !== 'number') return source.list(at, place);
  // Clamp the time to 0, because ListOffsets gives negative timestamps special meanings.
  return new TimeSearch(at, Math.max(0, place), source).run().catch((error: unknown) => {
    // If the error concerns only this partition, return it as the result. The fetcher may then stop reading the
    // partition. Throw all other errors, because a connection error, for example, must not stop the partition.
    if (ConnectorError.is(error) && error.context.topic !== undefined) return error;
    throw error;
  });
}

/**
 * Finds the offset for a timestamp. The search first uses ListOffsets. If that request finds nothing, the search may
 * fall back to fetching the messages and checking their timestamps.
 *
 * The fallback is needed because ListOffsets can find nothing although a matching message exists. The broker searches
 * only the first log segment that seems new enough. Compaction may have emptied that segment, or its matching messages
 * may lie before the log start offset. When ListOffsets does find an offset, the offset is correct.
 *
 * The fallback is skipped if the last message is older than the wanted time, so it can miss messages whose timestamps
 * are out of order. That is rarer with Kafka 3.0 and later, which can report the largest timestamp.
 */
class TimeSearch<P extends TopicPartition> {
  readonly #at: P;
  readonly #timeMs: number;
  readonly #source: OffsetSource<P>;

  constructor(at: P, timeMs: number, source: OffsetSource<P>) {
    this.#at = at;
    this.#timeMs = timeMs;
    this.#source = source;
  }

  async run(): Promise<Position> {
    const { list, version } = this.#source;
    if (version() === undefined) orThrow(await list(this.#at, 'largest'));
    if (version() === 0) throw this.#impossible('that needs Kafka 0.10.1 or later');
    const found = await this.#listSince(this.#timeMs);
    if (found !== null) return found;

    // The broker has found no message at or after the wanted time, so the result is probably the end offset. But a
    // matching message may arrive at any moment, and must not be skipped. So read the end offset first, and then check
    // again that no message matches.
    const end = orThrow(await list(this.#at, 'largest'));
    const newest = await this.#newest();
    if (newest !== null && newest.timestampMs < this.#timeMs) return end;
    const arrived = await this.#listSince(this.#timeMs);
    if (arrived !== null) return arrived;

    const start = orThrow(await list(this.#at, 'smallest'));
    if (start.offset >= end.offset) return start;
    const hasNew = newest !== null && newest.offset >= start.offset;
    if (!hasNew && (await this.#endsOlder(start.offset, end.offset))) return end;

    const offset = await this.#scan(await this.#skipOlder(start.offset, end.offset), end.offset);
    return offset < end.offset ? { offset, leaderEpoch: NO_EPOCH } : end;
  }

  /**
   * Returns the offset and timestamp of the message with the largest timestamp, or null if the leader cannot provide
   * them. The leader may report a message that has already been deleted.
   */
  async #newest(): Promise<{ readonly offset: number; readonly timestampMs: number } | null> {
    if ((this.#source.version() ?? 0) < FIRST_WITH_NEWEST) return null;
    const newest = await this.#source.list(this.#at, 'newest');
    return ConnectorError.is(newest) || newest.timestampMs < 0 ? null : newest;
  }

  /**
   * Returns true if the last message of the log is older than the wanted time. That message need not be at the last
   * offset, because transaction markers or gaps may follow it. So this method searches backwards from the end of the
   * log, in growing steps.
   */
  async #endsOlder(start: number, end: number): Promise<boolean> {
    for (let to = end, step = 1; to > start; to -= step, step *= 2) {
      const { offset, time } = await this.#find({ from: Math.max(start, to - step), to });
      if (typeof time === 'number') return time < this.#timeMs && (await this.#scan(offset + 1, end)) >= end;
      if (time !== null) continue;
      if ((await this.#listSince(0)) === null) throw this.#impossible('its messages have no timestamps');
      break;
    }
    return false;
  }

  /**
   * Returns an offset before which all messages are older than the wanted time. It uses a binary search.
   *
   * Timestamps can be out of order. Suppose that the wanted time is 12:00, and the message at offset 500 is from 11:00.
   * A message from 12:30 could still come before it. So the search asks ListOffsets for the first message from 11:00 or
   * later. If that is at offset 480, only the messages below 480 are proven to be too old.
   */
  async #skipOlder(start: number, end: number): Promise<number> {
    let [proven, low, high] = [start, start, end];
    while (low < high) {
      const middle = low + Math.floor((high - low) / 2);
      const { offset, time } = await this.#find({ from: middle, to: high });
      const first =
        typeof time === 'number' && time < this.#timeMs ? await this.#listSince(Math.max(0, time)) : null;
      if (first === null) high = middle;
      else [proven, low] = [Math.max(proven, first.offset), offset + 1];
    }
    return proven;
  }

  /**
   * Reads the log from `start`, and returns the offset of the first message whose timestamp is at least the wanted
   * time. Gives up after `MAX_SCANS` steps, and then returns the offset where it stopped.
   */
  async #scan(start: number, end: number): Promise<number> {
    let from = start;
    for (let scans = 0; scans < MAX_SCANS && from < end; scans += 1) {
      const { offset, time } = await this.#find({ from, to: end, sinceMs: this.#timeMs });
      if (time !== 'unfinished' || offset === from) return offset;
      from = offset;
    }
    return from;
  }

  /**
   * Asks the broker for the first offset at or after this time, with ListOffsets. Returns null if the broker finds
   * none.
   */
  async #listSince(timeMs: number): Promise<Position | null> {
    const found = await this.#source.list(this.#at, timeMs);
    if (!ConnectorError.is(found)) return found;
    if (isNotFound(found)) return null;
    if (found.context.brokerCode !== UNSUPPORTED_FOR_MESSAGE_FORMAT) throw found;
    throw this.#impossible('its message.format.version is older than 0.10.0');
  }

  async #find(query: MessageQuery): Promise<SearchEnd> {
    const found = await this.#source.find(this.#at, query);
    if (!ConnectorError.is(found) || found.context.nextOffset === undefined) return orThrow(found);
    // The search has hit an unreadable message. The error's `nextOffset` field tells an application where to seek to
    // skip that message. Here, such a seek would also skip earlier messages that the application has not read. So throw
    // a new error without that field.
    throw this.#impossible(
      `message ${found.context.offset ?? query.from} cannot be read (${found.code})`,
      found,
    );
  }

  #impossible(why: string, cause?: ConnectorError): ConnectorError {
    const { topic, partition } = this.#at;
    const text =
      `the brokers cannot find a message of ${keyOf(this.#at)} by its time: ${why}. Instead of a date or a ` +
      'duration (by_duration), use "earliest", "latest" or an offset';
    return new TimestampsUnavailable('BROKER_ERROR', text, { topic, partition, ...(cause && { cause }) });
  }
}
