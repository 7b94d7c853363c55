import PQueue from 'p-queue';

import { ConnectorError } from '../common/errors';
import { groupBy, slicesOf } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Codecs } from '../kafka/compression/codecs';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { NONE } from '../kafka/protocol/errorCodes';
import { errorName } from '../kafka/protocol/errorNames';
import {
  LAST_FOR_LEADERS,
  type FetchArguments,
  type FetchedPartition,
  type FetchResponse,
} from '../kafka/protocol/fetch';
import { MessageCursor } from '../kafka/records/MessageCursor';
import { scanMessageSet } from '../kafka/records/messageSet';
import { partitionFailure } from './fetchErrors';

/**
 * The fetch sizes per partition for a search for a message. They are tried in this order. The first size is small,
 * because a search usually needs only one message, and a broker sends as many bytes as are requested. The second size,
 * 16 KiB, is the Java producer's default batch size.
 */
const FETCH_SIZES = [1 << 10, 1 << 14, 1 << 17, 1 << 20, 1 << 24];
/**
 * The size limit for one fetch response in a search for messages. Together with `REQUESTS_PER_BROKER`, the number of
 * requests in flight, it limits the memory that a search uses. A response can still be larger if its first batch is, or
 * if the broker is too old to limit whole responses (before Fetch version 3).
 */
const RESPONSE_BYTES = 1 << 20;
const REQUESTS_PER_BROKER = 2;

/** A search for the first message of a partition at or after the offset `from`. */
export interface MessageQuery {
  readonly from: number;
  /** If set, only messages before this offset match. */
  readonly to?: number;
  /** If set, only messages with this timestamp or a later one match. */
  readonly sinceMs?: number;
}

export interface SearchEnd {
  /** The offset of the message that was found. If none was found, the offset that the search has reached. */
  readonly offset: number;
  /**
   * The timestamp of the message that was found, or null if it has none. `no message`: no message in the range matches.
   * `unfinished`: the fetched data had no match, but the search has not reached the end of the range.
   */
  readonly time: number | null | 'no message' | 'unfinished';
}

export type FoundMessage = SearchEnd | ConnectorError;

export interface MessageQuestion {
  readonly at: TopicPartition;
  readonly query: MessageQuery;
  readonly resolve: (found: FoundMessage) => void;
}

interface Search extends MessageQuestion {
  /** The offset to fetch next. It advances past messages that do not match. */
  offset: number;
  time?: SearchEnd['time'] | ConnectorError;
}

interface LeaderAccess {
  readonly broker: BrokerEndpoint;
  readonly codecs: Codecs;
  /**
   * If true, messages of aborted transactions are skipped, and a search that reaches an open transaction ends as
   * `unfinished`.
   */
  readonly isCommittedOnly?: boolean;
  /**
   * Sends a Fetch request. If it returns an error, only the searches in that request fail. If it throws, all searches
   * fail.
   */
  readonly fetch: (args: FetchArguments) => Promise<FetchResponse | ConnectorError>;
}

/**
 * Runs several searches for messages by fetching from one leader. No search gets its result until all have finished.
 * The callers therefore resume at the same time, so that their follow-up searches can share Fetch requests.
 */
export async function findMessages(
  questions: Iterable<MessageQuestion>,
  leader: LeaderAccess,
  report?: (finished: number) => void,
): Promise<void> {
  const searches = Array.from(questions, (question): Search => ({
    ...question,
    offset: question.query.from,
  }));
  const queue = new PQueue({ concurrency: REQUESTS_PER_BROKER });
  for (const maxBytes of FETCH_SIZES) {
    const requests = withDistinctPartitions(searches.filter(({ time }) => time === undefined)).flatMap(
      (some) => slicesOf(some, Math.max(1, RESPONSE_BYTES / maxBytes)),
    );
    let isTooSmall = false;
    await queue.addAll(
      requests.map((some) => async () => {
        if (isTooSmall) return;
        await fetchFor(leader, some, maxBytes);
        const found = some.filter(({ time }) => time !== undefined).length;
        // If the smallest fetch size was too small for most partitions of this request, it is probably too small for
        // the other partitions too. In that case, skip the remaining requests of this size, and continue with the next
        // size.
        isTooSmall = maxBytes === FETCH_SIZES[0] && found < some.length / 2;
        report?.(found);
      }),
    );
  }
  for (const { resolve, offset, time = 'unfinished' } of searches)
    resolve(ConnectorError.is(time) ? time : { offset, time });
}

/**
 * Splits searches into lists in which each partition occurs only once, as a Fetch request requires. A partition may
 * have several searches, for example for different groups.
 */
function withDistinctPartitions(searches: readonly Search[]): Search[][] {
  const lists: Search[][] = [];
  for (const alike of groupBy(searches, ({ at }) => keyOf(at)).values()) {
    alike.forEach((search, n) => (lists[n] ??= []).push(search));
  }
  return lists;
}

async function fetchFor(leader: LeaderAccess, searches: readonly Search[], maxBytes: number): Promise<void> {
  const partitions = searches.map(({ at: { topic, partition }, offset }) => ({
    topic,
    partition,
    offset,
    maxBytes,
  }));
  const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: RESPONSE_BYTES, maxVersion: LAST_FOR_LEADERS };
  const isolationLevel = leader.isCommittedOnly ? 'read_committed' : 'read_uncommitted';
  const response = await leader.fetch({ ...limits, isolationLevel, partitions });
  if (ConnectorError.is(response)) {
    for (const search of searches) search.time = response;
    return;
  }
  const broker = brokerAddress(leader.broker);
  const byKey = new Map(response.partitions.map((fetched) => [keyOf(fetched), fetched]));
  for (const search of searches) {
    const fetched = byKey.get(keyOf(search.at));
    if (fetched?.errorCode === NONE) continueSearch(search, fetched, leader);
    else if (fetched !== undefined) search.time = refusal(fetched, broker);
    else if (maxBytes === FETCH_SIZES.at(-1)) {
      const text = `broker ${broker} leaves requested partitions out of its fetch responses, perhaps because of a quota`;
      search.time = new ConnectorError('BROKER_UNREACHABLE', text, { broker });
    }
  }
}

/**
 * Returns the error for a partition that the broker did not serve. The error message leaves out the partition number,
 * so that a report can show one error for all affected partitions of the topic.
 */
function refusal(fetched: FetchedPartition, broker: string): ConnectorError {
  const { topic, errorCode } = fetched;
  const { code, context } = partitionFailure(fetched, null, errorCode, broker);
  return new ConnectorError(
    code,
    `fetching from topic "${topic}" failed with ${errorName(errorCode)}`,
    context,
  );
}

function continueSearch(
  search: Search,
  fetched: FetchedPartition,
  { codecs, isCommittedOnly }: LeaderAccess,
): void {
  const { topic, partition, records, highWatermark, lastStableOffset, abortedTransactions } = fetched;
  const { to = highWatermark, sinceMs = -Infinity } = search.query;
  if (records.length === 0) {
    if (isCommittedOnly && search.offset >= lastStableOffset) search.time = 'unfinished';
    return;
  }
  const cursor = new MessageCursor(records, search.offset, topic, partition, { codecs, abortedTransactions });
  try {
    let isFound = false;
    while (!isFound && cursor.advance()) isFound = (cursor.timestamp ?? -Infinity) >= sinceMs;
    if (isFound) [search.offset, search.time] = [cursor.offset, cursor.timestamp];
    else search.offset = Math.max(search.offset, scanMessageSet(records, highWatermark).nextOffset);
    if (search.offset >= to) search.time = 'no message';
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    search.time = error;
  }
}
