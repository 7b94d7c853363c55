import path from 'node:path';

import type { Delivered } from '../checker/deliveries';
import { JavaProcess } from '../cluster/JavaProcess';
import { compileJava, kafkaJars } from '../cluster/kafkaJars';
import { withDeadline } from '../waitFor';

const SOURCES = ['JavaConsumer', 'JsonLines'];
const STOP_LIMIT_MS = 90_000;
const DESERIALIZER = 'org.apache.kafka.common.serialization.ByteArrayDeserializer';

const DEFAULTS = {
  'key.deserializer': DESERIALIZER,
  'value.deserializer': DESERIALIZER,
  'auto.offset.reset': 'earliest',
};

export interface JavaConsumerOptions {
  /** The Kafka release to take the consumer from. */
  readonly release: string;
  readonly bootstrapServers: string;
  readonly group: string;
  readonly topics: readonly string[];
  readonly properties?: Readonly<Record<string, string>>;
}

type Line =
  | { readonly event: 'owned' | 'revoked'; readonly partitions: Readonly<Record<string, string>> }
  | ({ readonly event: 'message' } & Delivered)
  | { readonly event: 'error'; readonly message: string }
  | { readonly event: 'done' };

let started = 0;

/** Runs Java's KafkaConsumer in a separate JVM, as a member of a group that the brokers coordinate. */
export class JavaConsumer implements AsyncDisposable {
  readonly consumerId = `java-${process.pid}-${++started}`;
  readonly messages: Delivered[] = [];
  readonly errors: string[] = [];
  /** The partitions that the consumer owns, as "topic/partition". */
  owned: readonly string[] = [];
  /**
   * The partitions that were revoked or lost so far, as "topic/partition". A partition that was revoked twice is listed
   * twice.
   */
  readonly revoked: string[] = [];
  readonly #jvm: JavaProcess;

  private constructor(classpath: readonly string[], args: readonly string[]) {
    this.#jvm = new JavaProcess({
      classpath,
      mainClass: 'JavaConsumer',
      args,
      flags: ['-Xmx64m'],
      onLine: (line) => this.#receive(line),
    });
  }

  /** Starts the consumer's JVM. Does not wait until the consumer has been assigned partitions. */
  static async start(options: JavaConsumerOptions): Promise<JavaConsumer> {
    const { release, bootstrapServers, group, topics, properties = {} } = options;
    const jars = await kafkaJars(release);
    const sources = SOURCES.map((name) => path.join(__dirname, `${name}.java`));
    const classes = await compileJava(`consumer-${release}`, sources, jars);
    const all = { ...DEFAULTS, 'bootstrap.servers': bootstrapServers, 'group.id': group, ...properties };
    const settings = Object.entries(all).map(([name, value]) => `${name}=${value}`);
    return new JavaConsumer([classes, ...jars], [...settings, '--', ...topics]);
  }

  get log(): string {
    return `Java consumer with ${this.owned.join(' ')}: ${this.#jvm.logTail()}`;
  }

  /** Commits and leaves the group. */
  async stop(): Promise<void> {
    this.#jvm.writeLine('stop');
    const how = await withDeadline(this.#jvm.exited, STOP_LIMIT_MS, 'end of the Java consumer');
    if (how !== 'exit code 0') throw new Error(`The Java consumer ended with ${how}. ${this.log}`);
    this.owned = [];
  }

  /** Kills the JVM without a clean shutdown, because the cluster may already be gone. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#jvm.hasExited) await this.#jvm.kill();
  }

  #receive(text: string): boolean {
    if (!text.startsWith('{"event":')) return false;
    const line = JSON.parse(text) as Line;
    if (line.event === 'owned') this.owned = Object.keys(line.partitions);
    else if (line.event === 'revoked') this.revoked.push(...Object.keys(line.partitions));
    else if (line.event === 'message') {
      const { topic, partition, offset, value } = line;
      this.messages.push({ topic, partition, offset, value });
    } else if (line.event === 'error') this.errors.push(line.message);
    return true;
  }
}
