import { Deadline } from '../common/Deadline';
import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { RebalanceStep, RebalanceTrigger } from '../common/events';
import { barePartition, keyOf, without } from '../common/partitionNames';
import type { OwnedPartition, TopicPartition } from '../common/types';
import { untilAnyAborted } from '../common/signals';
import type { Context } from '../config/Context';
import type { Claim } from '../consumption/Claim';
import type { Consumption, Loss } from '../consumption/Consumption';
import { readPositions } from '../consumption/storedPositions';
import { isPosition, NotKnownYet } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { NO_EVIDENCE } from '../stream/partition/startOf';
import { ownersOf, type Assignment } from './Assignor';
import type { GroupMembershipOptions } from './GroupMembership';
import type { RebalanceCallbacks, UnfinishedCall } from './RebalanceCallbacks';
import type { OldPartitions } from './OldPartitions';
import type { RebalanceRuns } from './RebalanceRuns';

/** How long a rebalance waits for the ends of logs. */
const ENDS_LIMIT_MS = 1_000;

/** Tells the group that the partitions are free, if it has to be told. */
type Release = () => Promise<void>;

export interface RevokeOptions {
  /** A shutdown skips the listener, reports no steps, and continues after a failed one. */
  readonly reason: 'rebalance' | 'shutdown';
  readonly release?: Release;
}

/** The result of `stop`, which `release` takes. */
export interface StoppedPartitions {
  readonly partitions: ReadonlySet<TopicPartition>;
  /** Runs the release step. In a shutdown it does not reject, and if nothing moves, it emits no event. */
  readonly step: (name: RebalanceStep, work: () => Promise<void>) => Promise<void>;
}

/** Partitions that the group has given to this member. Their offsets are not read yet. */
export interface NewClaim extends Omit<Claim, 'offsets' | 'evidence'> {
  /** The owners that the application's listener is told about. Default: those of these partitions. */
  readonly owners?: Assignment;
  /** Aborted when other members may own the partitions, and so change their offsets. */
  readonly signal: AbortSignal;
  /** What the driver knows about partitions without an offset, in addition to `OldPartitions`. */
  readonly findEvidence?: (missing: readonly TopicPartition[]) => Promise<Claim['evidence']>;
}

export interface FinishedAttempt {
  readonly trigger: RebalanceTrigger;
  readonly startedMs: MonotonicMs;
  /** False if it has found nothing to do. */
  readonly changed: boolean;
}

/**
 * The two halves of a rebalance, for every kind of group. A driver decides which partitions go and which come.
 * Partitions that a call does not name keep running.
 *
 * Why this order: positions are committed before the release, and the next owner reads them after its claim. So nothing
 * is lost or repeated.
 */
export class Handover {
  readonly #context: Context;
  readonly #runs: RebalanceRuns;
  readonly #consumption: Consumption;
  readonly #callbacks: RebalanceCallbacks;
  readonly #consumerId: string;
  readonly #oldPartitions: OldPartitions;

  constructor(
    runs: RebalanceRuns,
    {
      consumption,
      callbacks,
      consumerId,
      oldPartitions,
    }: Pick<GroupMembershipOptions, 'consumption' | 'callbacks' | 'consumerId' | 'oldPartitions'>,
  ) {
    this.#context = runs.context;
    this.#runs = runs;
    this.#consumption = consumption;
    this.#callbacks = callbacks;
    this.#consumerId = consumerId;
    this.#oldPartitions = oldPartitions;
  }

  /** While this is false, the driver stays in its group, but starts no partitions. */
  get mayClaim(): boolean {
    return true;
  }

  /** The partitions that are read through this member. */
  get owned(): OwnedPartition[] {
    return this.#consumption.ownedPartitions();
  }

  /** Also those whose release still waits for a commit. No other member may get them yet. */
  get unreleased(): TopicPartition[] {
    const { all } = this.#consumption.claimed;
    return all.filter(({ isOwned, state }) => isOwned || state === 'releasing').map(barePartition);
  }

  /** Whether exactly these partitions are being read, by these threads. */
  isReading(partitions: Claim['partitions']): boolean {
    const { isRunning, claimed } = this.#consumption;
    return (
      isRunning && partitions.length === claimed.owned.length && partitions.every((at) => this.#keeps(at))
    );
  }

  /** Whether this member has processed more of the partition than it has committed. */
  readonly isAhead = (at: TopicPartition): boolean =>
    this.#consumption.claimed.get(at)?.commits.isAhead === true;

  /** See `Consumption.abandon`. */
  abandon(loss?: Loss): void {
    this.#consumption.abandon(loss);
  }

  /** Like `abandon`, because the cluster was replaced. Its positions mean nothing in the new one. */
  forget(): void {
    this.#consumption.abandon();
    this.#consumption.claimed.forgetPositions();
    this.#oldPartitions.forget();
  }

  /** See `Consumption.beginShutdown`. */
  beginShutdown(): void {
    this.#consumption.beginShutdown();
  }

  /** What must be revoked so that only these stay. A partition can stay only if it is being read, by the same thread. */
  allBut(staying: Claim['partitions']): ReadonlySet<PartitionTopicInfo> {
    const kept = staying.filter((at) => this.#keeps(at));
    return new Set(without(this.#consumption.partitions, kept));
  }

  /** `stop` and `release` in one call. */
  async revoke(partitions: ReadonlySet<TopicPartition>, { reason, release }: RevokeOptions): Promise<void> {
    await this.release(await this.stop(partitions, reason), release);
  }

  /** Stops and drains the partitions, commits, and calls the application's listener. They stay owned until `release`. */
  async stop(
    partitions: ReadonlySet<TopicPartition>,
    reason: RevokeOptions['reason'],
  ): Promise<StoppedPartitions> {
    if (this.#isCooperative && reason === 'rebalance' && this.#owned(partitions).length === 0) {
      // Nothing moves, so no step is reported. But lost partitions may still have messages in progress, and owner nodes.
      this.#runs.throwIfClosing();
      await this.#consumption.stop(partitions);
      return { partitions, step: (_, work) => work() };
    }
    const step: StoppedPartitions['step'] = (name, work) =>
      reason === 'shutdown' ? this.#runs.try(name, work) : this.#runs.step(name, work);
    await step('stop-fetchers', () => this.#consumption.stop(partitions));
    if (this.#context.config['auto.commit.enable']) await step('commit', () => this.#commit(partitions));
    // May fail if the topic was recreated with fewer partitions.
    await this.#consumption.automaticCommits.correctStored(partitions).catch((error: unknown) => {
      this.#context.logger.info('stored offsets could not be corrected', { error });
    });
    if (reason === 'rebalance') await this.#beforeReleasing(this.#owned(partitions));
    return { partitions, step };
  }

  /** Gives up stopped partitions, waits for their last commits, and then tells the group. */
  release({ partitions, step }: StoppedPartitions, tellGroup?: Release): Promise<void> {
    return step('release', async () => {
      await this.#consumption.release(partitions);
      await tellGroup?.();
    });
  }

  /**
   * Reads the offsets, calls the application's listener, and starts the partitions. If a step fails, they are released.
   * If the listener takes too long, the rebalance ends, and the partitions wait for it.
   *
   * @returns false if the claim has ended before the offsets were known. Nothing has changed then.
   */
  async assign({ owners, signal, findEvidence, ...claim }: NewClaim): Promise<boolean> {
    const { partitions } = claim;
    let isClaimed = false;
    try {
      const offsets = await this.#runs.step('read-offsets', () =>
        untilAnyAborted([this.#context.signal, signal], (ended) => readPositions(claim, partitions, ended)),
      );
      const evidence = await this.#evidenceFor(claim, offsets, findEvidence);
      if (signal.aborted) return false;
      this.#consumption.claim({ ...claim, offsets, evidence });
      this.#oldPartitions.claimed();
      isClaimed = true;
      const unfinished = await this.#beforeStarting(owners ?? ownersOf(partitions), signal);
      await this.#runs.step('start-fetchers', () => this.#consumption.start(unfinished?.succeeds));
      // The positions may be wrong, so the listener gets another chance, as after an error in time.
      void unfinished?.succeeds.then((hasSucceeded) => hasSucceeded || this.#runs.trigger('interval'));
      return true;
    } catch (error) {
      if (signal.aborted && !isClaimed) return false;
      // What cannot be released now will be released by the next attempt, before it claims.
      await this.#runs.try('release', () => this.#consumption.release(partitions));
      throw error;
    }
  }

  /** Reports a successful attempt. */
  finished({ trigger, startedMs, changed }: FinishedAttempt): void {
    const moved = this.#consumption.settle();
    this.#context.events.emit('rebalance:finished', {
      trigger,
      durationMs: performance.now() - startedMs,
      owned: this.#consumption.ownedPartitions().map(barePartition),
      // A failed attempt may have done the work.
      changed: changed || moved.added.length + moved.removed.length > 0,
      ...moved,
    });
  }

  /** For those of these partitions whose offset is missing, or not known yet. */
  async #evidenceFor(
    { partitions, cluster }: Pick<Claim, 'partitions' | 'cluster'>,
    offsets: Claim['offsets'],
    find: NewClaim['findEvidence'],
  ): Promise<Claim['evidence']> {
    if (!this.#oldPartitions.isNeeded) return new Map();
    const missing = partitions.filter((at) => !isPosition(offsets.get(keyOf(at))));
    const found = await find?.(missing);
    const ends = await this.#endsOf(
      missing.filter((at) => offsets.get(keyOf(at)) instanceof NotKnownYet),
      cluster,
    );
    const hasOffsets =
      missing.length < partitions.length ||
      this.#consumption.claimed.all.some(({ commits }) => commits.storedOffset !== null);
    return new Map(
      missing.map((at) => {
        const [own, more = NO_EVIDENCE] = [this.#oldPartitions.evidenceFor(at), found?.get(keyOf(at))];
        const hasCommitted = hasOffsets || own.hasCommitted || more.hasCommitted;
        // If the driver knows that it was added, no second look may make it old.
        return [keyOf(at), { ...more, ...(!more.isAdded && own), hasCommitted, endAtClaim: ends.get(at) }];
      }),
    );
  }

  /** Of the logs whose leaders respond in time. */
  async #endsOf(
    partitions: readonly TopicPartition[],
    cluster: Claim['cluster'],
  ): Promise<ReadonlyMap<TopicPartition, number>> {
    const ends = new Map<TopicPartition, number>();
    if (partitions.length === 0) return ends;
    const ignore = (): void => undefined;
    const lookUp = (signal: AbortSignal): Promise<void> =>
      cluster.lookUpOffsets(partitions, {
        time: 'largest',
        isolationLevel: this.#context.config['isolation.level'],
        signal,
        onOffset: (at, offset) => ends.set(at, offset),
        onError: ignore,
      });
    await new Deadline(ENDS_LIMIT_MS, this.#context.signal).run(lookUp).catch(ignore);
    return ends;
  }

  /** Whether this partition is being read by this thread, and the application's listener has not failed for it. */
  #keeps(at: Claim['partitions'][number]): boolean {
    const partition = this.#consumption.claimed.get(at);
    return partition?.threadId === at.threadId && partition.isRunning && partition.state !== 'listenerFailed';
  }

  /** Cooperative members skip the listener if nothing moves. */
  get #isCooperative(): boolean {
    return this.#consumption.isCooperative;
  }

  async #beforeReleasing(owned: readonly TopicPartition[]): Promise<void> {
    if (this.#isCooperative && owned.length === 0) return;
    // The listener may commit through another client, which a renewal in flight would undo.
    const { automaticCommits, claimed } = this.#consumption;
    if (this.#callbacks.hasListener) await automaticCommits.renewals.untilEnded(claimed.among(owned));
    await this.#listener().beforeReleasingPartitions(owned, this.#consumption.awaited);
  }

  async #beforeStarting(owners: Assignment, signal: AbortSignal): Promise<UnfinishedCall | null> {
    if (this.#isCooperative && owners.size === 0) {
      this.#callbacks.forgetFailure();
      return null;
    }
    return this.#listener().beforeStartingFetchers(this.#consumerId, owners, [this.#context.signal, signal]);
  }

  /** A listener that starts during a shutdown could use up the time of the last commit. */
  #listener(): RebalanceCallbacks {
    this.#runs.throwIfClosing();
    return this.#callbacks;
  }

  #owned(partitions: Iterable<TopicPartition>): TopicPartition[] {
    const keys = new Set(Array.from(partitions, keyOf));
    return this.#consumption.ownedPartitions().filter((at) => keys.has(keyOf(at)));
  }

  /**
   * If ZooKeeper does not take the offsets, no owner node can be released either, so the step fails. An unavailable
   * coordinator must not hold up the group: the next owner repeats what was not committed. The time limit also covers
   * commits of the application that are waiting before this one.
   */
  async #commit(partitions: Iterable<TopicPartition>): Promise<void> {
    const { config } = this.#context;
    const commit = (): Promise<void> =>
      this.#consumption.automaticCommits.storeProcessed(partitions, { retryOnFailure: true });
    if (config['offsets.storage'] === 'zookeeper' && config['group.membership'] !== 'none') return commit();

    const limitMs = config['offsets.channel.socket.timeout.ms'];
    const text = `not committed within offsets.channel.socket.timeout.ms (${limitMs})`;
    const late = (): ConnectorError => new ConnectorError('COMMIT_FAILED', text);
    await this.#runs.try('commit', () => new Deadline(limitMs).run(commit, late));
  }
}
