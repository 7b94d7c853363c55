import type { Cluster, Leader } from '../cluster/Cluster';
import type { TopicIdentity } from '../cluster/TopicIdentity';
import { delay, type MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { atAddress } from '../common/HostAddresses';
import { keyOf } from '../common/partitionNames';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { NONE } from '../kafka/protocol/errorCodes';
import { LAST_FOR_LEADERS, type FetchResponse } from '../kafka/protocol/fetch';
import type { MemoryBudget } from '../stream/memory/MemoryBudget';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { BrokerLink } from './BrokerLink';
import { EndOfLogProbe } from './EndOfLogProbe';
import { fetchFailure, isUnauthorized, mayBeDeleted, type Failures } from './fetchErrors';
import { FetcherPartitions, type AssignedPartition, type FetchChoice } from './FetcherPartitions';
import { FetchPositions } from './FetchPositions';
import { FetchSession, withoutSession, type FetchContent } from './FetchSession';
import { FetchPace, FetchTiming, SHORT_WAIT_MS } from './pacing';
import { LINGER_MS, ResponseBuffers } from './ResponseBuffers';
import { ResponseReader, type ResponseOutcome } from './ResponseReader';
import type { Stall } from './StalledPartitions';

/** If a connection takes longer to open, its partitions count as stalled. */
const SLOW_MS = 1_000;
/** The last version of Fetch without topic ids. */
const LAST_BY_NAME = 12;

/**
 * Where a fetcher reads its partitions from. Usually only `client.rack` (KIP-392) makes a partition change between these:
 *
 * - `leader`: the leader serves the partition, or names a replica in the client's rack to read from.
 * - `replica`: this replica serves it. It may lag, or lack an offset that the leader has. So after any error the
 *   partition returns to its leader, which alone decides whether a position is out of range.
 * - `fallback`: the leader serves it, without being asked for another replica: it could name the one that has failed.
 *
 * At each review of the leaders, `replica` and `fallback` become `leader` again.
 */
export type ReadSource = 'leader' | 'replica' | 'fallback';

/** What a fetcher needs from its manager. */
export interface BrokerFetcherSettings {
  readonly broker: BrokerEndpoint;
  readonly source: ReadSource;
  /** Decompresses messages. */
  readonly codecs: Codecs;
  readonly budget: MemoryBudget;
  readonly pool: Cluster['pool'];
  /** The ids of the fetch sessions that earlier fetchers have left at this broker. */
  readonly abandonedSessions: number[];
  /** Called when positions may have been set by `auto.offset.reset` or a truncation. */
  readonly onReset: () => void;
  /** Called when these partitions have to wait for the broker. */
  readonly onWait: (partitions: readonly PartitionTopicInfo[], error: ConnectorError) => void;
  /** Called when the broker has responded for a partition. */
  readonly onRead: (partition: PartitionTopicInfo) => void;
  /** Called when the broker throttles this client because of a quota. */
  readonly onThrottled: (broker: string) => void;
  /** Called when the client is not authorized to read a partition. It is no longer fetched here. */
  readonly onUnauthorized: (partition: PartitionTopicInfo, error: ConnectorError) => void;
  /** Called when a partition must be read from this replica; null: from its leader. It is no longer fetched here. */
  readonly onReferred: (partition: PartitionTopicInfo, leader: Leader, brokerId: number | null) => void;
  /** Called when these partitions may have other leaders, though nothing has failed. They are no longer fetched here. */
  readonly onDoubt: (partitions: readonly PartitionTopicInfo[]) => void;
  /**
   * Called when this broker no longer serves these partitions. Their leaders must be looked up again.
   * @param dueMs - when the response was due, if a fetch has received none
   */
  readonly giveBack: (
    partitions: readonly PartitionTopicInfo[],
    error: ConnectorError,
    dueMs?: number,
  ) => void;
  /** Called when the fetcher takes no more partitions. */
  readonly onEnd: () => void;
}

/**
 * Fetches from one broker (the JVM's ConsumerFetcherThread), over one connection and with one request at a time. It
 * ends when it has no partitions left, or at its first connection error, and then returns its partitions.
 */
export class BrokerFetcher {
  /** Ends the loop. */
  readonly #stopping = new AbortController();
  readonly #context: Context;
  readonly #settings: BrokerFetcherSettings;
  /** `host:port`, for log and error messages. */
  readonly #broker: string;
  readonly #partitions = new FetcherPartitions();
  readonly #positions: FetchPositions;
  readonly #session: FetchSession;
  readonly #buffers: ResponseBuffers;
  readonly #reader: ResponseReader;
  readonly #endProbe: EndOfLogProbe;
  readonly #timing: FetchTiming;
  /** Decides how many bytes a fetch requests. */
  #pace: FetchPace | null = null;
  /** Wakes the loop when there is work: a new partition, space in a queue, or a resumed partition. */
  readonly #wakeup = new Wakeup();
  /** When the broker stops waiting for messages; Infinity unless a fetch has no response yet. */
  #dueMs: MonotonicMs = Infinity;
  /** The share of the memory with which the idle partitions were requested. */
  #shareBytes = 0;
  #hasConnected = false;
  /** The IP address of the last connection, for error messages. */
  #address: string | undefined;

  constructor(context: Context, settings: BrokerFetcherSettings) {
    const { source, codecs, onRead } = settings;
    const broker = (this.#broker = brokerAddress(settings.broker));
    this.#context = { ...context, signal: this.#stopping.signal };
    this.#settings = settings;
    this.#positions = new FetchPositions(this.#context, this.#partitions);
    this.#session = new FetchSession(settings.abandonedSessions);
    const isLeader = source !== 'replica';
    const buffers = (this.#buffers = new ResponseBuffers(settings.budget));
    this.#reader = new ResponseReader(this.#context, this.#partitions, {
      broker,
      isLeader,
      codecs,
      buffers,
      onRead,
    });
    this.#endProbe = new EndOfLogProbe(this.#context, this.#partitions);
    this.#timing = new FetchTiming(context.config['fetch.wait.max.ms']);
  }

  /** The partitions whose response is overdue, or stays empty. A silent broker counts long before its connection times out. */
  get stalls(): Stall[] {
    const broker = this.#broker;
    const sinceMs = this.#dueMs;
    if (sinceMs > performance.now()) return this.#endProbe.stalls;
    const text = `broker ${broker}${atAddress({ address: this.#address })} has not responded to a fetch`;
    const error = new ConnectorError('BROKER_UNREACHABLE', text, { broker });
    const overdue = this.#partitions.all.filter(({ requested }) => requested !== null);
    return [...overdue.map(({ partition }) => ({ partition, error, sinceMs })), ...this.#endProbe.stalls];
  }

  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  add(partition: PartitionTopicInfo, leader: Leader): void {
    partition.bind(leader.topic);
    this.#partitions.add(partition, leader);
    this.#wakeup.wake();
  }

  /** A pending fetch no longer counts for this partition. */
  remove(partition: PartitionTopicInfo): void {
    this.#partitions.remove(partition);
    this.#session.forget(keyOf(partition));
    this.#wakeup.wake();
  }

  /** See `BlockingQueueSettings.wakeFetchers`. */
  wake(changed?: PartitionTopicInfo): void {
    if (changed !== undefined) this.#partitions.activate(changed);
    this.#timing.onSpace();
    this.#wakeup.wake();
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Fetches until it is stopped, has no partitions left, or the broker fails. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#stopping;
    const { pool, onEnd } = this.#settings;
    let link: BrokerLink | undefined;
    try {
      while (!signal.aborted && !this.#partitions.isEmpty) {
        // Brokers close connections that are idle for long, for example during a pause.
        if (link === undefined || link.connection.closed) link = await this.#connect();
        await this.#round(link);
      }
    } catch (error) {
      if (!signal.aborted) this.#lostBroker(error);
    } finally {
      onEnd();
      if (link !== undefined) pool.giveBack(link.connection);
      this.#session.abandon();
      this.#partitions.settle();
      this.#settings.budget.setBacklog(this, false);
      await this.#buffers.release(0);
    }
  }

  async #connect(): Promise<BrokerLink> {
    const { pool, codecs, onWait } = this.#settings;
    const broker = this.#broker;
    const slow = new ConnectorError('BROKER_UNREACHABLE', `broker ${broker} does not respond`, { broker });
    const timer = setTimeout(() => onWait(partitionsOf(this.#partitions.all), slow), SLOW_MS);
    try {
      const connection = await pool.take(this.#settings.broker, this.#stopping.signal);
      this.#hasConnected = true;
      this.#address = connection.ipAddress;
      return new BrokerLink(this.#context, pool, connection, codecs);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Does the first of these that is due: leaves topics that are gone, establishes positions, probes, fetches, waits. */
  async #round(link: BrokerLink): Promise<void> {
    const partitions = this.#partitions;
    const session = this.#session;
    if (partitions.leaders.topics.some(({ isGone }) => isGone)) {
      this.#settings.onDoubt(this.#release(partitions.all.filter(({ leader }) => leader.topic.isGone)));
      return;
    }
    const version = link.fetchVersion(this.#maxVersion());
    const active = this.#activeFor(version);
    const pending = this.#positions.pendingAmong(active, link);
    if (pending.length > 0) {
      this.#handleErrors(await this.#positions.establish(pending, link));
      this.#settings.onReset();
      return;
    }
    const pace = (this.#pace ??= new FetchPace(version, this.#context.config));
    const probe = partitions.choose(this.#endProbe.dueAmong(active), pace, false);
    const { budget } = this.#settings;
    const choice = probe ?? partitions.choose(active, pace, session.isOpen, budget.loanBytesFor(this));
    if (choice === null) return this.#waitForWork();

    const { requested, leftOut, starvedMs } = choice;
    const content =
      probe === null ? session.contentFor(active, requested) : withoutSession(requested, version);
    if (probe === null && session.isOpen) partitions.deactivateQuiet();
    const waitMs = probe === null ? this.#timing.waitMs(leftOut, starvedMs) : SHORT_WAIT_MS;
    const startedMs = performance.now();
    this.#dueMs = startedMs + this.#context.config['fetch.wait.max.ms'];
    const response = await this.#fetch(link, content, choice, pace, waitMs);
    this.#dueMs = Infinity;
    const isRepairable = probe === null && session.advance(response);
    if (response.errorCode !== NONE && !isRepairable) throw fetchFailure(response.errorCode, this.#broker);
    const tookMs = performance.now() - startedMs;
    const throttledMs = this.#measure(response, pace, tookMs);
    if (probe === null && content.topicNames !== undefined) confirmTopics(session.topics, response);
    const outcome = await this.#reader.read(response, tookMs);
    this.#follow(outcome);
    if (probe !== null) await this.#endEmpty(this.#endProbe.count(response), link);
    const { hasBacklog } = partitions;
    // A fetch that has left out full partitions does not show whether they are behind.
    if (hasBacklog || leftOut === 'nothing') budget.setBacklog(this, hasBacklog);
    const visited = outcome.hasMoved && hasBacklog ? 0 : session.size;
    const pauseMs = Math.max(
      throttledMs,
      this.#timing.pauseMs(outcome.hasMoved, performance.now() - startedMs, visited),
    );
    if (pauseMs > 0) await delay(pauseMs, this.#stopping.signal);
  }

  /** The partitions that the next fetch must look at. */
  #activeFor(version: number): AssignedPartition[] {
    const { shareBytes } = this.#settings.budget;
    const { active } = this.#partitions;
    this.#session.restartIfOutdated(active, version);
    if (this.#session.isOpen && shareBytes === this.#shareBytes) return active;
    this.#shareBytes = shareBytes;
    this.#partitions.activateAll();
    return this.#partitions.active;
  }

  /** A broker that has lost the leadership would serve later versions as a follower, unless the epoch stops it. */
  #maxVersion(): number {
    const { source } = this.#settings;
    const { topics, haveEpochs } = this.#partitions.leaders;
    if (source === 'fallback' || (source === 'leader' && !haveEpochs)) return LAST_FOR_LEADERS;
    return topics.some(({ id }) => id === null) ? LAST_BY_NAME : Infinity;
  }

  #fetch(
    link: BrokerLink,
    { partitions, session, topicNames, maxVersion }: FetchContent,
    { enoughBytes }: FetchChoice,
    { limitBytes }: FetchPace,
    maxWaitMs: number,
  ): Promise<FetchResponse> {
    const { config } = this.#context;
    return link.fetch(
      {
        // Adding fields to a spread object is slow, and live traffic has a fetch for each message.
        partitions,
        session,
        topicNames,
        maxVersion,
        maxWaitMs,
        maxBytes: limitBytes,
        minBytes: Math.min(config['fetch.min.bytes'], enoughBytes),
        isolationLevel: config['isolation.level'],
        rack: config['client.rack'] ?? '',
      },
      this.#buffers.allocate,
      () => this.#settings.onThrottled(this.#broker),
    );
  }

  /** Returns how long the broker will still ignore requests. */
  #measure({ partitions, throttleMs }: FetchResponse, pace: FetchPace, durationMs: number): number {
    const bytes = partitions.reduce((sum, { records }) => sum + records.length, 0);
    this.#context.events.measured('fetch', { durationMs, bytes, throttleMs });
    if (throttleMs > 0) this.#settings.onThrottled(this.#broker);
    return pace.adapt({ throttleMs, tookMs: durationMs, bytes });
  }

  #follow({ failures, doubted, referred }: ResponseOutcome): void {
    this.#partitions.settle();
    if (failures.size + doubted.length + referred.size === 0 || this.#stopping.signal.aborted) return;
    for (const [assigned, brokerId] of referred) this.#refer(assigned, brokerId);
    for (const { leader } of doubted) leader.topic.report('missing');
    const partitions = this.#release(doubted);
    if (partitions.length > 0) this.#settings.onDoubt(partitions);
    this.#handleErrors(failures);
  }

  /** Only a leader can tell whether messages are left. */
  async #endEmpty(empty: readonly AssignedPartition[], link: BrokerLink): Promise<void> {
    if (this.#settings.source === 'replica') for (const assigned of empty) this.#refer(assigned, null);
    else await this.#endProbe.endAtPositions(empty, link);
  }

  async #waitForWork(): Promise<void> {
    await this.#wakeup.wait(this.#stopping.signal, this.#buffers.isEmpty ? undefined : LINGER_MS);
    await this.#buffers.release();
  }

  /**
   * Handles partitions that the broker did not serve: they look for another leader, or they fail. What a replica does
   * not serve, the leader may.
   */
  #handleErrors(failures: Failures): void {
    const givenBack: AssignedPartition[] = [];
    let last: ConnectorError | undefined;
    for (const [assigned, error] of failures) {
      const { partition, leader } = assigned;
      if (mayBeDeleted(error)) leader.topic.report('missing');
      if (!this.#partitions.has(assigned)) continue;
      if (error.retriable || this.#settings.source === 'replica') {
        givenBack.push(assigned);
        last = error;
      } else if (isUnauthorized(error)) {
        this.remove(partition);
        this.#settings.onUnauthorized(partition, error);
      } else partition.fail(error);
    }
    if (last !== undefined) this.#giveBack(givenBack, last);
  }

  #refer(assigned: AssignedPartition, brokerId: number | null): void {
    for (const partition of this.#release([assigned]))
      this.#settings.onReferred(partition, assigned.leader, brokerId);
  }

  #giveBack(partitions: readonly AssignedPartition[], error: ConnectorError): void {
    const { config, events } = this.#context;
    const released = this.#release(partitions);
    if (released.length === 0) return;
    events.emit('fetch:failed', {
      broker: this.#broker,
      error,
      retryInMs: config['refresh.leader.backoff.ms'],
    });
    this.#settings.giveBack(released, error, this.#dueMs);
  }

  /** Removes and returns those of these partitions that are still here. */
  #release(partitions: readonly AssignedPartition[]): PartitionTopicInfo[] {
    const released = partitionsOf(partitions.filter((assigned) => this.#partitions.has(assigned)));
    for (const partition of released) this.remove(partition);
    return released;
  }

  #lostBroker(cause: unknown): void {
    const broker = this.#broker;
    const text = `fetching from ${broker} failed: ${String(cause)}`;
    const error = ConnectorError.is(cause)
      ? cause
      : new ConnectorError('BROKER_ERROR', text, { broker, cause });
    this.#giveBack(this.#partitions.all, error);
  }
}

function partitionsOf(partitions: readonly AssignedPartition[]): PartitionTopicInfo[] {
  return partitions.map(({ partition }) => partition);
}

/** After a fetch by id. Even in a session, a response has all partitions with errors, unless it is throttled or cut. */
function confirmTopics(topics: ReadonlyMap<string, TopicIdentity>, response: FetchResponse): void {
  const { errorCode, throttleMs, isCut, partitions } = response;
  if (errorCode !== NONE || throttleMs > 0 || isCut) return;
  const failed = new Set<string>();
  for (const one of partitions) if (one.errorCode !== NONE) failed.add(one.topic);
  topics.forEach((topic, name) => {
    if (!failed.has(name)) topic.report('confirmed');
  });
}
