import { getEventListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

import {
  Blacklist,
  ConnectorError,
  decoders,
  Whitelist,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type TopicPartition,
} from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import { FENCED_INSTANCE_ID } from '../../../../lib/kafka/protocol/errorCodes';
import { Draw } from '../../../support/Draw';
import { TOPICS, type MemberPlan, type StreamChange } from '../plan/Schedule';
import { Calls, type Stream } from './Calls';
import { listenerOf } from './listenerOf';
import { Delays } from './Delays';
import { Loops, type Messages, type Surroundings } from './Loops';
import { recordEvents, recordingLogger, type Recorder } from './recordEvents';
import { Tasks } from './Tasks';
import { Windows } from './Windows';

/**
 * What a schedule can tell an application to do. The less obvious commands are:
 * - `hold`: the next handler call that starts does not finish until the command `continue`.
 * - `hold at`: the handler call for the given message does not finish until the command `continue`.
 * - `hurry`: from now on, work takes no time, and the application stops its random seeks, pauses and failures.
 * - `rewind`: seek to offset 0.
 */
export type Command =
  | 'hold'
  | 'continue'
  | 'hurry'
  | 'commit'
  | 'leave'
  | StreamChange
  | (TopicPartition & ({ readonly kind: 'rewind' } | { readonly kind: 'hold at'; readonly offset: number }));

/** Streams by topic name. The streams of a whitelist or blacklist are stored under the key `null`. */
type StreamsByTopic = ReadonlyMap<string | null, readonly Stream[]>;

const JOIN_RETRY_MS = 500;

/** The test application that each group member runs. It uses only the public API, and records what it observes. */
export class Application {
  readonly #plan: MemberPlan;
  readonly #record: Recorder;
  readonly #draw: Draw;
  /**
   * An abort signal for detecting leaked listeners. Like the signal of a long-running program, it is never aborted and
   * outlives the connector. After shutdown, `run` checks that the connector has removed its listeners from this signal.
   */
  readonly #signal = new AbortController().signal;
  /**
   * The connector, and the helpers of its loops, which make random calls on it. This field is set to null when
   * `run` ends, so that the connector can be garbage-collected.
   */
  #running: (Surroundings & { readonly connector: ZookeeperConsumerConnector }) | null = null;
  #workMs: number;
  #mustHold: ((messages: Messages) => boolean) | null = null;
  readonly #held: (() => void)[] = [];
  readonly #tasks = new Tasks();
  readonly #delays: Delays | null;
  #isLeaving = false;
  /** Resolves when the first streams exist, and all requested additions and removals of streams are done. */
  #changes = Promise.resolve();
  readonly #loops: Promise<void>[] = [];
  /**
   * The promises of the running consume loops, for each topic that is still subscribed. These loops must run until
   * shutdown. If one ends earlier, the application records a crash.
   */
  readonly #wanted = new Map<string | null, Promise<void>[]>();
  readonly #remains: WeakRef<object>[] = [];

  constructor(plan: MemberPlan, record: Recorder) {
    this.#plan = plan;
    this.#record = record;
    this.#draw = new Draw(plan.seed);
    this.#workMs = plan.workMs;
    const { delayShare } = plan.habits;
    this.#delays =
      delayShare === undefined ? null : new Delays(delayShare, this.#draw, record, this.#tasks.calm);
  }

  /**
   * Runs the application until it has been told to `leave` and all work has ended. Resolves with weak references to the
   * connector and its streams, so that the caller can check that they are garbage-collected.
   */
  async run(): Promise<WeakRef<object>[]> {
    const record = this.#record;
    const options = { logger: recordingLogger(record), signal: this.#signal };
    const connector = new ZookeeperConsumerConnector(this.#plan.settings as ConnectorSettings, options);
    const [draw, tasks] = [this.#draw, this.#tasks];
    const calls = new Calls(connector, this.#plan, record, draw, tasks);
    const around = this.#surroundings(calls);
    this.#running = { ...around, connector };
    this.#remains.push(new WeakRef(connector));
    const { loop, order, concurrency, isCooperative, latency, topics, habits } = this.#plan;
    const { marks, fillMs, decodeMs, listener, retries } = habits;
    const hasLittleMemory = 'queued.max.bytes' in this.#plan.settings;
    const traits = { loop, order, isCooperative, latency, topics, marks, fillMs, decodeMs, hasLittleMemory };
    record({ type: 'started', ...traits, concurrency, retries, hasListener: listener !== null });
    const recordOwned = recordEvents(connector, record);
    if (listener !== null)
      connector.setConsumerRebalanceListener(
        listenerOf(listener, { calls, tasks, draw, record, recordOwned }),
      );
    connector.on('connector:closed', ({ error }) => {
      if (!isFenced(error)) return;
      record({ type: 'fenced' });
      this.obey('leave');
    });
    calls.startTimers();
    this.#changes = this.#join(connector, around);
    await connector.closed;
    await this.#changes;
    tasks.calmDown();
    await Promise.all(this.#loops);
    await tasks.finish();

    if (getEventListeners(this.#signal, 'abort').length > 0)
      record({ type: 'leftover', what: 'a listener on the signal' });
    const metrics = connector.metrics();
    if (metrics['fetch-queue-size'] > 0 || metrics['bytes-queued'] !== 0)
      record({ type: 'leftover', what: `${metrics['bytes-queued']} bytes in its queues` });
    this.#running = null;
    return this.#remains;
  }

  obey(command: Command): void {
    if (typeof command === 'object') {
      if ('member' in command) this.#changes = this.#changes.then(() => this.#change(command));
      else if (command.kind === 'rewind') void this.#running?.calls.startFromFirst(command);
      else
        this.#mustHold = (all) =>
          all.some((one) => keyOf(one) === keyOf(command) && one.offset === command.offset);
    }
    if (command === 'commit') this.#running?.calls.commitAfterWork(undefined);
    if (command === 'hold' || command === 'continue') this.#mustHold = command === 'hold' ? () => true : null;
    if (command === 'continue') for (const finish of this.#held.splice(0)) finish();
    if (command === 'hurry') {
      this.#workMs = 0;
      this.#tasks.calmDown();
    }
    if (command === 'leave') {
      this.#isLeaving = true;
      this.#record({ type: 'leaving' });
      void this.#running?.connector.shutdown().then(() => this.#record({ type: 'left' }));
    }
  }

  get #options() {
    const valueDecoder =
      this.#plan.habits.decodeMs > 0 ? decoders.awaited((bytes) => this.#decodeSlowly(bytes)) : decoders.utf8;
    return { keyDecoder: decoders.utf8, valueDecoder, signal: this.#signal };
  }

  /** Creates the first streams and starts their loops. Retries if that fails, as it may during an outage. */
  async #join(connector: ZookeeperConsumerConnector, around: Surroundings): Promise<void> {
    while (!this.#isLeaving) {
      try {
        this.#start(await this.#subscribe(connector), around, false);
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
    if (this.#running === null || this.#isLeaving) return;
    const { connector, ...around } = this.#running;
    try {
      if (kind === 'remove streams') await this.#remove(connector, topic);
      else
        this.#start(
          await connector.addMessageStreams({ [topic]: this.#plan.threads }, this.#options),
          around,
          true,
        );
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
    // Do not wait for the loops to end. Slow work can keep a loop running while the next change adds the topic again.
    void Promise.all(loops).then(() => this.#record({ type: 'removed', topic }));
  }

  #surroundings(calls: Calls): Surroundings {
    const around = {
      calls,
      tasks: this.#tasks,
      draw: this.#draw,
      record: this.#record,
      delays: this.#delays,
      spendTime: this.#spendTime,
    };
    const { windows } = this.#plan.habits;
    return { ...around, windows: windows === undefined ? null : new Windows(this.#plan, windows, around) };
  }

  #start(streamsByTopic: StreamsByTopic, around: Surroundings, isAdded: boolean): void {
    for (const [topic, streams] of streamsByTopic) {
      this.#record({ type: 'reading', topic, isAdded });
      const loops = streams.map(async (stream) => {
        this.#remains.push(new WeakRef(stream));
        try {
          await new Loops(stream, this.#plan, around).run();
        } catch (error) {
          if (isFenced(error)) return;
          throw error;
        }
        if (!this.#isLeaving && this.#wanted.get(topic) === loops)
          this.#record({ type: 'crash', text: 'a loop has ended by itself' });
      });
      this.#wanted.set(topic, loops);
      this.#loops.push(...loops);
    }
  }

  readonly #spendTime = async (messages: Messages): Promise<void> => {
    if (this.#mustHold?.(messages) === true) {
      this.#mustHold = null;
      await new Promise<void>((resolve) => this.#held.push(resolve));
    } else if (this.#workMs > 0) await delay(this.#draw.number(this.#workMs));
  };

  async #decodeSlowly(bytes: Buffer): Promise<string> {
    if (!this.#tasks.calm.aborted)
      await this.#tasks.add(delay(this.#draw.number(this.#plan.habits.decodeMs)));
    return bytes.toString();
  }
}

function isFenced(error: unknown): boolean {
  return ConnectorError.is(error) && error.context.brokerCode === FENCED_INSTANCE_ID;
}
