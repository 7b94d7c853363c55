import type { Cluster } from '../cluster/Cluster';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { UNKNOWN_TOPIC_OR_PARTITION } from '../kafka/protocol/errorCodes';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { isUnauthorized } from './fetchErrors';
import type { StalledPartitions } from './StalledPartitions';

/**
 * Brokers may not know a new topic for this long. Some brokers report a topic as unknown forever if the client is not
 * authorized to read it.
 */
const NEW_TOPIC_MS = 10_000;

export interface LeaderFinderSettings {
  readonly cluster: Cluster;
  /** Collects partitions that have no leader. */
  readonly stalled: StalledPartitions;
  /** Called for each leader that was found. */
  readonly onLeader: (info: PartitionTopicInfo, broker: BrokerEndpoint) => void;
  /** Called for a partition that the client is not authorized to read. Its leader is no longer looked up here. */
  readonly onUnauthorized: (info: PartitionTopicInfo, error: ConnectorError) => void;
}

/**
 * Finds the leaders of partitions (the JVM's leader-finder thread): of all partitions at the start, later of those that
 * fetchers have returned. After each look-up it waits for `refresh.leader.backoff.ms`.
 */
export class LeaderFinder {
  /** Partitions whose leader is unknown, by key. */
  readonly #leaderless = new Map<string, PartitionTopicInfo>();
  /** Wakes the loop when partitions have been added. */
  readonly #wakeup = new Wakeup();
  readonly #context: Context;
  readonly #settings: LeaderFinderSettings;

  constructor(context: Context, settings: LeaderFinderSettings) {
    this.#context = context;
    this.#settings = settings;
  }

  add(infos: Iterable<PartitionTopicInfo>): void {
    for (const info of infos) this.#leaderless.set(keyOf(info), info);
    this.#wakeup.wake();
  }

  /** The broker with this id; undefined if the last metadata does not have it. */
  broker(id: number): BrokerEndpoint | undefined {
    return this.#settings.cluster.broker(id);
  }

  /** Runs until the context's signal is aborted. Never rejects. */
  async run(): Promise<void> {
    const { config, signal } = this.#context;
    const isOver = (): boolean => signal.aborted;
    while (!isOver()) {
      if (this.#leaderless.size === 0) {
        await this.#wakeup.wait(signal);
        continue;
      }
      try {
        await this.#lookUp(signal);
      } catch (error) {
        if (isOver()) return;
        this.#failed(error);
      }
      await delay(config['refresh.leader.backoff.ms'], signal);
    }
  }

  #failed(cause: unknown): void {
    const text = `looking up the leaders failed: ${String(cause)}`;
    const error = ConnectorError.is(cause) ? cause : new ConnectorError('BROKER_ERROR', text, { cause });
    const { config, events } = this.#context;
    const { stalled } = this.#settings;
    for (const info of this.#leaderless.values()) stalled.add(info, error);
    const retryInMs = config['refresh.leader.backoff.ms'];
    events.emit('fetch:failed', { broker: error.context.broker ?? null, error, retryInMs });
  }

  async #lookUp(signal: AbortSignal): Promise<void> {
    const { cluster, stalled, onLeader, onUnauthorized } = this.#settings;
    const leaders = await cluster.findLeaders([...this.#leaderless.values()], { signal });
    for (const [info, leader] of leaders) {
      if (!ConnectorError.is(leader)) {
        this.#leaderless.delete(keyOf(info));
        onLeader(info, leader.broker);
        continue;
      }
      const isUnknown = leader.context.brokerCode === UNKNOWN_TOPIC_OR_PARTITION;
      if (isUnauthorized(leader) || (stalled.add(info, leader) > NEW_TOPIC_MS && isUnknown)) {
        this.#leaderless.delete(keyOf(info));
        onUnauthorized(info, leader);
      }
    }
  }
}
