// The two usual mistakes with a broker in a container. The tests mostly wait, so they run concurrently.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { ZookeeperConsumerConnector, type ConnectorConfig } from '../../lib';
import { GroupAdmin } from '../../lib/admin';
import { messageLine } from '../../lib/common/consoleLogger';
import { errorText } from '../../lib/common/errorText';
import { silentLogger } from '../../lib/common/logger';
import type { EmbeddedCluster } from '../../lib/testing';
import { startCluster } from '../support/cluster/startCluster';
import { StandInResolver } from '../support/names/StandInResolver';
import { waitFor } from '../support/waitFor';
import { LONG_TIMEOUT, zkconsumer } from '../support/zkconsumer';

const LISTENERS = 'advertised.listeners';
const REPLICAS = 'offsets.topic.replication.factor';
const NOT_AVAILABLE = { api: 'FindCoordinator', errorCode: 'COORDINATOR_NOT_AVAILABLE' } as const;
const topics = { orders: 1 };

const silent = createServer((socket) => socket.on('error', () => undefined).resume());
let resolver: StandInResolver;
let stopped: EmbeddedCluster;

beforeAll(async () => {
  resolver = new StandInResolver();
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  stopped = await startCluster();
  await stopped.stopBroker(1);
});

afterAll(async () => {
  silent.close();
  await stopped.stop();
  resolver[Symbol.dispose]();
});

const addressOf = ({ brokers }: EmbeddedCluster): string => `127.0.0.1:${brokers[0]?.port}`;

/** A connector that tries to start, with all that it tells the user. */
class Newcomer implements AsyncDisposable {
  readonly connector: ZookeeperConsumerConnector;
  readonly log: string[] = [];
  /** Resolves with the text of the error, if the start fails. */
  readonly started: Promise<string | null>;

  constructor(settings: Partial<ConnectorConfig>) {
    const warn = (message: string, fields?: object): void => void this.log.push(messageLine(message, fields));
    const logger = { ...silentLogger, warn, error: warn };
    this.connector = new ZookeeperConsumerConnector({ 'group.id': 'g', ...settings } as ConnectorConfig, {
      logger,
    });
    this.started = this.connector.createMessageStreams(topics).then(() => null, errorText);
  }

  async untilAdvised(setting: string): Promise<void> {
    const isAdvised = (): boolean => {
      const { ok, problems } = this.connector.health();
      return !ok && problems.every(({ advice }) => advice.includes(setting));
    };
    await waitFor(() => this.log.join().includes(setting) && isAdvised(), {
      description: `${setting} in the log and in all advice`,
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.connector.shutdown();
  }
}

/** The settings of each kind of member that needs a coordinator. */
function withCoordinator(old: EmbeddedCluster, kafka4: EmbeddedCluster): Partial<ConnectorConfig>[] {
  const servers = { 'bootstrap.servers': addressOf(kafka4) };
  const inKafka = { 'zookeeper.connect': old.zookeeperConnect, 'offsets.storage': 'kafka' } as const;
  return [
    { ...servers, 'group.membership': 'coordinator' },
    { ...servers, 'group.membership': 'coordinator', 'group.protocol': 'consumer' },
    { ...servers, 'group.membership': 'none' },
    { ...inKafka, 'group.id': 'dual' },
    { ...inKafka, 'group.id': 'single', 'dual.commit.enabled': false },
  ];
}

/** @param outlastsStart - also checks the problems of a connector whose start has given up waiting */
async function advise(
  settings: Partial<ConnectorConfig>,
  setting: string,
  outlastsStart: boolean,
): Promise<void> {
  // With the default number of attempts, the start can take minutes.
  await using member = new Newcomer({ ...settings, ...(outlastsStart && { 'rebalance.max.retries': 1 }) });
  await member.untilAdvised(setting);
  if (!outlastsStart) return;
  expect(await member.started).toBeNull();
  await member.untilAdvised(setting);
}

async function failureOfMigrating(cluster: EmbeddedCluster): Promise<string | null> {
  await using member = new Newcomer({
    'group.id': 'migrating',
    'group.membership': 'migrating',
    'zookeeper.connect': cluster.zookeeperConnect,
    'bootstrap.servers': addressOf(cluster),
  });
  return await member.started;
}

const complaintOf = async (line: string): Promise<string> =>
  (await zkconsumer(`${line} --timeout 15000`)).stderr;

it.concurrent.each([
  ['is unknown', (): string => 'container.invalid:9092'],
  ['refuses', (): string => addressOf(stopped)],
  ['is silent', (): string => `127.0.0.1:${(silent.address() as AddressInfo).port}`],
])('all clients say where an advertised address comes from if it %s', async (fault, address) => {
  const options = { topics, brokerProperties: { [LISTENERS]: `PLAINTEXT://${address()}` } };
  await using old = await startCluster(options);
  await using kafka4 = await startCluster({ ...options, kafka: '4' });
  const kinds = [...withCoordinator(old, kafka4), { 'zookeeper.connect': old.zookeeperConnect }];
  const [, ...errors] = await Promise.all([
    Promise.all(kinds.map((settings) => advise(settings, LISTENERS, fault === 'refuses'))),
    failureOfMigrating(old),
    complaintOf(`verify --group g -b ${addressOf(kafka4)}`),
    complaintOf(`groups --zookeeper ${old.zookeeperConnect}`),
  ]);
  for (const error of errors) expect(error).toContain(LISTENERS);
});

it.concurrent('all clients name the replication factor if no coordinator appears', async () => {
  await using old = await startCluster({ topics });
  await using kafka4 = await startCluster({ topics, kafka: '4' });
  for (const cluster of [old, kafka4]) cluster.failNextRequest({ ...NOT_AVAILABLE, times: 1_000_000 });
  await using unaffected = new Newcomer({ 'zookeeper.connect': old.zookeeperConnect });
  await using waiting = new Newcomer({
    'zookeeper.connect': old.zookeeperConnect,
    'group.id': 'w',
    'offsets.storage': 'kafka',
  });
  const group = `--group g -b ${addressOf(kafka4)}`;
  const [, verify, groups, reset, ...errors] = await Promise.all([
    Promise.all(withCoordinator(old, kafka4).map((settings) => advise(settings, REPLICAS, true))),
    complaintOf(`verify ${group}`),
    complaintOf(`groups -b ${addressOf(kafka4)}`),
    complaintOf(`reset-offsets ${group} --topic orders --to-earliest --execute`),
    waiting
      .untilAdvised(REPLICAS)
      .then(() => complaintOf(`describe --group w --zookeeper ${old.zookeeperConnect}`)),
    failureOfMigrating(old),
  ]);
  for (const error of [verify, groups, reset, ...errors]) expect(error).toContain(REPLICAS);
  for (const text of [verify, groups, reset]) expect(text).not.toMatch(/--zookeeper|may describe/);
  expect(await unaffected.started).toBeNull();
  expect(unaffected.log.join()).not.toContain(REPLICAS);
});

it.concurrent(
  'all clients report a missing coordinator without that factor if three brokers run',
  async () => {
    await using old = await startCluster({ topics, brokers: 3 });
    await using kafka4 = await startCluster({ topics, brokers: 3, kafka: '4' });
    for (const cluster of [old, kafka4]) cluster.failNextRequest({ ...NOT_AVAILABLE, times: 1_000_000 });
    const reports = await Promise.all([
      ...withCoordinator(old, kafka4).map(async (settings) => {
        await using member = new Newcomer(settings);
        await member.untilAdvised('no group coordinator has appeared');
        return JSON.stringify([settings, member.log, member.connector.health()]);
      }),
      complaintOf(`reset-offsets --group g -b ${addressOf(kafka4)} --topic orders --to-earliest --execute`),
      failureOfMigrating(old),
    ]);
    expect(reports.filter((report) => report?.includes(REPLICAS))).toEqual([]);
    for (const report of reports) expect(report).toContain(NOT_AVAILABLE.errorCode);
  },
);

it.concurrent('a mistyped group is not blamed on that factor if ZooKeeper is in use', async () => {
  await using cluster = await startCluster({ topics });
  const complaint = await complaintOf(`describe --group typo --zookeeper ${cluster.zookeeperConnect}`);
  expect(complaint).toContain('neither in ZooKeeper nor known to the brokers');
  expect(complaint).not.toContain(REPLICAS);
  expect(await complaintOf(`describe --group typo -b ${addressOf(cluster)}`)).toContain(REPLICAS);
});

it.concurrent('no client blames an address that the user has typed, or one that has worked', async () => {
  await using cluster = await startCluster({ topics });
  const settings = { 'zookeeper.connect': cluster.zookeeperConnect };
  const admin = new GroupAdmin(settings, LONG_TIMEOUT);
  await using member = new Newcomer(settings);
  expect([await member.started, (await admin.listGroups()).errors]).toEqual([null, []]);
  cluster.network.refuse({ server: 'broker' });
  cluster.network.drop({ server: 'broker' });
  await using typed = new Newcomer({
    ...settings,
    'group.id': 'typed',
    'bootstrap.servers': addressOf(cluster),
  });
  for (const { log, connector } of [member, typed]) {
    await waitFor(() => log.join().includes('cannot be read at the moment'), { description: 'the warning' });
    expect(JSON.stringify([log, connector.health()])).not.toContain('advertise');
  }
  const errors = (await admin.listGroups()).errors.join();
  expect(errors).toContain(addressOf(cluster));
  expect(errors).not.toContain('advertise');
});
