import { setMaxListeners } from 'node:events';

import type { Cluster, Leader } from '../cluster/Cluster';
import { delay } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import { javaHashCode } from '../common/javaString';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import type { MemoryBudget } from '../stream/memory/MemoryBudget';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { BrokerFetcher, type ReadSource } from './BrokerFetcher';
import { abandonedSessionsAt } from './FetchSession';
import { LeaderFinder } from './LeaderFinder';
import { StalledPartitions, type Stall } from './StalledPartitions';

/** How often we check whether a missing permission has been granted. */
const REFUSED_PAUSE_MS = 5_000;

export interface ConsumerFetcherManagerSettings {
  /** Decompresses messages. */
  readonly codecs: Codecs;
  readonly budget: MemoryBudget;
  readonly cluster: Cluster;
  /** Called when positions have been set by `auto.offset.reset` or a truncation. */
  readonly onReset: () => void;
}

/** Who fetches a partition, and on what grounds. */
interface Assignment {
  readonly fetcher: BrokerFetcher;
  readonly source: ReadSource;
  readonly leader: Leader;
}

/**
 * Runs the fetchers of the owned partitions (Scala's ConsumerFetcherManager): one leader finder, and one fetcher per
 * broker and fetcher id (`num.consumer.fetchers`). Partitions come and go while the others are fetched.
 */
export class ConsumerFetcherManager {
  readonly #context: Context;
  readonly #settings: ConsumerFetcherManagerSettings;
  /** Fetchers by broker and fetcher id. */
  readonly #fetchers = new Map<string, BrokerFetcher>();
  readonly #assignments = new Map<PartitionTopicInfo, Assignment>();
  readonly #leaderFinder: LeaderFinder;
  readonly #stalled: StalledPartitions;
  /**
   * Topics that the client is not authorized to read, by topic and thread. Their streams have received the error, in
   * this revision of this partition.
   */
  readonly #unauthorized = new Map<string, Stall & { readonly revision: number }>();
  /** Partitions whose nearest replica has failed. Their leaders are not asked for it until the next review. */
  readonly #replicaFailed = new Set<PartitionTopicInfo>();
  /** Partitions that wait for the next check of a missing permission. */
  readonly #refused = new Set<PartitionTopicInfo>();
  /** All running loops. */
  readonly #running = new Set<Promise<void>>();
  /** Whether the quota warning has been logged. */
  #isQuotaLogged = false;
  /** Ends everything. */
  readonly #stopping = new AbortController();

  constructor(context: Context, settings: ConsumerFetcherManagerSettings) {
    this.#context = { ...context, signal: this.#stopping.signal };
    this.#settings = settings;
    setMaxListeners(Infinity, this.#stopping.signal); // one per partition that waits for a permission, which is not a leak
    this.#stalled = new StalledPartitions(
      this.#context,
      (partition) => this.#assignments.get(partition)?.fetcher.hasConnected === true,
    );
    this.#leaderFinder = new LeaderFinder(this.#context, {
      cluster: settings.cluster,
      stalled: this.#stalled,
      assignments: this.#assignments,
      onLeader: (partition, leader) =>
        this.#assign(partition, leader, this.#replicaFailed.has(partition) ? 'fallback' : 'leader'),
      onReview: (partition, leader) => this.#review(partition, leader),
      onUnauthorized: (partition, error) => this.#reportUnauthorized(partition, error),
    });
  }

  /** Starts to fetch these partitions, in addition to those of earlier calls. */
  start(partitions: Iterable<PartitionTopicInfo>): void {
    const isRunning = this.#running.size > 0;
    for (const partition of partitions) {
      // Otherwise all members of a cooperative group would request the metadata of whole topics at the same moment.
      const leader = isRunning ? this.#settings.cluster.knownLeader(partition) : null;
      if (leader === null) this.#leaderFinder.add([partition]);
      else this.#assign(partition, leader, 'leader');
    }
    if (isRunning) return;
    this.#track(this.#leaderFinder.run());
    this.#track(this.#leaderFinder.review());
    this.#track(this.#stalled.run());
  }

  /** From now on, nothing is fetched or queued for these partitions. A fetcher ends with its last one. */
  remove(partitions: Iterable<PartitionTopicInfo>): void {
    for (const partition of partitions) {
      this.#assignments.get(partition)?.fetcher.remove(partition);
      this.#assignments.delete(partition);
      this.#leaderFinder.remove(partition);
      this.#stalled.remove(partition);
      this.#replicaFailed.delete(partition);
      this.#refused.delete(partition);
      if (this.#unauthorized.get(streamOf(partition))?.partition === partition)
        this.#unauthorized.delete(streamOf(partition));
    }
  }

  /** See `BlockingQueueSettings.wakeFetchers`. */
  wake(changed?: PartitionTopicInfo): void {
    this.#fetchers.forEach((fetcher) => fetcher.wake(changed));
  }

  /** Aborted by `stop`. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  /** The partitions that cannot be fetched at the moment. */
  get stalls(): Stall[] {
    const ofFetchers = [...this.#fetchers.values()].flatMap(({ stalls }) => stalls);
    const all = [...ofFetchers, ...this.#stalled.all, ...this.#unauthorized.values()];
    return [...new Map(all.map((stall) => [stall.partition, stall])).values()].filter(
      ({ partition }) => partition.failure === null,
    );
  }

  /** Resolves when everything has ended. No message arrives after that. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const fetcher of this.#fetchers.values()) fetcher.stop();
    await Promise.all(this.#running);
  }

  #assign(partition: PartitionTopicInfo, leader: Leader, source: ReadSource, broker = leader.broker): void {
    if (this.#stopping.signal.aborted) return;
    const fetcherId = fetcherIdOf(
      partition.topic,
      partition.partition,
      this.#context.config['num.consumer.fetchers'],
    );
    const key = `${fetcherId}-${source}-${nameOf(broker)}`;
    const running = this.#fetchers.get(key);
    const fetcher = running ?? this.#newFetcher(key, broker, source);
    this.#fetchers.set(key, fetcher);
    this.#assignments.set(partition, { fetcher, source, leader });
    fetcher.add(partition, leader);
    if (running === undefined) this.#track(fetcher.run());
  }

  #newFetcher(key: string, broker: BrokerEndpoint, source: ReadSource): BrokerFetcher {
    const { codecs, budget, cluster, onReset } = this.#settings;
    return new BrokerFetcher(this.#context, {
      broker,
      source,
      codecs,
      budget,
      onReset,
      pool: cluster.pool,
      abandonedSessions: abandonedSessionsAt(cluster, broker),
      onWait: (partitions, error) => this.#addStalled(partitions, error),
      onRead: (partition) => this.#read(partition),
      onThrottled: (by) => this.#warnOfQuota(by),
      onUnauthorized: (partition, error) => this.#reportUnauthorized(partition, error),
      onReferred: (partition, leader, id) => {
        // Two replicas could name each other forever.
        const replica = source === 'leader' && id !== null ? cluster.broker(id) : undefined;
        if (replica === undefined) {
          this.#replicaFailed.add(partition);
          this.#lookUpLeaders([partition]);
        } else this.#assign(partition, leader, 'replica', replica);
      },
      onDoubt: (partitions) => this.#lookUpLeaders(partitions, { thorough: true }),
      giveBack: (partitions, error, dueMs) => {
        if (source === 'replica') for (const partition of partitions) this.#replicaFailed.add(partition);
        this.#addStalled(partitions, error, dueMs);
        this.#lookUpLeaders(partitions);
      },
      onEnd: () => this.#fetchers.delete(key),
    });
  }

  /** Moves a partition if anything about its leader has changed, or if the leader must be asked for a replica again. */
  #review(partition: PartitionTopicInfo, leader: Leader): void {
    const current = this.#assignments.get(partition);
    if (current?.source === 'leader' && isSame(current.leader, leader)) return;
    current?.fetcher.remove(partition);
    this.#replicaFailed.delete(partition);
    this.#assign(partition, leader, 'leader');
  }

  /** Their fetcher has released these partitions. */
  #lookUpLeaders(partitions: readonly PartitionTopicInfo[], options?: { thorough: boolean }): void {
    for (const partition of partitions) this.#assignments.delete(partition);
    this.#leaderFinder.add(partitions, options);
  }

  #addStalled(partitions: readonly PartitionTopicInfo[], error: ConnectorError, dueMs?: number): void {
    for (const partition of partitions) this.#stalled.add(partition, error, dueMs);
  }

  #read(partition: PartitionTopicInfo): void {
    this.#stalled.remove(partition);
    this.#unauthorized.delete(streamOf(partition));
  }

  /**
   * Reports the error to the stream, once for all partitions of the topic, and checks regularly whether the permission has
   * been granted.
   */
  #reportUnauthorized(partition: PartitionTopicInfo, error: ConnectorError): void {
    this.#assignments.delete(partition);
    this.#stalled.remove(partition);
    const key = streamOf(partition);
    const reported = this.#unauthorized.get(key);
    // A seek discards an error that was not delivered yet, so it must be reported again. If the stored position cannot
    // be read either, the stream receives that error instead.
    if (
      partition.failure === null &&
      (reported === undefined || reported.revision !== reported.partition.fetch.revision)
    ) {
      const { revision } = partition.fetch;
      this.#unauthorized.set(key, { partition, revision, error, sinceMs: performance.now() });
      partition.reader.add({ kind: 'unauthorized', error });
    }
    this.#refused.add(partition);
    void delay(REFUSED_PAUSE_MS, this.#stopping.signal).then(() => {
      if (this.#refused.delete(partition)) this.#leaderFinder.add([partition]);
    });
  }

  #warnOfQuota(broker: string): void {
    if (this.#isQuotaLogged) return;
    this.#isQuotaLogged = true;
    const { config, logger } = this.#context;
    logger.warn(
      `broker ${broker} throttles this member because it exceeds its quota: raise consumer_byte_rate or request_percentage for its user or ` +
        `for the client id "${config['client.id']}" (kafka-configs.sh, or quota.consumer.default), or messages will continue to arrive slowly`,
    );
  }

  #track(run: Promise<void>): void {
    const tracked = run.finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }
}

function nameOf(broker: BrokerEndpoint): string {
  return `${broker.id ?? 'unknown'}-${brokerAddress(broker)}`;
}

function isSame(a: Leader, b: Leader): boolean {
  return a.epoch === b.epoch && a.topic === b.topic && nameOf(a.broker) === nameOf(b.broker);
}

function streamOf({ topic, threadId }: PartitionTopicInfo): string {
  return `${topic}/${threadId}`;
}

/**
 * Which of a broker's `num.consumer.fetchers` fetchers serves a partition. The same as in the JVM: `Utils.abs(31 *
 * topic.hashCode() + partition) % numFetchers` in int arithmetic (AbstractFetcherManager).
 */
export function fetcherIdOf(topic: string, partition: number, numFetchers: number): number {
  const sum = (Math.imul(31, javaHashCode(topic)) + partition) | 0;
  // Java's abs returns the smallest int unchanged; Kafka's returns 0.
  return sum === -(2 ** 31) ? 0 : Math.abs(sum) % numFetchers;
}
