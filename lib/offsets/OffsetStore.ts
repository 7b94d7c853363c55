import type { StoredPosition, TopicIdentity } from '../cluster/TopicIdentity';
import type { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import type { NextOffset, TopicPartition } from '../common/types';
import {
  UNKNOWN_TOPIC_OR_PARTITION,
  GROUP_AUTHORIZATION_FAILED,
  TOPIC_AUTHORIZATION_FAILED,
  UNSTABLE_OFFSET_COMMIT,
} from '../kafka/protocol/errorCodes';

/** Stored positions by {@link keyOf}: null if there is none, an error if it cannot be read or is not a position. */
export type StoredPositions = ReadonlyMap<string, StoredPosition | null | ConnectorError>;

/** A position to store. Tools know only its offset. */
export interface NewPosition extends NextOffset {
  /** The epoch of the message before it. */
  readonly leaderEpoch?: number;
  /** The topic that it was read from. */
  readonly identity?: TopicIdentity | null;
  /** Whether its partition was lost since the write began. */
  readonly isNoLongerOwned?: () => boolean;
}

/** What a renewal has read. */
export interface FoundOffset {
  readonly nextOffset: number;
  /** False if the store cannot tell whether an open transaction is about to replace it. */
  readonly isStable: boolean;
}

/** A partition whose offset may have to be stored again. */
export interface Renewal extends Omit<NewPosition, 'nextOffset' | 'leaderEpoch'> {
  /** Called between the read and the write. */
  readonly isDue: (found: FoundOffset) => boolean;
}

export interface WriteOptions {
  /**
   * Whether failed writes are retried (the JVM's `retryOnFailure`). An automatic commit is not, because the next
   * interval follows.
   */
  readonly retryOnFailure: boolean;
  /** For a write that has had to wait: checks again whether its topics are gone. Costs nothing if that was just done. */
  readonly confirmTopics?: () => Promise<void>;
}

/**
 * Stores the positions of a group. One instance belongs to one claim, and writes only while its lease is valid.
 */
export interface OffsetStore {
  /** Whether the store deletes positions after a time, so that unchanged ones must be stored again, too. */
  readonly forgets: boolean;
  /** Whether the positions that were read may be copies from ZooKeeper, which has no leader epochs. */
  readonly mayHaveCopies?: boolean;
  /** Rejects if the store is unavailable, or soon after the signal is aborted. */
  read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<StoredPositions>;
  /**
   * Stores positions, at most one per partition. Returns the errors of those that could not be stored, by {@link
   * keyOf}.
   */
  write(
    positions: readonly NewPosition[],
    options: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>>;
  /**
   * For a store that forgets: reads offsets, and writes those that are due as they are. Tries once, and rejects if that fails.
   *
   * @param deadline - for the read. The write gets the same time again.
   */
  renew?(partitions: readonly Renewal[], deadline: Deadline): Promise<void>;
  /** Closes its connections. */
  close(): void;
}

/** Stands for a position that a later read will tell. */
export class NotKnownYet extends ConnectorError {
  constructor(why: string) {
    super('BROKER_UNREACHABLE', why);
  }
}

const AUTHORIZATION_ERRORS: readonly unknown[] = [TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED];

/**
 * Whether a stored position cannot be read yet, but may be later: the topic is new, a transaction is open, or a missing
 * permission may still be granted.
 */
export function isPending(error: ConnectorError): boolean {
  return isTemporary(error) || AUTHORIZATION_ERRORS.includes(error.context.brokerCode);
}

/** Whether it is pending for a reason that usually passes by itself. */
export function isTemporary(error: ConnectorError): boolean {
  const { brokerCode } = error.context;
  return (
    error instanceof NotKnownYet ||
    brokerCode === UNKNOWN_TOPIC_OR_PARTITION ||
    brokerCode === UNSTABLE_OFFSET_COMMIT
  );
}

export function isPosition(
  stored: StoredPosition | null | ConnectorError | undefined,
): stored is StoredPosition {
  return stored != null && !ConnectorError.is(stored);
}

/** Why nothing can be committed while a topic's identity is contested. */
export function contested({ topic, partition }: TopicPartition): ConnectorError {
  const text =
    `nothing is committed for ${topic}/${partition} at the moment: the topic may have been created again, ` +
    'and neither another broker nor ZooKeeper has confirmed or denied that yet';
  return new ConnectorError('BROKER_UNREACHABLE', text, { topic, partition });
}

/** The topics that these positions were read from, by name. */
export function identitiesOf(
  positions: readonly Pick<NewPosition, 'topic' | 'identity'>[],
): ReadonlyMap<string, TopicIdentity> {
  return new Map(positions.flatMap(({ topic, identity }) => (identity == null ? [] : [[topic, identity]])));
}
