import { Cluster, type Leader } from '../../../../lib/cluster/Cluster';
import { TopicIdentity } from '../../../../lib/cluster/TopicIdentity';
import type { ConnectorError } from '../../../../lib/common/errors';
import { Events, type ConnectorEvents } from '../../../../lib/common/events';
import { silentLogger } from '../../../../lib/common/logger';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import type { Context } from '../../../../lib/config/Context';
import { resolveConfig, type ResolvedConfig } from '../../../../lib/config/resolveConfig';
import { BrokerFetcher } from '../../../../lib/fetch/BrokerFetcher';
import { builtInCodecs } from '../../../../lib/kafka/compression/codecs';
import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import { brokerAddress, type BrokerEndpoint } from '../../../../lib/kafka/connection/brokerVersions';
import { NO_EPOCH } from '../../../../lib/kafka/protocol/leaderEpoch';
import type { BlockingQueue } from '../../../../lib/stream/BlockingQueue';
import { MessageDecoder } from '../../../../lib/stream/decoders';
import type { MemoryBudget } from '../../../../lib/stream/memory/MemoryBudget';
import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { infoOf, queueOf } from '../../stream/support/parts';
import type { ScriptedBroker } from './ScriptedBroker';

export function configOf(settings: Partial<ConnectorConfig> = {}): ResolvedConfig {
  return resolveConfig({ 'group.id': 'g', 'zookeeper.connect': 'none:2181', ...settings }).config;
}

/** With the default settings, a silent logger and a signal that is never aborted. */
export function contextOf(given: Partial<Context> = {}): Context {
  const { signal } = new AbortController();
  return { config: configOf(), logger: silentLogger, events: new Events(silentLogger), signal, ...given };
}

/** All events, as `[name, payload]`. */
export type RecordedEvent = {
  readonly [E in keyof ConnectorEvents]: readonly [E, ConnectorEvents[E]];
}[keyof ConnectorEvents];

const RECORDED = [
  'fetch:failed',
  'offset:reset',
  'offsets:committed',
  'partition:truncated',
  'partitions:released',
  'partitions:lost',
] as const;

/** The events of fetching and committing. */
export function recordedEvents(): { events: Events; recorded: RecordedEvent[] } {
  const events = new Events(silentLogger);
  const recorded: RecordedEvent[] = [];
  for (const event of RECORDED)
    events.on(event, (payload) => recorded.push([event, payload] as RecordedEvent));
  return { events, recorded };
}

/** A cluster that knows these brokers from `bootstrap.servers`. Its connections stay open until `close()`. */
export function clusterOf(
  brokers: readonly { readonly endpoint: BrokerEndpoint }[],
  timeoutMs = 5000,
  maxFrameBytes = 2 ** 26,
): Cluster {
  const config = configOf({
    ...(brokers.length > 0 && {
      'bootstrap.servers': brokers.map(({ endpoint }) => brokerAddress(endpoint)).join(),
    }),
    'socket.timeout.ms': timeoutMs,
  });
  return new Cluster(contextOf({ config }), {
    connect: (broker, signal) =>
      BrokerConnection.connect(broker, { clientId: 'spec', timeoutMs, maxFrameBytes, signal }),
  });
}

const AS_FETCHED = new MessageDecoder<Buffer, Buffer>({});

/**
 * "partition@offset" of each queued message; "partition!CODE" for failures, "partition>position" for resets. No position
 * moves.
 */
export function takeAll(queue: BlockingQueue): string[] {
  const taken: string[] = [];
  for (let info = queue.nextTurn(); info !== undefined; info = queue.nextTurn()) {
    if (info.isDeliveryPaused) continue;
    const { partition, reader } = info;
    reader.open();
    for (const { offset } of reader.take(AS_FETCHED, Infinity, Infinity) ?? [])
      taken.push(`${partition}@${offset}`);
    for (let next = reader.takeResetOrError(false); next !== undefined; next = reader.takeResetOrError(false))
      taken.push(
        next.kind === 'reset' ? `${partition}>${next.nextOffset}` : `${partition}!${next.error.code}`,
      );
    if (reader.canOpen) queue.lineUp(info);
  }
  return taken;
}

/** The size of the buffer that the value of the partition's next message keeps alive. */
export function keptBytes({ reader }: PartitionTopicInfo): number {
  reader.open();
  return reader.read(AS_FETCHED)?.value?.buffer.byteLength ?? NaN;
}

/** A fetcher for one broker. Disposing ends it and waits for its end. */
export class FetcherUnderTest implements AsyncDisposable {
  readonly config: ResolvedConfig;
  readonly recorded: RecordedEvent[];
  readonly returned: PartitionTopicInfo[] = [];
  readonly warnings: string[] = [];
  /** Handed back without an error. They are added again at once. */
  readonly doubted: PartitionTopicInfo[] = [];
  /** Of the partitions that are added from now on. */
  leader: Leader;
  readonly unauthorized: (readonly [PartitionTopicInfo, ConnectorError])[] = [];
  /** How often throttling was reported. */
  throttled = 0;
  /** Called where a stream would be woken. */
  onWakeLoop: () => void = () => undefined;
  readonly fetcher: BrokerFetcher;
  readonly queue: BlockingQueue;
  /** Resolves when the fetcher has ended. */
  running: Promise<void> = Promise.resolve();
  readonly #cluster: Cluster;

  constructor(
    broker: ScriptedBroker,
    settings: Partial<ConnectorConfig> = {},
    timeoutMs?: number,
    budget?: MemoryBudget,
  ) {
    this.config = configOf(settings);
    const { events, recorded } = recordedEvents();
    this.recorded = recorded;
    this.#cluster = clusterOf([broker], timeoutMs);
    this.queue = this.newQueue(budget);
    this.leader = { broker: broker.endpoint, epoch: NO_EPOCH, topic: new TopicIdentity() };
    const logger = { ...silentLogger, warn: (text: string) => void this.warnings.push(text) };
    this.fetcher = new BrokerFetcher(contextOf({ config: this.config, events, logger }), {
      broker: broker.endpoint,
      source: 'leader',
      codecs: builtInCodecs,
      budget: this.queue.budget,
      pool: this.#cluster.pool,
      abandonedSessions: [],
      onReset: () => undefined,
      onSilent: () => undefined,
      onSlow: () => undefined,
      onWait: () => undefined,
      onRead: () => undefined,
      onThrottled: () => void (this.throttled += 1),
      onUnauthorized: (info, error) => this.unauthorized.push([info, error]),
      switchReplica: () => undefined,
      refreshMetadata: (infos) => {
        this.doubted.push(...infos);
        for (const info of infos) this.fetcher.add(info, this.leader);
      },
      onEnd: () => undefined,
      requeue: (infos) => this.returned.push(...infos),
    });
  }

  newQueue(budget?: MemoryBudget): BlockingQueue {
    return queueOf({
      ...(budget && { budget }),
      maxChunks: this.config['queued.max.message.chunks'],
      wakeFetchers: (changed) => this.fetcher.wake(changed),
      wakeLoop: () => this.onWakeLoop(),
    });
  }

  /** A partition of `orders`, fetched from now on. */
  add(
    partition: number,
    at: { stored?: number | null; epoch?: number; queue?: BlockingQueue } = {},
  ): PartitionTopicInfo {
    const { stored = 0, epoch = NO_EPOCH, queue = this.queue } = at;
    const info = infoOf(queue, { partition, stored, epoch });
    info.fetch.resize(this.config['fetch.message.max.bytes']);
    this.fetcher.add(info, this.leader);
    return info;
  }

  run(): void {
    this.running = this.fetcher.run();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.fetcher.stop();
    await this.running;
    this.#cluster.close();
  }
}

/** This many values to produce. */
export function values(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `value ${index}`);
}
