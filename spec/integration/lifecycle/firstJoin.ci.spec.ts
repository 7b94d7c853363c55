import { ZookeeperConsumerConnector, type ConnectorConfig, type Logger } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { waitFor } from '../../support/waitFor';
import { warningsDuring } from '../../support/warningsDuring';

function configOf(zookeeperConnect: string, more: Partial<ConnectorConfig> = {}): ConnectorConfig {
  return { 'zookeeper.connect': zookeeperConnect, 'group.id': 'g', ...more };
}

describe('the first join', () => {
  it('waits for a chroot that the brokers have not created yet', async () => {
    await using cluster = await startCluster({ brokers: 0 });
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const config = configOf(`${cluster.zookeeperConnect}/kafka`, {
      'zookeeper.connection.timeout.ms': 10_000,
    });
    const warnings: string[] = [];
    const logger: Logger = { ...silentLogger, warn: (text) => warnings.push(text) };
    await using connector = new ZookeeperConsumerConnector(config, { logger });
    const joining = connector.createMessageStreams({ t: 1 });
    await waitFor(() => warnings.length > 0, { timeoutMs: 10_000, description: 'a warning' });
    await zookeeper.mkdirp('/kafka');
    await expect(joining).resolves.toBeInstanceOf(Map);
    expect(await zookeeper.children('/kafka/consumers/g/ids')).toEqual([connector.consumerId]);
  });

  it.each(['while it connects', 'while it rebalances'])(
    'ended by shutdown() %s resolves with streams whose loops end at once',
    async (when) => {
      await using cluster = await startCluster({ topics: { t: 1 } });
      cluster.produce('t', ['0']);
      const config = configOf(cluster.zookeeperConnect, { 'auto.offset.reset': 'smallest' });
      const connector = new ZookeeperConsumerConnector(config, { logger: null });
      const joining = connector.createMessageStreams({ t: 2 });
      if (when === 'while it connects') void connector.shutdown();
      else connector.on('rebalance:started', () => void connector.shutdown());
      const streams = (await joining).get('t') ?? [];
      expect(streams).toHaveLength(2);
      for (const stream of streams) {
        for await (const { offset } of stream) throw new Error(`message ${offset} came after the end`);
      }
      expect(connector.state).toBe('closed');
      await expect(connector.createMessageStreams({ t: 1 })).rejects.toMatchObject({
        code: 'CONNECTOR_CLOSED',
      });
    },
  );
});

describe('without a logger', () => {
  let lines: string[];

  beforeEach(() => {
    lines = [];
    for (const level of ['warn', 'error'] as const) {
      jest.spyOn(console, level).mockImplementation((...line: unknown[]) => void lines.push(line.join(' ')));
    }
  });

  afterEach(() => void jest.restoreAllMocks());

  it('the console shows a misspelt setting and a missing topic once, and the topic again if it existed in the meantime', async () => {
    await using cluster = await startCluster({ topics: { t: 1 } });
    const config = { ...configOf(cluster.zookeeperConnect), 'auto.offset.rest': 'smallest' };
    await using connector = new ZookeeperConsumerConnector(config);
    const owned = (count: number): Promise<true> =>
      waitFor(() => connector.ownedPartitions().length === count, {
        timeoutMs: 10_000,
        description: `${count} partitions`,
      });
    await connector.createMessageStreams({ t: 1, late: 1 });
    cluster.addPartitions('t', 2);
    await owned(2);
    expect(lines).toEqual([
      expect.stringContaining('"auto.offset.rest" is unknown'),
      expect.stringContaining('topic "late" does not exist'),
    ]);
    cluster.createTopic('late');
    await owned(3);
    cluster.deleteTopic('late');
    await owned(2);
    expect(lines.slice(2)).toEqual([expect.stringContaining('topic "late" does not exist')]);
  });

  it('the console shows a rebalance that keeps failing, but not its first failed attempts', async () => {
    await using cluster = await startCluster({ topics: { t: 1 } });
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    await zookeeper.mkdirp('/consumers/g/owners/t');
    await zookeeper.create('/consumers/g/owners/t/0', 'somebody_else-0', { ephemeral: true });
    const config = configOf(cluster.zookeeperConnect, { 'rebalance.backoff.ms': 100 });
    await using connector = new ZookeeperConsumerConnector(config);
    let failuresBefore = 0;
    connector.on('rebalance:failed', () => (failuresBefore += lines.length === 0 ? 1 : 0));
    await connector.createMessageStreams({ t: 1 });
    await waitFor(() => lines.length > 0, { timeoutMs: 15_000, description: 'a warning' });
    expect(lines).toEqual([expect.stringContaining('/consumers/g/owners/t/0: somebody_else-0')]);
    expect(failuresBefore).toBeGreaterThan(1);
  });

  it('nothing is written with `logger: null`', async () => {
    await using cluster = await startCluster();
    const config = { ...configOf(cluster.zookeeperConnect), 'auto.offset.rest': 'smallest' };
    await using connector = new ZookeeperConsumerConnector(config, { logger: null });
    await connector.createMessageStreams({ missing: 1 });
    expect(lines).toEqual([]);
  });
});

it('many connectors can share one AbortSignal', async () => {
  const ending = new AbortController();
  const options = { logger: null, signal: ending.signal };
  const connectors: ZookeeperConsumerConnector[] = [];
  const warnings = await warningsDuring(() => {
    while (connectors.length < 20)
      connectors.push(new ZookeeperConsumerConnector(configOf('127.0.0.1:1'), options));
  });
  expect(warnings).toEqual([]);
  ending.abort();
  await Promise.all(connectors.map(({ closed }) => closed));
});
