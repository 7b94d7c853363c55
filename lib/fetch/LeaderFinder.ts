import type { Cluster, Leader } from '../cluster/Cluster';
import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { isUnauthorized } from './fetchErrors';
import type { StalledPartitions } from './StalledPartitions';

/**
 * The maximum backoff between look-ups while partitions have no leader, unless `refresh.leader.backoff.ms` is higher.
 */
const MAX_PAUSE_MS = 1_000;

export interface LeaderFinderSettings {
  readonly cluster: Cluster;
  /** Receives the partitions whose leaders cannot be found, so that they are reported as stalled. */
  readonly stalled: StalledPartitions;
  /**
   * The partitions that are assigned to fetchers. Each assignment stores a new object as the map value. Comparing these
   * objects shows whether a partition was reassigned during a leader look-up.
   */
  readonly assignments: ReadonlyMap<PartitionTopicInfo, object>;
  /** Called when the leader of a partition has been found. */
  readonly onLeader: (partition: PartitionTopicInfo, leader: Leader) => void;
  /** Called by the periodic refresh with the current leader of a partition that is already assigned to a fetcher. */
  readonly onReview: (partition: PartitionTopicInfo, leader: Leader) => void;
  /** Called for a partition that the client is not authorized to read. The leader finder has dropped the partition. */
  readonly onUnauthorized: (partition: PartitionTopicInfo, error: ConnectorError) => void;
}

/**
 * Looks up the leaders of partitions, like the JVM's leader-finder thread. It looks up each partition when fetching
 * starts, and again whenever a fetcher can no longer read the partition from its broker. It waits at least
 * `refresh.leader.backoff.ms` between look-ups.
 */
export class LeaderFinder {
  /**
   * The partitions whose leader is unknown. The value is true if the look-up must ask a second broker, because the
   * metadata of a single broker may be stale.
   */
  readonly #leaderless = new Map<PartitionTopicInfo, boolean>();
  /** The number of look-ups since partitions were last added. It determines the backoff. */
  #retries = 0;
  /** Wakes the look-up loop when partitions have been added. */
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

  /** Stops looking for the partition's leader. The result of a look-up in flight is ignored for it. */
  remove(partition: PartitionTopicInfo): void {
    this.#leaderless.delete(partition);
  }

  /** Keeps looking up the missing leaders until the context's signal is aborted. Never rejects. */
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
   * Refreshes the leaders of the assigned partitions every `metadata.max.age.ms`, because a stale leader may keep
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
          // Skip a partition that was reassigned during the look-up, because it may already have a newer leader.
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
