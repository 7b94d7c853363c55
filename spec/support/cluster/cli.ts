import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { kafkaVersions, usesZookeeper } from './kafkaJars';
import { KraftCluster } from './KraftCluster';
import { RealCluster } from './RealCluster';

const HELP = `Starts ZooKeeper and Kafka brokers on free ports of this machine and runs them until it is interrupted.
Kafka 4 runs without ZooKeeper.

  npm run cluster -- --kafka VERSION [--brokers N] [--zookeepers N] [--chroot PATH] [--topic NAME:PARTITIONS]...
                     [--broker-property KEY=VALUE]...

  --kafka VERSION          one of ${kafkaVersions().join(', ')}
  --brokers N              number of brokers, with ids from 1 (default 1)
  --zookeepers N           number of ZooKeeper servers (default 1); not for Kafka 4
  --chroot PATH            where the brokers keep their nodes (default /kafka; / for the root); not for Kafka 4
  --topic NAME:PARTITIONS  creates a topic; may be given several times
  --broker-property KEY=VALUE
                           a line of server.properties for all brokers, such as message.max.bytes=10000000;
                           may be given several times
  --help                   prints this text

The command prints one line of JSON with the addresses of the cluster. jvmPid is the process in which it runs. It
requires Java (a JDK) and Maven.
`;

interface Settings {
  readonly kafka: string;
  readonly brokers: number;
  readonly zookeepers: number;
  readonly chroot: string;
  readonly topics: readonly { name: string; partitions: number }[];
  readonly brokerProperties: Readonly<Record<string, string>>;
}

/**
 * How long this process waits for a signal after the cluster's JVM has exited, before it reports a crash. The wait is
 * needed because Ctrl-C sends SIGINT to both processes, and the JVM may exit first.
 */
const SIGNAL_MS = 500;

/** An invalid argument. The message is meant for the user. */
class UsageError extends Error {}

function readSettings(args: string[]): Settings | 'help' {
  const { values } = parseArgs({
    args,
    options: {
      kafka: { type: 'string' },
      brokers: { type: 'string', default: '1' },
      zookeepers: { type: 'string' },
      chroot: { type: 'string' },
      topic: { type: 'string', multiple: true, default: [] },
      'broker-property': { type: 'string', multiple: true, default: [] },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const versions = kafkaVersions().join(', ');
  if (values.kafka === undefined) throw new UsageError(`--kafka is missing. Valid values: ${versions}`);
  if (!kafkaVersions().includes(values.kafka)) {
    throw new UsageError(`Unknown Kafka release "${values.kafka}". Valid values: ${versions}`);
  }
  const { kafka, zookeepers = '1', chroot = '/kafka' } = values;
  if (!usesZookeeper(kafka) && (values.zookeepers ?? values.chroot) !== undefined) {
    throw new UsageError(
      `Kafka ${kafka} runs without ZooKeeper, so --zookeepers and --chroot cannot be used`,
    );
  }
  if (!/^(\/[^/,\s]+)+$|^\/?$/.test(chroot)) {
    throw new UsageError(`--chroot must be a path such as /kafka, not "${chroot}"`);
  }
  return {
    kafka,
    brokers: count('--brokers', values.brokers),
    zookeepers: count('--zookeepers', zookeepers),
    chroot: chroot === '/' ? '' : chroot,
    topics: values.topic.map((topic) => {
      const [, name = '', partitions = ''] = /^([A-Za-z0-9._-]+):(.*)$/.exec(topic) ?? [];
      if (name === '') throw new UsageError(`--topic must be NAME:PARTITIONS, not "${topic}"`);
      return { name, partitions: count(`--topic ${name}`, partitions) };
    }),
    brokerProperties: Object.fromEntries(
      values['broker-property'].map((text) => {
        const [, key = '', value = ''] = /^([^=\s]+)=(.*)$/.exec(text) ?? [];
        if (key === '') throw new UsageError(`--broker-property must be KEY=VALUE, not "${text}"`);
        return [key, value];
      }),
    ),
  };
}

function count(what: string, text: string): number {
  if (!/^[1-9]\d{0,3}$/.test(text))
    throw new UsageError(`${what} must be a whole number of at least 1, not "${text}"`);
  return Number(text);
}

async function run(settings: Settings): Promise<void> {
  const interrupted = new Promise<null>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => resolve(null));
  });
  const starting: Promise<RealCluster | KraftCluster> = usesZookeeper(settings.kafka)
    ? RealCluster.start(settings)
    : KraftCluster.start(settings);
  const early = await Promise.race([starting.then(() => false), interrupted.then(() => true)]);
  if (early) {
    // Ctrl-C also reaches the JVM, so the pending startup may fail. The cluster's folder is removed either way.
    await starting.then((cluster) => cluster.stop()).catch(() => undefined);
    return;
  }
  await using cluster = await starting;
  for (const { name, partitions } of settings.topics) await cluster.createTopic(name, { partitions });
  const { kafka, brokers, directory, pid: jvmPid } = cluster;
  const zookeeper = cluster instanceof RealCluster ? cluster.zookeeperConnect : null;
  process.stdout.write(`${JSON.stringify({ kafka, zookeeper, brokers, directory, jvmPid })}\n`);
  const ports = brokers.map(({ host, port }) => `${host}:${port}`).join(', ');
  const servers = zookeeper === null ? '' : `ZooKeeper ${zookeeper}, `;
  process.stderr.write(`Kafka ${kafka}: ${servers}brokers ${ports}. Ctrl-C stops it.\n`);
  const end = await Promise.race([interrupted, cluster.ended]);
  // Ctrl-C also reaches the JVM, which may exit before this process gets the signal.
  const how = end === null ? null : await Promise.race([interrupted, delay(SIGNAL_MS, end)]);
  if (how !== null) throw new Error(`The JVM of the cluster ended unexpectedly with ${how}:\n${cluster.log}`);
}

async function main(): Promise<number> {
  let settings: Settings | 'help';
  try {
    settings = readSettings(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${HELP}`);
    return 2;
  }
  if (settings === 'help') {
    process.stdout.write(HELP);
    return 0;
  }
  try {
    await run(settings);
    return 0;
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    return 1;
  }
}

void main().then((code) => {
  process.exitCode = code;
});
