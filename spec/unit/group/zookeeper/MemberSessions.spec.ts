import { silentLogger } from '../../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../../lib/testing';
import { startCluster } from '../../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../../support/members/LocalMember';
import { holdUp } from '../../../support/TurnMeter';
import { waitFor } from '../../../support/waitFor';
import { useClocksWithoutStalls } from '../../../support/withoutStalls';

const LIMIT_MS = 15_000;

useClocksWithoutStalls();

async function memberOf(
  cluster: EmbeddedCluster,
  zookeeperConnect = cluster.zookeeperConnect,
  sessionTimeoutMs = 6000,
): Promise<LocalMember> {
  return LocalMember.start({
    zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: {
      'consumer.id': 'a',
      'rebalance.backoff.ms': 300,
      'zookeeper.session.timeout.ms': sessionTimeoutMs,
      'zookeeper.connection.timeout.ms': 1000,
    },
  });
}

function sessionOf(cluster: EmbeddedCluster, path = '/consumers/g/ids/g_a'): string | undefined {
  return cluster.sessions().find(({ ephemerals }) => ephemerals.includes(path))?.id;
}

it('a process that was stopped for longer than its session, without a network, joins again when the network is back', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  await using member = await memberOf(cluster, cluster.zookeeperConnect, 1000);
  // An attempt fails, so that the next one starts before the session's own timer has fired.
  cluster.failNextOperation({ operation: 'children', path: '/consumers/g/ids', code: 'OPERATION_TIMEOUT' });
  cluster.addPartitions('t', 2);
  const failures = (): number => member.eventsOf('rebalance:failed').length;
  // On a busy machine, the member may also lose an earlier or a later session.
  const session = await waitFor(() => failures() > 0 && sessionOf(cluster), {
    timeoutMs: LIMIT_MS,
    description: 'a failed attempt',
  });
  const failuresBefore = failures();
  const refusal = cluster.network.refuse({ server: 'zookeeper' });
  holdUp(1500);
  await waitFor(() => failures() >= failuresBefore + 2, {
    timeoutMs: LIMIT_MS,
    description: 'attempts without a server',
  });
  refusal.heal();

  cluster.produce('t', ['0', '1']);
  await waitFor(() => member.messages.length === 2, {
    timeoutMs: LIMIT_MS,
    description: 'messages of both partitions',
    details: () => JSON.stringify(member.events.slice(-8)),
  });
  const message = expect.stringMatching(
    /could not be renewed.*this process was busy for [1-9]\d*\.\d s/,
  ) as string;
  const losses = member.eventsOf('session:lost').filter(({ sessionId }) => sessionId === session);
  expect(losses).toMatchObject([{ error: { message } }]);
});

it('a filter that selects no topic is logged with an explanation, until it selects one', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (text: string) => warnings.push(text) };
  await using cluster = await startCluster({ topics: { orders: 1 } });
  const { zookeeperConnect } = cluster;
  const options = { zookeeperConnect, group: 'g', filter: { whitelist: 'order*' }, logger };
  await using member = await LocalMember.start({
    ...options,
    properties: { 'auto.offset.reset': 'largest' },
  });
  expect(warnings).toEqual([expect.stringContaining('the Whitelist "order*" selects no existing topic')]);
  cluster.createTopic('orderrr');
  await waitFor(() => member.owned.join() === 'orderrr/0', { description: 'the topic' });
  expect(warnings).toHaveLength(1);
});

it('a member whose session was lost in an outage continues when ZooKeeper is available again, without waiting for the old session to expire', async () => {
  const sessionTimeoutMs = 5000;
  await using cluster = await startCluster({ topics: { t: 1 } });
  await using member = await memberOf(cluster, cluster.zookeeperConnect, sessionTimeoutMs);
  const old = sessionOf(cluster);
  await cluster.stopZookeeper();
  const failed = (): boolean =>
    member.eventsOf('session:lost').length + member.eventsOf('rebalance:failed').length >= 3;
  await waitFor(failed, { timeoutMs: LIMIT_MS, description: 'the loss, and attempts without a server' });
  await cluster.startZookeeper();
  const backMs = performance.now();
  cluster.produce('t', ['0']);
  await waitFor(() => member.messages.length === 1, { timeoutMs: LIMIT_MS, description: 'a message' });
  // ZooKeeper gives each session its whole timeout again when it starts.
  expect(performance.now() - backMs).toBeLessThan(sessionTimeoutMs);
  expect(cluster.sessions().map(({ id }) => id)).not.toContain(old);
});

it('events contain the id of their session, even while it waits for the node of the previous one to disappear', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  await using member = await memberOf(cluster);
  const old = sessionOf(cluster) ?? '';
  cluster.failNextOperation({
    operation: 'create',
    path: '/consumers/g/ids/g_a',
    code: 'NODE_EXISTS',
    times: 3,
  });
  cluster.expireSession(old);
  const opened = (): boolean => member.eventsOf('session:connected').length === 2;
  await waitFor(opened, { timeoutMs: LIMIT_MS, description: 'the new session' });
  const fresh = member.eventsOf('session:connected')[1]?.sessionId ?? '';
  expect(fresh).not.toBe(old);
  expect(sessionOf(cluster)).toBeUndefined();
  cluster.dropConnection(fresh);
  await waitFor(() => sessionOf(cluster) === fresh, { timeoutMs: LIMIT_MS, description: 'registration' });
  expect(member.eventsOf('session:suspended').at(-1)).toEqual({ sessionId: fresh });
  expect(member.eventsOf('session:lost')).toMatchObject([{ sessionId: old }]);
});

it('a chroot that is missing for a while, as after a restart without data, ends neither the member nor its loops', async () => {
  await using cluster = await startCluster({ brokers: 0 });
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  await zookeeper.mkdirp('/kafka');
  await using member = await memberOf(cluster, `${cluster.zookeeperConnect}/kafka`);
  const registration = '/kafka/consumers/g/ids/g_a';
  const session = sessionOf(cluster, registration) ?? '';
  // The member would register again as fast as its nodes are removed.
  const refusal = cluster.failNextOperation({ operation: 'create', code: 'NO_AUTH', times: 1_000_000 });
  await zookeeper.removeRecursive('/kafka');
  refusal.cancel();
  cluster.expireSession(session);
  const missing = (): boolean =>
    member.eventsOf('rebalance:failed').some(({ error }) => error.code === 'CHROOT_MISSING');
  await waitFor(missing, { timeoutMs: LIMIT_MS, description: 'an attempt without the chroot' });
  await zookeeper.mkdirp('/kafka');
  await waitFor(() => sessionOf(cluster, registration), { timeoutMs: LIMIT_MS, description: 'registration' });
  expect(member.eventsOf('connector:closed')).toEqual([]);
});

it('a member recovers when a revoked ZooKeeper permission is granted again', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  await using member = await memberOf(cluster);
  const refusal = cluster.failNextOperation({ path: '/brokers/topics/t', code: 'NO_AUTH', times: 1_000_000 });
  cluster.addPartitions('t', 2);
  const refused = (): boolean =>
    member.eventsOf('rebalance:failed').filter(({ error }) => error.code === 'NO_AUTH').length === 2;
  await waitFor(refused, { timeoutMs: LIMIT_MS, description: 'two refused attempts' });
  refusal.cancel();
  await waitFor(() => member.owned.length === 2, { timeoutMs: LIMIT_MS, description: 'both partitions' });
  expect(member.errors).toEqual([]);
});
