import type { Cluster } from '../cluster/Cluster';
import { Deadline } from '../common/Deadline';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import type { RequestOptions } from '../kafka/connection/BrokerRequests';
import { brokerAddress } from '../kafka/connection/brokerVersions';
import { FETCH, fetchRequest, type FetchArguments, type FetchResponse } from '../kafka/protocol/fetch';
import type { IsolationLevel } from '../kafka/protocol/isolationLevel';
import { listOffsetsRequest, type ListedOffset, type OffsetQuery } from '../kafka/protocol/listOffsets';
import {
  offsetForLeaderEpochRequest,
  type EpochEnd,
  type EpochQuery,
} from '../kafka/protocol/offsetForLeaderEpoch';
import type { KafkaRequest } from '../kafka/protocol/wire';
import type { AssignedPartition } from './FetcherPartitions';
import { findMessages, type MessageQuestion } from './findMessages';
import { holdsBack } from './pacing';

/**
 * The longest time to wait for a response that a broker is delaying to enforce a quota. Brokers put no limit on that
 * delay, so the client needs one. The value is the default of the Java consumer's `request.timeout.ms` in Kafka 1.1.
 */
const MAX_HOLD_MS = 305_000;
/** The timeout for the request that checks whether an unresponsive broker is still alive. */
const ALIVE_LIMIT_MS = 5_000;

/** Sends the requests of one fetcher over that fetcher's own connection. The context's signal aborts them. */
export class BrokerLink {
  readonly connection: BrokerConnection;
  /** The broker's address as `host:port`, for log and error messages. */
  readonly broker: string;
  readonly #context: Context;
  readonly #pool: Cluster['pool'];
  readonly #codecs: Codecs;

  constructor(context: Context, pool: Cluster['pool'], connection: BrokerConnection, codecs: Codecs) {
    this.#context = context;
    this.#pool = pool;
    this.#codecs = codecs;
    this.connection = connection;
    this.broker = brokerAddress(connection.broker);
  }

  /**
   * Sends a Fetch request.
   *
   * @param onHeldBack - called if the response is overdue although the broker is alive. The broker is then delaying the
   *   response to enforce a quota.
   */
  fetch(
    args: FetchArguments,
    { allocate, onProgress }: Required<Pick<RequestOptions, 'allocate' | 'onProgress'>>,
    onHeldBack: () => void,
  ): Promise<FetchResponse> {
    const { config, signal } = this.#context;
    const request = fetchRequest(args);
    const startedMs = performance.now();
    const isHeldBack = async (): Promise<boolean> => {
      if (!holdsBack(this.fetchVersion(args.maxVersion))) return false;
      if (performance.now() - startedMs > MAX_HOLD_MS || !(await this.#isAlive(args))) return false;
      onHeldBack();
      return true;
    };
    return this.connection.request(request, {
      signal,
      allocate,
      onProgress,
      timeoutMs: config['socket.timeout.ms'],
      isHeldBack,
    });
  }

  fetchVersion(maxVersion = Infinity): number {
    return this.connection.versions.choose({ api: FETCH, maxVersion });
  }

  /** Sends a ListOffsets request, and returns the results by partition key. */
  listOffsets(
    partitions: readonly AssignedPartition[],
    timeOf: (assigned: AssignedPartition) => OffsetQuery['time'],
    isolationLevel: IsolationLevel,
  ): Promise<ReadonlyMap<string, ListedOffset>> {
    const queries = partitions.map((assigned) => {
      const { topic, partition } = assigned.partition;
      return { topic, partition, time: timeOf(assigned), currentLeaderEpoch: assigned.leader.epoch };
    });
    return this.#byKey(listOffsetsRequest(queries, isolationLevel));
  }

  /** Sends an OffsetForLeaderEpoch request, and returns the results by partition key. */
  epochEnds(queries: readonly EpochQuery[]): Promise<ReadonlyMap<string, EpochEnd>> {
    return this.#byKey(offsetForLeaderEpochRequest(queries));
  }

  findMessages(questions: Iterable<MessageQuestion>): Promise<void> {
    const { broker } = this.connection;
    return findMessages(questions, {
      broker,
      codecs: this.#codecs,
      fetch: (args) => this.#send(fetchRequest(args)),
    });
  }

  #send<T>(request: KafkaRequest<T>): Promise<T> {
    const { config, signal } = this.#context;
    return this.connection.request(request, { signal, timeoutMs: config['socket.timeout.ms'] });
  }

  async #byKey<T extends TopicPartition>(
    request: KafkaRequest<readonly T[]>,
  ): Promise<ReadonlyMap<string, T>> {
    const results = await this.#send(request);
    return new Map(results.map((result) => [keyOf(result), result]));
  }

  /**
   * Resolves with true if the broker responds to a ListOffsets request on another connection. Any response counts, even
   * one with an error code.
   */
  #isAlive({ partitions }: FetchArguments): Promise<boolean> {
    const queries = partitions
      .slice(0, 1)
      .map(({ topic, partition }) => ({ topic, partition, time: 'largest' as const }));
    const request = listOffsetsRequest(queries, 'read_uncommitted');
    return new Deadline(ALIVE_LIMIT_MS, this.#context.signal)
      .run((signal) => this.#pool.request(this.connection.broker, request, { signal }))
      .then(
        () => true,
        () => false,
      );
  }
}
