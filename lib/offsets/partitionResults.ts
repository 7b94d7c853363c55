import { coordinatorFailure, type GroupRequest } from '../cluster/coordinatorErrors';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import {
  COORDINATOR_NOT_AVAILABLE,
  NONE,
  NOT_COORDINATOR,
  UNKNOWN_TOPIC_OR_PARTITION,
  GROUP_AUTHORIZATION_FAILED,
  TOPIC_AUTHORIZATION_FAILED,
} from '../kafka/protocol/errorCodes';
import type { PartitionResponse } from '../kafka/protocol/topicGroups';

/** The result or error of each partition, by {@link keyOf}. */
export type PartitionResults<A> = ReadonlyMap<string, A | ConnectorError>;

/**
 * The results of all requested partitions.
 *
 * @throws ConnectorError BROKER_ERROR if the response contains a partition that was not requested, or one twice
 */
export function resultsOf<A extends PartitionResponse>(
  asked: readonly TopicPartition[],
  responses: readonly A[],
  {
    request,
    group,
    broker,
  }: { readonly request: GroupRequest; readonly group: string; readonly broker: string },
): PartitionResults<A> {
  const results = new Map<string, A | ConnectorError>();
  const missing = new Map(asked.map((at) => [keyOf(at), at]));
  const responded = `broker ${broker} responded to ${request} for group "${group}"`;
  for (const response of responses) {
    const key = keyOf(response);
    if (!missing.delete(key)) {
      const text = `${responded} with ${key}, which was not requested or appears twice`;
      throw new ConnectorError('BROKER_ERROR', text, { broker });
    }
    const { errorCode } = response;
    const isRight = errorCode === NONE;
    results.set(key, isRight ? response : coordinatorFailure(errorCode, request, group, broker, response));
  }
  for (const [key, { topic, partition }] of missing) {
    const text = `${responded} without ${key}, which was requested`;
    results.set(key, new ConnectorError('BROKER_ERROR', text, { broker, topic, partition }));
  }
  return results;
}

/** Whether another try may succeed. */
export function isRetriable(result: unknown): boolean {
  return ConnectorError.is(result) && result.code === 'BROKER_UNREACHABLE';
}

/** Whether the coordinator does not know the topic or partition. */
export function isUnknown(result: unknown): boolean {
  return ConnectorError.is(result) && result.context.brokerCode === UNKNOWN_TOPIC_OR_PARTITION;
}

/** Whether another broker is the coordinator now. */
export function hasMoved(result: unknown): boolean {
  return ConnectorError.is(result) && result.context.brokerCode === NOT_COORDINATOR;
}

/** Whether this broker is not the coordinator, or no longer. */
export function isElsewhere(result: unknown): boolean {
  const isGone = ConnectorError.is(result) && result.context.brokerCode === COORDINATOR_NOT_AVAILABLE;
  return isGone || hasMoved(result);
}

export const RIGHTS: readonly unknown[] = [TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED];

/**
 * Whether a stored position cannot be read yet, but may be later: the topic is new, or a missing right may still be
 * granted.
 */
export function isPending({ context: { brokerCode } }: ConnectorError): boolean {
  return brokerCode === UNKNOWN_TOPIC_OR_PARTITION || RIGHTS.includes(brokerCode);
}
