import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

export interface BrokerAddress extends ServerAddress {
  readonly id: number;
}

export interface ZookeeperPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
}

/**
 * Returns the ports that ZooKeeper server `from` should connect to in order to reach server `to`, such as those of a
 * proxy. `ports` are the ports on which `to` really listens. Servers are numbered from 1.
 */
export type QuorumRoute = (from: number, to: number, ports: ZookeeperPorts) => Promise<ZookeeperPorts>;

export const HOST = '127.0.0.1';

/**
 * Settings that bind a ZooKeeper server's client port to HOST and disable its HTTP admin server. Other settings keep
 * their defaults, as in most installations.
 */
const ZOOKEEPER_PLACE = { clientPortAddress: HOST, 'admin.enableServer': 'false' };

/** An ensemble does not start without these settings. The values are those of ZooKeeper's zoo_sample.cfg. */
export const ENSEMBLE_LIMITS = { initLimit: '10', syncLimit: '5' };

/**
 * These settings keep test brokers light: they shrink buffers and index files, and give the internal topics few
 * partitions and one replica. Other settings keep their defaults.
 */
export const BROKER_SIZES = {
  'log.cleaner.dedupe.buffer.size': '2097152',
  'log.index.size.max.bytes': '1048576',
  'offsets.topic.num.partitions': '3',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '3',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
};

/** Creates zookeeper-N.properties and a data folder in `directory` for each ZooKeeper server, numbered from 1. */
export async function writeZookeeperFiles(
  directory: string,
  servers: readonly ZookeeperPorts[],
  overrides: Readonly<Record<string, string>>,
  route: QuorumRoute = (_from, _to, ports) => Promise.resolve(ports),
): Promise<void> {
  for (const [index, { client }] of servers.entries()) {
    const number = index + 1;
    const ensemble = await Promise.all(
      servers.map(async (ports, other) => {
        const { quorum, election } = index === other ? ports : await route(number, other + 1, ports);
        return [`server.${other + 1}`, `${HOST}:${quorum}:${election}`] as const;
      }),
    );
    const dataDir = path.join(directory, `zookeeper-${number}`);
    await mkdir(dataDir, { recursive: true });
    await writeFile(path.join(dataDir, 'myid'), String(number));
    await writeProperties(path.join(directory, `zookeeper-${number}.properties`), {
      ...ZOOKEEPER_PLACE,
      dataDir,
      clientPort: String(client),
      ...(servers.length > 1 ? { ...ENSEMBLE_LIMITS, ...Object.fromEntries(ensemble) } : {}),
      ...overrides,
    });
  }
}

/** Writes `<directory>/broker-<id>.properties` for a broker that uses ZooKeeper. */
export async function writeBrokerFile(
  directory: string,
  kafka: string,
  { id, host, port }: BrokerAddress,
  zookeeperConnect: string,
  overrides: Readonly<Record<string, string>>,
): Promise<void> {
  const address: Record<string, string> = kafka.startsWith('0.8.')
    ? { 'host.name': host, port: String(port) }
    : { listeners: `PLAINTEXT://${host}:${port}` };
  await writeProperties(path.join(directory, `broker-${id}.properties`), {
    ...BROKER_SIZES,
    ...address,
    'broker.id': String(id),
    'log.dirs': path.join(directory, `broker-${id}`),
    'zookeeper.connect': zookeeperConnect,
    ...overrides,
  });
}

/** Writes `<directory>/broker-<id>.properties` for a KRaft broker. Broker 1 is also the controller. */
export async function writeKraftFile(
  directory: string,
  { id, host, port }: BrokerAddress,
  controllerPort: number,
  overrides: Readonly<Record<string, string>>,
): Promise<void> {
  const isController = id === 1;
  const listener = `PLAINTEXT://${host}:${port}`;
  await writeProperties(path.join(directory, `broker-${id}.properties`), {
    ...BROKER_SIZES,
    'process.roles': isController ? 'broker,controller' : 'broker',
    'node.id': String(id),
    'controller.quorum.voters': `1@${host}:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    listeners: isController ? `${listener},CONTROLLER://${host}:${controllerPort}` : listener,
    'advertised.listeners': listener,
    'log.dirs': path.join(directory, `broker-${id}`),
    ...overrides,
  });
}

export async function writeProperties(
  file: string,
  properties: Readonly<Record<string, string>>,
): Promise<void> {
  const lines = Object.entries(properties).map(
    ([name, value]) => `${name}=${value.replaceAll('\\', '\\\\')}`,
  );
  await writeFile(file, `${lines.join('\n')}\n`);
}
