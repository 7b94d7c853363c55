import path from 'node:path';
import { parseArgs } from 'node:util';

import {
  ConnectorError,
  type ConnectorSettings,
  type ZookeeperConsumerConnector,
} from 'zookeeper-consumer-connector';

/** The parsed command line of an example. */
export interface Arguments {
  readonly config: ConnectorSettings;
  readonly topic: string;
  readonly threads: number;
  readonly usesWorkerThreads: boolean;
}

/**
 * The path of the running example. Unlike __filename and import.meta.url, this works in both ESM and CommonJS projects.
 * Under PM2, argv names PM2's own loader.
 */
export const PROGRAM = process.env['pm_exec_path'] ?? process.argv[1] ?? '';

const NAMED = ['zookeeper', 'group', 'topic', 'threads'] as const;

const WORKER_THREADS_HELP =
  '\n  --worker-threads      run the work of each stream in a worker thread of its own';

const helpFor = (purpose: string, file: string, offersWorkerThreads: boolean): string => `${purpose}

  node --import tsx ${file} --zookeeper CONNECT --group GROUP --topic TOPIC [option]...
  node --import tsx ${file} --bootstrap-server BROKERS --group GROUP --topic TOPIC [option]...
  node --import tsx ${file} CONNECT GROUP TOPIC THREADS [option]...

  --zookeeper CONNECT   the brokers' ZooKeeper, with its chroot if there is one: localhost:2181/kafka
  --bootstrap-server BROKERS
                        one or more brokers: localhost:9092. Without --zookeeper, the brokers coordinate the group,
                        as in Kafka 4
  --group GROUP         name of the consumer group; its members share the partitions of the topic
  --topic TOPIC         name of the topic
  --threads N           number of streams, each read by a separate loop (default 1)${offersWorkerThreads ? WORKER_THREADS_HELP : ''}
  --consumer-id ID      name of this member, unique in its group (default: generated)
  --property KEY=VALUE  any other setting of the connector; can be repeated
  --help                print this text

Ctrl-C commits, leaves the group and exits.
`;

/** Parses the command line, runs an example, and exits: with 2 for wrong arguments, and with 1 after an error. */
export async function runExample(
  purpose: string,
  run: (args: Arguments) => Promise<void>,
  { offersWorkerThreads = false } = {},
): Promise<never> {
  for (const output of [process.stdout, process.stderr]) output.on('error', exitWithoutCommit);
  let args: Arguments | 'help';
  try {
    args = readArguments(process.argv.slice(2), offersWorkerThreads);
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n--help explains the arguments.`,
    );
    return exit(2);
  }
  if (args === 'help') {
    process.stdout.write(helpFor(purpose, path.relative('', PROGRAM), offersWorkerThreads));
    return exit(0);
  }
  try {
    await run(args);
  } catch (error) {
    console.error(ConnectorError.is(error) ? `${error.code}: ${error.message}` : error);
    return exit(1);
  }
  return exit(0);
}

/**
 * Resolves when a signal has shut the connector down. Race it against the loops, because a loop whose body hangs never
 * ends, whereas the shutdown has a time limit.
 */
export async function shutDownOnSignal(connector: ZookeeperConsumerConnector): Promise<void> {
  await nextSignal();
  await connector.shutdown();
}

/** Resolves when everything that was written to the output has left this process. */
export async function flushed(output: NodeJS.WriteStream): Promise<void> {
  if (output.writableLength > 0) await new Promise((resolve) => output.write('', resolve));
}

function nextSignal(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => resolve());
    // On Windows, a signal from another process kills at once, so a parent process sends this message instead.
    process.on('message', (message) => {
      if (message === 'shutdown') resolve();
    });
  });
}

/** Without an explicit exit, a supervisor's channel or a request that hangs would keep the process alive. */
async function exit(code: number): Promise<never> {
  process.exitCode = code;
  // Buffered lines may belong to committed messages, so only another signal ends the wait for a slow reader.
  await Promise.race([Promise.all([process.stdout, process.stderr].map(flushed)), nextSignal()]);
  process.exit();
}

/** A shutdown would commit messages that nobody has seen. */
function exitWithoutCommit(error: NodeJS.ErrnoException): never {
  if (error.code === 'EPIPE') process.exit(); // the reader of the pipe has exited, for example `head`
  console.error(error);
  process.exit(1);
}

function readArguments(args: string[], offersWorkerThreads: boolean): Arguments | 'help' {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      zookeeper: { type: 'string' },
      'bootstrap-server': { type: 'string' },
      group: { type: 'string' },
      topic: { type: 'string' },
      threads: { type: 'string' },
      'worker-threads': { type: 'boolean', default: false },
      'consumer-id': { type: 'string' },
      property: { type: 'string', multiple: true, default: [] },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const usesWorkerThreads = values['worker-threads'];
  if (usesWorkerThreads && !offersWorkerThreads) {
    throw new Error('--worker-threads is an option of ConsumerGroupExample.ts only');
  }
  if (positionals.length > 0) {
    // The argument order of Kafka's ConsumerGroupExample.
    if (positionals.length !== NAMED.length || NAMED.some((name) => values[name] !== undefined)) {
      throw new Error(
        `expected either CONNECT GROUP TOPIC THREADS or options, but got: ${positionals.join(' ')}`,
      );
    }
    for (const [index, text] of positionals.entries()) values[NAMED[index] ?? 'topic'] = text;
  }
  const { zookeeper, group, topic, threads = '1' } = values;
  const { 'bootstrap-server': brokers, 'consumer-id': consumerId } = values;
  if (!zookeeper && !brokers) {
    throw new Error(
      '--zookeeper or --bootstrap-server is missing, for example: --zookeeper localhost:2181/kafka, or for Kafka 4: --bootstrap-server localhost:9092',
    );
  }
  if (!group) throw new Error('--group is missing: the name of the consumer group');
  if (!topic) throw new Error('--topic is missing: the name of the topic');
  if (!/^[1-9]\d{0,3}$/.test(threads)) {
    throw new Error(`--threads must be a whole number from 1 to 9999, not "${threads}"`);
  }
  // Values stay strings, as in a properties file. The connector checks them, and how they fit together.
  const config = {
    // This comes first, so that --property can choose another kind of group.
    'group.membership': zookeeper ? 'zookeeper' : 'coordinator',
    ...readProperties(values.property),
    ...(zookeeper ? { 'zookeeper.connect': zookeeper } : {}),
    ...(brokers ? { 'bootstrap.servers': brokers } : {}),
    'group.id': group,
    ...(consumerId === undefined ? {} : { 'consumer.id': consumerId }),
  } as ConnectorSettings;
  return { config, topic, threads: Number(threads), usesWorkerThreads };
}

function readProperties(pairs: readonly string[]): Record<string, string> {
  const entries = pairs.map((pair): [string, string] => {
    const [, key, value = ''] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
    if (key === undefined) throw new Error(`--property must be KEY=VALUE, not "${pair}"`);
    return [key, value];
  });
  return Object.fromEntries(entries);
}
