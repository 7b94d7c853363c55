import { setImmediate as yieldToEventLoop } from 'node:timers/promises';

import type { Cluster } from '../cluster/Cluster';
import { ConnectorError } from '../common/errors';
import { groupBy } from '../common/groupBy';
import { orError } from '../common/orError';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Codecs } from '../kafka/compression/codecs';
import { NONE } from '../kafka/protocol/errorCodes';
import { fetchRequest } from '../kafka/protocol/fetch';
import type { IsolationLevel } from '../kafka/protocol/isolationLevel';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { LIST_OFFSETS, type OffsetQuery } from '../kafka/protocol/listOffsets';
import { findMessages, type FoundMessage, type MessageQuery } from './findMessages';

type Listed =
  { readonly offset: number; readonly leaderEpoch: number; readonly timestampMs: number } | ConnectorError;

/**
 * Returns true if the error means that the leader has answered a ListOffsets request, but has found no offset. Such an
 * error has the code NONE and names the broker. Checking the code alone is not enough: a partition without a leader may
 * also yield the code NONE, but its error names no broker.
 */
export function isNotFound({ context }: ConnectorError): boolean {
  return context.brokerCode === NONE && context.broker !== undefined;
}

/** Sends the requests for an offset look-up to the leaders of partitions. */
export interface OffsetSource<P> {
  readonly list: (at: P, time: OffsetQuery['time']) => Promise<Listed>;
  readonly find: (at: P, query: MessageQuery) => Promise<FoundMessage>;
  /** Returns the version of ListOffsets that the brokers support. Undefined until a first request has been sent. */
  readonly version: () => number | null | undefined;
}

interface Question<P, Q, R> {
  readonly at: P;
  readonly query: Q;
  readonly resolve: (result: R) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Returns a function that collects all queries made during one iteration of the event loop, so that they can share a
 * request. `send` receives the collected queries by partition key.
 */
export function askedTogether<P extends TopicPartition, Q = OffsetQuery['time'], R = Listed>(
  send: (questions: ReadonlyMap<string, Question<P, Q, R>>) => Promise<void>,
): (at: P, query: Q) => Promise<R> {
  /**
   * The groups of queries that have not been sent yet. There may be several, because brokers reject a request that
   * names a partition twice.
   */
  const open = new Set<Map<string, Question<P, Q, R>>>();
  const openAnother = (): Map<string, Question<P, Q, R>> => {
    const questions = new Map<string, Question<P, Q, R>>();
    open.add(questions);
    yieldToEventLoop()
      .then(() => {
        open.delete(questions);
        return send(questions);
      })
      .catch((error: unknown) => questions.forEach(({ reject }) => reject(error)));
    return questions;
  };
  return (at, query) =>
    new Promise((resolve, reject) => {
      const key = keyOf(at);
      const questions = [...open].find((one) => !one.has(key)) ?? openAnother();
      questions.set(key, { at, query, resolve, reject });
    });
}

interface SourceOptions {
  readonly isolationLevel: IsolationLevel;
  readonly codecs: Codecs;
  readonly signal: AbortSignal;
}

/**
 * Returns an `OffsetSource` that uses the cluster's shared connections. It needs no fetcher, so it works at any point
 * of a rebalance.
 */
export function offsetsOf(cluster: Cluster, options: SourceOptions): OffsetSource<TopicPartition> {
  // Queries for the message with the largest timestamp (`newest`) get requests of their own. During a rolling upgrade,
  // a leader may be too old to support them, and that must not fail the other queries.
  const [list, listNewest] = [listIn(cluster, options), listIn(cluster, options)];
  return {
    list: (at, time) => (time === 'newest' ? listNewest : list)(at, time),
    find: findIn(cluster, options),
    version: () => cluster.metadata.versions?.of(LIST_OFFSETS),
  };
}

function listIn(
  cluster: Cluster,
  { isolationLevel, signal }: SourceOptions,
): OffsetSource<TopicPartition>['list'] {
  return askedTogether(async (questions) => {
    const questionOf = (at: TopicPartition) => questions.get(keyOf(at));
    await cluster.lookUpOffsets(
      Array.from(questions.values(), ({ at }) => at),
      {
        time: (at) => questionOf(at)?.query ?? 'largest',
        isolationLevel,
        signal,
        onOffset: (at, offset, timestampMs) =>
          questionOf(at)?.resolve({ offset, leaderEpoch: NO_EPOCH, timestampMs }),
        onError: (at, error) =>
          ConnectorError.is(error) ? questionOf(at)?.resolve(error) : questionOf(at)?.reject(error),
      },
    );
  });
}

/**
 * Returns the `find` function of an `OffsetSource`, which searches for a message by fetching. The function takes the
 * partition's leader from the metadata cache. The cache has that leader, because a ListOffsets request for the same
 * partition precedes each search.
 */
function findIn(
  { metadata, pool }: Cluster,
  { codecs, signal }: SourceOptions,
): OffsetSource<TopicPartition>['find'] {
  return askedTogether(async (questions) => {
    const byLeader = groupBy(questions.values(), ({ at }) => {
      const leader =
        metadata.leaderOf(at) ?? new ConnectorError('BROKER_UNREACHABLE', `${keyOf(at)} has no leader`);
      return ConnectorError.is(leader) ? leader : leader.broker;
    });
    await Promise.all(
      Array.from(byLeader, async ([broker, led]) => {
        if (ConnectorError.is(broker)) for (const { resolve } of led) resolve(broker);
        else
          await findMessages(led, {
            broker,
            codecs,
            fetch: (args) => orError(pool.request(broker, fetchRequest(args), { signal })),
          });
      }),
    );
  });
}
