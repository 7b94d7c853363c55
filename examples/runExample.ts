import path from 'node:path';
import { parseArgs } from 'node:util';

import { ConnectorError, type ConnectorSettings } from 'zookeeper-consumer-connector';

/** The parsed command line of an example. */
export interface Arguments {
  readonly config: ConnectorSettings;
  readonly topic: string;
  readonly threads: number;
  readonly usesWorkerThreads: boolean;
}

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
  --from-beginning      start at the oldest message if the group has no offset yet
  --consumer-id ID      name of this member, unique in its group (default: generated)
  --property KEY=VALUE  any other setting of the connector; can be repeated
  --help                print this text

Ctrl-C commits, leaves the group and exits.
`;

/** Parses the command line and runs an example. The exit code is 2 for wrong arguments and 1 after a ConnectorError. */
export async function runExample(
  purpose: string,
  run: (args: Arguments) => Promise<void>,
  { offersWorkerThreads = false } = {},
): Promise<void> {
  let args: Arguments | 'help';
  try {
    args = readArguments(process.argv.slice(2), offersWorkerThreads);
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n--help explains the arguments.`,
    );
    process.exitCode = 2;
    return;
  }
  if (args === 'help') {
    process.stdout.write(helpFor(purpose, path.relative('', process.argv[1] ?? ''), offersWorkerThreads));
    return;
  }
  try {
    await run(args);
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    console.error(`${error.code}: ${error.message}`);
    process.exitCode = 1;
  }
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
      'from-beginning': { type: 'boolean', default: false },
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
    ...(values['from-beginning'] ? { 'auto.offset.reset': 'smallest' } : {}),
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
