import { readdirSync } from 'node:fs';
import path from 'node:path';

import { JvmCommands } from './JvmCommands';
import { compileJava, kafkaJars } from './kafkaJars';

const SOURCES = path.join(__dirname, 'java');
const START_LIMIT_MS = 90_000;
const COMMAND_LIMIT_MS = 90_000;
const FLAGS = ['-Xmx256m', '-Dzookeeper.jmx.log4j.disable=true'];

/** Controls the JVM that runs the brokers and ZooKeeper servers of a real cluster. Its main class is ClusterMain. */
export class ClusterProcess {
  readonly #jvm: JvmCommands;

  private constructor(classpath: string[], directory: string, flags: readonly string[], namespace?: string) {
    this.#jvm = new JvmCommands('The cluster', {
      classpath,
      mainClass: 'ClusterMain',
      args: [directory],
      flags: [...FLAGS, ...flags],
      namespace,
    });
  }

  /**
   * Returns the classpath for running a cluster of the release `kafka`. The first call on a machine downloads that
   * release's jars with Maven and compiles the sources in java/.
   */
  static async prepare(kafka: string): Promise<string[]> {
    const jars = await kafkaJars(kafka);
    const sources = readdirSync(SOURCES).filter((name) => name.endsWith('.java'));
    const files = sources.sort().map((name) => path.join(SOURCES, name));
    return [await compileJava('cluster', files), ...jars];
  }

  /**
   * Starts the JVM, which runs one ZooKeeper server for each zookeeper-N.properties file in `directory`. Resolves when
   * all of these servers are ready.
   */
  static async start(
    classpath: string[],
    directory: string,
    flags: readonly string[] = [],
    namespace?: string,
  ): Promise<ClusterProcess> {
    const process = new ClusterProcess(classpath, directory, flags, namespace);
    try {
      await process.#jvm.started(START_LIMIT_MS);
    } catch (error) {
      await process.stop();
      throw error;
    }
    return process;
  }

  get ended(): Promise<string> {
    return this.#jvm.ended;
  }

  get pid(): number {
    return this.#jvm.pid;
  }

  logTail(): string {
    return this.#jvm.logTail();
  }

  /** Starts one broker for each broker-N.properties file in the cluster's folder, and resolves when all are ready. */
  async startBrokers(): Promise<void> {
    await this.#jvm.command('start', START_LIMIT_MS);
  }

  /** Sends a command to the JVM, and resolves with the lines of its response. Commands run one after the other. */
  command(line: string): Promise<string[]> {
    return this.#jvm.command(line, COMMAND_LIMIT_MS);
  }

  /** Ends the JVM immediately. The JVM removes the cluster's folder as it exits. */
  async stop(): Promise<void> {
    await this.#jvm.end();
  }
}
