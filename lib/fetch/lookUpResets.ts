import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { Context } from '../config/Context';
import { isoDurationMs } from '../config/isoDuration';
import { BY_DURATION } from '../config/settings/offsetSettings';
import { OFFSET_OUT_OF_RANGE } from '../kafka/protocol/errorCodes';
import { UNKNOWN_SERVER_ERROR } from '../kafka/protocol/errorNames';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { LIST_OFFSETS } from '../kafka/protocol/listOffsets';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { startOf, type Start } from '../stream/partition/startOf';
import type { BrokerLink } from './BrokerLink';
import { offsetTooLarge, partitionFailure } from './fetchErrors';
import type { AssignedPartition } from './FetcherPartitions';
import { lookUpOffset, TimestampsUnavailable, type FoundOffset } from './lookUpOffset';
import { askedTogether, type OffsetSource } from './offsetSource';
import { offsetMissing, offsetOutOfRange } from './positionErrors';

/**
 * The result of an offset reset for one partition: either the new offset and the reason why it was chosen, or an error.
 */
type Reset = (Exclude<FoundOffset, ConnectorError> & Pick<Start, 'reason'>) | ConnectorError;

/** Looks up new offsets for partitions whose offset is missing or out of range. It does not modify the partitions. */
export function lookUpResets(
  { config, signal }: Context,
  partitions: readonly AssignedPartition[],
  link: BrokerLink,
): Promise<Reset[]> {
  const reset = config['auto.offset.reset'];
  const source = offsetsAt(link, partitions);
  if (reset === 'none')
    return Promise.all(partitions.map((assigned) => refusal(assigned, source, link.broker)));
  const place =
    reset === 'smallest' || reset === 'largest'
      ? reset
      : Math.floor(Date.now() - (isoDurationMs(reset.slice(BY_DURATION.length)) ?? 0));
  return Promise.all(
    partitions.map(async (assigned) => {
      const outside = await sideOfLog(assigned.partition, source, link.broker);
      if (ConnectorError.is(outside)) return outside;
      const start: Start | ConnectorError =
        outside === 'before' && reset === 'largest'
          ? { at: 'first message', reason: 'overtaken' }
          : await findStart(assigned, source, signal);
      if (ConnectorError.is(start)) return start;
      const { at, reason } = start;
      const isOvershot = outside === 'after' && assigned.partition.fetch.isSoughtAhead;
      const found = await lookUpOffset(
        assigned.partition,
        at === 'first message' ? 'smallest' : isOvershot ? 'largest' : place,
        source,
      );
      if (ConnectorError.is(found)) return found;
      const { endAtClaim = Infinity } = assigned.partition.evidence;
      const isLate = at !== 'first message' && reason !== 'out of range' && endAtClaim < found.offset;
      return { ...found, reason, ...(isLate && { offset: endAtClaim, leaderEpoch: NO_EPOCH }) };
    }),
  );
}

/**
 * Returns on which side of the log a refused offset lies, or null if none was refused. If the offset is in the log after
 * all, returns a retriable error, because a reset would repeat or skip messages for nothing.
 */
async function sideOfLog(
  partition: PartitionTopicInfo,
  { list }: OffsetSource<PartitionTopicInfo>,
  broker: string,
): Promise<'before' | 'after' | null | ConnectorError> {
  const offset = partition.fetch.outOfRangeOffset;
  if (offset === null) return null;
  const start = await list(partition, 'smallest');
  if (ConnectorError.is(start)) return start;
  if (offset < start.offset) return 'before';
  const end = await list(partition, 'largest');
  if (ConnectorError.is(end)) return end;
  return offset > end.offset ? 'after' : partitionFailure(partition, offset, OFFSET_OUT_OF_RANGE, broker);
}

/**
 * Decides whether a partition without a valid offset starts at its first message or follows `auto.offset.reset`.
 *
 * A partition that was created after the group began to read the topic starts at its first message (see `startOf`). If
 * the partition's age is not known, this function infers it from the timestamps of its messages.
 */
async function findStart(
  { partition, leader }: AssignedPartition,
  source: OffsetSource<PartitionTopicInfo>,
  signal: AbortSignal,
): Promise<Start | ConnectorError> {
  const known = {
    ...partition.evidence,
    isOutOfRange: partition.fetch.outOfRangeOffset !== null,
    isRecreated: leader.topic.isRecreated,
  };
  const start = startOf(known);
  if (start.reason === 'out of range' || start.reason === 'recreated') return start;
  if (start.reason === 'added' && (await known.provesOld?.(signal)) !== true) return start;
  const hasOlderMessages = await findOlderMessages(partition, source);
  if (ConnectorError.is(hasOlderMessages)) return hasOlderMessages;
  return startOf({ ...known, isAdded: false, hasOlderMessages });
}

/**
 * Checks whether the partition has messages from before the time when the group first read the topic. Returns undefined
 * if that time is unknown, and `no timestamps` if the broker cannot look up messages by time.
 */
async function findOlderMessages(
  partition: PartitionTopicInfo,
  source: OffsetSource<PartitionTopicInfo>,
): Promise<boolean | 'no timestamps' | undefined | ConnectorError> {
  const { readSinceMs } = partition.evidence;
  if (readSinceMs === undefined) return undefined;
  const since = await lookUpOffset(partition, readSinceMs, source);
  if (ConnectorError.is(since)) return since instanceof TimestampsUnavailable ? 'no timestamps' : since;
  const first = await lookUpOffset(partition, 0, source);
  return ConnectorError.is(first) ? first : first.offset < since.offset;
}

function offsetsAt(
  link: BrokerLink,
  partitions: readonly AssignedPartition[],
): OffsetSource<PartitionTopicInfo> {
  const list = askedTogether<PartitionTopicInfo>(async (questions) => {
    const asked = partitions.filter(({ key }) => questions.has(key));
    const offsets = await link.listOffsets(asked, ({ key }) => questions.get(key)?.query ?? 'largest');
    for (const { at, resolve } of questions.values()) {
      const {
        offset = null,
        errorCode = UNKNOWN_SERVER_ERROR,
        leaderEpoch = NO_EPOCH,
        timestampMs = -1,
      } = offsets.get(keyOf(at)) ?? {};
      if (offset === null) resolve(partitionFailure(at, at.fetch.outOfRangeOffset, errorCode, link.broker));
      else
        resolve(offset === Infinity ? offsetTooLarge(at, link.broker) : { offset, leaderEpoch, timestampMs });
    }
  });
  return {
    list,
    find: askedTogether((questions) => link.findMessages(questions.values())),
    version: () => link.connection.versions.of(LIST_OFFSETS),
  };
}

/**
 * Returns the error for a missing or out-of-range offset with `auto.offset.reset=none`. It looks up the log's start and
 * end offsets, both to confirm that the offset is out of range and to tell the application where it can continue.
 */
async function refusal(
  { partition, leader }: AssignedPartition,
  { list }: OffsetSource<PartitionTopicInfo>,
  broker: string,
): Promise<ConnectorError> {
  const offset = partition.fetch.outOfRangeOffset;
  if (offset === null) return offsetMissing(partition, leader.topic.isRecreated);
  const start = await list(partition, 'smallest');
  if (ConnectorError.is(start)) return start;
  const end = await list(partition, 'largest');
  if (ConnectorError.is(end)) return end;
  return offset >= start.offset && offset <= end.offset
    ? partitionFailure(partition, offset, OFFSET_OUT_OF_RANGE, broker)
    : offsetOutOfRange(partition, offset, { start: start.offset, end: end.offset });
}
