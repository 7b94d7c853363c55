import { EmbeddedCluster, type Generation } from '../../lib/testing';
import { waitFor } from '../../spec/support/waitFor';
import { Member } from './Member';
import { NumberProducer } from './NumberProducer';
import type { GroupState, ThreadState } from './picture';

export const BROKERS = 3;
export const GROUP = 'demo';
export const TOPIC = 'numbers';
export const PARTITIONS = 12;
export const SESSION_TIMEOUT_MS = 3000;
const THREADS = 2;

/** Passed to ConsumerGroupExample.ts as --property options. */
const PROPERTIES = {
  'zookeeper.session.timeout.ms': String(SESSION_TIMEOUT_MS),
  'auto.commit.interval.ms': '500',
};
const LIMIT_MS = 30_000;
/** A new member first loads the library's sources, which takes longer than any step on a busy machine. */
const LOAD_LIMIT_MS = 60_000;

/** The demo's cluster, producer and members. */
export class DemoGroup {
  readonly #members: Member[] = [];
  #starting: Promise<EmbeddedCluster> | null = null;
  #cluster: EmbeddedCluster | null = null;
  #producer: NumberProducer | null = null;

  /** Resolves when the brokers are ready and messages are being produced. */
  async start(kafka: Generation): Promise<void> {
    this.#starting = EmbeddedCluster.start({
      kafka,
      brokers: BROKERS,
      topics: { [TOPIC]: PARTITIONS },
    });
    this.#cluster = await this.#starting;
    this.#producer = new NumberProducer(this.#cluster, TOPIC, PARTITIONS);
  }

  /** Stops everything that was started. Can be called at any time. */
  async stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.end('SIGKILL')));
    await this.#producer?.stop();
    await (await this.#starting?.catch(() => null))?.stop();
  }

  get cluster(): EmbeddedCluster {
    return started(this.#cluster);
  }

  get producer(): NumberProducer {
    return started(this.#producer);
  }

  /** All that were started, in that order. */
  get members(): readonly Member[] {
    return this.#members;
  }

  startMember(name: string, properties: Readonly<Record<string, string>> = {}): Member {
    const member = new Member(name, {
      zookeeper: this.cluster.zookeeperConnect,
      group: GROUP,
      topic: TOPIC,
      threads: THREADS,
      properties: { ...PROPERTIES, ...properties },
    });
    this.#members.push(member);
    return member;
  }

  /** The state that the table shows. */
  get state(): GroupState {
    const owners = this.owners();
    const lags = this.#lags();
    return {
      members: this.#members.map((member) => ({
        name: member.name,
        isRunning: !member.hasExited,
        threads: threadsOf(member).map((threadId) => stateOf(threadId, member, owners, lags)),
      })),
      unowned: Array.from({ length: PARTITIONS }, (_, partition) => partition).filter(
        (one) => !owners.has(one),
      ),
      produced: this.producer.produced,
    };
  }

  /** The consumer ids that are registered in ZooKeeper. */
  registered(): string[] {
    const ids = `/consumers/${GROUP}/ids`;
    const [, ...paths] = this.cluster.znodes(ids).keys();
    return paths.map((path) => path.slice(ids.length + 1));
  }

  /** Thread ids by partition, as in the owner nodes in ZooKeeper. */
  owners(): ReadonlyMap<number, string> {
    return this.nodesBelow(`/consumers/${GROUP}/owners/${TOPIC}`);
  }

  /** Committed offsets by partition, from ZooKeeper. */
  offsets(): ReadonlyMap<number, string> {
    return this.nodesBelow(`/consumers/${GROUP}/offsets/${TOPIC}`);
  }

  /** Data of the child nodes by partition, in order. */
  nodesBelow(path: string): ReadonlyMap<number, string> {
    const [, ...nodes] = this.cluster.znodes(path);
    const entries = nodes.map(([at, data]) => [Number(at.slice(path.length + 1)), data] as const);
    // The owner nodes of a group that has moved to the coordinator have children themselves.
    return new Map(entries.filter(([partition]) => !Number.isNaN(partition)).sort(([a], [b]) => a - b));
  }

  /** Waits until these threads own all partitions, the same number each. */
  async shared(threadIds: readonly string[]): Promise<void> {
    await this.until(`all partitions to be shared by ${threadIds.join(', ')}`, () =>
      isEven(this.owners(), threadIds),
    );
  }

  /** Waits for the condition. After a timeout, the error contains the members' output. */
  async until<T>(description: string, condition: () => T | Promise<T>): ReturnType<typeof waitFor<T>> {
    const details = (): string =>
      this.#members.map(({ name, stderr }) => `Output of ${name}:\n${stderr.join('\n')}`).join('\n\n');
    await waitFor(() => this.#members.every(({ stderr }) => stderr.length > 0), {
      timeoutMs: LOAD_LIMIT_MS,
      description: 'the first output of each member',
      details,
    });
    return waitFor(condition, { timeoutMs: LIMIT_MS, description, intervalMs: 50, details });
  }

  /** Messages that are not committed yet, by partition. */
  #lags(): ReadonlyMap<number, number> {
    const stored = this.offsets();
    return new Map(
      this.cluster
        .describeTopic(TOPIC)
        .map(({ partition, endOffset }) => [partition, endOffset - Number(stored.get(partition) ?? 0)]),
    );
  }
}

export function threadsOf({ name }: Member): string[] {
  return Array.from({ length: THREADS }, (_, thread) => `${GROUP}_${name}-${thread}`);
}

export function partitionsOf(owners: ReadonlyMap<number, string>, threadIds: readonly string[]): number[] {
  return [...owners].flatMap(([partition, owner]) => (threadIds.includes(owner) ? [partition] : []));
}

export function isEven(owners: ReadonlyMap<number, string>, threadIds: readonly string[]): boolean {
  return threadIds.every(
    (threadId) => partitionsOf(owners, [threadId]).length === PARTITIONS / threadIds.length,
  );
}

function stateOf(
  threadId: string,
  { received }: Member,
  owners: ReadonlyMap<number, string>,
  lags: ReadonlyMap<number, number>,
): ThreadState {
  const partitions = partitionsOf(owners, [threadId]);
  return {
    threadId,
    partitions,
    lag: partitions.reduce((sum, partition) => sum + (lags.get(partition) ?? 0), 0),
    messages: received.filter((message) => message.threadId === threadId).length,
  };
}

function started<T>(part: T | null): T {
  if (part === null) throw new Error('the demo has not started');
  return part;
}
