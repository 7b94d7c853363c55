/*
 * Handles ListOffsets, versions 0 to 10. Version 0 returns the offsets at which log segments begin and end. Embedded
 * logs have no segments, so the whole log is reported as a single segment.
 * Not implemented: transactions, tiered storage and quotas.
 */
import { LIST_OFFSETS } from '../../../kafka/protocol/listOffsets';
import type { PartitionState } from '../cluster/KafkaState';
import type { Api, RequestOf, ResponseOf } from '../protocol/Api';
import {
  INVALID_REQUEST,
  NONE,
  REPLICA_NOT_AVAILABLE,
  UNKNOWN_SERVER_ERROR,
  UNSUPPORTED_FOR_MESSAGE_FORMAT,
  UNSUPPORTED_VERSION,
} from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { accessPartition, groupByTopic, namesOf } from './partitions';
import { requestHandler, type RequestContext } from './RequestHandler';

export const listOffsets = {
  ...LIST_OFFSETS,
  oldest: { '4': 1 },
  newest: { '0.8': 0, '0.9': 0, '0.10.2': 1, '1.1': 2, '3.9': 9, '4': 10 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof listOffsets>;
type WantedPartition = Request['topics'][number]['partitions'][number];
type Response = ResponseOf<typeof listOffsets>;
type PartitionResponse = NonNullable<NonNullable<Response['topics']>[number]['partitions']>[number];

/* Special values of the request's timestamp field. */
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
/** A special replica id in the request that allows a follower to respond, not just the leader. */
const DEBUGGING_CONSUMER = -2;

/**
 * Maps each special timestamp to the first request version that accepts it in Kafka 3.9 and later. Older brokers treat
 * -3 and below as ordinary timestamps.
 */
const SINCE: ReadonlyMap<number, number> = new Map([
  [LATEST, 0],
  [EARLIEST, 0],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
]);

export const listOffsetsHandler = requestHandler(listOffsets, {
  respond({ replicaId, topics }, context) {
    const duplicates = context.header.version === 0 ? new Set<string>() : duplicatesIn(topics);
    return {
      topics: withoutRepetitions(topics, context).map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((wanted) =>
          duplicates.has(`${name} ${wanted.partitionIndex}`)
            ? failed(wanted, INVALID_REQUEST)
            : find(name, wanted, replicaId, context),
        ),
      })),
    };
  },

  fail: ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((wanted) => failed(wanted, errorCode)),
    })),
  }),

  topicsOf: ({ topics }) => namesOf(topics),
});

/**
 * Removes duplicate partitions from a request, so that each partition gets one result. For Kafka 3.9, the request is
 * returned unchanged, because that release returns a result for each occurrence.
 */
function withoutRepetitions(topics: Request['topics'], { generation }: RequestContext): Request['topics'] {
  if (generation === '3.9') return topics;
  const wanted = groupByTopic(
    topics.map(({ name, partitions }) => [name, partitions] as const),
    ({ partitionIndex }) => partitionIndex,
  );
  return [...wanted].map(([name, partitions]) => ({ name, partitions: [...partitions.values()] }));
}

function duplicatesIn(topics: Request['topics']): ReadonlySet<string> {
  const named = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => `${name} ${partitionIndex}`),
  );
  const seen = new Set<string>();
  return new Set(named.filter((one) => seen.size === seen.add(one).size));
}

function failed({ partitionIndex }: WantedPartition, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode };
}

function find(
  topic: string,
  wanted: WantedPartition,
  replicaId: number,
  context: RequestContext,
): PartitionResponse {
  const { partitionIndex, timestamp, currentLeaderEpoch: leaderEpoch } = wanted;
  const { header, generation } = context;
  const isModern = isSince(generation, '3.9');
  if (isModern && timestamp < 0 && !((SINCE.get(timestamp) ?? Infinity) <= header.version)) {
    return failed(wanted, UNSUPPORTED_VERSION);
  }
  const isFollowerEnough = !isModern && replicaId === DEBUGGING_CONSUMER;
  const access = accessPartition(topic, partitionIndex, context, { leaderEpoch, isFollowerEnough });
  const { errorCode, partition } = access;
  if (partition === null || errorCode !== NONE) {
    return failed(wanted, isFollowerEnough ? REPLICA_NOT_AVAILABLE : errorCode);
  }
  if (header.version === 0) {
    const { maxNumOffsets } = wanted;
    if (maxNumOffsets < 0) return failed(wanted, UNKNOWN_SERVER_ERROR);
    const oldStyleOffsets = segmentOffsets(partition, timestamp).slice(0, maxNumOffsets);
    return { partitionIndex, errorCode: NONE, oldStyleOffsets };
  }
  if (timestamp !== LATEST && timestamp !== EARLIEST && partition.log.options.format === 0) {
    return failed(wanted, UNSUPPORTED_FOR_MESSAGE_FORMAT);
  }
  return { partitionIndex, errorCode: NONE, ...offsetAt(partition, timestamp, isModern) };
}

/**
 * Returns the offsets of the log segment boundaries for a ListOffsets version 0 response, highest first. The whole log
 * counts as one segment. An empty log starts and ends at the same offset, which is listed only once.
 */
function segmentOffsets({ log, lastWriteMs }: PartitionState, timestamp: number): number[] {
  const isEmpty = log.endOffset === log.startOffset;
  if (timestamp === EARLIEST) return [log.startOffset];
  if (timestamp === LATEST) return isEmpty ? [log.endOffset] : [log.endOffset, log.startOffset];
  // Version 0 compares the timestamp with the segment's last write time, not with the message timestamps.
  if (timestamp >= Date.now() && !isEmpty) return [log.endOffset, log.startOffset];
  return timestamp >= lastWriteMs ? [log.startOffset] : [];
}

function offsetAt(
  { log, leaderEpoch }: PartitionState,
  timestamp: number,
  isModern: boolean,
): Pick<PartitionResponse, 'timestamp' | 'offset' | 'leaderEpoch'> {
  if (timestamp === LATEST) return { offset: log.endOffset, leaderEpoch };
  if (timestamp === EARLIEST || (isModern && timestamp === EARLIEST_LOCAL)) {
    return { offset: log.startOffset, leaderEpoch: log.firstEpoch };
  }
  if (isModern && timestamp === LATEST_TIERED) return {};
  const found =
    isModern && timestamp === MAX_TIMESTAMP ? log.newestMessage() : log.offsetForTimestamp(timestamp);
  if (found === null) return {};
  return { timestamp: found.timestampMs, offset: found.offset, leaderEpoch: found.leaderEpoch };
}
