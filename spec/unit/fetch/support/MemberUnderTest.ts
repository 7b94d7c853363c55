import { setImmediate as turn } from 'node:timers/promises';

import type { Cluster } from '../../../../lib/cluster/Cluster';
import type { Lease } from '../../../../lib/common/lease';
import { silentLogger } from '../../../../lib/common/logger';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { ResolvedConfig } from '../../../../lib/config/configTable';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import type { Tenure } from '../../../../lib/consumption/Claim';
import { Consumption } from '../../../../lib/consumption/Consumption';
import { builtInCodecs } from '../../../../lib/kafka/compression/codecs';
import { EventLoopTurn } from '../../../../lib/stream/EventLoopTurn';
import { MessageStream } from '../../../../lib/stream/MessageStream';
import { waitFor } from '../../../support/waitFor';
import { MemoryOffsetStore } from '../../offsets/support/MemoryOffsetStore';
import { VALID_LEASE } from '../../stream/support/parts';
import { configOf, contextOf, recordedEvents, type RecordedEvent } from './parts';

export interface MemberOptions {
  readonly settings?: Partial<ConnectorConfig>;
  readonly threads?: number;
  readonly store?: MemoryOffsetStore;
  readonly topic?: string;
}

/** A member without a registration in ZooKeeper. The spec decides which partitions it claims. */
export class MemberUnderTest implements AsyncDisposable {
  readonly consumption: Consumption;
  readonly streams: readonly MessageStream<Buffer, Buffer>[];
  readonly store: MemoryOffsetStore;
  readonly recorded: RecordedEvent[];
  readonly warnings: string[] = [];
  readonly topic: string;
  lease: Lease = VALID_LEASE;
  /** The tenure of the next claim. While it is the same, nobody else has owned a partition. */
  tenure: Tenure = { watched: Symbol('first'), othersInTopic: null };
  readonly #config: ResolvedConfig;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, { settings, threads = 1, store, topic = 'orders' }: MemberOptions = {}) {
    const { events, recorded } = recordedEvents();
    this.recorded = recorded;
    this.topic = topic;
    this.store = store ?? new MemoryOffsetStore();
    this.#cluster = cluster;
    this.#config = configOf({
      'auto.offset.reset': 'smallest',
      'refresh.leader.backoff.ms': 20,
      'rebalance.drain.timeout.ms': 100,
      ...settings,
    });
    const logger = { ...silentLogger, warn: (text: string) => this.warnings.push(text) };
    this.consumption = new Consumption(contextOf({ config: this.#config, events, logger }), builtInCodecs);
    const turn = new EventLoopTurn();
    this.streams = Array.from({ length: threads }, (_, thread) => {
      const stream = new MessageStream<Buffer, Buffer>({
        threadId: `g_a-${thread}`,
        topic,
        turn,
        logger,
        commit: (queue) =>
          this.consumption.commitProcessed(this.consumption.partitionsOf(queue), { retryOnFailure: true }),
        maxChunks: this.#config['queued.max.message.chunks'],
        timeoutMs: -1,
        onFailure: () => undefined,
      });
      this.consumption.addStream(stream);
      return stream;
    });
  }

  get stream(): MessageStream<Buffer, Buffer> {
    return this.streams[0] as MessageStream<Buffer, Buffer>;
  }

  at(partition: number): { topic: string; partition: number } {
    return { topic: this.topic, partition };
  }

  /** Releases the partitions in order, as a rebalance does. */
  async release(): Promise<void> {
    await this.consumption.stop(this.consumption.partitions);
    if (this.#config['auto.commit.enable'])
      await this.consumption.commitProcessed(this.consumption.partitions, { retryOnFailure: true });
    await this.consumption.release(this.consumption.partitions);
  }

  /** Claims these partitions, by thread. */
  async claim(...byThread: readonly (readonly number[])[]): Promise<void> {
    const partitions = byThread.flatMap((numbers, thread) =>
      numbers.map((partition) => ({ ...this.at(partition), threadId: `g_a-${thread}` })),
    );
    const offsets = await this.store.read(partitions);
    const tenures = new Map(partitions.map((at) => [keyOf(at), this.tenure]));
    this.consumption.claim({
      tenures,
      partitions,
      offsets,
      added: new Set(),
      store: this.store,
      cluster: this.#cluster,
      lease: this.lease,
    });
    this.consumption.start();
  }

  async rebalance(...byThread: readonly (readonly number[])[]): Promise<void> {
    await this.release();
    await this.claim(...byThread);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.consumption.stop(this.consumption.partitions);
    this.consumption.close();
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
