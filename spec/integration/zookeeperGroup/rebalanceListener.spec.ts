import {
  ZookeeperConsumerConnector,
  type ConnectorConfig,
  type ConsumerRebalanceListener,
} from '../../../lib';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../support/waitFor';

const LIMIT_MS = 90_000;

useCluster({ kafka: '0.8.2.2', brokers: 1 });

const open = new Set<ZookeeperConsumerConnector>();

afterEach(async () => {
  await Promise.all([...open].map((connector) => connector.shutdown()));
  open.clear();
});

function make(
  group: string,
  name: string,
  listener: ConsumerRebalanceListener,
  drainMs = 1000,
): ZookeeperConsumerConnector {
  const config: ConnectorConfig = {
    'zookeeper.connect': cluster.zookeeperConnect,
    'group.id': group,
    'consumer.id': name,
    'auto.offset.reset': 'smallest',
    'rebalance.backoff.ms': 100,
    'auto.commit.enable': false,
    'rebalance.drain.timeout.ms': drainMs,
  };
  const connector = new ZookeeperConsumerConnector(config, { logger: null });
  open.add(connector);
  connector.setConsumerRebalanceListener(listener);
  return connector;
}

async function topicWith(topic: string, partitions: number, messages: number): Promise<void> {
  await cluster.createTopic(topic, { partitions });
  for (let partition = 0; partition < partitions; partition++) {
    const values = Array.from({ length: messages }, (_, n) => ({ value: `${n}` }));
    await producer.send(topic, partition, values);
  }
}

async function untilOwned(connector: ZookeeperConsumerConnector, count: number): Promise<void> {
  await waitFor(() => connector.state === 'running' && connector.ownedPartitions().length === count, {
    timeoutMs: LIMIT_MS,
    description: `${count} partitions of ${connector.consumerId}`,
  });
}

it('the listener is called between commit and release, and between claim and first fetch', async () => {
  const topic = 'order';
  await topicWith(topic, 1, 1);
  const ownerPath = `/consumers/order/owners/${topic}/0`;
  const trace: string[] = [];
  const look = async (at: string): Promise<void> => {
    trace.push(`${at}: ${(await zookeeper.exists(ownerPath)) ? 'owned' : 'free'}`);
  };
  const connector = make('order', 'a', {
    beforeReleasingPartitions: () => look('before the release'),
    beforeStartingFetchers: () => look('before the fetch'),
  });
  connector.on('rebalance:step', ({ step }) => trace.push(step));
  const streams = await connector.createMessageStreams({ [topic]: 1 });
  await zookeeper.create('/consumers/order/ids/order_b', registrationOf({ [topic]: 1 }), { ephemeral: true });
  await waitFor(() => trace.filter((entry) => entry === 'start-fetchers').length === 2, {
    timeoutMs: LIMIT_MS,
    description: 'the second rebalance',
    details: () => trace.join('\n'),
  });
  await zookeeper.remove('/consumers/order/ids/order_b');
  const second = trace.slice(trace.indexOf('start-fetchers') + 1, trace.lastIndexOf('start-fetchers') + 1);
  expect(second.slice(0, 8)).toEqual([
    'stop-fetchers',
    'before the release: owned',
    'release',
    'assign',
    'claim',
    'read-offsets',
    'before the fetch: owned',
    'start-fetchers',
  ]);
  expect(trace.slice(0, 3)).toEqual(['stop-fetchers', 'before the release: free', 'release']);
  expect(streams.size).toBe(1);
});

it('the listener can store positions before the release, and change them before the first fetch', async () => {
  const topic = 'positions';
  await topicWith(topic, 1, 10);
  const path = `/consumers/positions/offsets/${topic}/0`;
  const stored: (string | undefined)[] = [];
  const connector = make('positions', 'a', {
    beforeReleasingPartitions: async () => {
      await connector.commitOffsets();
      stored.push((await zookeeper.get(path))?.data?.toString());
    },
    beforeStartingFetchers: () => connector.seek({ topic, partition: 0, nextOffset: 4 }),
  });
  const streams = await connector.createMessageStreams({ [topic]: 1 });
  const [stream] = streams.get(topic) ?? [];
  const loop = stream?.messages();
  expect((await loop?.next())?.value).toMatchObject({ offset: 4 });
  expect((await loop?.next())?.value).toMatchObject({ offset: 5 });
  await zookeeper.create('/consumers/positions/ids/positions_b', registrationOf({ [topic]: 1 }), {
    ephemeral: true,
  });
  await waitFor(() => stored.length === 2, { timeoutMs: LIMIT_MS, description: 'the second rebalance' });
  expect(stored).toEqual([undefined, '5']);
  expect((await loop?.next())?.value).toMatchObject({ offset: 4 });
  await zookeeper.remove('/consumers/positions/ids/positions_b');
});

it('a commit inside the listener does not wait for the rebalance, which waits for the listener', async () => {
  const topic = 'inside';
  await topicWith(topic, 1, 1);
  const ownedAfterCommit: boolean[] = [];
  const beforeReleasingPartitions = async (): Promise<void> => {
    await connector.commitOffsets();
    ownedAfterCommit.push(await zookeeper.exists(`/consumers/inside/owners/${topic}/0`));
  };
  const connector = make('inside', 'a', { beforeReleasingPartitions }, 2 * WAIT_LIMIT_MS);
  await withDeadline(connector.createMessageStreams({ [topic]: 1 }), WAIT_LIMIT_MS, 'the first rebalance');
  await zookeeper.create('/consumers/inside/ids/inside_b', registrationOf({ [topic]: 1 }), {
    ephemeral: true,
  });
  await waitFor(() => ownedAfterCommit.length >= 2, { description: 'the second commit' });
  expect(ownedAfterCommit).toEqual([false, true]);
});

it('the listener can seek to the smallest and largest offsets before the first fetch', async () => {
  const topic = 'by-name';
  await topicWith(topic, 2, 5);
  const connector = make('by-name', 'a', {
    beforeStartingFetchers: async () => {
      await connector.seek({ topic, partition: 0, nextOffset: 'largest' });
      await connector.seek({ topic, partition: 1, nextOffset: 'smallest' });
    },
  });
  await connector.createMessageStreams({ [topic]: 1 });
  const positions = connector.ownedPartitions().map(({ partition, nextOffset }) => [partition, nextOffset]);
  expect(positions.sort()).toEqual([
    [0, 5],
    [1, 0],
  ]);
});

it.each(['beforeReleasingPartitions', 'beforeStartingFetchers'] as const)(
  'an error thrown in %s fails the attempt and releases its claims, and the next attempt calls the listener again',
  async (name) => {
    const group = `throw-${name}`;
    await topicWith(group, 1, 1);
    let calls = 0;
    const ownedAtFailure: boolean[] = [];
    const connector = make(group, 'a', {
      [name]: () => {
        calls += 1;
        if (calls <= 2) throw new Error('not now');
      },
    });
    const looks: Promise<void>[] = [];
    connector.on('rebalance:failed', ({ error }) => {
      expect(error).toMatchObject({ code: 'REBALANCE_FAILED', cause: new Error('not now') });
      const look = zookeeper.exists(`/consumers/${group}/owners/${group}/0`);
      looks.push(look.then((isThere) => void ownedAtFailure.push(isThere)));
    });
    await connector.createMessageStreams({ [group]: 1 });
    await untilOwned(connector, 1);
    await Promise.all(looks);
    expect([calls, ownedAtFailure]).toEqual([3, [false, false]]);
  },
);

it('a listener that never resolves delays a rebalance or shutdown by at most rebalance.drain.timeout.ms per call', async () => {
  const topic = 'never';
  await topicWith(topic, 1, 1);
  const never = new Promise<void>(() => undefined);
  const connector = make('never', 'a', {
    beforeReleasingPartitions: () => never,
    beforeStartingFetchers: () => never,
  });
  const startedMs = performance.now();
  await connector.createMessageStreams({ [topic]: 1 });
  expect(performance.now() - startedMs).toBeGreaterThan(1900);
  await untilOwned(connector, 1);
});

it('a listener that calls shutdown closes the connector', async () => {
  const topic = 'shutting';
  await topicWith(topic, 1, 1);
  const connector = make('shutting', 'a', {
    beforeStartingFetchers: () => void connector.shutdown(),
  });
  await expect(connector.createMessageStreams({ [topic]: 1 })).resolves.toBeInstanceOf(Map);
  await connector.closed;
  expect(await zookeeper.children(`/consumers/shutting/owners/${topic}`)).toEqual([]);
});

it('a session lost during a listener call ends the attempt, and the next attempt has nothing to release', async () => {
  const topic = 'losing';
  await topicWith(topic, 1, 1);
  const released: number[] = [];
  let sessionId = '';
  const connector = make('losing', 'a', {
    beforeReleasingPartitions: (owned) => void released.push(owned.size),
    beforeStartingFetchers: async () => {
      if (released.length > 1) return;
      await cluster.expireSession(sessionId);
      await waitFor(() => connector.ownedPartitions().length === 0, {
        timeoutMs: LIMIT_MS,
        description: 'the loss of the session',
      });
    },
  });
  connector.on('session:connected', (session) => (sessionId = session.sessionId));
  await connector.createMessageStreams({ [topic]: 1 });
  await untilOwned(connector, 1);
  expect(released).toEqual([0, 0]);
});

it('commits by other code during a listener call wait for the end of the rebalance, and are stored', async () => {
  const topic = 'meantime';
  await topicWith(topic, 1, 3);
  let markCalled: () => void = () => undefined;
  const called = new Promise<void>((resolve) => (markCalled = resolve));
  let resume: () => void = () => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const connector = make('meantime', 'a', {
    beforeReleasingPartitions: async () => {
      markCalled();
      await resumed;
    },
    beforeStartingFetchers: () => connector.seek({ topic, partition: 0, nextOffset: 2 }),
  });
  const creating = connector.createMessageStreams({ [topic]: 1 });
  await called;
  let isCommitted = false;
  const committing = connector.commitOffsets([{ topic, partition: 0, nextOffset: 2 }]).then(() => {
    isCommitted = true;
  });
  await zookeeper.children('/'); // time for a commit that does not wait
  expect(isCommitted).toBe(false);
  resume();
  await creating;
  await committing;
  const stored = await zookeeper.get(`/consumers/meantime/offsets/${topic}/0`);
  expect(stored?.data?.toString()).toBe('2');
});

it('the listener must be set before the streams are created', async () => {
  await cluster.createTopic('late', { partitions: 1 });
  const connector = make('late', 'a', { beforeStartingFetchers: () => undefined });
  await connector.createMessageStreams({ late: 1 });
  const set = (): void => connector.setConsumerRebalanceListener({ beforeStartingFetchers: () => undefined });
  expect(connectorErrorOf(set).code).toBe('STREAMS_EXIST');
  await connector.shutdown();
  expect(connectorErrorOf(set).code).toBe('CONNECTOR_CLOSED');
});

function registrationOf(subscription: Record<string, number>): string {
  return JSON.stringify({ version: 1, subscription, pattern: 'static', timestamp: '1' });
}
