import { performance } from 'node:perf_hooks';

import {
  ZookeeperConsumerConnector,
  type Codecs,
  type ConnectorConfig,
  type ConnectorEvents,
  type ConnectorSettings,
  type KafkaStream,
  type Logger,
  type SaslLogin,
  type StreamOptions,
  type TopicPartition,
} from '../../../lib';
import { EVENT_NAMES } from '../../../lib/common/events';
import { nextInOrder } from '../order';
import { JOIN_LIMIT_MS, waitFor, withDeadline } from '../waitFor';
import { LogTail } from './LogTail';
import { shortSession } from './shortSession';
import { subscribe, type MemberSubscription } from './subscription';

const LIMIT_MS = 90_000;

/**
 * The default settings. The auto-commit interval is longer than a test, so that a spec notices if a rebalance or
 * shutdown fails to commit.
 */
const DEFAULTS = {
  'zookeeper.session.timeout.ms': 6000,
  'zookeeper.connection.timeout.ms': 15_000,
  'rebalance.backoff.ms': 500,
  'auto.commit.interval.ms': 600_000,
} as const;

export type LocalMemberOptions<K = Buffer, V = Buffer> = MemberSubscription & {
  readonly zookeeperConnect: string;
  readonly group: string;
  readonly properties?: Partial<ConnectorConfig>;
  readonly streams?: StreamOptions<K, V>;
  readonly logger?: Logger;
  readonly codecs?: Partial<Codecs>;
  readonly sasl?: SaslLogin;
  /** Whether `start` runs a loop over each stream, which collects its messages. Default: true. */
  readonly consume?: boolean;
  /** Called with each message of a stream. If it returns a promise, the next message is read only after it resolves. */
  readonly handle?: (message: CollectedMessage) => unknown;
};

export interface CollectedMessage extends TopicPartition {
  /** A sequence number from `nextInOrder`, which orders all messages, events and requests of this process. */
  readonly at: number;
  /** `performance.now()` when the member read the message from its stream. */
  readonly atMs: number;
  readonly threadId: string;
  readonly offset: number;
  readonly value: string | null;
}

export type EmittedEvent = {
  [E in keyof ConnectorEvents]: {
    /** A sequence number from `nextInOrder`, which orders all messages, events and requests of this process. */
    readonly at: number;
    readonly atMs: number;
    readonly event: E;
    readonly payload: ConnectorEvents[E];
  };
}[keyof ConnectorEvents];

let made = 0;

/** A connector in the spec's own process. This class records the connector's events and the messages of its streams. */
export class LocalMember<K = Buffer, V = Buffer> implements AsyncDisposable {
  readonly connector: ZookeeperConsumerConnector;
  /** The number of streams per topic. Empty if the member subscribes with a filter. */
  readonly topics: Readonly<Record<string, number>>;
  /** The messages of all streams, in the order of delivery. */
  readonly messages: CollectedMessage[] = [];
  /** The errors thrown by a stream or by the `handle` option. Each one ended the loop that was reading that stream. */
  readonly errors: unknown[] = [];
  readonly events: EmittedEvent[] = [];
  /**
   * The warnings and errors that the connector has logged. Both lists stay empty if the spec passes its own `logger`.
   */
  readonly logged: Readonly<Record<'warnings' | 'errors', string[]>> = { warnings: [], errors: [] };
  /** The thread ids of the streams whose consuming loop has ended. */
  readonly endedThreads = new Set<string>();
  /** The streams, keyed by topic or, for a filter, by its regex. The map is empty until `start` has created them. */
  streams: ReadonlyMap<string, readonly KafkaStream<K, V>[]> = new Map();
  readonly #options: LocalMemberOptions<K, V>;
  readonly #loops: Promise<void>[] = [];
  readonly #logTail = new LogTail((level, text) =>
    this.logged[level === 'warn' ? 'warnings' : 'errors'].push(text),
  );

  constructor(options: LocalMemberOptions<K, V>) {
    this.#options = options;
    this.topics = options.topics ?? {};
    this.connector = new ZookeeperConsumerConnector(
      {
        ...DEFAULTS,
        ...shortSession(options.properties),
        // Omit `zookeeper.connect` if the brokers coordinate the group. With that setting, the connector would log a
        // warning whenever it starts in such a group and finds no committed offsets.
        ...(options.properties?.['group.membership'] !== 'coordinator' && {
          'zookeeper.connect': options.zookeeperConnect,
        }),
        // Many specs leave a message unfinished, and would wait for 25 s in each rebalance and shutdown.
        ...(options.properties?.['group.membership'] !== 'coordinator' && {
          'rebalance.drain.timeout.ms': 2000,
        }),
        'group.id': options.group,
        'consumer.id': `local-${process.pid}-${++made}`,
        ...options.properties,
      } as ConnectorSettings,
      {
        logger: options.logger ?? this.#logTail,
        ...(options.codecs === undefined ? {} : { codecs: options.codecs }),
        ...(options.sasl && { sasl: options.sasl }),
      },
    );
    for (const event of EVENT_NAMES) {
      this.connector.on(event, (payload) => {
        this.events.push({ at: nextInOrder(), atMs: performance.now(), event, payload } as EmittedEvent);
      });
    }
  }

  /** Creates and starts a member, and resolves when it has its streams. If the start fails, the member is shut down. */
  static async start<K = Buffer, V = Buffer>(options: LocalMemberOptions<K, V>): Promise<LocalMember<K, V>> {
    const member = new LocalMember<K, V>(options);
    try {
      return await member.start();
    } catch (error) {
      await member.connector.shutdown();
      throw error;
    }
  }

  /** Resolves when the member has its streams. Rejects after the time limit, with the member's events and log. */
  async start(limitMs = JOIN_LIMIT_MS): Promise<this> {
    const subscribed = subscribe(this.connector, this.#options, this.#options.streams);
    const details = (): string => `${this.log}\n${this.#logTail.text}`;
    this.streams = await withDeadline(subscribed, limitMs, 'the join of a member', details);
    if (this.#options.consume !== false) this.consume();
    return this;
  }

  get consumerId(): string {
    return this.connector.consumerId;
  }

  /** Each "topic/partition" that the member owns, sorted as text. */
  get owned(): string[] {
    return this.connector
      .ownedPartitions()
      .map(({ topic, partition }) => `${topic}/${partition}`)
      .sort();
  }

  /** The thread id of each "topic/partition" that the member owns. */
  get threads(): Map<string, string> {
    const owned = this.connector.ownedPartitions();
    return new Map(owned.map(({ topic, partition, threadId }) => [`${topic}/${partition}`, threadId]));
  }

  /** The member's partitions and last events, for error messages. */
  get log(): string {
    const last = this.events
      .slice(-12)
      .map(({ event, payload }) => `\n  ${event} ${JSON.stringify(payload)}`);
    const state = `owns ${this.owned.join(' ')}, has ${this.messages.length} messages`;
    return `${this.consumerId} ${state}${last.join('')}`;
  }

  /**
   * Returns stream `n` of a topic. For a filter, pass its regex as `topic`. The default is the member's first stream.
   */
  stream(topic = [...this.streams.keys()][0] ?? '', n = 0): KafkaStream<K, V> {
    const stream = this.streams.get(topic)?.[n];
    if (stream === undefined) throw new Error(`There is no stream ${n} of ${topic}`);
    return stream;
  }

  /** Starts one loop per stream in `streams` (default: all), which appends the messages it reads to `messages`. */
  consume(streams: readonly KafkaStream<K, V>[] = [...this.streams.values()].flat()): void {
    for (const stream of streams) this.#loops.push(this.#collect(stream));
  }

  /** Returns the payloads of all events named `event` that the connector has emitted so far. */
  eventsOf<E extends keyof ConnectorEvents>(event: E): ConnectorEvents[E][] {
    return this.events
      .filter((one) => one.event === event)
      .map(({ payload }) => payload as ConnectorEvents[E]);
  }

  /** Returns all events named `event` that the connector has emitted so far, with their times and sequence numbers. */
  timedEventsOf<E extends keyof ConnectorEvents>(event: E): Extract<EmittedEvent, { event: E }>[] {
    return this.events.filter((one): one is Extract<EmittedEvent, { event: E }> => one.event === event);
  }

  /** Resolves when the member has received at least `count` messages. */
  async untilReceived(count: number): Promise<void> {
    await waitFor(() => this.messages.length >= count, {
      timeoutMs: LIMIT_MS,
      description: `${count} messages`,
      details: () => this.log,
    });
  }

  /** Shuts the connector down, and waits until the loops that read its streams have ended. */
  async stop(): Promise<void> {
    await this.connector.shutdown();
    await Promise.all(this.#loops);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #collect(stream: KafkaStream<K, V>): Promise<void> {
    const { threadId } = stream;
    const { handle } = this.#options;
    try {
      for await (const { topic, partition, offset, value } of stream) {
        const [at, atMs] = [nextInOrder(), performance.now()];
        const message = { at, atMs, threadId, topic, partition, offset, value: textOf(value) };
        this.messages.push(message);
        if (handle !== undefined) await handle(message);
      }
    } catch (error) {
      this.errors.push(error);
    }
    this.endedThreads.add(threadId);
  }
}

function textOf(value: unknown): string | null {
  if (value === null || typeof value === 'string') return value;
  return Buffer.isBuffer(value) ? value.toString() : JSON.stringify(value);
}

/** Returns the id of the member's latest ZooKeeper session. */
export function sessionOf(member: Pick<LocalMember, 'eventsOf'>): string {
  return member.eventsOf('session:connected').at(-1)?.sessionId ?? '';
}

/**
 * Counts a member's rebalances:
 * - `caused`: the rebalance attempts, except those that the connector starts periodically (trigger `interval`).
 * - `changed`: the finished rebalances that found something to change, whatever their trigger.
 */
export function rebalancesOf(member: LocalMember): { readonly caused: number; readonly changed: number } {
  return {
    caused: member.eventsOf('rebalance:started').filter(({ trigger }) => trigger !== 'interval').length,
    changed: member.eventsOf('rebalance:finished').filter(({ changed }) => changed).length,
  };
}
