import { setTimeout as delay } from 'node:timers/promises';

import { silentLogger } from '../../../lib/common/logger';
import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { keywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { ManualWork } from '../../unit/stream/support/ManualWork';

describe('shutdown() in a rebalance that waits for ZooKeeper', () => {
  let cluster: EmbeddedCluster;
  let member: LocalMember;
  const warn = jest.fn();

  beforeEach(async () => {
    warn.mockClear();
    // The server grants a longer session than requested, so that no single request fails before the shutdown ends.
    const zookeeperProperties = { minSessionTimeout: 300_000, maxSessionTimeout: 300_000 };
    cluster = await startCluster({ topics: { t: 1 }, zookeeperProperties });
    member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'g',
      logger: { ...silentLogger, warn },
      topics: { t: 1 },
      properties: {
        'zookeeper.session.timeout.ms': 3_000,
        'zookeeper.connection.timeout.ms': 300_000,
        'rebalance.drain.timeout.ms': 100,
        'offsets.channel.socket.timeout.ms': 100,
      },
    });
    cluster.network.blackHole({ server: 'zookeeper' }, 'requests');
    cluster.addPartitions('t', 2);
    await waitFor(() => member.eventsOf('rebalance:started').length > 1, { description: 'the rebalance' });
  });

  afterEach(async () => {
    cluster.network.heal();
    await member.stop();
    await cluster.stop();
  });

  it('stops delivery at once', async () => {
    void member.connector.shutdown();
    cluster.produce('t', ['late']);
    await delay(500);
    expect(member.messages).toEqual([]);
  });

  it('gives up on the servers at its limit, and says so', async () => {
    void member.connector.shutdown();
    await waitFor(() => member.connector.state === 'closed', { description: 'the end of the shutdown' });
    expect(warn.mock.calls.join()).toContain('the shutdown has taken 3200 ms');
  });
});

it('shutdown() logs an error if the session is lost before the last commit', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  const error = jest.fn();
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    consume: false,
    logger: { ...silentLogger, error },
    properties: { 'rebalance.drain.timeout.ms': 300_000 },
  });
  cluster.produce('t', ['a', 'b']);
  const loop = member.stream('t').messages();
  await loop.next();
  await loop.next();
  const closed = member.connector.shutdown();
  cluster.expireSession(member.eventsOf('session:connected').at(-1)?.sessionId ?? '');
  await waitFor(() => member.eventsOf('partitions:lost').length > 0, { description: 'the loss' });
  await Promise.all([loop.return?.(), closed]);
  expect(error.mock.calls.join()).toMatch(keywords('session … lost … commit t/0'));
});

describe.each(['zookeeper', 'coordinator'] as const)('shutdown() while a %s group drains', (membership) => {
  it.each([true, false])(
    'calls the listener once and logs no error; auto.commit.enable=%s',
    async (commits) => {
      await using cluster = await startCluster({ topics: { t: 1 } });
      const [error, beforeReleasingPartitions] = [jest.fn(), jest.fn()];
      await using member = new LocalMember({
        zookeeperConnect: cluster.zookeeperConnect,
        group: 'g',
        topics: { t: 1 },
        consume: false,
        logger: { ...silentLogger, error },
        properties: {
          'group.membership': membership,
          'auto.commit.enable': commits,
          'rebalance.drain.timeout.ms': 200_000,
          ...(membership === 'zookeeper'
            ? { 'offsets.storage': 'kafka' }
            : { 'bootstrap.servers': cluster.bootstrapServers, 'metadata.max.age.ms': 100 }),
        },
      });
      member.connector.setConsumerRebalanceListener({ beforeReleasingPartitions });
      await member.start();
      const queued = (): number => member.connector.metrics()['fetch-queue-size'];
      cluster.produce('t', ['a']);
      const loop = member.stream('t').messages();
      await loop.next();
      cluster.produce('t', ['b']);
      await waitFor(() => queued() === 1, { description: 'a queued message' });
      beforeReleasingPartitions.mockClear();
      cluster.addPartitions('t', 2);
      // The stream drops its queued message when the rebalance stops it.
      await waitFor(() => queued() === 0, { description: 'the drain' });

      await Promise.all([member.connector.shutdown(), loop.next()]);
      expect(beforeReleasingPartitions.mock.calls).toEqual([[new Map([['t', new Set([0])]])]]);
      expect(error).not.toHaveBeenCalled();
      expect(cluster.committedOffsets('g').get('t')?.get(0)?.offset).toBe(commits ? 1 : undefined);
    },
  );
});

describe.each(['zookeeper', 'coordinator'] as const)(
  'shutdown() of a %s member with a slow message',
  (membership) => {
    /** A member that has finished two messages, and is at the third. */
    async function atSlowMessage(cluster: EmbeddedCluster, properties: Partial<ConnectorConfig> = {}) {
      const member = await LocalMember.start({
        zookeeperConnect: cluster.zookeeperConnect,
        group: 'g',
        topics: { t: 1 },
        consume: false,
        properties: {
          'group.membership': membership,
          'bootstrap.servers': cluster.bootstrapServers,
          'rebalance.drain.timeout.ms': 200_000,
          ...properties,
        },
      });
      cluster.produce('t', ['a', 'b', 'slow']);
      const loop = member.stream('t').messages();
      for (let count = 0; count < 3; count += 1) await loop.next();
      const committed: number[] = [];
      member.connector.on('offsets:committed', ({ offsets }) =>
        committed.push(...offsets.map((at) => at.nextOffset)),
      );
      const closed = member.connector.shutdown();
      return { committed, finish: () => Promise.all([loop.next(), closed]) };
    }

    it('commits the finished messages while it waits', async () => {
      await using cluster = await startCluster({ topics: { t: 1 } });
      const { committed, finish } = await atSlowMessage(cluster);
      await waitFor(() => committed.length > 0, { description: 'the early commit' }).finally(finish);
      expect(committed).toEqual([2, 3]);
    });

    it('does not wait twice for a coordinator that ignores commits', async () => {
      await using cluster = await startCluster({ topics: { t: 1 }, taps: true });
      const { committed, finish } = await atSlowMessage(cluster, {
        'offsets.storage': 'kafka',
        'client.id': 'c',
      });
      cluster.taps.of(1).drop('OffsetCommit', 'c');
      const startedMs = performance.now();
      await delay(300).then(finish);
      // The early and the final commit would each take offsets.channel.socket.timeout.ms, which is 10 s.
      expect(performance.now() - startedMs).toBeLessThan(20_000);
      expect(committed).toEqual([]);
    });

    it('commits nothing without automatic commits', async () => {
      await using cluster = await startCluster({ topics: { t: 1 } });
      const { committed, finish } = await atSlowMessage(cluster, { 'auto.commit.enable': false });
      await delay(500).then(finish);
      expect(committed).toEqual([]);
    });
  },
);

it('shutdown() also commits calls that finish while it waits for a slower one', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    consume: false,
    properties: { 'rebalance.drain.timeout.ms': 200_000 },
  });
  const calls = new ManualWork();
  void member.stream().forEach(calls.work, { concurrency: 3, order: 'none' });
  cluster.produce('t', ['a', 'b', 'c']);
  await waitFor(() => calls.running.size === 3, { description: 'the calls' });
  void member.connector.shutdown();
  const committed = (): unknown => member.eventsOf('offsets:committed').at(-1)?.offsets[0]?.nextOffset;
  for (const offset of [0, 1, 2]) {
    await calls.finish(`0@${offset}`);
    await waitFor(() => committed() === offset + 1, { description: `the commit of message ${offset}` });
  }
  expect(member.logged.warnings).toEqual([]);
});
