import { hostname } from 'node:os';

import { ZookeeperConsumerConnector } from '../../../lib';
import { writeMorePartitions } from '../../support/cluster/topics';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { dataWatchesOf, MORE_WORDS } from '../../support/fourLetterWord';
import { LocalMember } from '../../support/members/LocalMember';
import { asText, ownersOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const LIMIT_MS = 90_000;
/** To each broker, for look-ups. */
const SHARED_CONNECTIONS = 1;
const CHROOT = '/kafka01';
const TOPIC = 'test-string-topic';
const PARTITIONS = Array.from({ length: 12 }, (_, partition) => partition);

/** The partitions of each thread, in the order of the threads, by the number of threads in the group. */
const SHARES: ReadonlyMap<number, readonly (readonly number[])[]> = new Map([
  [1, [[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]]],
  [
    2,
    [
      [0, 1, 2, 3, 4, 5],
      [6, 7, 8, 9, 10, 11],
    ],
  ],
  [
    4,
    [
      [0, 1, 2],
      [3, 4, 5],
      [6, 7, 8],
      [9, 10, 11],
    ],
  ],
  [
    5,
    [
      [0, 1, 2],
      [3, 4, 5],
      [6, 7],
      [8, 9],
      [10, 11],
    ],
  ],
  [12, PARTITIONS.map((partition) => [partition])],
  [15, [...PARTITIONS.map((partition) => [partition]), [], [], []]],
]);

/** The partitions that each broker leads, which one fetcher reads. */
const FETCHED: ReadonlyMap<number, readonly number[]> = new Map([
  [1, [0, 3, 6, 9]],
  [2, [1, 4, 7, 10]],
  [3, [2, 5, 8, 11]],
]);

/** Threads of one member in the string order of their ids, where "-10" comes before "-2". */
const TEXT_ORDER: ReadonlyMap<number, readonly number[]> = new Map([
  [12, [0, 1, 10, 11, 2, 3, 4, 5, 6, 7, 8, 9]],
  [15, [0, 1, 10, 11, 12, 13, 14, 2, 3, 4, 5, 6, 7, 8, 9]],
]);

/** The fetcher of each partition for 1, 2 and 3 fetchers per broker, as the JVM computes it from these names. */
const FETCHER_IDS: Readonly<Record<string, readonly [string, string, string]>> = {
  t12: ['000000000000', '101010101010', '201201201201'],
  blocks: ['000000000000', '010101010101', '102102102102'],
};

const ALL = {
  alone: [1, 2, 4, 5, 12, 15],
  together: [
    [1, 1],
    [3, 1],
    [3, 2],
    [7, 5],
    [8, 7],
    [2, 1, 1],
    [2, 2, 1],
    [5, 4, 3],
    [6, 5, 4],
  ],
};
const MAIN = {
  alone: [1, 2, 4, 15],
  together: [
    [3, 2],
    [2, 1, 1],
    [6, 5, 4],
  ],
};

useClocksWithoutStalls();

describe.each([
  { kafka: '0.8.2.2', ...ALL },
  { kafka: '3.9.1', ...MAIN },
])('twelve partitions on three brokers of Kafka $kafka', ({ kafka, alone, together }) => {
  let groups = 0;

  useCluster({
    kafka,
    brokers: 3,
    chroot: CHROOT,
    taps: { clients: 'member' },
    zookeeperProperties: MORE_WORDS,
  });

  beforeAll(async () => {
    await cluster.createTopic(TOPIC, { partitions: 12 });
  });

  const newGroup = (): string => `seed-${(groups += 1)}`;

  /** Sends three different messages to each partition. */
  async function produce(topic: string, text: string): Promise<void> {
    for (const partition of PARTITIONS) {
      const messages = [0, 1, 2].map((n) => ({ value: `${text} ${n}` }));
      await producer.send(topic, partition, messages);
    }
  }

  function start(
    group: string,
    name: string,
    topics: Record<string, number>,
    properties: Record<string, number> = {},
  ): Promise<LocalMember> {
    return LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group,
      topics,
      consume: false,
      properties: { 'consumer.id': name, 'client.id': `member-${group}-${name}`, ...properties },
    });
  }

  /** The owning threads by "topic/partition", as reported by all members together. */
  function reportedOwners(members: readonly LocalMember[]): Map<string, string> {
    const own = members.flatMap(({ connector }) => connector.ownedPartitions());
    return new Map(own.map(({ topic, partition, threadId }) => [`${topic}/${partition}`, threadId]));
  }

  /** Checks owners, messages, connections and registrations of the members. `threads` are in string order. */
  async function checkShares(
    group: string,
    members: readonly { readonly member: LocalMember; readonly count: number }[],
    threads: readonly string[],
  ): Promise<void> {
    const connectors = members.map(({ member }) => member);
    const shares = new Map(threads.map((thread, n) => [thread, SHARES.get(threads.length)?.[n] ?? []]));
    const owners = new Map(
      [...shares].flatMap(([thread, own]) => own.map((p) => [`${TOPIC}/${p}`, thread] as const)),
    );
    expect(owners.size).toBe(12);
    await waitFor(
      async () =>
        asText(await ownersOf(zookeeper, group, [TOPIC])) === asText(owners) &&
        asText(reportedOwners(connectors)) === asText(owners),
      {
        timeoutMs: LIMIT_MS,
        description: `owners ${asText(owners)}`,
        details: () => asText(reportedOwners(connectors)),
      },
    );

    // Each thread gets the messages of its partitions, and no others.
    for (const member of connectors) member.consume();
    const got = (): Map<string, string[]> => {
      const byThread = new Map(threads.map((thread) => [thread, [] as string[]]));
      for (const { threadId, partition, value } of connectors.flatMap(({ messages }) => messages)) {
        byThread.get(threadId)?.push(`${partition} ${value}`);
      }
      return new Map([...byThread].map(([thread, messages]) => [thread, messages.sort()]));
    };
    const wanted = new Map(
      [...shares].map(([thread, own]) => [
        thread,
        own.flatMap((partition) => [0, 1, 2].map((n) => `${partition} ${group} ${n}`)).sort(),
      ]),
    );
    const count = (): number => connectors.reduce((sum, { messages }) => sum + messages.length, 0);
    const clientIds = connectors.map(({ consumerId }) => `member-${consumerId.replace('_', '-')}`);
    const earlier = new Map(
      cluster.taps.all.map((tap) => [tap, clientIds.map((id) => tap.requests('Fetch', id).length)]),
    );
    await produce(TOPIC, group);
    await waitFor(() => count() >= 36, { timeoutMs: LIMIT_MS, description: '36 messages' });

    // One fetcher per broker and member, however many threads: it reads the member's partitions on that broker.
    for (const [n, { connector }] of connectors.entries()) {
      const own = connector.ownedPartitions().map(({ partition }) => partition);
      for (const [broker, led] of FETCHED) {
        const texts = led.filter((partition) => own.includes(partition)).map((p) => `${TOPIC}/${p}`);
        const clientId = clientIds[n] ?? '';
        const tap = cluster.taps.of(broker);
        // A connection outlasts rebalances, so only its latest fetches count.
        const fetched = (): Set<string> => {
          const latest = tap.requests('Fetch', clientId).slice(earlier.get(tap)?.[n]);
          const topics = latest.flatMap((fetch) => fetch.topics);
          return new Set(
            topics.flatMap(({ topic, partitions }) => partitions.map((one) => `${topic}/${one.partition}`)),
          );
        };
        await waitFor(() => fetched().size >= texts.length && tap.fetchersOf(clientId).length <= 1, {
          timeoutMs: LIMIT_MS,
          description: `a single fetcher of ${clientId} on broker ${broker}`,
        });
        expect(fetched()).toEqual(new Set(texts));
        expect(tap.openOf(clientId)).toBeLessThanOrEqual(1 + SHARED_CONNECTIONS);
      }
    }

    // Idle threads are registered like the others, and their loops keep running.
    await expect(zookeeper.children(`/consumers/${group}/ids`)).resolves.toEqual(
      connectors.map(({ consumerId }) => consumerId).sort(),
    );
    for (const { member, count: streams } of members) {
      const node = await zookeeper.get(`/consumers/${group}/ids/${member.consumerId}`);
      expect(JSON.parse(node?.data?.toString() ?? '')).toEqual({
        version: 1,
        subscription: { [TOPIC]: streams },
        pattern: 'static',
        timestamp: expect.stringMatching(/^\d{13}$/) as string,
      });
    }
    expect(connectors.flatMap(({ endedThreads }) => [...endedThreads])).toEqual([]);

    await Promise.all(connectors.map((member) => member.stop()));
    expect(connectors.flatMap(({ errors }) => errors)).toEqual([]);
    expect(got()).toEqual(wanted);
    expect(count()).toBe(36);
  }

  it('are led by the brokers as 0,3,6,9 and 1,4,7,10 and 2,5,8,11', async () => {
    const node = await zookeeper.get(`/brokers/topics/${TOPIC}`);
    const { partitions } = JSON.parse(node?.data?.toString() ?? '') as { partitions: object };
    const brokers = Object.fromEntries(
      [...FETCHED].flatMap(([broker, own]) => own.map((partition) => [String(partition), [broker]])),
    );
    expect(partitions).toEqual(brokers);
  });

  it.each(alone)('are shared among %d thread(s) of one member in consecutive ranges', async (count) => {
    const group = newGroup();
    await using member = await startAtEnd(group, 'a', count);
    const order = TEXT_ORDER.get(count) ?? Array.from({ length: count }, (_, n) => n);
    const threads = order.map((n) => `${group}_a-${n}`);
    expect(member.streams.get(TOPIC)?.map(({ threadId }) => threadId)).toEqual(
      Array.from({ length: count }, (_, n) => `${group}_a-${n}`),
    );
    await checkShares(group, [{ member, count }], threads);
  });

  it.each(together.map((counts) => [counts.join(' + '), counts] as const))(
    'are shared among members with %s threads as among the threads of one member',
    async (_, counts) => {
      const group = newGroup();
      const members: { member: LocalMember; count: number }[] = [];
      try {
        for (const [index, count] of counts.entries()) {
          members.push({ member: await startAtEnd(group, ['a', 'b', 'c'][index] ?? '', count), count });
        }
        const threads = members.flatMap(({ member, count }) =>
          Array.from({ length: count }, (_n, n) => `${member.consumerId}-${n}`),
        );
        expect(new Set(threads).size).toBe(counts.reduce((sum, count) => sum + count));
        await checkShares(group, members, threads);
      } finally {
        await Promise.all(members.map(({ member }) => member.stop()));
      }
    },
  );

  /**
   * Starts a member in a group whose committed offsets are the ends of all partitions, so it reads only new messages.
   */
  async function startAtEnd(group: string, name: string, count: number): Promise<LocalMember> {
    for (const partition of PARTITIONS) {
      const path = `/consumers/${group}/offsets/${TOPIC}`;
      await zookeeper.mkdirp(path);
      if (await zookeeper.exists(`${path}/${partition}`)) continue;
      await zookeeper.create(`${path}/${partition}`, String(await producer.offset(TOPIC, partition)));
    }
    return start(group, name, { [TOPIC]: count });
  }

  describe('are read', () => {
    const leaders = {
      t12: PARTITIONS.map((partition) => (partition % 3) + 1),
      blocks: PARTITIONS.map((partition) => Math.floor(partition / 4) + 1),
    };

    beforeAll(async () => {
      for (const [topic, brokers] of Object.entries(leaders)) {
        await cluster.createTopic(topic, { assignment: brokers.map((broker) => [broker]) });
        await produce(topic, 'for fetchers');
      }
    });

    it.each([1, 2, 3] as const)(
      'by up to %d fetchers per broker with num.consumer.fetchers, each with one connection and its partitions of both topics',
      async (fetchers) => {
        const group = newGroup();
        await using member = await start(
          group,
          'f',
          { t12: 2, blocks: 2 },
          { 'num.consumer.fetchers': fetchers },
        );
        member.consume();
        const complete = { timeoutMs: LIMIT_MS, description: 'all messages' };
        await waitFor(() => member.messages.length >= 72, complete);
        for (const broker of [1, 2, 3]) {
          // Partitions by fetcher id, from the JVM's assignment.
          const served: string[][] = Array.from({ length: fetchers }, () => []);
          for (const topic of ['blocks', 't12'] as const) {
            for (const partition of PARTITIONS.filter((p) => leaders[topic][p] === broker)) {
              served[Number(FETCHER_IDS[topic]?.[fetchers - 1]?.[partition])]?.push(`${topic}/${partition}`);
            }
          }
          const wanted = served.filter((own) => own.length > 0).map((own) => own.join(' '));
          const clientId = `member-${group}-f`;
          const tap = cluster.taps.of(broker);
          expect(tap.fetchersOf(clientId)).toEqual(wanted.sort());
          // No fetcher was ever replaced.
          expect(tap.fetchersOf(clientId, 'all')).toEqual(wanted);
          expect(tap.openOf(clientId)).toBeLessThanOrEqual(wanted.length + SHARED_CONNECTIONS);
        }
        await member.stop();
        expect(member.messages).toHaveLength(72);
        expect(member.eventsOf('fetch:failed')).toEqual([]);
        // Every fetcher of every broker was used, so the result does not match by chance.
        const all = cluster.taps.all.flatMap((tap) => tap.fetchersOf(`member-${group}-f`, 'all'));
        expect(all).toHaveLength(3 * fetchers);
      },
    );
  });

  it('have owners named after group, host, time and 8 hex digits, or after the consumer.id', async () => {
    const group = newGroup();
    const madeMs = Date.now();
    const properties = {
      'zookeeper.connect': cluster.zookeeperConnect,
      'group.id': group,
      'client.id': `member-${group}`,
    };
    await using generated = new ZookeeperConsumerConnector(properties);
    await using named = new ZookeeperConsumerConnector({ ...properties, 'consumer.id': 'zz-named' });
    const host = hostname().replace(/[^a-zA-Z0-9._-]/g, '_');
    const [, hostThere, millis] = /^(.*)-(\d{13})-[0-9a-f]{8}$/.exec(generated.consumerId) ?? [];
    expect(hostThere).toBe(`${group}_${host}`);
    expect(Number(millis)).toBeGreaterThanOrEqual(madeMs);
    expect(Number(millis)).toBeLessThanOrEqual(Date.now());
    expect(named.consumerId).toBe(`${group}_zz-named`);
    expect(new ZookeeperConsumerConnector(properties).consumerId).not.toBe(generated.consumerId);

    const streams = await generated.createMessageStreams({ [TOPIC]: 2 });
    await named.createMessageStreams({ [TOPIC]: 2 });
    const threads = [0, 1].map((n) => `${generated.consumerId}-${n}`);
    expect(streams.get(TOPIC)?.map(({ threadId }) => threadId)).toEqual(threads);
    await expect(zookeeper.children(`/consumers/${group}/ids`)).resolves.toEqual(
      [generated.consumerId, named.consumerId].sort(),
    );
    const all = [...threads, `${group}_zz-named-0`, `${group}_zz-named-1`].sort();
    await waitFor(
      async () => {
        const owners = await ownersOf(zookeeper, group, [TOPIC]);
        return JSON.stringify([...new Set(owners.values())].sort()) === JSON.stringify(all);
      },
      { timeoutMs: LIMIT_MS, description: `owners ${all.join(' ')}` },
    );
  });

  it('are watched through the data of their topic node below the chroot, so that added partitions are noticed every time', async () => {
    const [server] = cluster.zookeeperServers;
    if (server === undefined) throw new Error('no ZooKeeper');
    await cluster.createTopic('topic-1', { partitions: 12 });
    const group = newGroup();
    await using member = await start(group, 'w', { 'topic-1': 1 });
    const paths = [`${CHROOT}/brokers/topics/topic-1`, `${CHROOT}/migration`];
    const sessionId = member.eventsOf('session:connected')[0]?.sessionId ?? '';
    await expect(dataWatchesOf(server, sessionId)).resolves.toEqual(paths);

    for (const total of [13, 14, 15]) {
      const before = member.eventsOf('rebalance:started').length;
      await writeMorePartitions(zookeeper, 'topic-1', total, 3);
      await waitFor(
        () => member.eventsOf('rebalance:started').slice(before).at(0)?.trigger === 'topic-changed',
        { description: 'a rebalance because of the topic' },
      );
      await waitFor(() => member.owned.length === total, {
        timeoutMs: LIMIT_MS,
        description: `${total} partitions`,
      });
      // A watch fires only once, so the member must have set it again.
      await expect(dataWatchesOf(server, sessionId)).resolves.toEqual(paths);
    }
  });
});
