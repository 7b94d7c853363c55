import { getEventListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

import {
  Blacklist,
  ConnectorError,
  decoders,
  Whitelist,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type KafkaStream,
  type Message,
} from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import { Draw } from '../../../support/Draw';
import { nowMs } from '../check/History';
import { TOPICS, type MemberPlan, type StreamChange } from '../plan/Schedule';
import { recordEvents, recordingLogger, type Recorder } from './recordEvents';

/** `hold`: the next work does not finish before `continue`. `hurry`: from now on, work takes no time. */
export type Command = 'hold' | 'continue' | 'hurry' | 'leave' | StreamChange;

type Stream = KafkaStream<string, string>;
/** Those of a filter have no topic. */
type StreamsByTopic = ReadonlyMap<string | null, readonly Stream[]>;

const JOIN_RETRY_MS = 500;

/** The program of a member. It uses the public API like any application, and records what it sees. */
export class Application {
  readonly #plan: MemberPlan;
  readonly #record: Recorder;
  readonly #draw: Draw;
  /** Never aborted, and outlives the connector, as the signal of a long-running program does. */
  readonly #signal = new AbortController().signal;
  /** Null once the program has ended, so that the connector can be collected. */
  #connector: ZookeeperConsumerConnector | null = null;
  #workMs: number;
  #mustHold = false;
  readonly #held: (() => void)[] = [];
  /** `forEach` does not wait for work that it has interrupted. */
  readonly #working = new Set<Promise<void>>();
  #isLeaving = false;
  /** Resolves when the first streams exist, and all changes that were asked for so far are made. */
  #changes = Promise.resolve();
  readonly #loops: Promise<void>[] = [];
  /** The loops that must not end, by topic. */
  readonly #wanted = new Map<string | null, Promise<void>[]>();
  readonly #remains: WeakRef<object>[] = [];

  constructor(plan: MemberPlan, record: Recorder) {
    this.#plan = plan;
    this.#record = record;
    this.#draw = new Draw(plan.seed);
    this.#workMs = plan.workMs;
  }

  /** Resolves after `leave`, when all work has ended, with the objects that must not stay in memory. */
  async run(): Promise<WeakRef<object>[]> {
    const record = this.#record;
    const options = { logger: recordingLogger(record), signal: this.#signal };
    const connector = new ZookeeperConsumerConnector(this.#plan.settings as ConnectorSettings, options);
    this.#connector = connector;
    this.#remains.push(new WeakRef(connector));
    record({ type: 'started', order: this.#plan.order, isCooperative: this.#plan.isCooperative });
    recordEvents(connector, record);
    this.#changes = this.#join(connector);
    await connector.closed;
    await this.#changes;
    await Promise.all(this.#loops);
    await Promise.all(this.#working);

    if (getEventListeners(this.#signal, 'abort').length > 0)
      record({ type: 'leftover', what: 'a listener on the signal' });
    const metrics = connector.metrics();
    if (metrics['fetch-queue-size'] > 0 || metrics['bytes-queued'] !== 0)
      record({ type: 'leftover', what: `${metrics['bytes-queued']} bytes in its queues` });
    this.#connector = null;
    return this.#remains;
  }

  obey(command: Command): void {
    if (typeof command === 'object') this.#changes = this.#changes.then(() => this.#change(command));
    if (command === 'hold' || command === 'continue') this.#mustHold = command === 'hold';
    if (command === 'continue') for (const finish of this.#held.splice(0)) finish();
    if (command === 'hurry') this.#workMs = 0;
    if (command === 'leave') {
      this.#isLeaving = true;
      this.#record({ type: 'leaving' });
      void this.#connector?.shutdown().then(() => this.#record({ type: 'left' }));
    }
  }

  get #options() {
    return { keyDecoder: decoders.utf8, valueDecoder: decoders.utf8, signal: this.#signal };
  }

  /** During an outage the first join may reject, and can then be repeated. */
  async #join(connector: ZookeeperConsumerConnector): Promise<void> {
    while (!this.#isLeaving) {
      try {
        this.#start(await this.#subscribe(connector));
        return;
      } catch (error) {
        if (!ConnectorError.is(error)) throw error;
        this.#record({ type: 'log', text: `could not join: ${error.code}: ${error.message}` });
        await delay(JOIN_RETRY_MS);
      }
    }
  }

  async #subscribe(connector: ZookeeperConsumerConnector): Promise<StreamsByTopic> {
    const { subscription, topics, threads } = this.#plan;
    if (subscription === 'names')
      return connector.createMessageStreams(new Map(topics.map((topic) => [topic, threads])), this.#options);
    const others = ['none', ...TOPICS.filter((topic) => !topics.includes(topic))];
    const filter =
      subscription === 'whitelist' ? new Whitelist(topics.join('|')) : new Blacklist(others.join('|'));
    return new Map([[null, await connector.createMessageStreamsByFilter(filter, threads, this.#options)]]);
  }

  async #change({ kind, topic }: StreamChange): Promise<void> {
    const connector = this.#connector;
    if (connector === null || this.#isLeaving) return;
    try {
      if (kind === 'remove streams') await this.#remove(connector, topic);
      else this.#start(await connector.addMessageStreams({ [topic]: this.#plan.threads }, this.#options));
    } catch (error) {
      if (!ConnectorError.is(error) || error.code !== 'CONNECTOR_CLOSED') throw error;
    }
  }

  async #remove(connector: ZookeeperConsumerConnector, topic: string): Promise<void> {
    const loops = this.#wanted.get(topic) ?? [];
    this.#wanted.delete(topic);
    this.#record({ type: 'removing', topic });
    const call = connector.removeMessageStreams([topic]);
    await Promise.race([call, ...loops]);
    this.#record({ type: 'streams ending', topic });
    await call;
    // Slow work can keep a loop for longer, while the topic is added again.
    void Promise.all(loops).then(() => this.#record({ type: 'removed', topic }));
  }

  #start(streamsByTopic: StreamsByTopic): void {
    for (const [topic, streams] of streamsByTopic) {
      this.#record({ type: 'reading', topic });
      const loops = streams.map(async (stream) => {
        this.#remains.push(new WeakRef(stream));
        await this.#read(stream);
        if (!this.#isLeaving && this.#wanted.get(topic) === loops)
          this.#record({ type: 'crash', text: 'a loop has ended by itself' });
      });
      this.#wanted.set(topic, loops);
      this.#loops.push(...loops);
    }
  }

  async #read(stream: Stream): Promise<void> {
    const { loop, concurrency, order, commits } = this.#plan;
    const work = async (messages: readonly Message<string, string>[]): Promise<void> => {
      const working = this.#process(messages);
      this.#working.add(working);
      await working;
      this.#working.delete(working);
      if (commits && this.#draw.chance(0.1)) void this.#commit(stream);
    };
    const maxMessages = 4;
    if (loop === 'for await') for await (const message of stream) await work([message]);
    if (loop === 'batches')
      for await (const { messages } of stream.batches({ maxMessages })) await work(messages);
    if (loop === 'forEach') await stream.forEach((message) => work([message]), { concurrency, order });
    if (loop === 'forEachBatch')
      await stream.forEachBatch(({ messages }) => work(messages), { concurrency, order, maxMessages });
  }

  async #process(messages: readonly Message<string, string>[]): Promise<void> {
    const deliveredMs = nowMs();
    for (const message of messages) {
      const { offset, key, timestampType } = message;
      const isStripped = this.#plan.expectsTimestamps && timestampType === null;
      const value = `${message.value ?? ''}${isStripped ? ' without a timestamp' : ''}`;
      this.#record(
        { type: 'delivered', partition: keyOf(message), offset, key: key ?? '', value },
        deliveredMs,
      );
    }
    if (this.#mustHold) {
      this.#mustHold = false;
      await new Promise<void>((resolve) => this.#held.push(resolve));
    } else if (this.#workMs > 0) await delay(this.#draw.number(this.#workMs));
    for (const message of messages) {
      this.#record({ type: 'processed', partition: keyOf(message), offset: message.offset, deliveredMs });
    }
  }

  async #commit(stream: Stream): Promise<void> {
    try {
      await stream.commitOffsets();
    } catch (error) {
      if (!ConnectorError.is(error) || !['COMMIT_FAILED', 'CONNECTOR_CLOSED'].includes(error.code))
        throw error;
      this.#record({ type: 'log', text: `commitOffsets: ${error.message}` });
    }
  }
}
