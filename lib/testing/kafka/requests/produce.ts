/*
 * Handles Produce, versions 0 to 12. All replicas share one log, so acks=all never waits for followers and only checks
 * min.insync.replicas. Not implemented: transactions (transactional batches are rejected), quotas and per-record
 * errors.
 */
import { setTimeout as delay } from 'node:timers/promises';

import type { PartitionState } from '../cluster/KafkaState';
import type { Api, ResponseOf } from '../protocol/Api';
import {
  INVALID_REQUIRED_ACKS,
  NONE,
  NOT_ENOUGH_REPLICAS,
  NOT_LEADER_OR_FOLLOWER,
  REQUEST_TIMED_OUT,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { field, struct } from '../../../kafka/protocol/encoding/struct';
import {
  array,
  int16,
  int32,
  int64,
  nullableBytes,
  nullableString,
  string,
} from '../../../kafka/protocol/encoding/types';
import { accessPartition, endpointsOf, groupByTopic, leaderOf, namesOf } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';
import { leaderIdAndEpoch, nodeEndpoint } from '../../../kafka/protocol/sharedLayouts';

const request = struct({
  transactionalId: field(nullableString, { since: 3 }),
  acks: field(int16),
  timeoutMs: field(int32),
  topicData: field(
    array(
      struct({
        name: field(string),
        partitionData: field(array(struct({ index: field(int32), records: field(nullableBytes) }))),
      }),
    ),
  ),
});

const response = struct({
  responses: field(
    array(
      struct({
        name: field(string),
        partitionResponses: field(
          array(
            struct({
              index: field(int32),
              errorCode: field(int16),
              baseOffset: field(int64),
              logAppendTimeMs: field(int64, { since: 2, fallback: -1 }),
              logStartOffset: field(int64, { since: 5, fallback: -1 }),
              recordErrors: field(
                array(struct({ batchIndex: field(int32), batchIndexErrorMessage: field(nullableString) })),
                { since: 8 },
              ),
              errorMessage: field(nullableString, { since: 8 }),
              currentLeader: field(leaderIdAndEpoch, { since: 10, tag: 0 }),
            }),
          ),
        ),
      }),
    ),
  ),
  throttleTimeMs: field(int32, { since: 1 }),
  nodeEndpoints: field(array(nodeEndpoint), { since: 10, tag: 0 }),
});

export const produce = {
  key: 0,
  name: 'Produce',
  flexibleSince: 9,
  oldest: { '4': 3 },
  newest: { '0.8': 0, '0.9': 1, '0.10.2': 2, '1.1': 5, '3.9': 11, '4': 12 },
  request,
  response,
} satisfies Api<unknown, never>;

type Response = ResponseOf<typeof produce>;
type PartitionResponse = NonNullable<
  NonNullable<Response['responses']>[number]['partitionResponses']
>[number];

interface TopicResponse {
  readonly name: string;
  readonly partitionResponses: readonly PartitionResponse[];
}

const NO_RESPONSE = 0;
const LEADER_ONLY = 1;
const ALL_IN_SYNC = -1;
/** The longest delay that setTimeout supports, about 25 days. */
const MAX_DELAY_MS = 0x7fff_ffff;
const MIN_IN_SYNC = 'min.insync.replicas';
/**
 * The message of the error that is thrown to close the connection when a Produce request with acks=0 fails. Such a
 * request gets no response, so closing the connection is the only way to tell the client.
 */
const UNREPORTABLE = 'an error that cannot be reported, because the client wants no response';

export const produceHandler = requestHandler(produce, {
  async respond({ acks, timeoutMs, topicData }, context) {
    const isAcksKnown = acks === NO_RESPONSE || acks === LEADER_ONLY || acks === ALL_IN_SYNC;
    const isRefused = !isAcksKnown && context.generation !== '0.8';
    const leaders = new Set<number>();
    const wanted = groupByTopic(
      topicData.map(({ name, partitionData }) => [name, partitionData] as const),
      ({ index }) => index,
    );
    // Topics without partitions are left out of the response.
    const named = [...wanted].filter(([, partitions]) => partitions.size > 0);
    const isNull = named.some(([, partitions]) =>
      [...partitions.values()].some((one) => one.records === null),
    );
    if (isNull && context.generation === '0.9') return null;
    if (isNull && isSince(context.generation, '3.9')) {
      // If a partition's `records` field is null, a real broker's request handler crashes and the connection hangs.
      // Imitate that by never responding, which also blocks all later requests on the connection.
      await elapsed(MAX_DELAY_MS, context.signal);
      return null;
    }
    const responses = named.map(([name, partitions]) => ({
      name,
      partitionResponses: [...partitions.values()].map(({ index, records }) => {
        if (records === null) throw new RangeError('null instead of records');
        if (isRefused) return failed(index, INVALID_REQUIRED_ACKS);
        const appended = append(name, index, records, acks, context);
        if (appended.currentLeader?.leaderId !== undefined) leaders.add(appended.currentLeader.leaderId);
        return appended;
      }),
    }));
    const codes = responses.flatMap((topic) => topic.partitionResponses.map(({ errorCode }) => errorCode));
    if (acks === NO_RESPONSE) {
      if (codes.some((code) => code !== NONE)) throw new RangeError(UNREPORTABLE);
      return null;
    }
    // Kafka 0.8 treats an `acks` value other than -1, 0 and 1 as the number of replicas to wait for. The embedded
    // broker acts as if that many replicas never acknowledge the write, so the request times out.
    if (!isAcksKnown && !isRefused) {
      await elapsed(timeoutMs, context.signal);
      return { responses: responses.map(timedOut) };
    }
    return { responses, nodeEndpoints: endpointsOf(context.cluster, leaders) };
  },

  fail({ acks, topicData }, errorCode) {
    if (acks === NO_RESPONSE) throw new RangeError(UNREPORTABLE);
    return {
      responses: topicData.map(({ name, partitionData }) => ({
        name,
        partitionResponses: partitionData.map(({ index }) => failed(index, errorCode)),
      })),
    };
  },

  topicsOf: ({ topicData }) => namesOf(topicData),
});

/** Resolves after `ms` milliseconds, or earlier if the signal is aborted. */
async function elapsed(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal }).catch(() => undefined);
}

/** Turns the successful partition results into REQUEST_TIMED_OUT errors. The appended records remain in the log. */
function timedOut({ name, partitionResponses }: TopicResponse): TopicResponse {
  return {
    name,
    partitionResponses: partitionResponses.map((one) =>
      one.errorCode === NONE ? { ...one, errorCode: REQUEST_TIMED_OUT } : one,
    ),
  };
}

function failed(index: number, errorCode: number): PartitionResponse {
  return { index, errorCode, baseOffset: -1 };
}

function append(
  topic: string,
  index: number,
  records: Buffer,
  acks: number,
  context: RequestContext,
): PartitionResponse {
  const { errorCode, partition } = accessPartition(topic, index, context);
  if (partition === null || errorCode !== NONE) {
    const isElsewhere = partition !== null && errorCode === NOT_LEADER_OR_FOLLOWER;
    return { ...failed(index, errorCode), ...(isElsewhere && { currentLeader: leaderOf(partition) }) };
  }
  const { log, isr } = partition;
  if (acks === ALL_IN_SYNC && isr.length < minInSync(topic, partition, context)) {
    return { ...failed(index, NOT_ENOUGH_REPLICAS), logStartOffset: log.startOffset };
  }
  return { index, ...log.append(records, context.header.version) };
}

function minInSync(topic: string, { replicas }: PartitionState, context: RequestContext): number {
  const { cluster, generation } = context;
  const ofTopic = cluster.topics.get(topic)?.config.get(MIN_IN_SYNC);
  // Kafka 0.8 ignores the broker-level min.insync.replicas, and uses only the topic-level setting.
  const min = Number(ofTopic ?? (generation === '0.8' ? 1 : cluster.property(MIN_IN_SYNC)));
  return isSince(generation, '3.9') ? Math.min(min, replicas.length) : min;
}
