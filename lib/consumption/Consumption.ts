import { ConnectorError } from '../common/errors';
import type { MovedPartitions } from '../common/events';
import { excerpt } from '../common/excerpt';
import { assertOffset, seekTargetGiven, type LogPlace } from '../common/partitionArguments';
import { namesOf, keyOf } from '../common/partitionNames';
import type { PauseTarget, SeekTarget } from '../common/positionTypes';
import type { NextOffset, OwnedPartition, TopicPartition } from '../common/types';
import { isCooperative } from '../config/configTable';
import type { Context } from '../config/Context';
import { ConsumerFetcherManager } from '../fetch/ConsumerFetcherManager';
import type { Stall } from '../fetch/StalledPartitions';
import type { Codecs } from '../kafka/compression/codecs';
import { type WriteOptions, isPending } from '../offsets/OffsetStore';
import type { BlockingQueue } from '../stream/BlockingQueue';
import type { ConnectorStream } from '../stream/ConnectorStream';
import { MemoryBudget } from '../stream/memory/MemoryBudget';
import { ALL, type PartitionTopicInfo, type Selection } from '../stream/PartitionTopicInfo';
import type { Claim } from './Claim';
import { ClaimedPartitions } from './ClaimedPartitions';
import { FirstPositions } from './FirstPositions';
import { Moves } from './Moves';
import { OffsetCommits, wantedCommit, type WantedCommit } from './OffsetCommits';
import { PartialBatches } from './PartialBatches';
import { readPendingPositions } from './pendingPositions';
import { Streams } from './Streams';

/** How long `createMessageStreams` waits for the first positions. */
const POSITIONS_LIMIT_MS = 5_000;

interface Loss {
  readonly partitions?: Iterable<TopicPartition>;
  /** For the log, and for work that is interrupted. */
  readonly why?: string;
}

/**
 * Controls fetchers, streams and positions for a membership, which only says which partitions to consume: it calls
 * `claim` and `start`, later `stop`, `commit…` and `release`, or `abandon` if the claim is lost.
 *
 * A partition is owned from `claim` to `release` or `abandon`. At any other time nothing is committed for it. While it is
 * owned, its messages are delivered from `start` to `stop`. Partitions that a call does not name keep their state.
 */
export class Consumption {
  readonly budget: MemoryBudget;
  readonly streams: Streams;
  /** Whether partitions that stay go on during a rebalance. In a coordinator group, that also depends on the brokers. */
  isCooperative: boolean;
  readonly #context: Context;
  /** Decompresses messages. */
  readonly #codecs: Codecs;
  readonly #partitions: ClaimedPartitions;
  /** The latest claim; null once all partitions are released. */
  #claim: Claim | null = null;
  /** They run from the first `start` until all partitions are stopped. */
  #fetchers: ConsumerFetcherManager | null = null;
  /** The partitions that they fetch; null while they do not run. */
  #running: ReadonlySet<PartitionTopicInfo> | null = null;
  readonly #moves = new Moves();
  readonly #commits: OffsetCommits;
  readonly #firstPositions: FirstPositions;
  readonly #partialBatches: PartialBatches;
  /** Seeks are numbered, and each partition has the number of the last one that has moved it. */
  #seekCount = 0;
  readonly #lastSeeks = new WeakMap<PartitionTopicInfo, number>();
  /** False if only the application may choose positions (`auto.offset.reset=none`). */
  readonly #mayChoose: boolean;
  /** Stopped partitions whose messages a rebalance has already waited for. */
  readonly #drained = new WeakSet<PartitionTopicInfo>();
  /** Aborted when the claim ends. */
  #claimEnds = new AbortController();
  /** The partitions for which an ignored commit has been logged. */
  readonly #ignored = new WeakSet<PartitionTopicInfo>();
  /** When the shutdown began, by performance.now(). */
  #shutdownMs: number | null = null;

  constructor(context: Context, codecs: Codecs) {
    const { config, logger } = context;
    this.#context = context;
    this.#codecs = codecs;
    this.budget = new MemoryBudget(config['queued.max.bytes'], logger);
    this.streams = new Streams(context);
    this.#partitions = new ClaimedPartitions(config['fetch.message.max.bytes']);
    this.#commits = new OffsetCommits(context, this.#partitions.isOwned);
    this.#partialBatches = new PartialBatches(logger);
    this.isCooperative = isCooperative(config);
    this.#mayChoose = config['auto.offset.reset'] !== 'none';
    this.#firstPositions = new FirstPositions({
      waitsForSeek: !this.#mayChoose,
      claimed: () => (this.#claim === null ? null : this.#partitions.owned),
      commit: config['auto.commit.enable']
        ? (infos) => this.commitProcessed(infos, { retryOnFailure: false })
        : null,
      logger,
    });
  }

  /** Adds the stream of one consumer thread, for one topic or for all topics. */
  addStream(stream: ConnectorStream): void {
    this.streams.add(stream);
    stream.queue.budget = this.budget;
    stream.queue.onSpace = () => this.#fetchers?.wake();
  }

  /** Removes all streams, because the group could not be joined. */
  removeStreams(): void {
    this.streams.remove(() => true);
    this.#shutdownMs = null;
  }

  /** Ends the streams of these topics. A rebalance has released their partitions, unless it has failed with this error. */
  removeTopics(topics: ReadonlySet<string>, error: ConnectorError | null): void {
    const left = this.#partitions.owned.filter(({ topic }) => topics.has(topic));
    if (left.length > 0) {
      this.#context.logger.warn(
        `the streams of ${namesOf(left)} end without a last commit, because the rebalance keeps failing: messages may be repeated`,
        { error },
      );
      this.abandon({ partitions: left, why: 'its stream was removed' });
    }
    this.streams.remove(({ topic }) => topic !== null && topics.has(topic));
    this.#partitions.resume(Array.from(topics, (topic) => ({ topic })));
  }

  /** Stops delivery at once, since `stop` may have to wait for a rebalance. Its drain timeout counts from now. */
  beginShutdown(): void {
    this.#shutdownMs ??= performance.now();
    this.streams.stop();
  }

  /** All claimed partitions. Released and lost ones count until the next claim: they may still have to be stopped. */
  get partitions(): ReadonlySet<TopicPartition> {
    return new Set(this.#partitions.all);
  }

  /** Whether partitions are claimed, so that their positions can be stored. */
  get isClaimed(): boolean {
    return this.#claim !== null;
  }

  /** Whether messages are fetched and delivered. */
  get isRunning(): boolean {
    return this.#claim !== null && this.#running !== null;
  }

  /** Whether exactly these partitions are claimed and being consumed. */
  isConsuming(partitions: Claim['partitions']): boolean {
    if (!this.isRunning || partitions.length !== this.#running?.size) return false;
    return partitions.every((at) => this.keeps(at));
  }

  /** Whether this partition is being consumed by this thread, and the application's listener has not failed for it. */
  keeps(at: Claim['partitions'][number]): boolean {
    const [info] = this.#partitions.among([at]);
    return info?.threadId === at.threadId && this.#isRunning(info) && info.listenerHold?.hasFailed !== true;
  }

  /** Whether messages of this partition may be delivered at any moment. */
  isDelivering(at: TopicPartition): boolean {
    return this.#partitions.among([at]).some((info) => this.#isRunning(info) && info.listenerHold === null);
  }

  /**
   * Stops fetching and delivering these partitions, and discards what was fetched. Then waits until the application has
   * processed their current messages, at most `rebalance.drain.timeout.ms`. They stay owned, so positions can be stored.
   */
  async stop(partitions: Iterable<TopicPartition>): Promise<void> {
    const stopping = new Set(this.#partitions.among(partitions));
    const isStopped = this.#halt(stopping);
    if (isStopped !== ALL && stopping.size === 0) return;
    if (isStopped === ALL) {
      await this.#fetchers?.stop();
      this.#fetchers = null;
      this.streams.stop(); // the last responses may have arrived in the meantime
    }
    if (this.#shutdownMs !== null) await this.streams.drain(isStopped, performance.now() - this.#shutdownMs);
    else await this.streams.drain((info) => isStopped(info) && !this.#drained.has(info), 0);
    for (const info of stopping) {
      this.#drained.add(info);
      info.rewindNow();
      info.discardFetched();
      info.history.topic?.doubt(); // nobody would correct a last commit to a topic that was just created again
    }
  }

  /**
   * Whether messages would be repeated if the next owner started at the stored position. Also valid after `release`.
   */
  isAhead(at: TopicPartition): boolean {
    return this.#partitions.among([at]).some((info) => info.isAhead);
  }

  /** An automatic commit: stores the positions after the last processed messages of those partitions that are owned. */
  commitProcessed(partitions: Iterable<TopicPartition>, options: WriteOptions): Promise<void> {
    const infos = this.#partitions.among(partitions).filter(this.#partitions.isOwned);
    for (const info of infos) this.#partialBatches.onAutomaticCommit(info);
    return this.#commit(
      wantedOf(infos, ({ processedOffset }) => processedOffset),
      options,
    );
  }

  /** Stores the stored positions again, if the store may have deleted them. */
  async renewStored(): Promise<void> {
    const claim = this.#claim;
    if (claim?.store.forgets !== true) return;
    const wanted = wantedOf(this.#partitions.owned, ({ storedOffset }) => storedOffset);
    await this.#commits.commit(claim, wanted, { retryOnFailure: false });
  }

  /** Stores the processed positions at the application's request, for the stream with this queue. */
  async commitStream(queue: BlockingQueue): Promise<void> {
    const infos = this.#partitions.owned.filter((info) => info.queue === queue);
    for (const info of infos) this.#partialBatches.onFullCommit(info);
    const wanted = wantedOf(infos, ({ processedOffset }) => processedOffset);
    await this.#commit(wanted, { retryOnFailure: true });
  }

  /** Stores the positions after the last delivered messages. */
  async commitDelivered(): Promise<void> {
    for (const info of this.#partitions.owned) this.#partialBatches.onFullCommit(info);
    const wanted = wantedOf(this.#partitions.owned, ({ deliveredOffset }) => deliveredOffset);
    await this.#commit(wanted, { retryOnFailure: true });
  }

  /** Stores these positions. If a partition is listed several times, the last one counts. */
  async commitExactly(offsets: readonly NextOffset[]): Promise<void> {
    for (const at of offsets) assertOffset('commitOffsets', at, at.nextOffset);
    const positions = new Map(offsets.map((at) => [this.#partitions.getOwned(at), at.nextOffset]));
    const wanted = [...positions].flatMap(([info, nextOffset]) => {
      const onIgnored = (why: string): void => this.#warnOfIgnored(info, nextOffset, why);
      if (info.isLost(nextOffset)) {
        onIgnored(
          'the log has lost the message before it, and the one that is there now has not been delivered',
        );
        return [];
      }
      if (info.yieldsTo(nextOffset)) this.#jump(info, nextOffset);
      this.#partialBatches.onExactCommit(info, nextOffset);
      return { ...wantedCommit(info, nextOffset), onIgnored };
    });
    await this.#commit(wanted, { retryOnFailure: true });
  }

  /**
   * Corrects stored positions that the log has lost, or that have only offsets without messages before them. This never
   * passes a message. An application that commits nothing gets no commits.
   */
  async correctCommits(partitions: Iterable<TopicPartition>): Promise<void> {
    const isAutomatic = this.#context.config['auto.commit.enable'];
    const infos = this.#partitions
      .among(partitions)
      .filter((info) => this.#partitions.isOwned(info) && (isAutomatic || info.hasManualCommit));
    for (const info of infos) info.forgetIfGone();
    // The start of a new topic is a valid position, although its leader may not be known yet.
    const wanted = wantedOf(infos, (info) => info.correctedOffset(this.#mayChoose)).map((one) =>
      one.identity?.isGone === true ? { ...one, identity: null } : one,
    );
    if (wanted.length > 0) await this.#commit(wanted, { retryOnFailure: false });
  }

  /**
   * Gives up these partitions, which must be stopped. From now on nothing can be committed for them. Waits for a commit
   * that is already running, so that it cannot overwrite one of the next owner. Positions are kept for the next claim.
   */
  async release(partitions: Iterable<TopicPartition>): Promise<void> {
    if (this.#claim === null) return;
    const released = this.#disown(partitions);
    if (released.length === 0 && this.isCooperative) return;
    // No drain has waited for the commits of work on partitions that stay, and they may include these.
    await this.#commits.finished(this.isCooperative ? this.#partitions.among(released) : []);
    this.#context.events.emit('partitions:released', { partitions: released });
  }

  /**
   * Drops these partitions, or all, because they are lost. From this moment on nothing is delivered or committed for them.
   * The next `stop` waits for their fetchers and their messages in progress.
   */
  abandon({ partitions = this.partitions, why = 'the session was lost' }: Loss = {}): void {
    if (this.#claim === null) return;
    const infos = this.#partitions.among(partitions).filter(this.#partitions.isOwned);
    if (infos.length === 0 && this.#partitions.owned.length > 0) return;
    const ahead = infos.filter(({ isAhead }) => isAhead);
    if (this.#shutdownMs !== null && this.#context.config['auto.commit.enable'] && ahead.length > 0) {
      this.#context.logger.error(
        `${why} before the shutdown could commit ${namesOf(ahead)}: messages will be repeated`,
      );
    }
    const lost = this.#disown(infos);
    this.#commits.abandon(infos);
    const isLost = this.#halt(new Set(infos));
    for (const stream of this.streams) stream.interrupt(isLost, why);
    if (isLost === ALL) void this.#fetchers?.stop();
    for (const info of this.#partitions.all.filter(isLost)) info.memory.releaseAll();
    this.#context.events.emit('partitions:lost', { partitions: lost });
  }

  /** Like `abandon`, because the cluster was replaced. Its positions mean nothing in the new one. */
  forget(): void {
    this.abandon();
    this.#partitions.forgetPositions();
  }

  /** Adds partitions to those that this member owns. Their positions can now be moved and stored. They are not fetched yet. */
  claim(claim: Claim): void {
    this.#partitions.add(claim, (at) => this.streams.queueOf(at));
    const isFirst = this.#claim === null;
    this.#claim = claim;
    if (this.#running === null) this.#fetchers = this.#newFetchers(claim);
    if (isFirst) {
      this.#claimEnds = new AbortController();
      void this.#firstPositions.store(this.#claimEnds.signal);
    }
    this.#firstPositions.changed();
  }

  /**
   * Starts to fetch the claimed partitions, and to deliver their messages to the streams of their threads.
   *
   * @param listener - a rebalance listener that is still running. The partitions wait until it has succeeded.
   */
  start(listener?: Promise<boolean>): void {
    const infos = this.#partitions.owned.filter((info) => !this.#isRunning(info));
    const hold = { hasFailed: false };
    for (const info of infos) info.listenerHold = listener === undefined ? null : hold;
    void listener?.then((hasSucceeded) => {
      hold.hasFailed = !hasSucceeded;
      if (hasSucceeded) for (const info of infos) if (info.listenerHold === hold) info.listenerHold = null;
      this.#wake();
    });
    this.#run(infos);
  }

  /** A rebalance has ended. Returns what has moved since the last one. */
  settle(): MovedPartitions {
    const moved = this.#moves.settle(this.#partitions.owned);
    this.streams.wake();
    return moved;
  }

  /**
   * Resolves when the positions of all claimed partitions are known and, with automatic commits, stored. From then on
   * no new message is skipped. A partition whose position cannot be found delays this by a few seconds at most.
   */
  async untilPositioned(signal: AbortSignal): Promise<void> {
    if (this.#claim !== null) await this.#firstPositions.settled(POSITIONS_LIMIT_MS, signal);
  }

  /** What metrics and health look at. */
  get view(): { owned: PartitionTopicInfo[]; stalls: Stall[]; cluster: Claim['cluster'] | undefined } {
    const stalls = this.isRunning ? (this.#fetchers?.stalls ?? []) : [];
    return { owned: this.#partitions.owned, stalls, cluster: this.#claim?.cluster };
  }

  /** The streams that own partitions, but have had no loop for this long. */
  unreadStreams(ms: number): Pick<ConnectorStream, 'threadId' | 'topic'>[] {
    const infos = this.#partitions.owned;
    return [...this.streams].filter(
      ({ queue, unreadMs }) => unreadMs >= ms && infos.some((info) => info.queue === queue && !info.paused),
    );
  }

  ownedPartitions(): OwnedPartition[] {
    return this.#partitions.owned.map(
      ({ topic, partition, threadId, deliveredOffset, highWatermark, paused }) => ({
        topic,
        partition,
        threadId,
        highWatermark,
        paused,
        nextOffset: deliveredOffset ?? -1,
      }),
    );
  }

  /** @throws ConnectorError NOT_OWNED. A whole topic needs no owned partitions, but a stream that may get some. */
  pause(targets: readonly PauseTarget[]): void {
    for (const { topic, partition } of targets) {
      if (partition !== undefined || this.streams.reads(topic)) continue;
      const text = `topic ${excerpt(topic)} cannot be paused, because this connector has no stream for it`;
      throw new ConnectorError('NOT_OWNED', text, { topic });
    }
    this.#partitions.pause(targets);
    this.#fetchers?.wake(); // its queued chunks no longer block the other partitions
  }

  resume(targets: readonly PauseTarget[]): void {
    this.#partitions.resume(targets);
    this.#wake();
  }

  /**
   * Moves the position, and restarts a partition that has stopped after an error. Resolves with false if a rebalance started
   * before the offset was known: the partition may still be owned afterwards.
   */
  async seek(at: TopicPartition, to: SeekTarget['nextOffset']): Promise<boolean> {
    const info = this.#partitions.getOwned(at);
    const target = seekTargetGiven(at, to);
    const number = (this.#seekCount += 1);
    const nextOffset = typeof target === 'number' ? target : await this.#lookUp(info, target.place);
    if (number < (this.#lastSeeks.get(info) ?? 0)) return true; // a later one has overtaken its look-up
    if (nextOffset === null) return false;
    this.#lastSeeks.set(info, number);
    const replacesReset = info.processedOffset === null || info.failure?.code === 'OFFSET_OUT_OF_RANGE';
    this.#jump(info, nextOffset);
    // Stored at once, as after a reset: if the same choice were made again after a crash, it could skip messages.
    if (replacesReset) this.#firstPositions.changed();
    return true;
  }

  readonly #isRunning: Selection = (info) => this.#running?.has(info) === true;

  /**
   * Stops delivering these partitions, and selects them. If others are owned, the fetchers go on with those. Otherwise it
   * returns `ALL`, and the caller must stop the fetchers.
   */
  #halt(stopping: ReadonlySet<PartitionTopicInfo>): Selection {
    this.#moves.stopped(stopping);
    if (this.#partitions.owned.every((info) => stopping.has(info))) {
      this.#running = null;
      this.streams.stop();
      return ALL;
    }
    const isStopped: Selection = (info) => stopping.has(info);
    if (stopping.size === 0) return isStopped;
    this.#fetchers?.remove(stopping);
    this.streams.stop(isStopped);
    if (this.#running !== null && this.#fetchers !== null)
      this.#share(
        [...this.#running].filter((info) => !stopping.has(info)),
        this.#fetchers,
      );
    return isStopped;
  }

  /** Sets the partitions that are being read. */
  #share(running: readonly PartitionTopicInfo[], { findEnds }: ConsumerFetcherManager): void {
    this.#running = new Set(running);
    this.budget.divideAmong(running);
    const isSettling = (): boolean => this.#moves.isSettling;
    for (const stream of this.streams)
      stream.assign({ infos: running.filter(({ queue }) => queue === stream.queue), findEnds, isSettling });
  }

  #newFetchers({ cluster }: Claim): ConsumerFetcherManager {
    return new ConsumerFetcherManager(this.#context, {
      codecs: this.#codecs,
      budget: this.budget,
      cluster,
      onReset: this.#firstPositions.changed,
    });
  }

  #run(infos: readonly PartitionTopicInfo[]): void {
    const [claim, fetchers] = [this.#claim, this.#fetchers];
    if (claim === null || fetchers === null) {
      throw new ConnectorError('SESSION_LOST', 'the session was lost before the fetchers were started');
    }
    this.#share([...(this.#running ?? []), ...infos], fetchers);
    for (const info of infos) this.#drained.delete(info);
    fetchers.start(infos);
    for (const stream of this.streams) stream.start(claim.lease);
    const pending: PartitionTopicInfo[] = [];
    for (const info of infos) {
      const { failure: error, queue, revision } = info;
      if (error === null) continue;
      if (isPending(error)) pending.push(info);
      else queue.put({ kind: 'failure', info, revision, error });
    }
    void readPendingPositions({
      infos: pending,
      store: claim.store,
      logger: this.#context.logger,
      signal: fetchers.stopped,
      isRunning: this.#isRunning,
      onPosition: () => {
        this.#firstPositions.changed();
        fetchers.wake();
      },
    });
  }

  /** Returns those that were owned. The claim ends with its last partition. */
  #disown(partitions: Iterable<TopicPartition>): TopicPartition[] {
    const released = this.#partitions.release(partitions);
    if (this.#partitions.owned.length === 0) {
      this.#claimEnds.abort();
      this.#claim = null;
    }
    return released;
  }

  /** Null if the fetchers are stopped, or the partition is released, before the offset is known. */
  async #lookUp(info: PartitionTopicInfo, place: LogPlace): Promise<number | null> {
    const fetchers = this.#fetchers;
    try {
      const offset = await fetchers?.lookUpOffset(info, place);
      const isOver = fetchers === null || fetchers.stopped.aborted || !this.#partitions.isOwned(info);
      return isOver ? null : (offset ?? null);
    } catch (error) {
      if (fetchers?.stopped.aborted === true) return null;
      throw error;
    }
  }

  #commit(wanted: readonly WantedCommit[], options: WriteOptions): Promise<void> {
    if (this.#claim === null) return Promise.resolve();
    if (!this.#context.config['auto.commit.enable'])
      for (const { info } of wanted) info.hasManualCommit = true;
    return this.#commits.commit(this.#claim, wanted, options);
  }

  #jump(info: PartitionTopicInfo, nextOffset: number): void {
    info.jump(nextOffset);
    this.#wake();
  }

  /** Workers that commit out of order would fill the log, so each partition gets one warning. */
  #warnOfIgnored(info: PartitionTopicInfo, nextOffset: number, why: string): void {
    const level = this.#ignored.has(info) ? 'debug' : 'warn';
    this.#ignored.add(info);
    this.#context.logger[level](`commitOffsets has ignored offset ${nextOffset} of ${keyOf(info)}: ${why}`);
  }

  #wake(): void {
    this.streams.wake();
    this.#fetchers?.wake();
  }
}

function wantedOf(
  infos: readonly PartitionTopicInfo[],
  positionOf: (info: PartitionTopicInfo) => number | null,
): WantedCommit[] {
  return infos.flatMap((info) => {
    const position = positionOf(info);
    return position === null ? [] : wantedCommit(info, position);
  });
}
