import type { Cluster, Leader } from '../cluster/Cluster';
import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { isUnauthorized } from './fetchErrors';
import type { StalledPartitions } from './StalledPartitions';

/** While partitions have no leader, the pauses between look-ups grow to this. */
const MAX_PAUSE_MS = 1_000;

export interface LeaderFinderSettings {
  readonly cluster: Cluster;
  /** Collects partitions that have no leader. */
  readonly stalled: StalledPartitions;
  /** The partitions that fetchers have. Each assignment is a new object. */
  readonly assignments: ReadonlyMap<PartitionTopicInfo, object>;
  /** Called for each leader that was found. */
  readonly onLeader: (partition: PartitionTopicInfo, leader: Leader) => void;
  /** Called with the current leader of a partition that a fetcher has. */
  readonly onReview: (partition: PartitionTopicInfo, leader: Leader) => void;
  /** Called for a partition that the client is not authorized to read. Its leader is no longer looked up here. */
  readonly onUnauthorized: (partition: PartitionTopicInfo, error: ConnectorError) => void;
}

/**
 * Finds the leaders of partitions (the JVM's leader-finder thread): of all partitions at the start, later of those that
 * fetchers have returned. After each look-up it waits for at least `refresh.leader.backoff.ms`.
 */
export class LeaderFinder {
  /** Partitions whose leader is unknown, and whether one broker's word is not enough for them. */
  readonly #leaderless = new Map<PartitionTopicInfo, boolean>();
  /** Look-ups since partitions were last added. */
  #retries = 0;
  /** Wakes the loop when partitions have been added. */
  readonly #wakeup = new Wakeup();
  readonly #context: Context;
  readonly #settings: LeaderFinderSettings;

  constructor(context: Context, settings: LeaderFinderSettings) {
    this.#context = context;
    this.#settings = settings;
  }

  add(partitions: Iterable<PartitionTopicInfo>, { thorough = false } = {}): void {
    for (const partition of partitions) this.#leaderless.set(partition, thorough);
    this.#retries = 0;
    this.#wakeup.wake();
  }

  /** A running look-up no longer counts for this partition. */
  remove(partition: PartitionTopicInfo): void {
    this.#leaderless.delete(partition);
  }

  /** Runs until the context's signal is aborted. Never rejects. */
  async run(): Promise<void> {
    const { config, signal } = this.#context;
    const firstMs = config['refresh.leader.backoff.ms'];
    const limits = { firstMs: Math.max(1, firstMs), maxMs: Math.max(firstMs, MAX_PAUSE_MS) };
    const isOver = (): boolean => signal.aborted;
    while (!isOver()) {
      if (this.#leaderless.size === 0) {
        await this.#wakeup.wait(signal);
        continue;
      }
      const pauseMs = Math.max(firstMs, backoff(this.#retries++, limits));
      try {
        await this.#lookUp(signal);
      } catch (error) {
        if (isOver()) return;
        this.#failed(error, pauseMs);
      }
      await delay(firstMs, signal);
      await this.#wakeup.wait(signal, pauseMs - firstMs);
    }
  }

  /**
   * Looks up the leaders of the assigned partitions every `metadata.max.age.ms`, because a deposed leader may go on
   * responding without an error. Runs until the context's signal is aborted. Never rejects.
   */
  async review(): Promise<void> {
    const { config, logger, signal } = this.#context;
    const { cluster, assignments, onReview } = this.#settings;
    for (;;) {
      await delay(config['metadata.max.age.ms'], signal);
      if (signal.aborted) return;
      const before = new Map(assignments);
      if (before.size === 0) continue;
      try {
        for (const [partition, leader] of await cluster.findLeaders([...before.keys()], {
          signal,
          thorough: true,
        })) {
          // A partition that has moved in the meantime may have a newer leader.
          if (!ConnectorError.is(leader) && assignments.get(partition) === before.get(partition))
            onReview(partition, leader);
        }
      } catch (error) {
        logger.debug('the leaders could not be reviewed', { error });
      }
    }
  }

  #failed(cause: unknown, retryInMs: number): void {
    const text = `looking up the leaders failed: ${String(cause)}`;
    const error = ConnectorError.is(cause) ? cause : new ConnectorError('BROKER_ERROR', text, { cause });
    for (const partition of this.#leaderless.keys()) this.#settings.stalled.add(partition, error);
    this.#context.events.emit('fetch:failed', { broker: error.context.broker ?? null, error, retryInMs });
  }

  async #lookUp(signal: AbortSignal): Promise<void> {
    const { cluster, stalled, onLeader, onUnauthorized } = this.#settings;
    const thorough = [...this.#leaderless.values()].includes(true);
    for (const [partition, leader] of await cluster.findLeaders([...this.#leaderless.keys()], {
      signal,
      thorough,
    })) {
      if (!this.#leaderless.has(partition)) continue;
      if (ConnectorError.is(leader) && !isUnauthorized(leader)) {
        stalled.add(partition, leader);
        continue;
      }
      this.#leaderless.delete(partition);
      if (ConnectorError.is(leader)) onUnauthorized(partition, leader);
      else onLeader(partition, leader);
    }
  }
}
