import { ConnectorError } from '../common/errors';
import { orThrow } from '../common/orError';
import type { LogPlace } from '../common/partitionArguments';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { UNSUPPORTED_FOR_MESSAGE_FORMAT } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import type { MessageQuery, SearchEnd } from './findMessages';
import { isNotFound, type OffsetSource } from './offsetSource';

/** The first version of ListOffsets that finds the message with the largest timestamp (Kafka 3.0). */
const FIRST_WITH_NEWEST = 7;
/** Each reads about 2 MiB. After them, the search settles for an offset that is too early. */
const MAX_SCANS = 16;

interface Position {
  readonly offset: number;
  readonly leaderEpoch: number;
}

export type FoundOffset = Position | ConnectorError;

/** The error for a log that cannot be searched by time, because the timestamps of its messages are missing or unreadable. */
export class TimestampsUnavailable extends ConnectorError {}

/**
 * The offset at a place in a log. For a time, it is that of the first message that is at least as new, or the end of the
 * log if all are older. Messages without timestamps give an error, because they may be new.
 */
export function lookUpOffset<P extends TopicPartition>(
  at: P,
  place: LogPlace,
  source: OffsetSource<P>,
): Promise<FoundOffset> {
  if (typeof place !== 'number') return source.list(at, place);
  // Negative times have special meanings.
  return new TimeSearch(at, Math.max(0, place), source).run().catch((error: unknown) => {
    // The failure of a connection is not that of the partition, which a fetcher might stop for it.
    if (ConnectorError.is(error) && error.context.topic !== undefined) return error;
    throw error;
  });
}

/**
 * A broker searches only the first segment that seems new enough. What it finds is right, but it finds nothing if the
 * cleaner has emptied that segment, or if its new messages lie before the start of the log. Then we read the log.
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

    // A message may have arrived since. So the end counts only if a later search finds nothing before it.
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

  /** The message with the largest timestamp, which may be a deleted one. Null if the leader does not tell. */
  async #newest(): Promise<{ readonly offset: number; readonly timestampMs: number } | null> {
    if ((this.#source.version() ?? 0) < FIRST_WITH_NEWEST) return null;
    const newest = await this.#source.list(this.#at, 'newest');
    return ConnectorError.is(newest) || newest.timestampMs < 0 ? null : newest;
  }

  /** Whether the last message is too old. Transaction markers and gaps may follow it, so this goes back in growing steps. */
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
   * A binary search for a late offset before which all messages are too old. Timestamps need not be in order, so an old
   * message alone proves nothing. The proof is the first offset that the broker finds for its time.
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

  /** Reads past the messages that are too old. Returns how far it has come. */
  async #scan(start: number, end: number): Promise<number> {
    let from = start;
    for (let scans = 0; scans < MAX_SCANS && from < end; scans += 1) {
      const { offset, time } = await this.#find({ from, to: end, sinceMs: this.#timeMs });
      if (time !== 'unfinished' || offset === from) return offset;
      from = offset;
    }
    return from;
  }

  /** The broker's own search. Null if it finds nothing. */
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
    // An application that seeks to the `nextOffset` of such an error would skip all messages before it.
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
