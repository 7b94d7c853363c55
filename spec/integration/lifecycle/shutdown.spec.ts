import { ZookeeperConsumerConnector, type RebalanceStep } from '../../../lib';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { timeoutOf } from '../../support/ensemble';
import { LocalMember, sessionOf } from '../../support/members/LocalMember';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import {
  configOf,
  firstMessages,
  leftNothing,
  LIMIT_MS,
  local,
  newGroup,
  proxyToZookeeper,
  received,
  shutsDownWithin,
  SILENT,
  through,
  timed,
  useEvents,
} from '../support/events';

useEvents();
useClocksWithoutStalls();

describe('shutdown', () => {
  it('works before streams are created, any number of times', async () => {
    const connector = new ZookeeperConsumerConnector(configOf(newGroup()), SILENT);
    await shutsDownWithin(connector, BUSY_MS);
    await shutsDownWithin(connector, BUSY_MS);
    await expect(connector.createMessageStreams({ events: 1 })).rejects.toMatchObject({
      code: 'CONNECTOR_CLOSED',
    });
  });

  it('closes the connector only once if a handler calls it again from its draining signal', async () => {
    const connector = new ZookeeperConsumerConnector(configOf(newGroup()), SILENT);
    const onClosed = jest.fn();
    connector.on('connector:closed', onClosed);
    const calls: Promise<void>[] = [];
    const streams = await connector.createMessageStreams({ events: 1 });
    await streams.get('events')?.[0]?.forEachBatch((_, { draining }) => {
      if (calls.length > 0) return;
      draining.addEventListener('abort', () => calls.push(connector.shutdown()));
      calls.push(connector.shutdown());
    });
    await Promise.all(calls);
    expect(calls).toHaveLength(2);
    expect(onClosed).toHaveBeenCalledTimes(1);
  });

  it.each(['refusing', 'silent'] as const)('ends a start that is waiting for a %s server', async (kind) => {
    const group = newGroup();
    await using proxy = await proxyToZookeeper();
    if (kind === 'silent') proxy.blackHole();
    else await proxy.refuse();
    const connector = new ZookeeperConsumerConnector(
      configOf(group, { 'zookeeper.connect': through(proxy), 'zookeeper.connection.timeout.ms': 60_000 }),
      SILENT,
    );
    const start = timed(connector.createMessageStreams({ events: 1 }));
    if (kind === 'silent') {
      await waitFor(() => proxy.openCount > 0, { timeoutMs: LIMIT_MS, description: 'a connection' });
    }
    await shutsDownWithin(connector, BUSY_MS);
    await expect(start).resolves.toMatchObject({ code: null });
  });

  it('ends a start at any moment while it connects, and leaves no session', async () => {
    await using proxy = await proxyToZookeeper();
    proxy.delayMs = 20; // spreads the steps of the start over about 400 ms
    for (let waitMs = 0; waitMs <= 400; waitMs += 20) {
      const group = newGroup();
      const connector = new ZookeeperConsumerConnector(
        configOf(group, { 'zookeeper.connect': through(proxy) }),
        SILENT,
      );
      const start = timed(connector.createMessageStreams({ events: 1 }));
      await new Promise((resolve) => setTimeout(resolve, waitMs)); // the moment is what this spec varies
      await shutsDownWithin(connector, BUSY_MS);
      expect((await start).code).toBeNull();
      await waitFor(
        async () => (await cluster.sessions()).every(({ ephemerals }) => !ephemerals.join().includes(group)),
        { description: 'no session left' },
      );
      await leftNothing(group);
    }
  });

  it.each<RebalanceStep | 'started'>([
    'started',
    'stop-fetchers',
    'commit',
    'release',
    'assign',
    'claim',
    'read-offsets',
    'start-fetchers',
  ])('ends a first rebalance at step "%s"', async (at) => {
    const group = newGroup();
    const connector = new ZookeeperConsumerConnector(configOf(group), SILENT);
    const { promise, resolve } = withResolvers();
    const end = (): void => resolve(timed(connector.shutdown()));
    if (at === 'started') connector.on('rebalance:started', end);
    else
      connector.on('rebalance:step', ({ step }) => {
        if (step === at) end();
      });
    const start = await timed(connector.createMessageStreams({ events: 1 }));
    const { tookMs, code } = await promise;
    expect(code).toBeNull();
    expect(tookMs).toBeLessThan(BUSY_MS);
    expect(start.code).toBeNull();
    expect(connector.state).toBe('closed');
    await leftNothing(group);
  });

  it.each([
    { when: 'before createMessageStreams has resolved', retries: 1000 },
    { when: 'after createMessageStreams has resolved', retries: 1 },
  ])('ends a rebalance that is being retried, $when', async ({ retries }) => {
    const group = newGroup();
    await zookeeper.mkdirp(`/consumers/${group}/owners/events`);
    const foreign = `/consumers/${group}/owners/events/2`;
    await zookeeper.create(foreign, 'somebody_else-0', { ephemeral: true });
    await using member = new LocalMember(
      local(group, { 'rebalance.max.retries': retries, 'rebalance.backoff.ms': 20_000 }),
    );
    const { connector } = member;
    const start = timed(
      connector
        .createMessageStreams({ events: 1 })
        .then((streams) => (member.streams = streams))
        .then(() => member.consume()),
    );
    await waitFor(() => member.eventsOf('rebalance:failed').length > 0, {
      timeoutMs: LIMIT_MS,
      description: 'a failed rebalance',
    });
    const stateBefore = retries === 1 ? (await start, connector.state) : connector.state;
    expect(stateBefore).toBe(retries === 1 ? 'rebalancing' : 'connecting');
    await shutsDownWithin(connector, BUSY_MS);
    await member.stop(); // also waits until the loops end
    await expect(start).resolves.toMatchObject({ code: null });
    expect((await zookeeper.get(foreign))?.data?.toString()).toBe('somebody_else-0');
    await zookeeper.remove(foreign);
    await leftNothing(group);
  });

  it('is not needed after a failed rebalance: partitions are claimed as soon as a blocking owner node is removed', async () => {
    const group = newGroup();
    await zookeeper.mkdirp(`/consumers/${group}/owners/events`);
    const foreign = `/consumers/${group}/owners/events/2`;
    await zookeeper.create(foreign, 'somebody_else-0', { ephemeral: true });
    await using member = await LocalMember.start(
      local(group, { 'rebalance.max.retries': 1, 'rebalance.backoff.ms': 20_000 }),
    );
    expect(member.owned).toEqual([]);
    await zookeeper.remove(foreign);
    const { tookMs } = await timed(received(member, firstMessages()));
    expect(tookMs).toBeLessThan(10_000);
  });

  it('runs once for several simultaneous calls', async () => {
    const group = newGroup();
    await using member = await LocalMember.start(local(group));
    await received(member, firstMessages());
    await Promise.all([
      shutsDownWithin(member.connector, BUSY_MS),
      shutsDownWithin(member.connector, BUSY_MS),
      member.connector[Symbol.asyncDispose](),
    ]);
    expect(member.eventsOf('connector:closed')).toEqual([{ error: null }]);
    await member.stop();
    await leftNothing(group);
    const stored = await zookeeper.get(`/consumers/${group}/offsets/events/3`);
    expect(stored?.data?.toString()).toBe('5');
  });

  it('waits for the drain timeout when called inside a loop, and leaves the current message unprocessed', async () => {
    const group = newGroup();
    const properties = { 'rebalance.drain.timeout.ms': 700 };
    await using member = await LocalMember.start(
      local(group, properties, { consume: false, topics: { events: 1 } }),
    );
    let count = 0;
    let tookMs = 0;
    let current = '';
    for await (const { partition, offset } of member.stream()) {
      count += 1;
      if (count < 8) continue;
      current = `${partition}@${offset}`;
      ({ tookMs } = await timed(member.connector.shutdown()));
    }
    expect(count).toBe(8);
    expect(tookMs).toBeGreaterThan(600);
    expect(tookMs).toBeLessThan(700 + BUSY_MS);
    await leftNothing(group);
    await using next = await LocalMember.start(local(group));
    await waitFor(() => next.messages.length >= 13, {
      timeoutMs: LIMIT_MS,
      description: 'the remaining messages',
    });
    await next.stop();
    expect(next.messages).toHaveLength(13);
    expect(next.messages.map(({ partition, offset }) => `${partition}@${offset}`)).toContain(current);
  });

  it('waits no longer than the drain timeout for a slow loop body', async () => {
    const group = newGroup();
    await using member = await LocalMember.start(
      local(group, { 'rebalance.drain.timeout.ms': 300 }, { consume: false }),
    );
    const release = withResolvers<undefined>();
    let reached = false;
    const loop = (async () => {
      for await (const message of member.stream()) {
        expect(message.topic).toBe('events');
        reached = true;
        await release.promise;
      }
    })();
    await waitFor(() => reached, { timeoutMs: LIMIT_MS, description: 'a message' });
    await shutsDownWithin(member.connector, 300 + BUSY_MS);
    release.resolve(undefined);
    await loop;
    await leftNothing(group);
  });

  it('works with paused streams and partitions, and ends their loops', async () => {
    const group = newGroup();
    await using member = await LocalMember.start(local(group, {}, { topics: { events: 2 } }));
    member.stream('events', 0).pause();
    member.connector.pause(member.connector.ownedPartitions());
    expect(member.connector.ownedPartitions().map(({ paused }) => paused)).toEqual([true, true, true, true]);
    await shutsDownWithin(member.connector, BUSY_MS);
    await member.stop();
    expect(member.errors).toEqual([]);
    await leftNothing(group);
  });

  it.each(['silent', 'refusing connections'] as const)(
    'takes a limited time while ZooKeeper is %s',
    async (kind) => {
      const group = newGroup();
      await using proxy = await proxyToZookeeper();
      await using member = await LocalMember.start(
        local(group, { 'zookeeper.connect': through(proxy), 'zookeeper.session.timeout.ms': 2000 }),
      );
      await received(member, firstMessages());
      const sessionMs = await timeoutOf(cluster, sessionOf(member));
      if (kind === 'silent') proxy.blackHole();
      else await proxy.refuse();
      expect(member.owned).toHaveLength(4);
      // It waits for responses as long as the session may live, then at most 2 s for the end of the session.
      await shutsDownWithin(member.connector, sessionMs + 2000 + BUSY_MS);
      await member.stop();
      proxy.heal(); // only now does it notice what the client has closed
      await waitFor(() => proxy.openCount === 0, { description: 'no socket left' });
      // The server expires the session later.
      await waitFor(async () => (await zookeeper.children(`/consumers/${group}/ids`)).length === 0, {
        timeoutMs: LIMIT_MS,
        description: 'expiry of the session',
      });
    },
  );

  it('runs at the end of the block with `await using`', async () => {
    const group = newGroup();
    let outside: ZookeeperConsumerConnector;
    {
      await using connector = new ZookeeperConsumerConnector(configOf(group), SILENT);
      await connector.createMessageStreams({ events: 1 });
      expect(connector.state).toBe('running');
      outside = connector;
    }
    expect(outside.state).toBe('closed');
    await leftNothing(group);
  });

  it.each(['before the start', 'while starting', 'while consuming'] as const)(
    'runs when the signal in the options is aborted %s',
    async (when) => {
      const group = newGroup();
      const abort = new AbortController();
      if (when === 'before the start') abort.abort();
      const { signal } = abort;
      const connector = new ZookeeperConsumerConnector(configOf(group), { ...SILENT, signal });
      const start = timed(
        connector.createMessageStreams({ events: 1 }).then(async (streams) => {
          for await (const message of streams.get('events')?.[0] ?? []) {
            expect(message.topic).toBe('events');
            abort.abort();
          }
        }),
      );
      if (when === 'while starting') abort.abort();
      await expect(start).resolves.toMatchObject({
        code: when === 'before the start' ? 'CONNECTOR_CLOSED' : null,
      });
      await expect(timed(connector.closed)).resolves.toMatchObject({ code: null });
      expect(connector.state).toBe('closed');
      await leftNothing(group);
    },
  );
});

function withResolvers<T = Awaited<ReturnType<typeof timed>>>(): {
  promise: Promise<T>;
  resolve: (value: T | Promise<T>) => void;
} {
  let resolve: (value: T | Promise<T>) => void = () => undefined;
  const promise = new Promise<T>((settle) => (resolve = settle));
  return { promise, resolve };
}
