import { ConnectorError } from '../../common/errors';
import { groupBy } from '../../common/groupBy';
import { orError, orThrow } from '../../common/orError';
import { keyOf } from '../../common/partitionNames';
import type { NextOffset } from '../../common/types';
import { findMessages, type MessageQuery, type MessageQuestion } from '../../fetch/findMessages';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { FETCH, fetchRequest, type FetchArguments } from '../../kafka/protocol/fetch';
import { progressOf, type ClusterAccess } from './ClusterAccess';
import { leaderOf } from './logOffsets';

/**
 * The timestamp of a message, or the error from reading it. `'no message'` means that only aborted messages and
 * transaction markers follow the offset. Null means that the message has no timestamp.
 */
export type MessageTime = number | 'no message' | null | ConnectorError;

/** Where to look for a message: at or after `nextOffset`, and before `to` if that is set. */
type SearchRange = NextOffset & Pick<MessageQuery, 'to'>;

/**
 * Fetches the timestamp of the first message in each range. Returns a function that gives the result for a range.
 */
export async function messageTimes(
  access: ClusterAccess,
  ranges: readonly SearchRange[],
): Promise<(at: SearchRange) => MessageTime> {
  const placeOf = (at: SearchRange): string => `${keyOf(at)}@${at.nextOffset}-${at.to}`;
  const times = new Map<string, MessageTime>();
  const distinct = new Map(ranges.map((at) => [placeOf(at), at]));
  const questions = Array.from(distinct, ([place, at]): MessageQuestion => ({
    at,
    query: { from: at.nextOffset, ...(at.to !== undefined && { to: at.to }) },
    resolve: (found) => {
      const time = ConnectorError.is(found) ? found : found.time;
      if (time !== 'unfinished') times.set(place, time);
    },
  }));
  const report = progressOf(access, 'reading timestamps', questions.length);
  const byLeader = groupBy(questions, ({ at }) => leaderOf(orThrow(access.metadata), at));
  await Promise.all(Array.from(byLeader, ([leader, led]) => searchAt(access, leader, led, report)));
  return (at) => times.get(placeOf(at)) ?? null;
}

async function searchAt(
  { cluster: { pool }, codecs }: ClusterAccess,
  leader: BrokerEndpoint | ConnectorError,
  questions: readonly MessageQuestion[],
  report: (finished: number) => void,
): Promise<void> {
  // `leader` is an error if the partition has no leader. That can happen even though its end offset was just read,
  // because it may have lost its leader since then.
  const versions = ConnectorError.is(leader) ? leader : await orError(pool.versionsOf(leader));
  if (ConnectorError.is(versions)) {
    for (const { resolve } of questions) resolve(versions);
    return;
  }
  // Fetch responses have timestamps since version 2, and transaction data since version 4.
  const version = versions.of(FETCH) ?? 0;
  if (version < 2) return;
  const broker = orThrow(leader);
  const source = {
    broker,
    codecs,
    fetch: (args: FetchArguments) => orError(pool.request(broker, fetchRequest(args))),
  };
  // Search for each message with read_committed first, to skip aborted messages. Such a search cannot get past an open
  // transaction, but the messages in that transaction count as unread. So if the search stops at an open transaction,
  // continue from there with read_uncommitted.
  //
  // A search also stops after about 2 MB: it fetches once with each size, and the limit for a whole response cuts the
  // largest size to 1 MB. An aborted message beyond that point therefore counts as unread.
  const open: MessageQuestion[] = [];
  const committed = questions.map((question): MessageQuestion => ({
    ...question,
    resolve: (found) => {
      if (ConnectorError.is(found) || found.time !== 'unfinished') question.resolve(found);
      else open.push({ ...question, query: { ...question.query, from: found.offset } });
    },
  }));
  await findMessages(committed, { ...source, isCommittedOnly: version >= 4 }, report);
  await findMessages(open, source);
}
