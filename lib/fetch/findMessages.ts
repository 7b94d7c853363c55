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
 * How much to request of a partition in each round. Brokers send only whole batches, and as many as fit, so a large size
 * would mostly bring messages that are not needed. 16 KiB is the default batch of the Java producer.
 */
const FETCH_SIZES = [1 << 10, 1 << 14, 1 << 17, 1 << 20, 1 << 24];
/** These two limit the memory. */
const RESPONSE_BYTES = 1 << 20;
const REQUESTS_PER_BROKER = 2;

/** Asks for the first message at or after `from`. */
export interface MessageQuery {
  readonly from: number;
  /** Only before this offset. */
  readonly to?: number;
  /** Only with a timestamp that is at least as new. */
  readonly sinceMs?: number;
}

export interface SearchEnd {
  /** Of the message, or else how far the search has come. */
  readonly offset: number;
  /** Null: the message has no timestamp. `unfinished`: there was none in what the rounds have brought. */
  readonly time: number | null | 'no message' | 'unfinished';
}

export type FoundMessage = SearchEnd | ConnectorError;

export interface MessageQuestion {
  readonly at: TopicPartition;
  readonly query: MessageQuery;
  readonly resolve: (found: FoundMessage) => void;
}

interface Search extends MessageQuestion {
  /** Moves past entries without a match. */
  offset: number;
  time?: SearchEnd['time'] | ConnectorError;
}

interface LeaderAccess {
  readonly broker: BrokerEndpoint;
  readonly codecs: Codecs;
  /** Skips aborted messages. A search that comes to an open transaction ends there, `unfinished`. */
  readonly isCommittedOnly?: boolean;
  /** An error that it returns is the result of the request's questions. One that it throws ends them all. */
  readonly fetch: (args: FetchArguments) => Promise<FetchResponse | ConnectorError>;
}

/** Fetches from one leader. Resolves all questions at the end, so that those that follow can share their requests, too. */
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
        // The smallest size saves little, so it is not worth a round in which most partitions bring nothing.
        isTooSmall = maxBytes === FETCH_SIZES[0] && found < some.length / 2;
        report?.(found);
      }),
    );
  }
  for (const { resolve, offset, time = 'unfinished' } of searches)
    resolve(ConnectorError.is(time) ? time : { offset, time });
}

/** Several groups may read a partition, but a request can name it only once. */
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
      const text = `broker ${broker} responds to fetches without their partitions, perhaps because of a quota`;
      search.time = new ConnectorError('BROKER_UNREACHABLE', text, { broker });
    }
  }
}

/** The text is the same for all partitions of a topic, so that a report has it once. */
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
