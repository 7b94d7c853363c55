import { LineProcess } from '../../spec/support/LineProcess';
import { TOPIC_KIND } from '../cells';
import { javaCommand } from '../commands';
import { bootstrapServersOf } from '../surroundings';
import type { Stage } from './stages';

/**
 * The rate of the load. The partitions are divided into `slices` sets. Every `loadIntervalMs`, the producer writes one
 * message to each partition of the next set.
 */
interface Pace {
  readonly loadIntervalMs: number;
  readonly slices: number;
}

/** Creates topics, and keeps writing to them with java/SteadyProducer.java. */
export class SteadyLoad implements AsyncDisposable {
  readonly #producer: LineProcess;

  private constructor(producer: LineProcess) {
    this.#producer = producer;
  }

  static async start(
    { cluster, javaClasspath }: Stage,
    topics: readonly string[],
    partitions: number,
    { loadIntervalMs, slices }: Pace,
  ): Promise<SteadyLoad> {
    for (const topic of topics) await cluster.createTopic(topic, { partitions });
    const servers = bootstrapServersOf(cluster);
    const load = [servers, topics.join(), partitions, TOPIC_KIND.sizeBytes, loadIntervalMs, slices];
    const [command, args] = javaCommand(javaClasspath, 'SteadyProducer', load);
    // Switch off the JVM's optimizing compiler, which would take more processor time than it saves.
    return new SteadyLoad(
      new LineProcess({ command, args: ['-XX:TieredStopAtLevel=1', ...args], onLine: () => false }),
    );
  }

  assertRunning(): void {
    if (this.#producer.hasExited) throw new Error(`the producer has exited. ${this.#producer.logTail()}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#producer.kill();
  }
}
