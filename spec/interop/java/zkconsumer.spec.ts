import type { Verification } from '../../../lib/admin';
import { runJavaMain } from '../../support/clients/javaMain';
import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { BasicCluster } from '../../support/cluster/TestCluster';
import { JavaConsumer } from '../../support/jvm/JavaConsumer';
import { LocalMember } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { columnsOf, containing, rowsOf, zkconsumer } from '../../support/zkconsumer';
import { checkOffsets, describeWithJvm } from '../support/jvmTools';

const FIGURES = ['TOPIC', 'PARTITION', 'CURRENT-OFFSET', 'LOG-END-OFFSET', 'LAG'];

let cluster: BasicCluster;
let bootstrapServers: string;
let zookeeperConnect: string;

/** The three partitions of `orders` have 10, 20 and 30 messages. */
function useRelease(kafka: string): void {
  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, brokers: 1 });
    bootstrapServers = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
    zookeeperConnect = cluster instanceof RealCluster ? cluster.zookeeperConnect : '127.0.0.1:1';
    await cluster.createTopic('orders', { partitions: 3 });
    const producer = new Producer({ brokers: cluster.brokers, magic: kafka < '1' ? 0 : 2 });
    for (const n of [0, 1, 2])
      await producer.send(
        'orders',
        n,
        Array.from({ length: 10 * (n + 1) }, () => ({ value: 'x' })),
      );
    producer.close();
  });
  afterAll(() => cluster.stop());
}

/** A live member with two threads, whose lags are 9, 18 and 27. */
async function lagging(group: string, properties = {}): Promise<LocalMember> {
  const member = await LocalMember.start({
    zookeeperConnect,
    group,
    topics: { orders: 2 },
    consume: false,
    properties: { 'auto.commit.enable': false, ...properties },
  });
  await waitFor(() => member.owned.length === 3, { description: 'the partitions', timeoutMs: 90_000 });
  await member.connector.commitOffsets(
    [0, 1, 2].map((partition) => ({ topic: 'orders', partition, nextOffset: partition + 1 })),
  );
  return member;
}

/** Both tools get the same options. Before Kafka 2.3, the JVM's table has no GROUP. */
async function tablesOf(
  address: string,
  group: string,
): Promise<{ ours: string[]; theirs: string[]; lags: string[] }> {
  const options = `${address} --group ${group}`;
  const titles = [...(cluster.kafka < '3' ? [] : ['GROUP']), ...FIGURES];
  const rows = await describeWithJvm(cluster.kafka, options.split(' '));
  const printed = await zkconsumer(`describe ${options}`);
  return {
    ours: columnsOf(printed, ...titles, 'OWNER'),
    theirs: rows.map((row) => [...titles, 'CONSUMER-ID'].map((title) => row[title]).join(' ')).sort(),
    lags: columnsOf(printed, 'LAG'),
  };
}

function itMatchesForCoordinatorGroups(): void {
  it('has the columns of kafka-consumer-groups for a coordinator group, also after a reset', async () => {
    const address = `--bootstrap-server ${bootstrapServers}`;
    await using member = await lagging('managed', {
      'group.membership': 'coordinator',
      'bootstrap.servers': bootstrapServers,
    });
    const live = await tablesOf(address, 'managed');
    expect(live).toMatchObject({ ours: live.theirs, lags: ['9', '18', '27'] });

    await member.stop();
    await zkconsumer(`reset-offsets ${address} --group managed --all-topics --by-duration 1d --execute`);
    const stopped = await tablesOf(address, 'managed');
    expect(stopped).toMatchObject({ ours: stopped.theirs, lags: ['10', '20', '30'] });
    expect(await zkconsumer(`delete-group ${address} --group managed --execute`)).toMatchObject({ code: 0 });
    expect(await zkconsumer(`describe ${address} --group managed`)).toMatchObject({
      stderr: containing('GROUP_NOT_FOUND'),
    });
  });
}

describe('zkconsumer on Kafka 0.8.2.2', () => {
  useRelease('0.8.2.2');

  it.each(['zookeeper', 'kafka'])(
    'has the columns of ConsumerOffsetChecker with offsets in %s',
    async (store) => {
      const group = `in-${store}`;
      await using member = await lagging(group, { 'offsets.storage': store, 'dual.commit.enabled': false });
      const ours = await zkconsumer(`describe --zookeeper ${zookeeperConnect} --group ${group}`);
      const theirs = await checkOffsets(zookeeperConnect, group);
      expect(columnsOf(ours, 'GROUP', ...FIGURES, 'OWNER')).toEqual(
        theirs.map((row) => [group, ...Object.values(row).map(String)].join(' ')),
      );
      expect(rowsOf(ours.stdout)[2]).toMatchObject({
        LAG: '27',
        OWNER: `${member.consumerId}-1`,
        STORE: store,
        'LAG-SECONDS': '-',
      });
    },
  );
});

describe('zkconsumer on Kafka 1.1.1', () => {
  useRelease('1.1.1');
  itMatchesForCoordinatorGroups();

  it('has the columns of kafka-consumer-groups for a ZooKeeper group', async () => {
    await using member = await lagging('registered');
    const { ours, theirs } = await tablesOf(`--zookeeper ${zookeeperConnect}`, 'registered');
    // That tool leaves out the number of the thread.
    expect(ours.map((row) => row.replace(/-\d$/, ''))).toEqual(theirs);
    expect(ours[2]).toBe(`orders 2 3 30 27 ${member.consumerId}-1`);
  });

  it("names a command with which Kafka's ZooKeeper shell removes a stale node", async () => {
    await using zookeeper = await (cluster as RealCluster).zookeeper();
    await zookeeper.mkdirp('/consumers/copied/owners/orders/0');
    const { findings } = JSON.parse(
      (await zkconsumer(`verify --zookeeper ${zookeeperConnect} -G copied --json`)).stdout,
    ) as Verification;
    const [script, ...args] = findings[0]?.command?.split(' ') ?? [];
    expect(script).toBe('zookeeper-shell.sh');
    await runJavaMain('1.1.1', 'org.apache.zookeeper.ZooKeeperMain', ['-server', ...args]);
    expect(await zookeeper.children('/consumers/copied/owners/orders')).toEqual([]);
  });
});

describe('zkconsumer on Kafka 3.9.1', () => {
  useRelease('3.9.1');
  itMatchesForCoordinatorGroups();
});

describe('zkconsumer on Kafka 4.4.0', () => {
  useRelease('4.4.0');
  itMatchesForCoordinatorGroups();

  it('sees a member of KIP-848, and leaves its group alone', async () => {
    const address = `--bootstrap-server ${bootstrapServers}`;
    const reset = `reset-offsets ${address} --group modern --topic orders --to-offset 4 --execute`;
    await zkconsumer(reset);
    const properties = { 'group.protocol': 'consumer', 'auto.commit.interval.ms': '600000' };
    await using java = await JavaConsumer.start({
      release: '4.4.0',
      bootstrapServers,
      group: 'modern',
      topics: ['orders'],
      properties,
    });
    await waitFor(() => java.messages.length === 48, { description: 'all messages', timeoutMs: 90_000 });
    const tables = await tablesOf(address, 'modern');
    expect(tables).toMatchObject({ ours: tables.theirs, lags: ['6', '16', '26'] });
    expect(columnsOf(await zkconsumer(`groups ${address}`), 'GROUP', 'STATE', 'MEMBERS', 'LAG')).toContain(
      'modern Stable 1 48',
    );
    expect(await zkconsumer(`verify ${address} --group modern`)).toMatchObject({ code: 0 });
    expect(await zkconsumer(reset)).toMatchObject({ code: 1, stderr: containing('GROUP_ACTIVE') });

    await java.stop();
    expect(await zkconsumer(reset)).toMatchObject({ code: 0 });
  });
});
