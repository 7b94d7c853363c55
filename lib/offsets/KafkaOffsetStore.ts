import type { Cluster } from '../cluster/Cluster';
import { memberFailure, type GroupRequest, coordinatorFailure } from '../cluster/coordinatorErrors';
import { GroupCoordinator, type CoordinatorTurn } from '../cluster/GroupCoordinator';
import type { StoredPosition } from '../cluster/TopicIdentity';
import { backoff } from '../common/backoff';
import { Deadline, retry } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { SessionLease } from '../common/SessionLease';
import { untilAnyAborted } from '../common/signals';
import type { Context } from '../config/Context';
import { NONE } from '../kafka/protocol/errorCodes';
import type { GenerationIdentity } from '../kafka/protocol/groupRequests';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { offsetCommitRequest } from '../kafka/protocol/offsetCommit';
import { OFFSET_FETCH, offsetFetchRequest, type StoredPartition } from '../kafka/protocol/offsetFetch';
import type { PartitionResponse } from '../kafka/protocol/topicGroups';
import type { KafkaRequest } from '../kafka/protocol/wire';
import { failureReason, PartitionsLost } from './failureReasons';
import {
  identitiesOf,
  isPending,
  isPosition,
  isTemporary,
  type NewPosition,
  type OffsetStore,
  type Renewal,
  type StoredPositions,
  type WriteOptions,
} from './OffsetStore';

/** A commit becomes one batch in the offsets topic, which brokers limit to 1 MB. */
export const OFFSETS_PER_COMMIT = 1_000;
/** The metadata of offsets while a group that has left ZooKeeper can still go back. */
export const COORDINATOR_MARK = 'migration:coordinator';
/** The metadata of offsets after a migration from ZooKeeper. Nothing else shows that there was one, so all members keep it. */
export const FINISHED_MARK = 'migration:finished';
/** The newest OffsetFetch of Kafka 0.11 to 2.4, which have transactions but do not report their pending offsets. */
const HIDING_TRANSACTIONS: readonly unknown[] = [3, 4, 5, 6];
/** Requests wait for `prepare`, so it gives up early. */
const PREPARE_LIMIT_MS = 1_000;
/** Until the member has its next generation. */
const JOIN_BACKOFF = { firstMs: 10, maxMs: 250 };

/** The coordinator accepts commits of a managed group only from members of the current generation. */
export interface CommittingMember {
  readonly generation: GenerationIdentity | null;
  readonly lease: Pick<SessionLease, 'untilDecided'>;
  /** Whether this member has had its partitions without a break since that generation. */
  hasOwnedSince(generation: GenerationIdentity): boolean;
  /** Whether a commit was refused only because this member was moving on to its next generation, with its partitions. */
  mayRepeat(errorCode: number, generation: GenerationIdentity): boolean;
  commitRefused(errorCode: number, generation: GenerationIdentity): void;
}

export interface KafkaOffsetStoreOptions {
  readonly group: string;
  readonly cluster: Pick<Cluster, 'pool' | 'brokers' | 'existingTopics' | 'confirmTopics'>;
  /** Whether the lease of the claim is valid. If not, nothing is written. */
  readonly isValid: () => boolean;
  /** This member, if the coordinator manages the group. */
  readonly member?: CommittingMember;
  /** What is stored with each offset. */
  readonly metadata?: (() => string) | undefined;
}

/** A partition to read or write. */
type Wanted = Omit<NewPosition, 'nextOffset'>;

interface Written extends NewPosition {
  /** What a renewal has found with the offset. */
  readonly metadata?: string | undefined;
}

/** How often, and for how long, a request is tried. */
interface Tries {
  readonly maxTries: number;
  readonly deadline: Deadline;
}

/** A kind of request for a set of partitions. */
interface Exchange<P, A> {
  readonly name: GroupRequest;
  readonly turn: CoordinatorTurn;
  /** For all tries together. */
  readonly deadline: Deadline;
  /**
   * Throws if nothing may be sent. Called before the coordinator is looked up, and again right before the request is
   * sent.
   */
  readonly assertAllowed: (pending: readonly P[]) => void;
  readonly request: (pending: readonly P[]) => KafkaRequest<readonly A[]>;
  /** The result for a partition that a response leaves out, as some servers do if there is nothing to report. */
  readonly omitted: (at: TopicPartition) => A;
  /** The result for a partition whose topic has been deleted. */
  readonly deleted: (at: TopicPartition) => A | ConnectorError;
}

/**
 * Stores offsets with the group coordinator of the brokers (0.8.2 and later). It deletes them after
 * offsets.retention.minutes.
 */
export class KafkaOffsetStore implements OffsetStore {
  readonly forgets = true;
  readonly #context: Pick<Context, 'config' | 'logger'>;
  readonly #options: KafkaOffsetStoreOptions;
  readonly #coordinator: GroupCoordinator;
  readonly #closing = new AbortController();
  /**
   * Partitions that were still unknown to the coordinator at the end of the last request. They do not delay another
   * request.
   */
  readonly #unknown = new Set<string>();
  /** Whether an offset with `FINISHED_MARK` was read. */
  #isMigrated = false;

  constructor(context: Pick<Context, 'config' | 'logger'>, options: KafkaOffsetStoreOptions) {
    this.#context = context;
    this.#options = options;
    this.#coordinator = new GroupCoordinator(options.cluster, options.group);
  }

  /** Connects in the background. If that fails, the next request tries again and reports why. */
  prepare(): void {
    const deadline = new Deadline(PREPARE_LIMIT_MS, this.#closing.signal);
    this.#coordinator.prepare(deadline);
  }

  /**
   * Retries as often as a write. Then it rejects with BROKER_UNREACHABLE, or with BROKER_ERROR for permanent errors.
   */
  read(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<StoredPositions> {
    return this.#coordinator.inTurn((turn) =>
      untilAnyAborted([this.#closing.signal, signal], (ended) => this.#read(turn, partitions, ended)),
    );
  }

  /** The coordinator refuses commits while a member changes its generation or epoch. Those of a cooperative one are repeated. */
  async write(
    positions: readonly NewPosition[],
    { retryOnFailure }: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>> {
    const { group, member } = this.#options;
    const maxTries = retryOnFailure ? this.#maxTries : 1;
    const first = member?.generation ?? null;
    const deadline = this.#deadline(this.#closing.signal);
    const errors = new Map<string, ConnectorError>();
    let pending = positions;
    const attempt = async (): Promise<void> => {
      // One turn at a time: the leader may have to read offsets before it can end the join.
      const { results, generation } = await this.#coordinator.inTurn((turn) =>
        this.#commit(turn, pending, first, { maxTries, deadline: this.#deadline(this.#closing.signal) }),
      );
      const refusals = new Set<number>();
      pending = pending.filter((at) => {
        const result = results.get(keyOf(at));
        if (!ConnectorError.is(result)) return false;
        const code = result.context.brokerCode;
        if (code !== undefined && generation !== null) {
          if (
            !deadline.isOver &&
            at.isNoLongerOwned?.() !== true &&
            member?.mayRepeat(code, generation) === true
          )
            return at.identity?.isGone !== true;
          refusals.add(code);
        }
        errors.set(keyOf(at), member === undefined ? result : memberFailure(result, group));
        return false;
      });
      if (generation !== null) for (const code of refusals) member?.commitRefused(code, generation);
    };
    // Only an attempt can report a position as failed, so the last one comes after the deadline.
    const pauseMs = (_: unknown, retries: number): number | null =>
      pending.length === 0 ? null : backoff(retries, JOIN_BACKOFF);
    await retry(new Deadline(Infinity), attempt, { pauseMs });
    return errors;
  }

  /** A refused write is not repeated, because what was read may be outdated by then. */
  renew(partitions: readonly Renewal[], deadline: Deadline): Promise<void> {
    const { signal } = this.#closing;
    const first = this.#options.member?.generation ?? null;
    return this.#coordinator.inTurn(async (turn) => {
      const found = await this.#fetch(turn, partitions, {
        maxTries: 1,
        deadline: new Deadline(deadline.leftMs, signal),
      });
      const isStable = !HIDING_TRANSACTIONS.includes(this.#coordinator.versions?.of(OFFSET_FETCH));
      const due = partitions.flatMap((at) => {
        const stored = found.get(keyOf(at));
        if (stored === undefined || ConnectorError.is(stored) || isObsolete(at)) return [];
        const position = positionIn(stored);
        if (!isPosition(position)) return [];
        const { nextOffset, leaderEpoch } = position;
        return at.isDue({ nextOffset, isStable })
          ? { ...at, nextOffset, leaderEpoch, metadata: stored.metadata }
          : [];
      });
      const { results } = await this.#commit(turn, due, first, {
        maxTries: 1,
        deadline: deadline.restarted(signal),
      });
      for (const result of [...found.values(), ...results.values()])
        if (ConnectorError.is(result) && !isTemporary(result)) throw result;
    });
  }

  /** Cancels running requests at once. */
  close(): void {
    this.#closing.abort();
    this.#coordinator.close();
  }

  get mayHaveCopies(): boolean {
    return this.#isMigrated || this.#options.metadata !== undefined;
  }

  get #maxTries(): number {
    return 1 + this.#context.config['offsets.commit.max.retries'];
  }

  /** For all tries of a read or write together, because a rebalance or shutdown may be waiting. */
  #deadline(signal: AbortSignal): Deadline {
    return new Deadline(this.#context.config['offsets.channel.socket.timeout.ms'], signal);
  }

  async #read(
    turn: CoordinatorTurn,
    partitions: readonly TopicPartition[],
    signal: AbortSignal,
  ): Promise<StoredPositions> {
    const results = await this.#fetch(turn, partitions, {
      maxTries: this.#maxTries,
      deadline: this.#deadline(signal),
    });
    const positions = new Map<string, StoredPosition | null | ConnectorError>();
    for (const [key, result] of results) {
      this.#isMigrated ||= !ConnectorError.is(result) && result.metadata === FINISHED_MARK;
      if (!ConnectorError.is(result)) positions.set(key, positionIn(result));
      else if (isPending(result) || failureReason(result) === 'partition refused') positions.set(key, result);
      else throw result;
    }
    return positions;
  }

  #fetch(
    turn: CoordinatorTurn,
    partitions: readonly TopicPartition[],
    { maxTries, deadline }: Tries,
  ): Promise<PartitionResults<StoredPartition>> {
    return this.#settle<TopicPartition, StoredPartition>(partitions, maxTries, {
      name: 'OffsetFetch',
      assertAllowed: () => undefined,
      // The previous owner may have put its position into a transaction that is still open (KIP-447).
      request: (pending) => offsetFetchRequest(this.#options.group, pending, { requireStable: true }),
      omitted: nothingStored,
      deleted: nothingStored,
      turn,
      deadline,
    });
  }

  /**
   * Returns the results with the generation of the last request.
   *
   * @param first - the generation in which the commit began
   */
  async #commit(
    turn: CoordinatorTurn,
    positions: readonly Written[],
    first: GenerationIdentity | null,
    { maxTries, deadline }: Tries,
  ): Promise<{ results: PartitionResults<PartitionResponse>; generation: GenerationIdentity | null }> {
    const { group, member } = this.#options;
    const mark = this.#isMigrated ? FINISHED_MARK : this.#options.metadata?.();
    const metadataOf = ({ metadata }: Written): string | undefined =>
      metadata === COORDINATOR_MARK ? (mark ?? metadata) : (metadata ?? mark);
    let generation = first;
    const results = await this.#settle<Written, PartitionResponse>(positions, maxTries, {
      name: 'OffsetCommit',
      assertAllowed: (pending) => {
        this.#assertLeaseValid();
        if (member !== undefined) {
          if (first === null || !member.hasOwnedSince(first)) throw rebalanced();
          generation = member.generation;
        }
        // The lease covers all partitions, but a single one can be lost with its owner node or its topic.
        assertNoneLost(pending);
      },
      request: (pending) =>
        offsetCommitRequest(
          group,
          pending.map((at) => ({ ...at, topicId: at.identity?.id ?? null, metadata: metadataOf(at) })),
          generation ?? undefined,
        ),
      omitted: ({ topic, partition }) => ({ topic, partition, errorCode: NONE }),
      deleted: ({ topic, partition }) => {
        const text = `nothing can be committed for ${topic}/${partition}: the topic has been deleted`;
        return new ConnectorError('BROKER_ERROR', text, { topic, partition });
      },
      turn,
      deadline,
    });
    return { results, generation };
  }

  /** Tries until each partition has a result or a permanent error, or until the tries or their time are used up. */
  async #settle<P extends Wanted, A extends PartitionResponse>(
    wanted: readonly P[],
    maxTries: number,
    exchange: Exchange<P, A>,
  ): Promise<PartitionResults<A>> {
    const { config, logger } = this.#context;
    const { name, deadline, deleted } = exchange;
    const results = new Map<string, A | ConnectorError>();
    let pending = wanted;
    /** Returns the first partition that needs another try. */
    const attempt = async (retries: number): Promise<P | undefined> => {
      if (retries > 0) {
        // A topic that was unknown may be back as a new one.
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
   * Decides whether partitions that the coordinator does not know are worth another try.
   *
   * A topic is unknown for a moment when it is new or the coordinator has just started, and also while it is being
   * deleted. A requested deletion may never happen (`delete.topic.enable`), so the stored offsets are gone only when
   * the topic is. Until then we do not wait for it.
   *
   * @param deletedResult - the result for a partition that has been deleted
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

  /** One try. If the coordinator has moved, it continues at once with the new one. */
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
    { name, assertAllowed, request, omitted, turn, deadline }: Exchange<P, A>,
  ): Promise<PartitionResults<A>> {
    await this.#options.member?.lease.untilDecided();
    try {
      assertAllowed(pending);
      const { response, broker } = await turn.send(() => {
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

  #assertLeaseValid(): void {
    if (this.#options.isValid()) return;
    const text = 'the lease of the session has expired, so nothing is committed';
    throw new ConnectorError('SESSION_LOST', text);
  }
}

/** A negative offset means that none is stored. */
export function positionIn({
  topic,
  partition,
  offset,
  leaderEpoch,
}: StoredPartition): StoredPosition | null | ConnectorError {
  if (offset < 0) return null;
  if (Number.isSafeInteger(offset)) return { nextOffset: offset, leaderEpoch };
  const text = `the offset stored in Kafka for ${topic}/${partition} is more than 2^53-1`;
  return new ConnectorError('OFFSET_INVALID', text, { topic, partition });
}

function nothingStored({ topic, partition }: TopicPartition): StoredPartition {
  return { topic, partition, errorCode: NONE, offset: -1, leaderEpoch: NO_EPOCH };
}

function givenUp(name: string, cause: unknown): ConnectorError {
  const text = `${name} was cancelled: the connector was shut down or has lost its session`;
  return new ConnectorError('BROKER_UNREACHABLE', text, { cause });
}

function isObsolete({ identity, isNoLongerOwned }: Wanted): boolean {
  return identity?.isGone === true || identity?.isContested === true || isNoLongerOwned?.() === true;
}

/** The next try leaves them out. */
function assertNoneLost(pending: readonly NewPosition[]): void {
  const lost = pending.filter(isObsolete);
  if (lost.length > 0) throw new PartitionsLost(lost);
}

/** Nothing is committed for an earlier generation. */
function rebalanced(): ConnectorError {
  const text = 'the group has rebalanced since the commit was requested, so it is not sent';
  return new ConnectorError('NOT_OWNED', text);
}

/** The result or error of each partition, by {@link keyOf}. */
type PartitionResults<A> = ReadonlyMap<string, A | ConnectorError>;

/** Whether another try may succeed soon. */
function isRetriable(result: unknown, request: GroupRequest): boolean {
  switch (failureReason(result)) {
    case 'partitions lost':
    case 'coordinator moved':
    case 'unknown partition':
    case 'unavailable':
      return true;
    // `write` retries a commit itself, once the member has its new epoch.
    case 'stale epoch':
      return request !== 'OffsetCommit';
    // A transaction can stay open for minutes, and must not delay the reading of the other partitions.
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
