import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { javaHashCode } from '../common/javaString';
import type { TopicPartition } from '../common/types';
import { untilAnyAborted } from '../common/withinTime';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import type { Share } from '../stream/EndOffsets';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { BrokerFetcher, type ReadSource } from './BrokerFetcher';
import { LeaderFinder } from './LeaderFinder';
import { findEnds } from './logEnds';
import { StalledPartitions, type Stall } from './StalledPartitions';

/** How often we check whether a missing permission has been granted. */
const REFUSED_PAUSE_MS = 5_000;

export interface ConsumerFetcherManagerSettings {
  /** Decompresses messages. */
  readonly codecs: Codecs;
  readonly cluster: Cluster;
  /** Called when positions have been set by `auto.offset.reset`. */
  readonly onReset: () => void;
}

/**
 * Runs the fetchers of the owned partitions (Scala's ConsumerFetcherManager): one leader finder, and one fetcher per
 * broker and fetcher id (`num.consumer.fetchers`). One instance serves one claim, from start to stop.
 */
export class ConsumerFetcherManager {
  readonly #context: Context;
  readonly #settings: ConsumerFetcherManagerSettings;
  /** Fetchers by broker and fetcher id. */
  readonly #fetchers = new Map<string, BrokerFetcher>();
  readonly #leaderFinder: LeaderFinder;
  readonly #stalled: StalledPartitions;
  /**
   * Topics that the client is not authorized to read, by topic and thread. Their streams have received the error, in
   * this revision of this partition.
   */
  readonly #unauthorized = new Map<string, Stall & { readonly revision: number }>();
  /** Partitions whose nearest replica has failed. Their leaders are not asked for it until the next review. */
  readonly #replicaFailed = new Set<PartitionTopicInfo>();
  /** All running loops. */
  readonly #running = new Set<Promise<void>>();
  /** Whether the quota warning has been logged. */
  #isQuotaLogged = false;
  /** Ends everything. */
  readonly #stopping = new AbortController();

  constructor(context: Context, settings: ConsumerFetcherManagerSettings) {
    this.#context = { ...context, signal: this.#stopping.signal };
    this.#settings = settings;
    setMaxListeners(Infinity, this.#stopping.signal); // looking up many positions at once is not a leak
    this.#stalled = new StalledPartitions(this.#context, (info) =>
      [...this.#fetchers.values()].some((fetcher) => fetcher.serves(info)),
    );
    this.#leaderFinder = new LeaderFinder(this.#context, {
      cluster: settings.cluster,
      stalled: this.#stalled,
      onLeader: (info, leader) => this.#assign(info, leader, this.#sourceOf(info)),
      onUnauthorized: (info, error) => this.#reportUnauthorized(info, error),
    });
  }

  /** Starts to fetch these partitions, in addition to those of earlier calls. */
  start(infos: Iterable<PartitionTopicInfo>): void {
    this.#leaderFinder.add(infos);
    if (this.#running.size > 0) return;
    this.#track(this.#leaderFinder.run());
    this.#track(this.#stalled.run());
  }

  /** Called when something that prevented fetching is gone. */
  wake(): void {
    for (const fetcher of this.#fetchers.values()) fetcher.wake();
  }

  /** Aborted by `stop`, which also ends look-ups of offsets. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  /** The partitions that cannot be fetched at the moment. A silent broker counts long before its connection times out. */
  get stalls(): Stall[] {
    const overdue = [...this.#fetchers.values()].flatMap(({ pending }) => {
      if (pending === null || pending.dueMs > performance.now()) return [];
      const { broker, requested, dueMs } = pending;
      const error = new ConnectorError(
        'BROKER_UNREACHABLE',
        `broker ${broker} has not responded to a fetch`,
        { broker },
      );
      return requested.map(({ info }) => ({ info, error, sinceMs: dueMs }));
    });
    const all = [...overdue, ...this.#stalled.all, ...this.#unauthorized.values()];
    return [...new Map(all.map((stall) => [stall.info, stall])).values()].filter(
      ({ info }) => info.failure === null,
    );
  }

  /** The first offset in the log of a partition, or the next offset after its end. */
  lookUpOffset(at: TopicPartition, time: 'smallest' | 'largest'): Promise<number> {
    const { config } = this.#context;
    const { cluster } = this.#settings;
    return new Promise((resolve, reject) => {
      void cluster.lookUpOffsets([at], {
        time,
        isolationLevel: config['isolation.level'],
        signal: this.stopped,
        onOffset: (_, offset) => resolve(offset),
        onError: (_, error) => reject(error),
      });
    });
  }

  readonly findEnds: Share['findEnds'] = (infos, onOffset, loopEnds) => {
    const { config, logger } = this.#context;
    const { cluster } = this.#settings;
    const isolationLevel = config['isolation.level'];
    return untilAnyAborted([loopEnds, this.stopped], (signal) =>
      findEnds(infos, { cluster, isolationLevel, signal, onOffset }, logger),
    );
  };

  /** Resolves when everything has ended. No message arrives after that. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const fetcher of this.#fetchers.values()) fetcher.stop();
    await Promise.all(this.#running);
  }

  /** How to read from the leader of a partition. */
  #sourceOf(info: PartitionTopicInfo): ReadSource {
    const rack = this.#context.config['client.rack'];
    if (rack === undefined || rack === '') return 'leader';
    return this.#replicaFailed.has(info) ? 'fallback' : 'nearest';
  }

  #assign(info: PartitionTopicInfo, broker: BrokerEndpoint, source: ReadSource): void {
    if (this.#stopping.signal.aborted) return;
    const { config } = this.#context;
    const { codecs, cluster, onReset } = this.#settings;
    const address = brokerAddress(broker);
    const fetcherId = fetcherIdOf(info.topic, info.partition, config['num.consumer.fetchers']);
    const key = `${fetcherId}-${source}-${broker.id ?? 'unknown'}-${address}`;
    let fetcher = this.#fetchers.get(key);
    if (fetcher === undefined) {
      fetcher = new BrokerFetcher(this.#context, {
        broker: address,
        source,
        codecs,
        onReset,
        connect: (signal) => cluster.pool.take(broker, signal),
        onWait: (infos, error) => this.#addStalled(infos, error),
        onRead: (one) => this.#read(one),
        onThrottled: (by) => this.#warnOfQuota(by),
        onUnauthorized: (one, error) => this.#reportUnauthorized(one, error),
        onPreferredReplica: (one, id) =>
          this.#follow(one, source === 'nearest' ? this.#leaderFinder.broker(id) : undefined),
        onReview: (infos) => {
          for (const one of infos) this.#replicaFailed.delete(one);
          this.#lookUpLeaders(infos);
        },
        giveBack: (infos, error) => {
          if (source === 'replica') for (const one of infos) this.#replicaFailed.add(one);
          this.#addStalled(infos, error, fetcher?.pending?.dueMs);
          this.#lookUpLeaders(infos);
        },
      });
      this.#fetchers.set(key, fetcher);
      this.#track(fetcher.run());
    }
    fetcher.add(info);
  }

  /**
   * Reads a partition from the replica that its leader has named. Undefined if the address is unknown, or if another
   * replica has named it: two replicas could name each other forever.
   */
  #follow(info: PartitionTopicInfo, replica: BrokerEndpoint | undefined): void {
    if (replica === undefined) {
      this.#replicaFailed.add(info);
      this.#lookUpLeaders([info]);
    } else {
      this.#assign(info, replica, 'replica');
      this.#endIdle();
    }
  }

  /** Their fetcher has released these partitions. */
  #lookUpLeaders(infos: readonly PartitionTopicInfo[]): void {
    this.#leaderFinder.add(infos);
    this.#endIdle();
  }

  #addStalled(infos: readonly PartitionTopicInfo[], error: ConnectorError, dueMs?: number): void {
    for (const info of infos) this.#stalled.add(info, error, dueMs);
  }

  #read(info: PartitionTopicInfo): void {
    this.#stalled.remove(info);
    this.#unauthorized.delete(streamOf(info));
  }

  /**
   * Reports the error to the stream, once for all partitions of the topic, and checks regularly whether the permission has
   * been granted.
   */
  #reportUnauthorized(info: PartitionTopicInfo, error: ConnectorError): void {
    this.#stalled.remove(info);
    const key = streamOf(info);
    const reported = this.#unauthorized.get(key);
    // A seek discards an error that was not delivered yet, so it must be reported again. If the stored position cannot
    // be read either, the stream receives that error instead.
    if (info.failure === null && (reported === undefined || reported.revision !== reported.info.revision)) {
      const { revision } = info;
      this.#unauthorized.set(key, { info, revision, error, sinceMs: performance.now() });
      info.queue.put({ kind: 'unauthorized', info, revision, error });
    }
    void delay(REFUSED_PAUSE_MS, this.#stopping.signal).then(() => this.#leaderFinder.add([info]));
  }

  #warnOfQuota(broker: string): void {
    if (this.#isQuotaLogged) return;
    this.#isQuotaLogged = true;
    const { config, logger } = this.#context;
    logger.warn(
      `broker ${broker} throttles this member because it exceeds its quota: raise consumer_byte_rate for its user or ` +
        `for the client id "${config['client.id']}" (kafka-configs.sh, or quota.consumer.default), or messages will continue to arrive slowly`,
    );
  }

  /** Ends fetchers that have no partitions left, including those whose broker failed. */
  #endIdle(): void {
    for (const [key, fetcher] of this.#fetchers) {
      if (!fetcher.isEmpty) continue;
      this.#fetchers.delete(key);
      fetcher.stop();
    }
  }

  #track(run: Promise<void>): void {
    const tracked = run.finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }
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
