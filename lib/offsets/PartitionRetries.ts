import type { Cluster } from '../cluster/Cluster';
import { coordinatorFailure, type GroupRequest } from '../cluster/coordinatorErrors';
import type { ExclusiveConnection } from '../cluster/GroupCoordinator';
import { retry, type Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { SessionLease } from '../common/SessionLease';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { NONE } from '../kafka/protocol/errorCodes';
import type { PartitionResponse } from '../kafka/protocol/topicGroups';
import type { KafkaRequest } from '../kafka/protocol/wire';
import { failureReason } from './failureReasons';
import { identitiesOf, type OffsetToCommit } from './OffsetStore';

/** A partition whose offset is to be read or written. */
type Wanted = Omit<OffsetToCommit, 'nextOffset'>;

/** The result or error of each partition, by {@link keyOf}. */
export type PartitionResults<A> = ReadonlyMap<string, A | ConnectorError>;

/** Describes an OffsetFetch or OffsetCommit operation, so that both can use the same retry logic. */
interface Exchange<P, A> {
  readonly name: GroupRequest;
  readonly connection: ExclusiveConnection;
  /** The deadline for all attempts together. */
  readonly deadline: Deadline;
  /**
   * Throws if the request must not be sent. Called before the coordinator is looked up, and again right before sending.
   */
  readonly assertAllowed: (pending: readonly P[]) => void;
  readonly request: (pending: readonly P[]) => KafkaRequest<readonly A[]>;
  /**
   * Returns the result for a partition that is missing from the response. Some servers, such as Azure Event Hubs, omit
   * partitions for which there is nothing to report. The Java consumer tolerates that too.
   */
  readonly omitted: (at: TopicPartition) => A;
  /** Returns the result for a partition whose topic has been deleted. */
  readonly deleted: (at: TopicPartition) => A | ConnectorError;
}

interface PartitionRetriesOptions {
  readonly group: string;
  readonly cluster: Pick<Cluster, 'existingTopics' | 'confirmTopics'>;
  /** The lease of the member, if the coordinator manages the group. Requests wait while its validity is undecided. */
  readonly lease: Pick<SessionLease, 'untilDecided'> | undefined;
}

/**
 * Sends the OffsetFetch and OffsetCommit requests of a `KafkaOffsetStore`, and repeats them for the partitions that have
 * failed with a temporary error.
 */
export class PartitionRetries {
  readonly #context: Pick<Context, 'config' | 'logger'>;
  readonly #options: PartitionRetriesOptions;
  /**
   * The keys of partitions that the coordinator kept reporting as unknown until a request ran out of retries. If a
   * later request gets the same error for one of these partitions, it is not retried.
   */
  readonly #unknown = new Set<string>();

  constructor(context: Pick<Context, 'config' | 'logger'>, options: PartitionRetriesOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * Sends a request, and retries it until each partition has a result or a permanent error, or until the attempts or
   * the time are used up.
   */
  async send<P extends Wanted, A extends PartitionResponse>(
    wanted: readonly P[],
    maxTries: number,
    exchange: Exchange<P, A>,
  ): Promise<PartitionResults<A>> {
    const { config, logger } = this.#context;
    const { name, deadline, deleted } = exchange;
    const results = new Map<string, A | ConnectorError>();
    let pending = wanted;
    /** Makes one attempt. Returns the first partition that needs a retry, or undefined if none does. */
    const attempt = async (retries: number): Promise<P | undefined> => {
      if (retries > 0) {
        // Before a retry, check again whether the topics have been recreated. The last attempt may have failed because
        // a topic was deleted, and a new topic of the same name may exist by now.
        await this.#options.cluster.confirmTopics(identitiesOf(pending));
        pending = pending.filter((at) => !isObsolete(at));
      }
      if (pending.length === 0) return undefined;
      for (const [key, result] of await this.#try(pending, exchange)) results.set(key, result);
      const unsettled = pending.filter((at) => isRetriable(results.get(keyOf(at)), name));
      pending = unsettled.length === 0 ? [] : await this.#toRetry(unsettled, results, deleted);
      return pending[0];
    };
    await retry(deadline, attempt, {
      pauseMs: (next, retries) =>
        next === undefined || retries + 1 === maxTries ? null : config['offsets.channel.backoff.ms'],
      onRetry: (next, retryInMs) => {
        const error = next && results.get(keyOf(next));
        logger.info(`${name} has failed for ${pending.length} partitions`, { error, retryInMs });
      },
    }).catch((error: unknown) => {
      throw deadline.signal.aborted ? givenUp(name, error) : error;
    });
    for (const [key, result] of results) {
      if (isUnknown(result)) this.#unknown.add(key);
      else this.#unknown.delete(key);
    }
    return results;
  }

  /**
   * Returns the pending partitions that should be retried. Normally that is all of them. If the coordinator has
   * reported a partition as unknown, the decision depends on the state of its topic:
   *
   * - The topic exists. The error usually passes quickly (the topic is new, or the coordinator has just started), so
   *   the partition is retried. If retries did not cure this error in the previous request, they are not tried again.
   * - The topic is marked for deletion. The partition is not retried, and keeps its error. It is not treated as
   *   deleted, because the deletion may never happen (`delete.topic.enable`).
   * - The topic has been deleted. The partition is not retried, and gets its result from `deletedResult`.
   *
   * @param deletedResult - returns the result for a partition whose topic has been deleted
   */
  async #toRetry<P extends Wanted, A>(
    pending: readonly P[],
    results: Map<string, A | ConnectorError>,
    deletedResult: (at: TopicPartition) => A | ConnectorError,
  ): Promise<readonly P[]> {
    const unknown = pending.filter((at) => isUnknown(results.get(keyOf(at))));
    if (unknown.length === 0) return pending;
    for (const { identity } of unknown) identity?.expireConfirmation();
    const topics = new Set(unknown.map(({ topic }) => topic));
    const existing = await this.#options.cluster.existingTopics(topics);
    const isThere = ({ topic, identity }: Wanted): boolean =>
      existing.some(
        ({ name, state }) => name === topic && (state !== 'assumed' || identity?.isDeleted !== true),
      );
    for (const { topic, partition } of unknown.filter((at) => !isThere(at))) {
      results.set(keyOf({ topic, partition }), deletedResult({ topic, partition }));
    }
    const lasting = new Set(
      existing.filter(({ state }) => state !== 'to be deleted').map(({ name }) => name),
    );
    return pending.filter(
      (at) =>
        !unknown.includes(at) || (isThere(at) && lasting.has(at.topic) && !this.#unknown.has(keyOf(at))),
    );
  }

  /** Makes one attempt. If the coordinator has moved, the request is immediately sent again to the new coordinator. */
  async #try<P extends TopicPartition, A extends PartitionResponse>(
    pending: readonly P[],
    exchange: Exchange<P, A>,
  ): Promise<PartitionResults<A>> {
    const results = await this.#request(pending, exchange);
    const moved = pending.filter((at) => failureReason(results.get(keyOf(at))) === 'coordinator moved');
    if (moved.length === 0) return results;
    return new Map([...results, ...(await this.#request(moved, exchange))]);
  }

  async #request<P extends TopicPartition, A extends PartitionResponse>(
    pending: readonly P[],
    { name, assertAllowed, request, omitted, connection, deadline }: Exchange<P, A>,
  ): Promise<PartitionResults<A>> {
    await this.#options.lease?.untilDecided();
    try {
      assertAllowed(pending);
      const { response, broker } = await connection.send(() => {
        assertAllowed(pending);
        return request(pending);
      }, deadline);
      const byKey = new Map(response.map((one) => [keyOf(one), one]));
      const resultOf = (at: P): A | ConnectorError => {
        const result = byKey.get(keyOf(at)) ?? omitted(at);
        const { errorCode } = result;
        return errorCode === NONE
          ? result
          : coordinatorFailure(errorCode, name, this.#options.group, broker, at);
      };
      return new Map(pending.map((at) => [keyOf(at), resultOf(at)]));
    } catch (error) {
      if (deadline.signal.aborted || !ConnectorError.is(error)) throw error;
      return new Map(pending.map((at) => [keyOf(at), error]));
    }
  }
}

/** True if the partition's offset must no longer be sent: its topic may have been recreated, or it is no longer owned. */
export function isObsolete({ identity, isNoLongerOwned }: Wanted): boolean {
  return identity?.isGone === true || identity?.isContested === true || isNoLongerOwned?.() === true;
}

function givenUp(name: string, cause: unknown): ConnectorError {
  const text = `${name} was cancelled: the connector was shut down or has lost its session`;
  return new ConnectorError('BROKER_UNREACHABLE', text, { cause });
}

/** Returns true if the result is an error for which an immediate retry of this request may succeed. */
function isRetriable(result: unknown, request: GroupRequest): boolean {
  switch (failureReason(result)) {
    case 'partitions lost':
    case 'coordinator moved':
    case 'unknown partition':
    case 'unavailable':
      return true;
    // The member epoch is outdated. Do not retry a commit here, because `KafkaOffsetStore.write` retries it once the
    // member has received its new epoch.
    case 'stale epoch':
      return request !== 'OffsetCommit';
    // An open transaction has a pending offset for the partition. Retry a commit, but not a read. The transaction can
    // stay open for minutes, and retrying the read would delay the offsets of the request's other partitions.
    case 'open transaction':
      return request === 'OffsetCommit';
    case 'partition refused':
    case 'request refused':
    case null:
      return false;
  }
}

function isUnknown(result: unknown): boolean {
  return failureReason(result) === 'unknown partition';
}
