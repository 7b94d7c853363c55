import PQueue from 'p-queue';

import { ConnectorError } from '../../common/errors';
import { groupBy, slicesOf } from '../../common/groupBy';
import { keyOf } from '../../common/partitionNames';
import type { NextOffset } from '../../common/types';
import type { Codecs } from '../../kafka/compression/codecs';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { NONE } from '../../kafka/protocol/errorCodes';
import { errorName } from '../../kafka/protocol/errorNames';
import { FETCH, fetchRequest, type FetchedPartition } from '../../kafka/protocol/fetch';
import { MessageCursor } from '../../kafka/records/MessageCursor';
import { scanMessageSet } from '../../kafka/records/messageSet';
import { progressOf, type ClusterAccess } from './ClusterAccess';
import { leaderOf } from './logOffsets';
import { orError, orThrow } from './orError';

/**
 * How much to request of a partition in each round. Brokers send only whole batches, and as many as fit, so a large size
 * would mostly bring messages that are not needed. 16 KiB is the default batch of the Java producer.
 */
const FETCH_SIZES = [1 << 10, 1 << 14, 1 << 17, 1 << 20, 1 << 24];
/** These two limit the memory. */
const RESPONSE_BYTES = 1 << 20;
const REQUESTS_PER_BROKER = 2;

/** `no message`: only transaction markers follow. Null: the message has no timestamp. */
export type MessageTime = number | 'no message' | null | ConnectorError;

interface Search {
  readonly at: NextOffset;
  /** Moves past entries without messages. */
  offset: number;
  time?: MessageTime;
}

/** Finds the timestamp of the first message at or after each position. Returns the function that looks it up. */
export async function messageTimes(
  access: ClusterAccess,
  positions: readonly NextOffset[],
): Promise<(at: NextOffset) => MessageTime> {
  const placeOf = (at: NextOffset): string => `${keyOf(at)}@${at.nextOffset}`;
  const searches = new Map<string, Search>(
    positions.map((at) => [placeOf(at), { at, offset: at.nextOffset }]),
  );
  const report = progressOf(access, 'reading timestamps', searches.size);
  const byLeader = groupBy(searches.values(), ({ at }) => leaderOf(orThrow(access.metadata), at));
  await Promise.all(Array.from(byLeader, ([leader, led]) => searchAt(access, leader, led, report)));
  return (at) => searches.get(placeOf(at))?.time ?? null;
}

async function searchAt(
  access: ClusterAccess,
  leader: BrokerEndpoint | ConnectorError,
  searches: readonly Search[],
  report: (finished: number) => void,
): Promise<void> {
  // The leader may have changed since the ends of the logs were read.
  const versions = ConnectorError.is(leader) ? leader : await orError(access.cluster.pool.versionsOf(leader));
  if (ConnectorError.is(versions)) {
    for (const search of searches) search.time = versions;
    return;
  }
  // Timestamps came with version 2.
  if ((versions.of(FETCH) ?? 0) < 2) return;
  const queue = new PQueue({ concurrency: REQUESTS_PER_BROKER });
  for (const maxBytes of FETCH_SIZES) {
    const requests = withDistinctPartitions(searches.filter(({ time }) => time === undefined)).flatMap(
      (some) => slicesOf(some, Math.max(1, RESPONSE_BYTES / maxBytes)),
    );
    let isTooSmall = false;
    await queue.addAll(
      requests.map((some) => async () => {
        if (isTooSmall) return;
        await fetchFor(access, orThrow(leader), some, maxBytes);
        const found = some.filter(({ time }) => time !== undefined).length;
        // The smallest size saves little, so it is not worth a round in which most partitions bring nothing.
        isTooSmall = maxBytes === FETCH_SIZES[0] && found < some.length / 2;
        report(found);
      }),
    );
  }
}

/** Several groups may read a partition, but a request can name it only once. */
function withDistinctPartitions(searches: readonly Search[]): Search[][] {
  const lists: Search[][] = [];
  for (const alike of groupBy(searches, ({ at }) => keyOf(at)).values()) {
    alike.forEach((search, n) => (lists[n] ??= []).push(search));
  }
  return lists;
}

async function fetchFor(
  { cluster: { pool }, codecs }: ClusterAccess,
  leader: BrokerEndpoint,
  searches: readonly Search[],
  maxBytes: number,
): Promise<void> {
  const partitions = searches.map(({ at: { topic, partition }, offset }) => ({
    topic,
    partition,
    offset,
    maxBytes,
  }));
  const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: RESPONSE_BYTES };
  const response = await orError(
    pool.request(leader, fetchRequest({ ...limits, isolationLevel: 'read_uncommitted', partitions })),
  );
  if (ConnectorError.is(response)) {
    for (const search of searches) search.time = response;
    return;
  }
  const byKey = new Map(searches.map((search) => [keyOf(search.at), search]));
  for (const fetched of response.partitions) {
    const search = byKey.get(keyOf(fetched));
    if (search !== undefined) continueSearch(search, fetched, codecs);
  }
}

function continueSearch(search: Search, fetched: FetchedPartition, codecs: Codecs): void {
  const { topic, partition, errorCode, records, highWatermark } = fetched;
  if (errorCode !== NONE) {
    search.time = new ConnectorError(
      'BROKER_ERROR',
      `fetching from topic "${topic}" failed with ${errorName(errorCode)}`,
      { topic },
    );
    return;
  }
  if (records.length === 0) return;
  const cursor = new MessageCursor(records, search.offset, topic, partition, { codecs });
  try {
    if (cursor.advance()) search.time = cursor.timestamp;
    else search.offset = Math.max(search.offset, scanMessageSet(records, highWatermark).nextOffset);
    if (search.offset >= highWatermark) search.time = 'no message';
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    search.time = error;
  }
}
