import { EventEmitter, once } from 'node:events';
import { PassThrough } from 'node:stream';

import { ZookeeperConsumerConnector } from '../../lib';
import { runCommandLine } from '../../lib/cli/runCommandLine';
import { delay } from '../../lib/common/delay';
import { EmbeddedCluster } from '../../lib/testing';
import { waitFor } from '../../spec/support/waitFor';

const TOPICS = { orders: 12, payments: 6, clicks: 8 };
const TICK_MS = 100;
const MESSAGES_PER_TICK = 5;
const MESSAGES_PER_BATCH = 10;

type Topic = keyof typeof TOPICS;

export interface Team {
  readonly group: string;
  readonly membership: 'zookeeper' | 'coordinator' | 'migrating';
  readonly topic: Topic;
  /** How long a member needs for a message. Each topic gets one every 20 ms. */
  readonly workMs: number;
}

/** The cluster, the members and the monitor of `--page`, all in this process. */
export class Shop {
  readonly #cluster = EmbeddedCluster.start({ kafka: '3.9', brokers: 3, topics: TOPICS });
  readonly #stopping = new AbortController();
  readonly #members = new Set<ZookeeperConsumerConnector>();
  readonly #work: Promise<unknown>[] = [];
  readonly #clock = new EventEmitter();
  #produced = 0;
  #fail: (error: unknown) => void = () => undefined;
  /** Rejects when something that runs in the background fails. */
  readonly failure = new Promise<never>((_, reject) => (this.#fail = reject));

  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Writes messages as if they had arrived one by one until now. */
  async produce(topic: Topic, count: number): Promise<void> {
    const first = this.#produced;
    this.#produced += count;
    (await this.#cluster).produce(
      topic,
      Array.from({ length: count }, (_, n) => ({
        partition: Math.floor(Math.random() * TOPICS[topic]),
        value: String(first + n),
        timestampMs: Date.now() - ((count - n) * TICK_MS) / MESSAGES_PER_TICK,
      })),
    );
  }

  keepProducing(): void {
    const loop = async (): Promise<void> => {
      while (!this.signal.aborted) {
        for (const topic of Object.keys(TOPICS) as Topic[]) await this.produce(topic, MESSAGES_PER_TICK);
        await delay(TICK_MS, this.signal);
        this.#clock.emit('tick');
      }
    };
    this.#watch(loop());
  }

  /** Starts a member. Resolves with the function that stops it. */
  async join({ group, membership, topic, workMs }: Team, name: string): Promise<() => Promise<void>> {
    const { zookeeperConnect, bootstrapServers } = await this.#cluster;
    this.signal.throwIfAborted();
    const connector = new ZookeeperConsumerConnector(
      {
        'group.id': group,
        'group.membership': membership,
        'client.id': name,
        'auto.commit.interval.ms': 1000,
        'zookeeper.connect': zookeeperConnect,
        'bootstrap.servers': bootstrapServers,
        'consumer.id': name,
      },
      { logger: null },
    );
    this.#members.add(connector);
    const [stream] = (await connector.createMessageStreams({ [topic]: 1 })).get(topic) ?? [];
    stream
      ?.forEachBatch(({ messages }) => this.#spend(workMs * messages.length), {
        maxMessages: MESSAGES_PER_BATCH,
      })
      .catch(this.#fail);
    return async () => {
      await connector.shutdown();
      this.#members.delete(connector);
    };
  }

  /** Runs `zkconsumer monitor`. Resolves with its arguments and the address that it prints. */
  async monitor(): Promise<{ readonly args: readonly string[]; readonly url: string }> {
    const args = [
      'monitor',
      '--zookeeper',
      (await this.#cluster).zookeeperConnect,
      '--port',
      '0',
      '--interval',
      '1',
    ];
    const stdout = new PassThrough({ encoding: 'utf8' });
    this.#watch(
      runCommandLine(args, { stdin: new PassThrough(), stdout, stderr: process.stderr }, this.signal).then(
        (code) => {
          if (!this.signal.aborted) throw new Error(`The monitor has exited with ${code}.`);
        },
      ),
    );
    const line = await waitFor(() => stdout.read() as string | null, {
      description: 'the address of the page',
    });
    return { args, url: line.trim() };
  }

  /** Stops everything that was started. Can be called at any time. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.allSettled([...this.#work, ...Array.from(this.#members, (member) => member.shutdown())]);
    await (await this.#cluster.catch(() => null))?.stop();
  }

  /** Counts the producer's ticks, so that a busy machine slows both sides alike, and each group keeps its trend. */
  async #spend(ms: number): Promise<void> {
    for (let left = ms; left > 0 && !this.signal.aborted; left -= TICK_MS) await once(this.#clock, 'tick');
  }

  #watch(work: Promise<unknown>): void {
    this.#work.push(work.catch(this.#fail));
  }
}
