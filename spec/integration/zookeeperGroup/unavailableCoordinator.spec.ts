import type { ConnectorConfig } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { withKeywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

it('if the group coordinator rejects the commit of a rebalance, the partitions still move to the next owner', async () => {
  await using cluster = await startCluster({ kafka: '1.1', topics: { t: 2 } });
  const { zookeeperConnect } = cluster;
  const properties: Partial<ConnectorConfig> = {
    'offsets.storage': 'kafka',
    'dual.commit.enabled': false,
    'offsets.commit.max.retries': 1,
    'offsets.channel.backoff.ms': 20,
    'rebalance.backoff.ms': 50,
  };
  const memberOf = (name: string): LocalMember =>
    new LocalMember({
      zookeeperConnect,
      group: 'g',
      topics: { t: 1 },
      properties: { ...properties, 'consumer.id': name },
    });
  await using first = memberOf('a');
  first.streams = await first.connector.createMessageStreams({ t: 1 });
  first.consume();
  cluster.produce('t', ['0', '1', '2', '3']);
  await waitFor(() => first.messages.length === 4, { description: 'four messages' });
  const refusal = cluster.failNextRequest({
    api: 'OffsetCommit',
    errorCode: 'REQUEST_TIMED_OUT',
    times: 1_000_000,
  });

  await using second = memberOf('b');
  second.streams = await second.connector.createMessageStreams({ t: 1 });
  second.consume();
  await waitFor(() => first.owned.length === 1 && second.owned.length === 1, {
    description: 'a partition each',
    details: () => JSON.stringify(first.events.slice(-8)),
  });
  expect(refusal.timesLeft).toBeLessThan(1_000_000);
  expect(first.eventsOf('rebalance:failed')).toEqual([]);
  // The first member has stored nothing, so the second one reads its messages again and nothing is lost.
  await waitFor(() => second.messages.length === 2, { description: 'two messages' });
  refusal.cancel();
});

it('a shutdown waits for a silent coordinator only once, however many commits are waiting', async () => {
  await using cluster = await startCluster({ kafka: '1.1', topics: { t: 1 } });
  const { zookeeperConnect } = cluster;
  const error = jest.fn();
  await using member = await LocalMember.start({
    zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    logger: { ...silentLogger, error },
    properties: {
      'offsets.storage': 'kafka',
      'dual.commit.enabled': false,
      'offsets.commit.max.retries': 0,
      'offsets.channel.socket.timeout.ms': 400,
    },
  });
  cluster.produce('t', ['0', '1', '2']);
  await waitFor(() => member.messages.length === 3, { description: 'the messages' });
  const silence = cluster.network.blackHole({ server: 'broker' });
  const commits = Array.from({ length: 200 }, (_, n) =>
    member.connector.commitOffsets([{ topic: 't', partition: 0, nextOffset: n + 1 }]),
  );
  const outcomes = Promise.allSettled(commits);
  const startedMs = performance.now();
  await member.connector.shutdown();
  // If each of them waited for 400 ms, they would take 80 s.
  expect(performance.now() - startedMs).toBeLessThan(20_000);
  expect(error).toHaveBeenCalledWith('could not commit', {
    error: expect.objectContaining({
      message: withKeywords('offsets.channel.socket.timeout.ms … 400'),
    }) as unknown,
  });
  for (const { status } of await outcomes) expect(status).toBe('rejected');
  silence.heal();
});

it('a deleted topic does not delay a rebalance, although its offsets can no longer be stored', async () => {
  await using cluster = await startCluster({ kafka: '3.9', topics: { stays: 1, goes: 1 } });
  const { zookeeperConnect } = cluster;
  await using member = await LocalMember.start({
    zookeeperConnect,
    group: 'g',
    topics: { stays: 1, goes: 1 },
    properties: {
      'offsets.storage': 'kafka',
      // A retried commit would delay the rebalance for longer than this spec waits below.
      'offsets.channel.backoff.ms': 60_000,
      'offsets.channel.socket.timeout.ms': 60_000,
    },
  });
  for (const topic of ['stays', 'goes']) cluster.produce(topic, ['0']);
  await waitFor(() => member.messages.length === 2, { description: 'the messages' });
  await member.connector.commitOffsets();
  cluster.deleteTopic('goes');
  await waitFor(() => member.owned.join() === 'stays/0', { description: 'one partition' });
  expect(member.errors).toEqual([]);
});

it('a commit that is repeated leaves out a partition whose owner node was lost meanwhile', async () => {
  await using cluster = await startCluster({ kafka: '1.1', topics: { t: 2 } });
  const { zookeeperConnect } = cluster;
  cluster.produce('t', ['0', '1', '2', '3']);
  const properties: Partial<ConnectorConfig> = {
    'rebalance.protocol': 'cooperative',
    'auto.commit.enable': false,
    'offsets.storage': 'kafka',
    'offsets.commit.max.retries': 10_000,
    'offsets.channel.backoff.ms': 20,
    'offsets.channel.socket.timeout.ms': 90_000,
  };
  await using member = await LocalMember.start({
    zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties,
  });
  await member.untilReceived(4);
  const times = 1_000_000;
  const refusal = cluster.failNextRequest({
    api: 'OffsetCommit',
    errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
    times,
  });
  const committed = member.connector.commitOffsets().catch((error: unknown) => error);
  await waitFor(() => refusal.timesLeft < times, { description: 'a refused commit' });

  await using zookeeper = await ZookeeperAdmin.connect(zookeeperConnect);
  await zookeeper.remove('/consumers/g/owners/t/1');
  await waitFor(() => member.eventsOf('partitions:lost').length > 0, { description: 'the loss' });
  // A request from before the loss may still be on its way.
  const { timesLeft } = refusal;
  await waitFor(() => refusal.timesLeft < timesLeft, { description: 'another refused commit' });
  refusal.cancel();

  expect(await committed).toMatchObject({ code: 'COMMIT_FAILED' });
  expect([...(cluster.committedOffsets('g').get('t')?.keys() ?? [])]).toEqual([0]);
});
