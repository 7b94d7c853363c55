import { setImmediate as turn } from 'node:timers/promises';

import type { Cluster } from '../../../../lib/cluster/Cluster';
import type { ConsumerRebalanceListener } from '../../../../lib/common/ConsumerRebalanceListener';
import type { Lease } from '../../../../lib/common/lease';
import { silentLogger } from '../../../../lib/common/logger';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import type { OwnershipToken } from '../../../../lib/consumption/Claim';
import { Consumption } from '../../../../lib/consumption/Consumption';
import { ManualControls } from '../../../../lib/consumption/ManualControls';
import { Handover, type NewClaim } from '../../../../lib/group/Handover';
import { PreexistingPartitions } from '../../../../lib/group/PreexistingPartitions';
import { RebalanceCallbacks } from '../../../../lib/group/RebalanceCallbacks';
import { RebalanceRuns } from '../../../../lib/group/RebalanceRuns';
import { builtInCodecs } from '../../../../lib/kafka/compression/codecs';
import { WorkFailures } from '../../../../lib/stream/forEach/WorkFailures';
import { MessageStream } from '../../../../lib/stream/MessageStream';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { TimeSlicer } from '../../../../lib/stream/TimeSlicer';
import { drainTimeoutOf } from '../../../support/drainTimeoutOf';
import { waitFor } from '../../../support/waitFor';
import { MemoryOffsetStore } from '../../offsets/support/MemoryOffsetStore';
import { halt, VALID_LEASE } from '../../stream/support/parts';
import { configOf, contextOf, recordedEvents, type RecordedEvent } from './parts';

export interface MemberOptions {
  readonly settings?: Partial<ConnectorConfig>;
  readonly threads?: number;
  readonly store?: MemoryOffsetStore;
  readonly topic?: string;
  readonly listener?: ConsumerRebalanceListener;
}

/** A member without a registration in ZooKeeper. The spec decides which partitions it claims. */
export class MemberUnderTest implements AsyncDisposable {
  readonly consumption: Consumption;
  readonly controls: ManualControls;
  readonly runs: RebalanceRuns;
  readonly preexistingPartitions: PreexistingPartitions;
  readonly handover: Handover;
  readonly streams: readonly MessageStream<Buffer, Buffer>[];
  readonly store: MemoryOffsetStore;
  readonly recorded: RecordedEvent[];
  readonly warnings: string[] = [];
  readonly topic: string;
  lease: Lease = VALID_LEASE;
  /** The rebalance that calls of the application wait for while nothing is claimed. */
  attempt = Promise.resolve();
  /** The token of the next claim. While it is the same, nobody else has owned a partition. */
  token: OwnershipToken = { watched: Symbol('first'), othersInTopic: null };
  readonly #cluster: Cluster;

  constructor(
    cluster: Cluster,
    { settings, threads = 1, store, topic = 'orders', listener = {} }: MemberOptions = {},
  ) {
    const { events, recorded } = recordedEvents();
    this.recorded = recorded;
    this.topic = topic;
    this.store = store ?? new MemoryOffsetStore();
    this.#cluster = cluster;
    const config = configOf({
      'auto.offset.reset': 'smallest',
      'refresh.leader.backoff.ms': 20,
      'rebalance.drain.timeout.ms': 100,
      ...settings,
    });
    const logger = { ...silentLogger, warn: (text: string) => this.warnings.push(text) };
    const context = contextOf({ config, events, logger });
    this.consumption = new Consumption(context, builtInCodecs, drainTimeoutOf(context));
    const forListener = { ...context, config: configOf({ 'rebalance.drain.timeout.ms': 60_000 }) };
    const callbacks = new RebalanceCallbacks(listener, drainTimeoutOf(forListener), logger);
    this.controls = new ManualControls(context, {
      codecs: builtInCodecs,
      consumption: this.consumption,
      attempt: () => this.attempt,
      hasStreams: () => true,
      isListener: () => callbacks.isCaller,
    });
    this.runs = new RebalanceRuns(context, {
      rebalance: () => Promise.resolve(),
      blockingOwner: () => Promise.resolve(null),
      hasPartitions: () => false,
      pauseFor: (ms) => Promise.resolve(ms),
    });
    this.preexistingPartitions = new PreexistingPartitions(config, cluster);
    this.handover = new Handover(this.runs, {
      consumption: this.consumption,
      callbacks,
      consumerId: 'g_a',
      preexistingPartitions: this.preexistingPartitions,
    });
    const timeSlicer = new TimeSlicer();
    this.streams = Array.from({ length: threads }, (_, thread) => {
      const stream = new MessageStream<Buffer, Buffer>({
        groupId: 'g',
        threadId: `g_a-${thread}`,
        commitsAutomatically: config['auto.commit.enable'],
        startsAtEndByDefault: false,
        topic,
        timeSlicer,
        workFailures: new WorkFailures(context.logger),
        maxPollRecords: config['max.poll.records'],
        fetchBytes: 1024 * 1024,
        batchLimits: null,
        logger,
        commit: (own) => this.controls.commitAll(own),
        budget: this.consumption.budget,
        wakeFetchers: this.consumption.wakeFetchers,
        maxChunks: config['queued.max.message.chunks'],
        timeoutMs: -1,
        onWindowProcessed: () => undefined,
        onFailure: () => undefined,
      });
      this.consumption.streams.add(stream);
      return stream;
    });
  }

  get stream(): MessageStream<Buffer, Buffer> {
    return this.streams[0] as MessageStream<Buffer, Buffer>;
  }

  at(partition: number): { topic: string; partition: number } {
    return { topic: this.topic, partition };
  }

  release(): Promise<void> {
    return this.handover.revoke(this.consumption.partitions, { reason: 'rebalance' });
  }

  /** A claim of these partitions, by thread. */
  claimOf(...byThread: readonly (readonly number[])[]): NewClaim {
    const partitions = byThread.flatMap((numbers, thread) =>
      numbers.map((partition) => ({ ...this.at(partition), threadId: `g_a-${thread}` })),
    );
    return {
      partitions,
      owners: new Map([[this.topic, new Map(partitions.map((at) => [at.partition, at.threadId]))]]),
      tokens: new Map(partitions.map((at) => [keyOf(at), this.token])),
      store: this.store,
      cluster: this.#cluster,
      lease: this.lease,
      signal: new AbortController().signal,
    };
  }

  async claim(...byThread: readonly (readonly number[])[]): Promise<void> {
    await this.handover.assign(this.claimOf(...byThread));
    this.consumption.settle();
  }

  async rebalance(...byThread: readonly (readonly number[])[]): Promise<void> {
    await this.release();
    await this.claim(...byThread);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // After a failed assertion, work may be left that never ends.
    for (const stream of this.streams) {
      halt(stream);
      stream.interrupt(ALL, 'the spec has ended');
    }
    await this.consumption.stop(this.consumption.partitions);
    this.consumption.streams.close(null);
    this.#cluster.close();
  }
}

/** A loop over one stream that runs in the background and records what it receives. */
export class Reader {
  /** "partition@offset" of each message. */
  readonly seen: string[] = [];
  readonly errors: unknown[] = [];
  /** Called with each message before the next one is requested. */
  onMessage: (message: { partition: number; offset: number }) => void | Promise<void> = () => undefined;
  /** Resolves when the stream is closed. */
  readonly done: Promise<void>;

  constructor(stream: MessageStream<Buffer, Buffer>) {
    this.done = this.#run(stream);
  }

  async until(count: number): Promise<void> {
    await waitFor(() => this.seen.length >= count, {
      intervalMs: 2,
      description: `${count} messages`,
      details: () => this.seen.join(' '),
    });
  }

  async #run(stream: MessageStream<Buffer, Buffer>): Promise<void> {
    for (let isOver = false; !isOver;) {
      try {
        for await (const { partition, offset } of stream) {
          this.seen.push(`${partition}@${offset}`);
          await this.onMessage({ partition, offset });
        }
        isOver = true;
      } catch (error) {
        this.errors.push(error);
        await turn(); // as an application does when it checks the error
      }
    }
  }
}
