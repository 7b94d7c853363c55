import { ConnectorError } from '../common/errors';
import type { NextOffset, TopicPartition } from '../common/types';
import {
  UNKNOWN_TOPIC_OR_PARTITION,
  GROUP_AUTHORIZATION_FAILED,
  TOPIC_AUTHORIZATION_FAILED,
} from '../kafka/protocol/errorCodes';

export interface WriteOptions {
  /**
   * Whether failed writes are retried (the JVM's `retryOnFailure`). An automatic commit is not, because the next
   * interval follows.
   */
  readonly retryOnFailure: boolean;
}

/**
 * Stores the positions of a group. One instance belongs to one claim, and writes only while its lease is valid.
 */
export interface OffsetStore {
  /** Whether the store deletes positions after a time, so that unchanged ones must be stored again, too. */
  readonly forgets: boolean;
  /**
   * The stored position of each partition, by {@link keyOf}: null if there is none, an error if the stored value is not
   * a position. Rejects if the store is unavailable, or soon after the signal is aborted.
   */
  read(
    partitions: readonly TopicPartition[],
    signal: AbortSignal,
  ): Promise<Map<string, number | null | ConnectorError>>;
  /**
   * Stores positions, at most one per partition. Returns the errors of those that could not be stored, by {@link
   * keyOf}.
   */
  write(
    positions: readonly NextOffset[],
    options: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>>;
  /** Closes its connections. */
  close(): void;
}

export const AUTHORIZATION_ERRORS: readonly unknown[] = [
  TOPIC_AUTHORIZATION_FAILED,
  GROUP_AUTHORIZATION_FAILED,
];

/**
 * Whether a stored position cannot be read yet, but may be later: the topic is new, or a missing permission may still be
 * granted.
 */
export function isPending({ context: { brokerCode } }: ConnectorError): boolean {
  return brokerCode === UNKNOWN_TOPIC_OR_PARTITION || AUTHORIZATION_ERRORS.includes(brokerCode);
}
