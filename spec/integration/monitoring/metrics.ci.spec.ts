import { readFileSync } from 'node:fs';
import path from 'node:path';

import { Gauge, Registry, type OpenMetricsContentType } from 'prom-client';

import { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import { registerMetrics, ZookeeperConsumerConnector, type KafkaStream } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { monitoredMember, SPLIT_ORDERS } from '../../support/members/MonitoredMember';
import { waitFor } from '../../support/waitFor';

const read = (file: string): string => readFileSync(path.join(__dirname, '../../..', file), 'utf8');
const messages = (count: number, partition: number): { key: string; value: string; partition: number }[] =>
  Array.from({ length: count }, () => ({ key: 'ab', value: 'größe', partition }));
const idle = (group: string): ZookeeperConsumerConnector =>
  new ZookeeperConsumerConnector({
    'group.membership': 'coordinator',
    'bootstrap.servers': '127.0.0.1:1',
    'group.id': group,
    'consumer.id': 'a',
  });

const LOOPS: Record<string, (stream: KafkaStream) => Promise<unknown>> = {
  'for await': (stream) => drain(stream.messages({ until: 'end' })),
  batches: (stream) => drain(stream.batches({ until: 'end', maxMessages: 7 })),
  forEach: (stream) => stream.forEach(() => undefined, { until: 'end', concurrency: 4 }),
};

async function drain(loop: AsyncIterator<unknown>): Promise<void> {
  while ((await loop.next()).done !== true);
}

it('the metrics count failures, but not the errors of work that a shutdown has cancelled', async () => {
  await using cluster = await startCluster({ topics: { orders: 1 } });
  cluster.produce('orders', ['bad', 'slow']);
  const ending = new AbortController();
  const { signal } = ending;
  const settings = {
    'zookeeper.connect': cluster.zookeeperConnect,
    'group.id': 'g',
    'auto.offset.reset': 'smallest',
  } as const;
  await using connector = new ZookeeperConsumerConnector(settings, { logger: null, signal });
  const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders') ?? [];
  await stream?.forEach(
    ({ offset }) => {
      if (offset === 1) ending.abort();
      throw new Error('no database');
    },
    { retries: 2, retryDelayMs: () => 0, onFailure: () => undefined },
  );
  expect(connector.metrics()).toMatchObject({
    'failed-call-total': 3,
    'retry-total': 2,
    'records-failed-total': 1,
  });
  expect([...cluster.znodes('/consumers/g/offsets/orders/0').values()]).toEqual(['1']);
});

describe.each(['zookeeper', 'coordinator'] as const)('the metrics in a %s group', (kind) => {
  it.each(Object.entries(LOOPS))('count what %s reads and commits', async (_, loop) => {
    await using cluster = await startCluster(SPLIT_ORDERS);
    await using scene = await monitoredMember(cluster, kind, {
      consume: false,
      properties: { 'auto.commit.enable': false },
    });
    const { member, connector } = scene;
    cluster.produce('orders', [...messages(30, 0), ...messages(70, 1)], { compression: 'gzip' });
    await waitFor(() => connector.metrics()['records-queued'] === 100, { description: 'the fetches' });
    expect(connector.metrics()).toMatchObject({
      'records-lag-max': 70,
      'records-lag-sum': 100,
      'fetch-queue-size': 2,
      'records-consumed-total': 0,
    });

    await loop(member.stream());
    await connector.commitOffsets();
    const metrics = connector.metrics();
    expect(metrics).toMatchObject({
      'records-lag-max': 0,
      'records-queued': 0,
      'records-consumed-total': 100,
      'bytes-consumed-total': 900,
      'commit-total': 1,
      'rebalance-total': 1,
      'assigned-partitions': 2,
    });
    const positive = Object.entries(metrics).filter(([name]) =>
      /^(records-consumed|bytes-consumed|fetch|commit|rebalance)-(total|rate|(latency|size)-\w+)$/.test(name),
    );
    expect(positive.filter(([, value]) => !(value > 0))).toEqual([]);
    expect(metrics['last-heartbeat-seconds-ago']).toBeGreaterThanOrEqual(0);
  });

  it('have a lag that keeps growing while nothing is fetched', async () => {
    await using cluster = await startCluster(SPLIT_ORDERS);
    await using scene = await monitoredMember(cluster, kind, {
      consume: false,
      properties: { 'queued.max.message.chunks': 1 },
    });
    const { connector } = scene;
    cluster.produce('orders', messages(5, 0));
    await waitFor(() => connector.metrics()['records-lag-max'] === 5, { description: 'a full queue' });
    cluster.produce('orders', messages(1000, 0));
    await waitFor(() => connector.metrics()['records-lag-max'] === 1005, { description: 'the new lag' });
    expect(connector.metrics()['records-queued']).toBe(5);
  });
});

it('does not count a check that changes nothing as a rebalance', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'coordinator', {
    properties: { 'metadata.max.age.ms': 50 },
  });
  await waitFor(() => scene.member.eventsOf('rebalance:finished').length > 2, { description: 'two checks' });
  expect(scene.connector.metrics()['rebalance-total']).toBe(1);
});

it('has a lag that keeps growing while the fetch of a partition waits for a full neighbour', async () => {
  await using cluster = await startCluster({ topics: { orders: 2 } });
  await using scene = await monitoredMember(cluster, 'zookeeper', { consume: false });
  const { connector } = scene;
  for (const [index, partition] of [0, 0, 1].entries()) {
    cluster.produce('orders', messages(5, partition));
    await waitFor(() => connector.metrics()['records-queued'] === 5 * (index + 1), {
      description: 'the fetch',
    });
  }
  cluster.produce('orders', messages(1000, 1));
  await waitFor(() => connector.metrics()['records-lag-max'] === 1005, { description: 'the new lag' });
  expect(connector.metrics()['records-queued']).toBe(15);
});

it('has a lag that keeps growing while fetches fail', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper');
  cluster.failNextRequest({ api: 'Fetch', errorCode: 'KAFKA_STORAGE_ERROR', times: 10_000 });
  await waitFor(() => new Set(scene.member.eventsOf('fetch:failed').map(({ broker }) => broker)).size === 2, {
    description: 'failures',
  });
  cluster.produce('orders', messages(50, 0));
  await waitFor(() => scene.connector.metrics()['records-lag-max'] === 50, { description: 'the lag' });
  expect(scene.member.messages).toEqual([]);
});

it('has a finite number for each metric before the start, and documents each', () => {
  const metrics = Object.entries(idle('g').metrics());
  expect(metrics.filter(([name, value]) => value !== (name.endsWith('-ago') ? -1 : 0))).toEqual([]);
  expect(metrics.filter(([name]) => !read('docs/reference/monitoring.md').includes(`\`${name}\``))).toEqual(
    [],
  );
});

describe('registerMetrics', () => {
  it('serves current figures of several connectors, until each is shut down', async () => {
    const registry = new Registry();
    await using cluster = await startCluster(SPLIT_ORDERS);
    await using scene = await monitoredMember(cluster, 'zookeeper');
    for (const connector of [scene.connector, scene.connector, idle('say "hi"')])
      registerMetrics(connector, registry);
    const consumed = async (): Promise<unknown> =>
      (await registry.metrics()).match(/^kafka_consumer_records_consumed_total.*/gm);
    const own = `kafka_consumer_records_consumed_total{group="billing",consumer_id="${scene.connector.consumerId}"}`;
    const other = String.raw`kafka_consumer_records_consumed_total{group="say \"hi\"",consumer_id="say \"hi\"_a"} 0`;
    expect(await consumed()).toEqual([`${own} 0`, other]);
    cluster.produce('orders', messages(3, 0));
    await scene.member.untilReceived(3);
    registry.resetMetrics();
    expect(await consumed()).toEqual([`${own} 3`, other]);
    await scene.member.stop();
    expect(await consumed()).toEqual([other]);
  });

  it('serves the lag of each topic that the member reads, beside a gauge with the name that Java uses', async () => {
    await using cluster = await startCluster({ topics: { orders: 2, carts: 1 } });
    cluster.produce('orders', [...messages(4, 0), ...messages(3, 1)]);
    cluster.produce('carts', messages(2, 0));
    await using connector = new ZookeeperConsumerConnector(
      { 'zookeeper.connect': cluster.zookeeperConnect, 'group.id': 'g', 'consumer.id': 'a' },
      { logger: null },
    );
    const registry = new Registry();
    registry.registerMetric(new Gauge({ name: 'kafka_consumer_records_lag', help: 'Own.', registers: [] }));
    registerMetrics(connector, registry);
    const lags = async (): Promise<unknown> =>
      (await registry.metrics()).match(/^kafka_consumer_topic_records_lag.*/gm)?.sort() ?? [];
    const series = (topic: string, lag: number): string =>
      `kafka_consumer_topic_records_lag{group="g",consumer_id="g_a",topic="${topic}"} ${lag}`;
    const untilLag = (sum: number): Promise<unknown> =>
      waitFor(() => connector.metrics()['records-lag-sum'] === sum, { description: `a lag of ${sum}` });

    const streams = await connector.createMessageStreams({ orders: 1, carts: 1 });
    await untilLag(9);
    expect(await lags()).toEqual([series('carts', 2), series('orders', 7)]);
    await streams.get('carts')?.[0]?.forEach(() => undefined, { until: 'end' });
    expect(await lags()).toEqual([series('carts', 0), series('orders', 7)]);
    await connector.removeMessageStreams(['carts']);
    await untilLag(7);
    expect(await lags()).toEqual([series('orders', 7)]);
    await connector.shutdown();
    expect(await lags()).toEqual([]);
  });

  it('works with OpenMetrics and default labels', async () => {
    const registry = new Registry<OpenMetricsContentType>();
    registry.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
    registry.setDefaultLabels({ app: 'shop' });
    registerMetrics(idle('g'), registry);
    expect(await registry.metrics()).toContain(
      '# TYPE kafka_consumer_commit counter\nkafka_consumer_commit_total{group="g",consumer_id="g_a",app="shop"} 0\n',
    );
  });

  it('explains wrong arguments', () => {
    expect(() => registerMetrics(idle('g'), {} as never)).toThrow(
      'registerMetrics(connector, promClient.register)',
    );
  });

  it('has every metric that the Grafana dashboard queries', () => {
    const registry = new Registry();
    registerMetrics(idle('g'), registry);
    const names =
      JSON.stringify(JSON.parse(read('examples/grafana-dashboard.json'))).match(/kafka_consumer_\w+/g) ?? [];
    expect(names.length).toBeGreaterThan(10);
    expect(names).toContain('kafka_consumer_topic_records_lag');
    expect(names.filter((name) => registry.getSingleMetric(name) === undefined)).toEqual([]);
  });
});

it('the Kubernetes example is ready while it can read, and stays alive in an outage', async () => {
  await using cluster = await startCluster({ topics: { orders: 1 } });
  const example = new ExampleProcess('kubernetes.ts', [cluster.zookeeperConnect, 'billing', 'orders', '1'], {
    PORT: '0',
  });
  try {
    const port = await waitFor(() => /port (\d+)/.exec(example.stderr.join())?.[1], {
      description: 'its port',
    });
    const get = async (name: string): Promise<string> => {
      const response = await fetch(`http://127.0.0.1:${port}/${name}`);
      return `${response.status} ${await response.text()}`;
    };
    await waitFor(async () => (await get('ready')) === '200 {"ok":true,"problems":[]}', {
      description: 'readiness',
    });
    expect(await get('metrics')).toMatch(/^kafka_consumer_assigned_partitions\{.*\} 1$/m);
    await cluster.stopZookeeper();
    await waitFor(async () => /^503 .*NO_SESSION/.test(await get('ready')), { description: 'the problem' });
    expect(await get('live')).toMatch(/^200 /);
    expect(await example.end('SIGTERM')).toBe(0);
  } finally {
    await example.end('SIGKILL');
  }
});
