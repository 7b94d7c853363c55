/** Runs an embedded cluster for the programs in the README and the guide, on the ports that they connect to. */
import { parseArgs } from 'node:util';

import { EmbeddedCluster, type EmbeddedServerAddress } from '../lib/testing';
import { type ForwardedPort, forwardPort } from './demo/forwardPort';
import { messageOf } from './demo/messageOf';

const TOPIC = 'orders';
const PARTITIONS = 4;
const INTERVAL_MS = 1_000;
const CHROOT = '/kafka';
const DEFAULT_PORTS = { 'zookeeper-port': '2181', 'broker-port': '9092' };

const HELP = `Emulates ZooKeeper and a Kafka 3.9 broker on 127.0.0.1, and writes a message to the topic "${TOPIC}" every second,
until Ctrl-C. It needs only Node, and stores nothing on disk. For real servers, see npm run cluster -- --help.

  npm run cluster:embedded -- [option]...

  --zookeeper-port PORT  the port in zookeeper.connect (default ${DEFAULT_PORTS['zookeeper-port']}); 0 picks a free one
  --broker-port PORT     the port in bootstrap.servers (default ${DEFAULT_PORTS['broker-port']}); 0 picks a free one
  --help                 print this text
`;

type PortOption = keyof typeof DEFAULT_PORTS;
type Ports = Readonly<Record<PortOption, number>>;

async function main(): Promise<number> {
  let ports: Ports | 'help';
  try {
    ports = readArguments();
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n\n${HELP}`);
    return 2;
  }
  try {
    if (ports === 'help') process.stdout.write(HELP);
    else await run(ports);
    return 0;
  } catch (error) {
    console.error(messageOf(error));
    return 1;
  }
}

async function run(ports: Ports): Promise<void> {
  const interrupted = new Promise<void>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => resolve());
  });
  await using cluster = await EmbeddedCluster.start({ chroot: CHROOT, topics: { [TOPIC]: PARTITIONS } });
  using zookeeper = await open(ports, 'zookeeper-port', cluster.zookeeperServers);
  using broker = await open(ports, 'broker-port', cluster.brokers);
  console.log(`zookeeper.connect: ${zookeeper.address}${CHROOT}`);
  console.log(`bootstrap.servers: ${broker.address}`);
  console.log(`Writing a message to the topic "${TOPIC}" every second. Ctrl-C stops the cluster.`);

  let order = 0;
  const timer = setInterval(() => {
    cluster.produce(TOPIC, [
      { partition: order % PARTITIONS, value: JSON.stringify({ id: `order-${order}` }) },
    ]);
    order += 1;
  }, INTERVAL_MS);
  await interrupted;
  clearInterval(timer);
}

async function open(
  ports: Ports,
  option: PortOption,
  [server]: readonly EmbeddedServerAddress[],
): Promise<ForwardedPort> {
  if (server === undefined) throw new Error(`The cluster has no server for --${option}`);
  try {
    return await forwardPort(ports[option], server);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    throw new Error(
      `Port ${ports[option]} is in use. Stop the program that listens on it, or let the cluster pick free ports, ` +
        'and copy the addresses that it prints into your program:\n\n' +
        '  npm run cluster:embedded -- --zookeeper-port 0 --broker-port 0',
      { cause: error },
    );
  }
}

function readArguments(): Ports | 'help' {
  const { values } = parseArgs({
    options: {
      'zookeeper-port': { type: 'string' },
      'broker-port': { type: 'string' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help) return 'help';
  const portOf = (option: PortOption): number => {
    const text = values[option] ?? DEFAULT_PORTS[option];
    if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
    throw new Error(`--${option} must be a whole number from 0 to 65535, not "${text}"`);
  };
  return { 'zookeeper-port': portOf('zookeeper-port'), 'broker-port': portOf('broker-port') };
}

void main().then((code) => {
  process.exitCode = code;
});
