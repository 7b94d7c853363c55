import { setTimeout as delay } from 'node:timers/promises';

import { silentLogger } from '../../lib/logger';
import { EmbeddedCluster } from '../../lib/testing';
import { LocalMember } from '../support/members/LocalMember';
import { waitFor } from '../support/waitFor';

describe('shutdown() in a rebalance that waits for ZooKeeper', () => {
  let cluster: EmbeddedCluster;
  let member: LocalMember;
  const warn = jest.fn();

  beforeEach(async () => {
    warn.mockClear();
    // The server grants a longer session than requested, so that no single request fails before the shutdown ends.
    const zookeeperProperties = { minSessionTimeout: 300_000, maxSessionTimeout: 300_000 };
    cluster = await EmbeddedCluster.start({ topics: { t: 1 }, zookeeperProperties });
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
  await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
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
  expect(error.mock.calls.join()).toContain('the session was lost before the shutdown could commit t/0');
});
