import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import {
  decoders,
  ZookeeperConsumerConnector,
  type HealthProblem,
  type HealthProblemCode,
} from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { MigratingGroup } from '../../support/group/MigratingGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { monitoredMember, SPLIT_ORDERS, type MonitoredMember } from '../../support/members/MonitoredMember';
import { StandInResolver } from '../../support/names/StandInResolver';
import { KafkaTap } from '../../support/proxy/KafkaTap';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { containing } from '../../support/zkconsumer';
import { COOPERATIVE } from '../support/coordinatorOptions';

const PAGE = readFileSync(path.join(__dirname, '../../../docs/reference/monitoring.md'), 'utf8');
const KINDS = ['zookeeper', 'coordinator'] as const;
const SECOND = { topic: 'orders', partition: 1 };

/** Waits for a problem as long as the docs promise. */
async function reported(
  { connector }: Pick<MonitoredMember, 'connector'>,
  code: HealthProblemCode,
): Promise<HealthProblem> {
  const seconds = Number(new RegExp(`^\\| \`${code}\` +\\| (\\d+) s`, 'm').exec(PAGE)?.[1]);
  expect(seconds).toBeGreaterThan(0);
  const problem = await waitFor(() => connector.health().problems.find((one) => one.code === code), {
    timeoutMs: seconds * 1000 + BUSY_MS,
    intervalMs: 100,
    description: code,
    details: () => JSON.stringify(connector.health()),
  });
  expect(connector.health().ok).toBe(false);
  return problem;
}

async function recovered({ connector }: MonitoredMember): Promise<void> {
  await waitFor(() => connector.health().ok, {
    timeoutMs: 60_000,
    description: 'health',
    details: () => JSON.stringify(connector.health()),
  });
}

// The tests mostly wait, so they run at the same time, the longest first.

it.concurrent.each([
  ['has no loop', 'has no loop'],
  ['hangs in for await', 'has not finished its current message or batch'],
  ['hangs in one call of forEach', 'orders/1 at offset 0'],
])('reports a stream that %s', async (how, text) => {
  const gate = new AbortController();
  const handle = jest.fn(
    ({ offset }: { offset: number }): unknown =>
      offset > 0 || gate.signal.aborted || once(gate.signal, 'abort'),
  );
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper', { consume: how.includes('await'), handle });
  if (how.includes('forEach')) void scene.member.stream().forEach(handle, { concurrency: 5, order: 'none' });
  const producedMs = Date.now();
  cluster.produce(
    'orders',
    ['stuck', 'next'].map((value) => ({ value, partition: 1 })),
  );
  const problem = await reported(scene, 'STREAM_STALLED');
  expect(problem).toMatchObject({
    message: containing(text),
    advice: containing(how.includes('forEach') ? 'the log has the error' : 'loop'),
    partitions: [SECOND],
  });
  expect(Date.now() - problem.since.getTime()).toBeGreaterThan(29_000);
  expect(problem.since.getTime()).toBeGreaterThanOrEqual(producedMs);
  // A rebalance empties the queue, which ends the problem only if no work is stuck.
  const atRelease = new Promise<readonly HealthProblem[]>((resolve) =>
    scene.connector.on('partitions:released', () => resolve(scene.connector.health().problems)),
  );
  cluster.addPartitions('orders', 3);
  expect((await atRelease).some(({ since }) => since === problem.since)).toBe(how !== 'has no loop');
  handle.mockClear();
  gate.abort();
  if (how.includes('forEach')) {
    // The rebalance has interrupted the stuck call, so its message is delivered again. Health must hold after that, too.
    await waitFor(() => handle.mock.calls.some(([{ offset }]) => offset === 0), {
      description: 'the repeat',
    });
  }
  await recovered(scene);
});

it.concurrent('reports no stream that is idle, paused or slow', async () => {
  await using idleCluster = await startCluster(SPLIT_ORDERS);
  await using idle = await monitoredMember(idleCluster, 'coordinator');
  await using pausedCluster = await startCluster(SPLIT_ORDERS);
  await using paused = await monitoredMember(pausedCluster, 'zookeeper');
  await using slowCluster = await startCluster(SPLIT_ORDERS);
  await using slow = await monitoredMember(slowCluster, 'zookeeper', { handle: () => delay(1000) });
  paused.member.stream().pause();
  for (const cluster of [pausedCluster, slowCluster])
    cluster.produce('orders', Array<string>(200).fill('waiting'));
  await slow.member.untilReceived(34);
  expect([idle, paused, slow].map(({ connector }) => connector.health())).toEqual(
    Array(3).fill({ ok: true, problems: [] }),
  );
});

it.concurrent.each(KINDS)(
  'reports nothing while a %s group waits for slow work within its limit',
  async (kind) => {
    const gate = new AbortController();
    const handle = jest.fn(() => gate.signal.aborted || once(gate.signal, 'abort'));
    const named = (id: string) => ({ 'consumer.id': id, 'rebalance.drain.timeout.ms': 90_000 });
    await using cluster = await startCluster(SPLIT_ORDERS);
    await using idle = await monitoredMember(cluster, kind, { properties: named('b') });
    await using busy = await monitoredMember(cluster, kind, { properties: named('c'), handle });
    cluster.produce(
      'orders',
      [0, 1].map((partition) => ({ value: 'slow', partition })),
    );
    await waitFor(() => handle.mock.calls.length > 0, { description: 'the slow work' });
    await recovered(idle);
    const joining = monitoredMember(cluster, kind, { properties: named('a') });
    await waitFor(() => idle.connector.state === 'rebalancing', { description: 'the rebalance' });
    await delay(13_000);
    const seen = [idle, busy].map(({ connector }) => [connector.state, connector.health().problems]);
    gate.abort();
    await using joined = await joining;
    expect(seen).toEqual(Array(2).fill(['rebalancing', []]));
    await recovered(joined);
    for (const { member } of [idle, joined])
      expect(member.logged.warnings).not.toContainEqual(containing('keeps failing'));
  },
);

it.concurrent('reports nothing while a migration waits for slow work within its limit', async () => {
  const gate = new AbortController();
  const handle = jest.fn(() => gate.signal.aborted || once(gate.signal, 'abort'));
  await using cluster = await startCluster({ kafka: '3.9' });
  await using group = await MigratingGroup.on(cluster, {
    properties: { 'rebalance.drain.timeout.ms': 90_000 },
  });
  const member = await group.join({ consume: false });
  void member.stream().forEach(handle);
  cluster.produce(group.topic, ['slow']);
  await group.until('the slow work', () => handle.mock.calls.length > 0);
  const switched = group.switch();
  await group.untilPhase('switching');
  await delay(17_000);
  const health = member.connector.health();
  gate.abort();
  await switched;
  expect(health).toEqual({ ok: true, problems: [], migrationPhase: 'switching' });
  expect(member.logged.warnings).not.toContainEqual(containing('still in the phase'));
});

it.concurrent.each([
  ['range', {}],
  ['cooperative-sticky', COOPERATIVE],
])(
  'names a crashed member as the likely cause of a slow join with %s, of which only the starting member warns',
  async (_, strategy) => {
    await using cluster = await startCluster({ kafka: '4' });
    await using group = await TestGroup.on(cluster, {
      membership: 'coordinator',
      properties: { ...strategy, 'session.timeout.ms': 45_000, 'rebalance.drain.timeout.ms': 500 },
    });
    const running = await group.join();
    const crashed = await group.join({ name: 'crashed' });
    await group.settle();
    cluster.network.blackHole({ client: 'crashed' });
    const starting = group.prepare();
    const started = starting.start();
    try {
      await group.until('the warning', () => starting.logged.warnings.length > 0);
      expect(starting.connector.health().problems).toMatchObject([
        { code: 'NOT_RUNNING', advice: withKeywords('crash … session.timeout.ms … createMessageStreams') },
      ]);
      expect((await reported(running, 'NO_OWNER')).advice).toEqual(
        withKeywords('crash … session.timeout.ms … zkconsumer verify'),
      );
    } finally {
      cluster.network.heal();
      await Promise.all([crashed.connector.shutdown(), started]);
    }
    expect([starting.logged.warnings, running.logged.warnings]).toEqual([
      [withKeywords('has waited 10 s … starting … crashed … session.timeout.ms')],
      [],
    ]);
  },
);

it.concurrent.each(['stuck', 'stale'])('reports the partitions of another member that is %s', async (how) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper');
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  const [id, owner] = ['/consumers/billing/ids/zombie', '/consumers/billing/owners/orders/1'];
  await zookeeper.create(id, '{"pattern":"static","subscription":{"orders":1}}', {
    ephemeral: how === 'stuck',
  });
  await waitFor(() => scene.member.owned.length === 1, { description: 'the rebalance' });
  if (how === 'stale') await zookeeper.create(owner, 'zombie-0');
  expect(await reported(scene, 'NO_OWNER')).toMatchObject({
    partitions: [SECOND],
    advice: containing('zkconsumer verify'),
  });
  if (how === 'stale') await zookeeper.remove(owner);
  await zookeeper.remove(id);
  await recovered(scene);
});

it.concurrent.each(KINDS)(
  'reports a rebalance that keeps failing in a %s group, and its unread partitions',
  async (kind) => {
    await using cluster = await startCluster(SPLIT_ORDERS);
    await using scene = await monitoredMember(cluster, kind, {
      properties: { 'metadata.max.age.ms': 500, 'offsets.storage': 'kafka', 'rebalance.max.retries': 1000 },
    });
    const failure = cluster.failNextRequest({
      api: 'OffsetFetch',
      errorCode: 'INVALID_GROUP_ID',
      times: 10_000,
    });
    cluster.addPartitions('orders', 3);
    expect(await reported(scene, 'REBALANCE_FAILED')).toMatchObject({
      message: containing('INVALID_GROUP_ID'),
    });
    expect((await reported(scene, 'NO_OWNER')).partitions).toContainEqual(SECOND);
    expect(scene.connector.metrics()['failed-rebalance-total']).toBeGreaterThan(1);
    failure.cancel();
    await recovered(scene);
  },
);

it.concurrent.each(KINDS)('reports a missing session in a %s group whose server is silent', async (kind) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, kind);
  const fault = cluster.network.blackHole({
    server: kind === 'zookeeper' ? 'zookeeper' : 'broker',
    number: 1,
  });
  expect(await reported(scene, 'NO_SESSION')).toMatchObject({
    message: containing(kind === 'zookeeper' ? 'ZooKeeper' : 'coordinator'),
  });
  expect(scene.connector.metrics()['last-heartbeat-seconds-ago']).toBeGreaterThan(0);
  fault.heal();
  await recovered(scene);
});

it.concurrent.each(['is silent', 'refuses connections'])('reports a broker that %s', async (how) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'coordinator');
  const { network, brokers } = cluster;
  const second = { server: 'broker', number: 2 } as const;
  const fault = how === 'is silent' ? network.blackHole(second) : network.refuse(second);
  if (how !== 'is silent') network.drop(second);
  expect(await reported(scene, 'BROKER_UNREACHABLE')).toMatchObject({
    message: containing(`:${brokers[1]?.port}`),
    partitions: [SECOND],
  });
  fault.heal();
  network.drop(second);
  await recovered(scene);
});

it.concurrent.each(KINDS)('reports a partition without a leader in a %s group', async (kind) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, kind);
  await cluster.stopBroker(2);
  expect(await reported(scene, 'NO_LEADER')).toMatchObject({
    message: containing('orders/1 has no leader'),
    partitions: [SECOND],
  });
  await cluster.startBroker(2);
  await recovered(scene);
});

it.concurrent.each(KINDS)('reports failed commits in a %s group until one succeeds', async (kind) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, kind, {
    properties: { 'auto.commit.interval.ms': 100 },
  });
  const { connector } = scene;
  cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'TOPIC_AUTHORIZATION_FAILED', times: 10_000 });
  cluster.failNextOperation({ operation: 'set', path: /offsets/, code: 'NO_AUTH', times: 10_000 });
  cluster.produce('orders', [{ value: 'a', partition: 1 }]);
  expect((await reported(scene, 'COMMIT_FAILED')).partitions).toContainEqual(SECOND);
  expect(connector.metrics()['failed-commit-total']).toBeGreaterThan(0);
  cluster.clearFailures();
  await recovered(scene);
});

it.concurrent('reports a partition that has stopped at a message, until a seek', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper', {
    streams: { valueDecoder: decoders.json },
  });
  cluster.produce('orders', [{ value: 'not JSON', partition: 1 }]);
  expect(await reported(scene, 'PARTITION_FAILED')).toMatchObject({
    message: containing('offset 0'),
    partitions: [SECOND],
  });
  await scene.connector.seek({ ...SECOND, nextOffset: 1 });
  await recovered(scene);
});

it.concurrent('reports a topic that it may not read, until it may', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper');
  cluster.failNextRequest({ api: 'Fetch', errorCode: 'TOPIC_AUTHORIZATION_FAILED', times: 10_000 });
  await waitFor(() => scene.member.errors.length > 0, { description: 'the error' });
  expect(await reported(scene, 'PARTITION_FAILED')).toMatchObject({
    message: containing('TOPIC_AUTHORIZATION_FAILED'),
  });
  cluster.clearFailures();
  await recovered(scene);
});

it.concurrent('keeps reporting a silent broker when its connection times out', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper', {
    properties: { 'socket.timeout.ms': 8000 },
  });
  cluster.produce('orders', [{ value: 'connected', partition: 1 }]);
  await scene.member.untilReceived(1);
  cluster.network.blackHole({ server: 'broker', number: 2 });
  const { since } = await reported(scene, 'BROKER_UNREACHABLE');
  await waitFor(() => scene.member.eventsOf('fetch:failed').length > 0, { description: 'the timeout' });
  expect(scene.connector.health().problems).toMatchObject([{ code: 'BROKER_UNREACHABLE', since }]);
});

it.concurrent(
  'names the IP address at which a broker with a host name does not respond to a fetch',
  async () => {
    using resolver = new StandInResolver();
    resolver.add('broker.test', ['127.0.0.1']);
    await using tap = await KafkaTap.start();
    const broker = tap.proxy.address.replace('127.0.0.1', 'broker.test');
    const brokerProperties = { 'advertised.listeners': `PLAINTEXT://${broker}` };
    await using cluster = await startCluster({
      kafka: '3.9',
      topics: { orders: 1 },
      brokerProperties,
    });
    tap.proxy.target = cluster.brokers[0] ?? tap.proxy.target;
    const { zookeeperConnect } = cluster;
    await using member = await LocalMember.start({
      zookeeperConnect,
      group: 'billing',
      topics: { orders: 1 },
    });
    const fetch = tap.hold('Fetch');
    const { message } = await reported(member, 'BROKER_UNREACHABLE');
    fetch.release();
    expect(message).toContain(`broker ${broker} at 127.0.0.1 has not responded to a fetch`);
  },
);

it.concurrent('follows the leader of a partition while the queue is full', async () => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, 'zookeeper', {
    properties: { 'queued.max.message.chunks': 1 },
  });
  cluster.produce('orders', [{ value: 'connected', partition: 1 }]);
  await scene.member.untilReceived(1);
  scene.member.stream().pause();
  await cluster.stopBroker(2);
  await waitFor(() => scene.member.eventsOf('fetch:failed').length > 0, { description: 'the failure' });
  cluster.produce('orders', [{ value: 'fills the queue', partition: 0 }]);
  expect(await reported(scene, 'NO_LEADER')).toMatchObject({ partitions: [SECOND] });
  await cluster.startBroker(2);
  await recovered(scene);
});

it.concurrent.each(KINDS)('reports a topic that does not exist in a %s group', async (kind) => {
  await using cluster = await startCluster(SPLIT_ORDERS);
  await using scene = await monitoredMember(cluster, kind, {
    consume: false,
    properties: { 'metadata.max.age.ms': 500 },
  });
  cluster.deleteTopic('orders');
  expect(await reported(scene, 'NO_TOPIC')).toMatchObject({ message: containing('"orders"') });
  cluster.createTopic('orders');
  await recovered(scene);
});

it('is not healthy before it has joined, nor after its end', async () => {
  const connector = new ZookeeperConsumerConnector({ 'zookeeper.connect': '127.0.0.1:1', 'group.id': 'g' });
  expect(connector.health()).toMatchObject({
    ok: false,
    problems: [{ code: 'NOT_RUNNING', message: containing('not joined') }],
  });
  await connector.shutdown();
  expect(connector.health()).toMatchObject({
    ok: false,
    problems: [{ code: 'NOT_RUNNING', message: containing('shut down') }],
  });
});
