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
import { TOPICS, type MemberPlan } from '../plan/Schedule';
import { recordEvents, recordingLogger, type Recorder } from './recordEvents';

/** `hold`: the next work does not finish before `continue`. `hurry`: from now on, work takes no time. */
export type Command = 'hold' | 'continue' | 'hurry' | 'leave';

type Stream = KafkaStream<string, string>;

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
    record({ type: 'started', order: this.#plan.order });
    recordEvents(connector, record);
    const streams = await this.#join(connector);
    await Promise.all(streams.map((stream) => this.#read(stream)));
    await Promise.all([connector.closed, ...this.#working]);

    if (getEventListeners(this.#signal, 'abort').length > 0)
      record({ type: 'leftover', what: 'a listener on the signal' });
    const metrics = connector.metrics();
    if (metrics['fetch-queue-size'] > 0 || metrics['bytes-queued'] !== 0)
      record({ type: 'leftover', what: `${metrics['bytes-queued']} bytes in its queues` });
    this.#connector = null;
    return [connector, ...streams].map((one) => new WeakRef(one));
  }

  obey(command: Command): void {
    if (command === 'hold' || command === 'continue') this.#mustHold = command === 'hold';
    if (command === 'continue') for (const finish of this.#held.splice(0)) finish();
    if (command === 'hurry') this.#workMs = 0;
    if (command === 'leave') {
      this.#isLeaving = true;
      this.#record({ type: 'leaving' });
      void this.#connector?.shutdown().then(() => this.#record({ type: 'left' }));
    }
  }

  /** During an outage the first join may reject, and can then be repeated. */
  async #join(connector: ZookeeperConsumerConnector): Promise<Stream[]> {
    while (!this.#isLeaving) {
      try {
        return await this.#subscribe(connector);
      } catch (error) {
        if (!ConnectorError.is(error)) throw error;
        this.#record({ type: 'log', text: `could not join: ${error.code}: ${error.message}` });
        await delay(JOIN_RETRY_MS);
      }
    }
    return [];
  }

  async #subscribe(connector: ZookeeperConsumerConnector): Promise<Stream[]> {
    const { subscription, topics, threads } = this.#plan;
    const options = { keyDecoder: decoders.utf8, valueDecoder: decoders.utf8, signal: this.#signal };
    if (subscription === 'names') {
      const streams = await connector.createMessageStreams(
        new Map(topics.map((topic) => [topic, threads])),
        options,
      );
      return [...streams.values()].flat();
    }
    const others = ['none', ...TOPICS.filter((topic) => !topics.includes(topic))];
    const filter =
      subscription === 'whitelist' ? new Whitelist(topics.join('|')) : new Blacklist(others.join('|'));
    return connector.createMessageStreamsByFilter(filter, threads, options);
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
    if (!this.#isLeaving) this.#record({ type: 'crash', text: 'a loop has ended without a shutdown' });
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
