import { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import {
  NOT_COORDINATOR,
  STALE_MEMBER_EPOCH,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSTABLE_OFFSET_COMMIT,
} from '../kafka/protocol/errorCodes';

/**
 * Why an OffsetFetch or OffsetCommit request has failed for a partition. `KafkaOffsetStore` reacts to these reasons.
 */
export type FailureReason =
  /** The request was not sent, because one of its partitions was lost or may belong to a recreated topic. */
  | 'partitions lost'
  /** Another broker is now the coordinator of the group. */
  | 'coordinator moved'
  /** The coordinator does not know the topic or the partition. */
  | 'unknown partition'
  /** The request had an outdated member epoch (KIP-848), because this member has not received its new one yet. */
  | 'stale epoch'
  /** An open transaction has a pending offset for the partition. */
  | 'open transaction'
  /** The coordinator could not be reached, or has responded with another temporary error. */
  | 'unavailable'
  /** The coordinator has responded with a permanent error that concerns only this partition. */
  | 'partition refused'
  /** The whole request has failed with a permanent error, such as an expired session or a missing group permission. */
  | 'request refused';

/**
 * The error for a commit that was not sent because this member has lost some of its partitions. If the commit has
 * attempts left, it is retried without those partitions.
 */
export class PartitionsLost extends ConnectorError {
  constructor(lost: readonly TopicPartition[]) {
    super('BROKER_UNREACHABLE', `${namesOf(lost)} was lost before the coordinator was reached`);
  }
}

const BY_BROKER_CODE = new Map<number | undefined, FailureReason>([
  [NOT_COORDINATOR, 'coordinator moved'],
  [UNKNOWN_TOPIC_OR_PARTITION, 'unknown partition'],
  [UNKNOWN_TOPIC_ID, 'unknown partition'],
  [STALE_MEMBER_EPOCH, 'stale epoch'],
  [UNSTABLE_OFFSET_COMMIT, 'open transaction'],
]);

/** Classifies the result of a request for one partition. Returns null if the result is not an error. */
export function failureReason(result: unknown): FailureReason | null {
  if (!ConnectorError.is(result)) return null;
  if (result instanceof PartitionsLost) return 'partitions lost';
  const { code, context } = result;
  const reason = BY_BROKER_CODE.get(context.brokerCode);
  if (reason !== undefined) return reason;
  if (code === 'BROKER_UNREACHABLE') return 'unavailable';
  return code === 'BROKER_ERROR' && context.partition !== undefined ? 'partition refused' : 'request refused';
}
