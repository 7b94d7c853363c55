import type { Cluster } from '../cluster/Cluster';
import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { MovedPartitions } from '../common/events';
import { barePartition, namesOf } from '../common/partitionNames';
import type { OwnedPartition, TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { ConsumerFetcherManager } from '../fetch/ConsumerFetcherManager';
import { closeAbandonedSessions } from '../fetch/FetchSession';
import type { Stall } from '../fetch/StalledPartitions';
import type { Codecs } from '../kafka/compression/codecs';
import { MemoryBudget } from '../stream/memory/MemoryBudget';
import { ALL, type PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { AutomaticCommits } from './AutomaticCommits';
import type { Claim } from './Claim';
import { ClaimedPartitions } from './ClaimedPartitions';
import { OffsetCommits } from './OffsetCommits';
import { readPendingPositions } from './storedPositions';
import { Streams } from './Streams';

export interface Loss {
  readonly partitions?: Iterable<TopicPartition>;
  /** For the log, and for work that is interrupted. */
  readonly why?: string;
}

/**
 * Takes partitions through their states (see `PartitionState`), and runs the fetchers and streams for them. `Handover`
 * only says which partitions to consume: it calls `claim` and `start`, later `stop` and `release`, or `abandon` if the
 * claim is lost. Partitions that a call does not name keep their state.
 */
export class Consumption {
  readonly budget: MemoryBudget;
  readonly streams: Streams;
  readonly claimed: ClaimedPartitions;
  readonly commits: OffsetCommits;
  readonly automaticCommits: AutomaticCommits;
  /** Whether partitions that stay go on during a rebalance. `Member` sets it for its driver. */
  isCooperative = false;
  readonly #context: Context;
  /** Decompresses messages. */
  readonly #codecs: Codecs;
  /** They run from the first `start` until all partitions are stopped. */
  #fetchers: ConsumerFetcherManager | null = null;
  /** Resolves when the last ones have ended. */
  #fetchersEnded = Promise.resolve();
  /** Aborted when the claim ends. */
  #claimEnds = new AbortController();
  /** Calls of the application that wait for partitions. */
  readonly #onClaimed = new Set<() => void>();
  #awaited = new AbortController();
  /** The partitions at the end of the last rebalance, and those of them that have not stopped since. */
  #settled: readonly PartitionTopicInfo[] = [];
  #kept = new Set<PartitionTopicInfo>();
  /** When the shutdown began. */
  #shutdownMs: MonotonicMs | null = null;

  constructor(context: Context, codecs: Codecs) {
    const { config, logger } = context;
    this.#context = context;
    this.#codecs = codecs;
    this.budget = new MemoryBudget(config['queued.max.bytes'], logger);
    this.streams = new Streams(context);
    this.claimed = new ClaimedPartitions(config['fetch.message.max.bytes']);
    this.commits = new OffsetCommits(context);
    this.automaticCommits = new AutomaticCommits(context, this.claimed, this.commits, this.streams);
  }

  /** All claimed partitions. Released and lost ones count until the next claim: they may still have to be stopped. */
  get partitions(): ReadonlySet<PartitionTopicInfo> {
    return new Set(this.claimed.all);
  }

  /** Whether messages are fetched and delivered. */
  get isRunning(): boolean {
    return this.claimed.claim !== null && this.#fetchers !== null;
  }

  /** The partitions that cannot be fetched at the moment. */
  get stalls(): Stall[] {
    return this.#fetchers?.stalls ?? [];
  }

  ownedPartitions(): OwnedPartition[] {
    return this.claimed.owned.map(({ topic, partition, threadId, reader, highWatermark, isPaused }) => ({
      topic,
      partition,
      threadId,
      highWatermark,
      paused: isPaused,
      nextOffset: reader.deliveredOffset ?? -1,
    }));
  }

  readonly wakeFetchers = (changed?: PartitionTopicInfo): void => this.#fetchers?.wake(changed);

  /** Adds partitions to those that this member owns. Their positions can now be moved and stored. They are not fetched yet. */
  claim(claim: Claim): void {
    const isFirst = this.claimed.claim === null;
    this.claimed.add(claim, (at) => this.streams.queueOf(at));
    if (isFirst) {
      this.#claimEnds = new AbortController();
      void this.automaticCommits.storeFirstPositions(this.#claimEnds.signal);
    }
    void this.automaticCommits.restoreMissing(claim.partitions, this.#claimEnds.signal);
    this.automaticCommits.positionsChanged();
    // A cooperative member may get its partitions in a later round, and calls no listener for none.
    if (claim.partitions.length > 0 || !this.isCooperative) for (const resolve of this.#onClaimed) resolve();
  }

  /**
   * Starts to fetch the claimed partitions, and to deliver their messages to the streams of their threads.
   *
   * @param listener - a rebalance listener that is still running. The partitions wait until it has succeeded.
   */
  start(listener?: Promise<boolean>): void {
    const { claim, owned } = this.claimed;
    if (claim === null)
      throw new ConnectorError('SESSION_LOST', 'the session was lost before the fetchers were started');
    const onPosition = this.automaticCommits.positionsChanged;
    const settings = {
      codecs: this.#codecs,
      budget: this.budget,
      cluster: claim.cluster,
      onReset: onPosition,
    };
    const fetchers = (this.#fetchers ??= new ConsumerFetcherManager(this.#context, settings));
    const starting = owned.filter(({ isRunning }) => !isRunning);
    for (const partition of starting) partition.start(listener);
    this.budget.divideAmong(owned);
    fetchers.start(starting);
    for (const stream of this.streams) stream.start(claim);
    void readPendingPositions({ ...this.#context, signal: fetchers.stopped }, starting, claim, onPosition);
  }

  /** A rebalance has ended. Returns what has moved since the last one. */
  settle(): MovedPartitions {
    const { owned } = this.claimed;
    const moved = {
      added: owned.filter((one) => !this.#kept.has(one)).map(barePartition),
      removed: this.#settled.filter((one) => !this.#kept.has(one)).map(barePartition),
      kept: Array.from(this.#kept, barePartition),
    };
    this.#settled = owned;
    this.#kept = new Set(owned);
    if (this.isRunning) for (const stream of this.streams) stream.settle();
    return moved;
  }

  /** Stops delivery at once, since `stop` may have to wait for a rebalance. Its drain timeout counts from now. */
  beginShutdown(): void {
    this.#shutdownMs ??= performance.now();
    this.#halt(this.claimed.all, 'draining');
  }

  /** Must follow `beginShutdown`. Never rejects. */
  async closeFetchSessions(cluster: Cluster): Promise<void> {
    await this.#fetchersEnded;
    await closeAbandonedSessions(cluster);
  }

  /**
   * Stops fetching and delivering these partitions, and discards what was fetched. Then waits until the application has
   * processed their current messages, at most `rebalance.drain.timeout.ms`. They stay owned, so positions can be stored.
   */
  async stop(partitions: Iterable<TopicPartition>): Promise<void> {
    const stopping = new Set(this.claimed.among(partitions));
    this.#halt([...stopping], 'draining');
    if (this.#fetchers === null) await this.#fetchersEnded;
    else if (stopping.size === 0) return;
    if (this.#shutdownMs !== null) await this.streams.drain(ALL, performance.now() - this.#shutdownMs);
    else await this.streams.drain((partition) => stopping.has(partition) && partition.isDraining, 0);
    for (const partition of stopping) {
      partition.enter(partition.state === 'lost' ? 'released' : 'stopped');
      partition.reader.history.topic?.expireConfirmation(); // nobody would correct a last commit to a topic that was just created again
    }
  }

  /**
   * Gives up these partitions, which must be stopped. Waits for the commits that were requested before, so that none can
   * overwrite one of the next owner. Positions are kept for the next claim.
   */
  async release(partitions: Iterable<TopicPartition>): Promise<void> {
    if (this.claimed.claim === null) return;
    const releasing = this.claimed.ownedAmong(partitions);
    // No seek can come between these two steps.
    const storing = this.automaticCommits.storeAtRelease(releasing);
    for (const partition of releasing) partition.enter('releasing');
    this.#endEmptyClaim();
    if (releasing.length === 0 && this.isCooperative) return;
    await Promise.all([storing, this.commits.finished()]);
    for (const partition of releasing) partition.enter('released');
    this.#context.events.emit('partitions:released', { partitions: releasing.map(barePartition) });
  }

  /**
   * Drops these partitions, or all, because they are lost. From this moment on nothing is delivered or committed for them.
   * The next `stop` waits for their fetchers and their messages in progress.
   */
  abandon({ partitions = this.partitions, why = 'the session was lost' }: Loss = {}): void {
    if (this.claimed.claim === null) return;
    const lost = this.claimed.ownedAmong(partitions);
    if (lost.length === 0 && this.claimed.owned.length > 0) return;
    const ahead = lost.filter(({ commits }) => commits.isAhead);
    if (this.#shutdownMs !== null && this.#context.config['auto.commit.enable'] && ahead.length > 0) {
      this.#context.logger.error(
        `${why} before the shutdown could commit ${namesOf(ahead)}: messages will be repeated`,
      );
    }
    this.#halt(lost, 'lost');
    this.#endEmptyClaim();
    for (const stream of this.streams) stream.interrupt(({ state }) => state === 'lost', why);
    this.#context.events.emit('partitions:lost', { partitions: lost.map(barePartition) });
  }

  /**
   * For a call of the application while nothing is owned. Resolves at the next claim, or when `attempt` does. A loop
   * body or the listener may be waiting for the call, so until then the rebalance waits for neither.
   */
  async untilClaimed(attempt: Promise<void>): Promise<void> {
    this.claimed.releaseLost();
    for (const stream of this.streams) stream.checkDrain();
    this.#awaited.abort();
    let onClaimed = (): void => undefined;
    const claimed = new Promise<void>((resolve) => this.#onClaimed.add((onClaimed = resolve)));
    try {
      await Promise.race([attempt, claimed]);
    } finally {
      this.#onClaimed.delete(onClaimed);
      if (this.#onClaimed.size === 0) this.#awaited = new AbortController();
    }
  }

  /** Aborted while a call waits in `untilClaimed`. */
  get awaited(): AbortSignal {
    return this.#awaited.signal;
  }

  /** Removes all streams, because the group could not be joined. */
  removeStreams(): void {
    this.streams.remove(() => true);
    this.#shutdownMs = null;
  }

  /** Ends the streams of these topics. A rebalance has released their partitions, unless it has failed with this error. */
  removeTopics(topics: ReadonlySet<string>, error: ConnectorError | null): void {
    const left = this.claimed.owned.filter(({ topic }) => topics.has(topic));
    if (left.length > 0) {
      this.#context.logger.warn(
        `the streams of ${namesOf(left)} end without a last commit, because the rebalance keeps failing: messages may be repeated`,
        { error },
      );
      this.abandon({ partitions: left, why: 'its stream was removed' });
    }
    this.streams.remove(({ topic }) => topic !== null && topics.has(topic));
    this.claimed.forgetTopics(topics);
    this.claimed.setPaused(
      Array.from(topics, (topic) => ({ topic })),
      false,
    );
  }

  /** Stops fetching and delivering these partitions. The fetchers go on if others are owned. */
  #halt(stopping: readonly PartitionTopicInfo[], state: 'draining' | 'lost'): void {
    const staying = new Set(this.claimed.owned);
    for (const partition of stopping) {
      partition.enter(state);
      staying.delete(partition);
      // An attempt that ends during the shutdown has not moved them.
      if (this.#shutdownMs === null || state === 'lost') this.#kept.delete(partition);
    }
    for (const stream of this.streams) stream.stop();
    if (staying.size > 0) {
      this.#fetchers?.remove(stopping);
      this.budget.divideAmong([...staying]);
    } else if (this.#fetchers !== null) {
      this.#fetchersEnded = this.#fetchers.stop();
      this.#fetchers = null;
    }
  }

  #endEmptyClaim(): void {
    if (this.claimed.owned.length > 0) return;
    this.claimed.endClaim();
    this.#claimEnds.abort();
  }
}
