import path from 'node:path';

import { JavaProcess } from '../cluster/JavaProcess';
import { compileJava, kafkaJars } from '../cluster/kafkaJars';
import type { MemberSubscription } from '../members/subscription';
import { waitFor, withDeadline } from '../waitFor';

/** The Java classes in this folder that make up the program JvmMember.java. They are compiled together. */
const SOURCES = ['JvmMember', 'AssignmentReport', 'JsonLines', 'OwnerNodes', 'StreamThreads', 'TakenChunks'];

const START_LIMIT_MS = 90_000;
const STOP_LIMIT_MS = 90_000;

/** Default settings of a member, with short backoff and commit intervals so that the specs run faster. */
const DEFAULTS = {
  'zookeeper.sync.time.ms': '500',
  'auto.offset.reset': 'smallest',
  'auto.commit.interval.ms': '500',
  'rebalance.max.retries': '10',
};

/** The Kafka release of the Scala connector. A connector can read from brokers of its own release and later ones. */
export type JvmRelease = '0.8.2.2' | '0.10.2.2' | '1.1.1';

export type JvmMemberOptions = MemberSubscription & {
  readonly zookeeperConnect: string;
  readonly group: string;
  /** The Kafka release to take the connector from. Default: '0.8.2.2', which can read from all later brokers. */
  readonly release?: JvmRelease;
  /** Settings of the consumer, such as "consumer.id". */
  readonly properties?: Readonly<Record<string, string>>;
};

export interface JvmMessage {
  readonly threadId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
}

type JvmEvent =
  | { readonly event: 'started'; readonly consumerId: string }
  | { readonly event: 'owned' | 'assigned'; readonly partitions: Readonly<Record<string, string>> }
  | { readonly event: 'ownedCount'; readonly count: number }
  | ({ readonly event: 'message'; readonly chunk: number } & JvmMessage)
  | { readonly event: 'holding' }
  | { readonly event: 'error'; readonly message: string }
  | { readonly event: 'done'; readonly count: number };

let started = 0;

/** Runs Kafka's original Scala connector in a separate JVM, as a member of a group. */
export class JvmMember implements AsyncDisposable {
  /** The delivered messages, in the order of delivery. */
  readonly messages: JvmMessage[] = [];
  readonly errors: string[] = [];
  /**
   * The delivered messages, grouped by the fetched chunk that they came in. The key is "threadId topic chunkNumber".
   */
  readonly #chunks = new Map<string, JvmMessage[]>();
  readonly #jvm: JavaProcess;
  #owned: ReadonlyMap<string, string> = new Map();
  #assigned: ReadonlyMap<string, string> | null = null;
  /** All values of the metric OwnedPartitionsCount that the JVM has reported. */
  readonly #ownedCounts: number[] = [];
  #consumerId: string | null = null;
  /** Whether the JVM has reported that the member has committed and left the group. */
  #done = false;
  #isHolding = false;

  private constructor(classpath: readonly string[], args: readonly string[]) {
    this.#jvm = new JavaProcess({
      classpath,
      mainClass: 'JvmMember',
      args,
      flags: ['-Xmx64m'],
      onLine: (line) => this.#receive(line),
    });
  }

  /** Resolves when the member has registered and tried its first rebalance. */
  static async start(options: JvmMemberOptions): Promise<JvmMember> {
    const { release = '0.8.2.2' } = options;
    const jars = await kafkaJars(release);
    const sources = SOURCES.map((name) => path.join(__dirname, `${name}.java`));
    const classes = await compileJava(`member-${release}`, sources, jars);
    const properties: Record<string, string> = {
      ...DEFAULTS,
      'zookeeper.connect': options.zookeeperConnect,
      'group.id': options.group,
      'consumer.id': `jvm-${process.pid}-${++started}`,
      ...options.properties,
    };
    const args = [...pairsOf(properties), '--', ...argumentsOf(options)];
    const member = new JvmMember([classes, ...jars], args);
    try {
      await waitFor(() => member.#jvm.hasExited || member.#consumerId !== null, {
        timeoutMs: START_LIMIT_MS,
        description: 'registration of the JVM member',
        details: () => member.#jvm.logTail(),
      });
      if (member.#consumerId === null) throw new Error(`The JVM member has exited. ${member.#jvm.logTail()}`);
      return member;
    } catch (error) {
      await member.kill();
      throw error;
    }
  }

  /** The member's name in /consumers/GROUP/ids: `group.id` and `consumer.id`, joined by an underscore. */
  get consumerId(): string {
    return this.#consumerId ?? '';
  }

  /** The thread id of each "topic/partition" that this member owns in ZooKeeper, as last reported by the JVM. */
  get owned(): ReadonlyMap<string, string> {
    return this.#owned;
  }

  /**
   * The assignment that this member computed in its last rebalance, as a map from "topic/partition" to thread id. The
   * map includes the partitions of other members. With `range`, it covers only the topics that this member reads.
   *
   * Null before the first successful rebalance, and always null with Kafka 0.8, which does not report assignments.
   */
  get assigned(): ReadonlyMap<string, string> | null {
    return this.#assigned;
  }

  /** The delivered messages, grouped by the chunk that they were fetched in. */
  get chunks(): JvmMessage[][] {
    return [...this.#chunks.values()];
  }

  /** Reads the connector's JMX metric OwnedPartitionsCount, which is 0 during a rebalance. */
  async ownedCount(): Promise<number> {
    const before = this.#ownedCounts.length;
    this.#jvm.writeLine('ownedCount');
    await waitFor(() => this.#ownedCounts.length > before, {
      timeoutMs: 10_000,
      description: 'the metric OwnedPartitionsCount',
      details: () => this.#jvm.logTail(),
    });
    return this.#ownedCounts.at(-1) ?? 0;
  }

  /**
   * Blocks a stream's thread right after it has taken a message or a chunk, runs `work`, and then lets the thread
   * continue. This simulates a thread that stalls on a busy machine.
   */
  async whileHolding(what: 'message' | 'chunk', work: () => Promise<void>): Promise<void> {
    this.#isHolding = false;
    this.#jvm.writeLine(`hold ${what}`);
    await waitFor(() => this.#isHolding, {
      description: `a ${what} for the JVM member to hold`,
      details: () => this.#jvm.logTail(),
    });
    await work();
    this.#jvm.writeLine('proceed');
  }

  get pid(): number {
    return this.#jvm.pid;
  }

  get hasExited(): boolean {
    return this.#jvm.hasExited;
  }

  /** The last lines of the JVM's log. */
  get log(): string {
    return this.#jvm.logTail();
  }

  /** Makes the member commit and leave its group, and waits until the JVM has exited. */
  async stop(): Promise<void> {
    if (this.#jvm.hasExited) return;
    this.resume();
    this.#jvm.writeLine('stop');
    try {
      const how = await withDeadline(this.#jvm.exited, STOP_LIMIT_MS, 'shutdown of the JVM member');
      if (!this.#done) throw new Error(`The JVM member exited with ${how} before it had left its group`);
    } catch (error) {
      const log = this.#jvm.logTail();
      await this.kill();
      throw new Error(`The JVM member did not stop cleanly. ${log}`, { cause: error });
    }
  }

  /** Kills the JVM, as in a crash: nothing is committed, and the ZooKeeper session remains until it times out. */
  async kill(): Promise<void> {
    await this.#jvm.kill();
  }

  /** Suspends the process, as a long garbage collection does. */
  pause(): void {
    this.#jvm.pause();
  }

  resume(): void {
    this.#jvm.resume();
  }

  /** Kills the JVM without a clean shutdown, because the cluster may already be gone. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#jvm.hasExited ? Promise.resolve() : this.kill();
  }

  #receive(line: string): boolean {
    if (!line.startsWith('{"event":')) return false;
    const event = JSON.parse(line) as JvmEvent;
    switch (event.event) {
      case 'started':
        this.#consumerId = event.consumerId;
        break;
      case 'owned':
        this.#owned = new Map(Object.entries(event.partitions));
        break;
      case 'assigned':
        this.#assigned = new Map(Object.entries(event.partitions));
        break;
      case 'ownedCount':
        this.#ownedCounts.push(event.count);
        break;
      case 'message': {
        const [message, key] = [messageOf(event), `${event.threadId} ${event.topic} ${event.chunk}`];
        const chunk = this.#chunks.get(key) ?? [];
        chunk.push(message);
        this.#chunks.set(key, chunk);
        this.messages.push(message);
        break;
      }
      case 'holding':
        this.#isHolding = true;
        break;
      case 'error':
        this.errors.push(event.message);
        break;
      case 'done':
        this.#done = true;
        break;
    }
    return true;
  }
}

function messageOf({ threadId, topic, partition, offset, key, value }: JvmMessage): JvmMessage {
  return { threadId, topic, partition, offset, key, value };
}

function pairsOf(map: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(map).map(([name, value]) => `${name}=${value}`);
}

function argumentsOf({ topics = {}, filter }: MemberSubscription): string[] {
  if (filter === undefined) return ['topics', ...pairsOf(topics)];
  const { whitelist, blacklist, streams = 1 } = filter;
  return whitelist === undefined
    ? ['blacklist', blacklist, String(streams)]
    : ['whitelist', whitelist, String(streams)];
}
