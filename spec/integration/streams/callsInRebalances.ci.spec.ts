import { setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig, KafkaStream, Message } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G, numbered, type EmbeddedGroup } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { LONG_TIMEOUT } from '../../support/zkconsumer';
import { COOPERATIVE } from '../support/coordinatorOptions';

const CLASSIC = { 'group.membership': 'coordinator', 'heartbeat.interval.ms': 100 } as const;
const ZOOKEEPER = { 'group.membership': 'zookeeper', 'zookeeper.session.timeout.ms': 30_000 } as const;
const KINDS = {
  'an eager ZooKeeper group': ZOOKEEPER,
  'a cooperative ZooKeeper group': { ...ZOOKEEPER, 'rebalance.protocol': 'cooperative' },
  'an eager coordinator group': CLASSIC,
  'a cooperative coordinator group': { ...CLASSIC, ...COOPERATIVE },
  "a group with Kafka 4's protocol": {
    ...CLASSIC,
    'group.protocol': 'consumer',
    'rebalance.protocol': 'cooperative',
  },
} as const;
/** Longer than any wait of these specs, so a call that waits for the drain fails them. */
const DRAIN_MS = 120_000;

/** Unsets what `TestGroup` and `LocalMember` would set, so that the connector's own defaults apply. */
const CONNECTOR_DEFAULTS: object = {
  'consumer.id': undefined,
  'client.id': undefined,
  'zookeeper.session.timeout.ms': undefined,
  'zookeeper.connection.timeout.ms': undefined,
  'rebalance.backoff.ms': undefined,
  'auto.commit.interval.ms': undefined,
};

/** The group `g` on a cluster of its own. Its topic has two partitions with ten messages each. */
async function groupWith(settings: Partial<ConnectorConfig>): Promise<EmbeddedGroup> {
  const isNew = settings['group.protocol'] === 'consumer';
  const brokerProperties = {
    'group.initial.rebalance.delay.ms': '0',
    ...(isNew && {
      'group.consumer.heartbeat.interval.ms': '100',
      'group.consumer.min.heartbeat.interval.ms': '100',
    }),
  };
  const cluster = await startCluster({ kafka: isNew ? '4' : '3.9', brokerProperties });
  const group = await TestGroup.on(cluster, {
    name: 'g',
    membership: settings['group.membership'] === 'coordinator' ? 'coordinator' : 'zookeeper',
    topics: { t: 2 },
    properties: {
      ...CONNECTOR_DEFAULTS,
      'bootstrap.servers': cluster.bootstrapServers,
      'rebalance.drain.timeout.ms': DRAIN_MS,
      ...settings,
    },
  });
  cluster.produce('t', numbered(20));
  return group.defer(() => cluster.stop());
}

/** A member that has not started yet, and whose stream the test reads itself. */
function prepare(group: TestGroup, properties: Partial<ConnectorConfig> = {}): LocalMember {
  return group.prepare({ consume: false, properties });
}

/** Starts the member. */
async function streamOf(member: LocalMember): Promise<KafkaStream> {
  return (await member.start()).stream();
}

/** Starts the member, and resolves with the message that a loop body is then processing. Disposing leaves the loop. */
async function inBody(member: LocalMember) {
  const stream = await streamOf(member);
  const loop = stream.messages();
  const message = (await loop.next()).value as Message;
  return {
    stream,
    loop,
    message,
    [Symbol.asyncDispose]: async () => {
      await loop.return?.();
    },
  };
}

/** The outcome of a call: 'resolved' or its error. Fails if the call still waits after the usual limit. */
async function outcomeOf(call: Promise<void>): Promise<unknown> {
  let outcome: unknown;
  call.then(
    () => (outcome = 'resolved'),
    (error: unknown) => (outcome = error),
  );
  return waitFor(() => outcome, { description: 'the end of the call' });
}

describe.each(Object.entries(KINDS))('in %s', (_, settings) => {
  it('a commit and a seek wait for the first join', async () => {
    await using group = await groupWith(settings);
    const member = prepare(group);
    const { connector } = member;
    void member.start();
    const calls = [connector.commitOffsets(), connector.seek({ topic: 't', partition: 1, nextOffset: 7 })];
    expect(await Promise.all(calls.map(outcomeOf))).toEqual(['resolved', 'resolved']);
  });

  it('a seek after the last commit holds for the next owner', async () => {
    await using group = await groupWith(settings);
    const first = prepare(group);
    const seen: Message[] = [];
    const sought: number[] = [];
    first.connector.setConsumerRebalanceListener({
      async beforeReleasingPartitions(owned) {
        for (const partition of owned.get('t') ?? []) {
          if (sought.includes(partition)) continue;
          sought.push(partition);
          await first.connector.seek({ topic: 't', partition, nextOffset: 7 });
        }
      },
    });
    void (await streamOf(first)).forEach((message) => seen.push(message));
    await waitFor(() => seen.length === 20, { description: 'all messages' });

    const second: number[] = [];
    void (await streamOf(prepare(group))).forEach(({ offset }) => second.push(offset));
    await waitFor(() => second.length >= 3, { description: 'the messages after the seek' });
    expect(second).toEqual([7, 8, 9]);
  });

  it('a loop body can seek to a place while a rebalance waits for it', async () => {
    await using group = await groupWith(settings);
    const first = prepare(group);
    await using body = await inBody(first);
    const { topic, partition } = body.message;
    const removing = first.connector.removeMessageStreams(['t']);
    await waitFor(() => first.connector.state === 'rebalancing', { description: 'the stop' });

    for (const nextOffset of ['earliest', new Date(0), 'latest'] as const)
      expect(await outcomeOf(first.connector.seek({ topic, partition, nextOffset }))).toBe('resolved');
    await body.loop.return?.();
    await removing;
    const next = prepare(group);
    await next.start();
    expect(next.connector.ownedPartitions().find((at) => at.partition === partition)?.nextOffset).toBe(10);
  });
});

it('a seek that comes while the listener runs is stored if the member shuts down instead of starting', async () => {
  await using group = await groupWith(ZOOKEEPER);
  const first = prepare(group);
  first.connector.setConsumerRebalanceListener({
    async beforeStartingFetchers() {
      await first.connector.seek({ topic: 't', partition: 1, nextOffset: 4 });
      void first.connector.shutdown();
    },
  });
  await streamOf(first);
  expect(group.cluster.znodes().get('/consumers/g/offsets/t/1')).toBe('4');
});

it('a late seek to the committed offset holds, although a commit of a later one is on its way', async () => {
  await using cluster = await startCluster({ taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
  cluster.produce('t', numbered(10));
  const member = group.prepare({ consume: false });
  const { connector } = member;
  const at = { topic: 't', partition: 0 };
  let committing: Promise<void> | undefined;
  connector.setConsumerRebalanceListener({
    async beforeReleasingPartitions(owned) {
      if (owned.size === 0) return;
      const response = cluster.taps.of(1).hold('OffsetCommit');
      committing = connector.commitOffsets([{ ...at, nextOffset: 5 }]);
      await response.arrived;
      await connector.seek({ ...at, nextOffset: 0 });
      setImmediate(() => response.release());
    },
  });
  await member.start();
  await connector.removeMessageStreams(['t']);
  await committing;
  expect(cluster.committedOffsets(group.name).get('t')?.get(0)?.offset).toBe(0);
});

it('a late seek holds, although earlier work then commits its own position', async () => {
  await using cluster = await startCluster({ taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
  cluster.produce('t', numbered(10));
  const member = group.prepare({ consume: false });
  const { connector } = member;
  const at = { topic: 't', partition: 0 };
  connector.setConsumerRebalanceListener({
    async beforeReleasingPartitions(owned) {
      if (owned.size === 0) return;
      await connector.seek({ ...at, nextOffset: 8 });
      await connector.commitOffsets([{ ...at, nextOffset: 3 }]);
    },
  });
  await member.start();
  await connector.removeMessageStreams(['t']);
  expect(cluster.committedOffsets(group.name).get('t')?.get(0)?.offset).toBe(8);
});

it.each(['commit', 'seek'] as const)(
  'a loop body can %s after a lost session, without holding up the rebalance',
  async (call) => {
    await using group = await groupWith({ ...ZOOKEEPER, 'auto.commit.enable': false });
    const member = prepare(group);
    const { connector } = member;
    const sessions: string[] = [];
    connector.on('session:connected', ({ sessionId }) => sessions.push(sessionId));
    await using body = await inBody(member);
    group.cluster.expireSession(sessions[0] ?? '');
    await waitFor(() => connector.ownedPartitions().length === 0, { description: 'the loss' });

    const { topic, partition } = body.message;
    const seeking = call === 'seek' ? connector.seek({ topic, partition, nextOffset: 5 }) : Promise.resolve();
    expect(await outcomeOf(seeking)).toBe('resolved');
    expect(await outcomeOf(body.stream.commitOffsets())).toBe('resolved');
    expect(group.cluster.znodes().get(`/consumers/g/offsets/t/${partition}`)).toBe(
      call === 'seek' ? '5' : '1',
    );
  },
);

it.each(['beforeReleasingPartitions', 'beforeStartingFetchers'] as const)(
  '%s can wait for a commit from elsewhere, in a member without partitions',
  async (method) => {
    await using group = await groupWith(ZOOKEEPER);
    for (const id of ['a', 'b']) await prepare(group, { 'consumer.id': id }).start();
    const member = prepare(group, { 'consumer.id': 'z' });
    const { connector } = member;
    let committing = Promise.resolve();
    connector.setConsumerRebalanceListener({ [method]: () => committing });
    const sessions: string[] = [];
    connector.on('session:connected', ({ sessionId }) => sessions.push(sessionId));
    await member.start();
    const stop = connector.on('rebalance:started', () => {
      stop();
      committing = Promise.resolve().then(() => connector.commitOffsets());
    });
    group.cluster.expireSession(sessions[0] ?? '');
    await waitFor(() => sessions.length === 2, { description: 'the next session' });
    expect(await outcomeOf(committing)).toBe('resolved');
  },
);

it('a seek after the last commit is stored although an automatic commit fails before the release', async () => {
  await using group = await groupWith({ ...CLASSIC, 'auto.commit.interval.ms': 50 });
  const member = prepare(group);
  const { connector } = member;
  const failedCommits = (): number => connector.metrics()['failed-commit-total'];
  connector.setConsumerRebalanceListener({
    async beforeReleasingPartitions(owned) {
      if (owned.size === 0) return;
      group.cluster.failNextRequest({
        api: 'OffsetCommit',
        errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
        times: 1000,
      });
      await connector.seek({ topic: 't', partition: 0, nextOffset: 5 });
      const before = failedCommits();
      await waitFor(() => failedCommits() > before + 1, { description: 'a failed commit' });
      group.cluster.clearFailures();
    },
  });
  await member.start();
  await connector.removeMessageStreams(['t']);
  expect(group.cluster.committedOffsets('g').get('t')?.get(0)?.offset).toBe(5);
});

it('a loop body is warned if its commit is not stored, because its partition has moved', async () => {
  await using group = await groupWith({ ...ZOOKEEPER, 'rebalance.drain.timeout.ms': 100 });
  const member = prepare(group, { 'consumer.id': 'm' });
  await using body = await inBody(member);
  const { partition } = body.message;
  const other = prepare(group, { 'consumer.id': partition === 0 ? 'a' : 'z' });
  await other.start();
  await waitFor(() => other.connector.ownedPartitions()[0]?.partition === partition, {
    description: 'the move',
  });

  expect(await outcomeOf(body.stream.commitOffsets())).toBe('resolved');
  expect(group.cluster.znodes().get(`/consumers/g/offsets/t/${partition}`)).toBe('0');
  expect(member.logged.warnings).toContainEqual(
    expect.stringContaining(`commitOffsets has ignored offset 1 of t/${partition}: this member has given up`),
  );
});

it('a commit without arguments warns if it lies before the stored offset', async () => {
  await using group = await groupWith(ZOOKEEPER);
  const member = prepare(group);
  const { connector } = member;
  await using body = await inBody(member);
  const { topic, partition } = body.message;
  await connector.commitOffsets([{ topic, partition, nextOffset: 9 }]);
  await body.stream.commitOffsets();
  expect(member.logged.warnings).toEqual([
    expect.stringContaining(`has ignored offset 1 of t/${partition}: 9 was committed before it`),
  ]);
});

it('a member that has left because of max.poll.interval.ms names the slow stream', async () => {
  await using group = await groupWith(CLASSIC);
  const member = prepare(group, { 'max.poll.interval.ms': 1000, 'rebalance.drain.timeout.ms': 100 });
  const { connector } = member;
  await using body = await inBody(member);
  await waitFor(() => connector.state === 'suspended', { description: 'that the member leaves' });
  const message = expect.stringMatching(
    /stream \S+-0 of topic "t" has not .* max\.poll\.interval\.ms/,
  ) as string;
  expect(await outcomeOf(body.stream.commitOffsets())).toMatchObject({ code: 'COMMIT_FAILED', message });
  expect(await outcomeOf(connector.seek({ ...body.message, nextOffset: 0 }))).toMatchObject({
    code: 'NOT_OWNED',
    message,
  });
  expect(connector.health().problems).toMatchObject([
    {
      code: 'STREAM_STALLED',
      message,
      advice: expect.stringContaining('raise max.poll.interval.ms') as string,
    },
  ]);
});

it('seeks that run together share their requests, although each has its own time', async () => {
  await using cluster = await startCluster({ taps: true });
  await using group = await TestGroup.on(cluster, {
    ...GROUP_G,
    membership: 'zookeeper',
    topics: { t: 50 },
    properties: { ...GROUP_G.properties, 'bootstrap.servers': cluster.taps.of(1).proxy.address },
  });
  const partitions = numbered(50).map(Number);
  const timeOf = (n: number): number => Date.now() - 100_000 + n * 1000;
  const times = partitions.map(timeOf);
  for (const partition of partitions)
    cluster.produce(
      't',
      times.map((timestampMs) => ({ value: 'v', partition, timestampMs })),
    );
  const member = group.prepare({ consume: false });
  const { connector } = member;
  const requests = (): number[] => [
    cluster.taps.of(1).metadataRequests.length,
    cluster.taps.of(1).requests('ListOffsets').length,
  ];
  let sent: number[] = [];
  connector.setConsumerRebalanceListener({
    async beforeStartingFetchers() {
      const before = requests();
      await Promise.all(
        times.map((timeMs, partition) =>
          connector.seek({ topic: 't', partition, nextOffset: new Date(timeMs) }),
        ),
      );
      sent = requests().map((count, index) => count - (before[index] ?? 0));
    },
  });
  await member.start();
  expect(connector.ownedPartitions().filter(({ partition, nextOffset }) => partition !== nextOffset)).toEqual(
    [],
  );
  expect([sent.length, Math.max(...sent)]).toEqual([2, 2]);
});

it('max.poll.interval.ms does not count for a stream until addMessageStreams has returned it', async () => {
  await using cluster = await startCluster({ taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1, u: 1 } });
  const member = await group.join({ properties: { 'max.poll.interval.ms': 1_000 } });
  const response = cluster.taps.of(1).hold('OffsetFetch');
  const adding = member.connector.addMessageStreams({ u: 1 });
  await response.arrived;
  await delay(2_000);
  response.release();
  await adding;
  expect(member.eventsOf('rebalance:started').map(({ trigger }) => trigger)).not.toContain('streams-changed');
  expect(member.owned).toEqual(['t/0', 'u/0']);
});

describe('between two attempts of an eager ZooKeeper member', () => {
  /** A second member, whose claim fails because the first one is still processing a message. */
  async function blocked(group: TestGroup, settings: Partial<ConnectorConfig> = {}) {
    const body = await inBody(prepare(group, { 'consumer.id': 'a' }));
    const second = prepare(group, { 'consumer.id': 'b', ...settings }).connector;
    const failures: unknown[] = [];
    second.on('rebalance:failed', (failure) => void failures.push(failure));
    void second.createMessageStreams({ t: 1 });
    await waitFor(() => failures.length > 0, { description: 'a failed attempt' });
    return { second, failures, [Symbol.asyncDispose]: body[Symbol.asyncDispose] };
  }

  it('a commit and a seek wait for the claim', async () => {
    await using group = await groupWith(ZOOKEEPER);
    const blockage = await blocked(group, { 'rebalance.backoff.ms': 50 });
    const { second, failures } = blockage;
    const calls = [second.commitOffsets(), second.seek({ topic: 't', partition: 1, nextOffset: 7 })].map(
      outcomeOf,
    );
    await waitFor(() => failures.length > 2, { description: 'further attempts' });
    await blockage[Symbol.asyncDispose]();
    expect(await Promise.all(calls)).toEqual(['resolved', 'resolved']);
    expect(second.ownedPartitions()).toMatchObject([{ partition: 1, nextOffset: 7 }]);
  });

  it('they reject once the claim has failed for longer than a drain and a commit take', async () => {
    await using group = await groupWith(ZOOKEEPER);
    await using blockage = await blocked(group, {
      'rebalance.drain.timeout.ms': 100,
      'offsets.channel.socket.timeout.ms': 100,
    });
    expect(await outcomeOf(blockage.second.commitOffsets())).toMatchObject({ code: 'COMMIT_FAILED' });
  });

  it('they go on waiting if the group switches to the coordinator meanwhile', async () => {
    await using group = await groupWith({ ...ZOOKEEPER, ...CLASSIC, 'group.membership': 'migrating' });
    // The join ends with the first failure, so the commit waits for an ordinary rebalance.
    await using blockage = await blocked(group, { 'rebalance.max.retries': 1, 'rebalance.backoff.ms': 50 });
    const { second } = blockage;
    const phase = (): unknown => second.health().migrationPhase;
    const commit = outcomeOf(second.commitOffsets().then(() => expect(phase()).toBe('coordinator')));
    const { zookeeperConnect, bootstrapServers } = group.cluster;
    const settings = { 'zookeeper.connect': zookeeperConnect, 'bootstrap.servers': bootstrapServers };
    await new GroupAdmin(settings, LONG_TIMEOUT).switchToCoordinator('g');
    await waitFor(() => phase() === 'switching', { description: 'the pause of the group' });
    await blockage[Symbol.asyncDispose]();
    expect(await commit).toBe('resolved');
  });

  it('they end with a shutdown', async () => {
    await using group = await groupWith(ZOOKEEPER);
    await using blockage = await blocked(group);
    const commit = outcomeOf(blockage.second.commitOffsets());
    await blockage.second.shutdown();
    expect(await commit).toMatchObject({ message: expect.stringContaining('shutting down') as string });
  });
});
