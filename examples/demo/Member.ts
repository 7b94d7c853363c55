import { withDeadline } from '../../spec/support/waitFor';
import { ExampleProcess } from './ExampleProcess';

const EXIT_LIMIT_MS = 10_000;

export interface Received {
  readonly threadId: string;
  readonly partition: number;
  readonly offset: number;
  /** The message's value. The producer numbers its messages. */
  readonly number: number;
}

/** A member of the group: examples/ConsumerGroupExample.ts in a separate process. */
export class Member extends ExampleProcess {
  readonly name: string;
  /** The messages parsed from stdout so far. */
  readonly #received: Received[] = [];

  constructor(
    name: string,
    settings: {
      zookeeper: string;
      group: string;
      topic: string;
      threads: number;
      properties: Record<string, string>;
    },
  ) {
    const { zookeeper, group, topic, threads, properties } = settings;
    super('ConsumerGroupExample.ts', [
      ...['--zookeeper', zookeeper, '--group', group, '--topic', topic, '--threads', String(threads)],
      ...['--consumer-id', name],
      ...Object.entries(properties).flatMap(([key, value]) => ['--property', `${key}=${value}`]),
    ]);
    this.name = name;
  }

  /** All received messages, in order. */
  get received(): readonly Received[] {
    while (this.#received.length < this.stdout.length) {
      this.#received.push(parse(this.stdout[this.#received.length] ?? ''));
    }
    return this.#received;
  }

  /** Like Ctrl-C. Resolves with the exit code. */
  stop(): Promise<number | NodeJS.Signals> {
    return withDeadline(this.shutDown(), EXIT_LIMIT_MS, `end of ${this.name}`);
  }
}

function parse(line: string): Received {
  const [, threadId, partition, offset, number] =
    /^(\S+) {2}\S+\/(\d+) {2}offset (\d+) {2}key .* {2}value "(\d+)"$/.exec(line) ?? [];
  if (threadId === undefined) throw new Error(`unexpected output of a member: ${line}`);
  return { threadId, partition: Number(partition), offset: Number(offset), number: Number(number) };
}
