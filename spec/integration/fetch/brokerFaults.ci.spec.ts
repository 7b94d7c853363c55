import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig } from '../../../lib';
import { compareDeliveries, disorderOf } from '../../support/checker/deliveries';
import { freePorts } from '../../support/cluster/freePorts';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { SteadyLoad, type ProducedAt } from '../../support/produce/SteadyLoad';
import type { KafkaTap } from '../../support/proxy/KafkaTap';
import { BUSY_MS, waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;
const BACKOFF_MS = 200;
/** The partitions that each broker leads in a topic with four. */
const OF_FIRST = [0, 2];
const OF_SECOND = [1, 3];
const ALL = [0, 1, 2, 3];

/** A member that collects its messages, and the load that it reads. */
interface Reader extends AsyncDisposable {
  readonly member: LocalMember;
  readonly load: SteadyLoad;
}

/**
 * Cuts every second fetch response of at least `minBytes` in the middle, up to `most` of them, by turns with a reset
 * and with a normal close.
 */
function cutInside(tap: KafkaTap, most: number, minBytes: number): { readonly count: number } {
  const cuts = { count: 0 };
  let large = 0;
  tap.tamper = (response) => {
    if (cuts.count === most || response.length < minBytes || ++large % 2 === 0) return response;
    cuts.count += 1;
    return { last: response.subarray(0, response.length / 2), isReset: cuts.count % 2 === 1 };
  };
  return cuts;
}

describe.each(['0.8.2.2', '3.9.1'])('with brokers of Kafka %s', (kafka) => {
  let made = 0;

  const brokerProperties = {
    // Producers do not wait long for a stopped broker.
    'replica.lag.time.max.ms': '1000',
    // Brokers stop as if they had failed: a controlled shutdown would have to connect through the taps.
    'controlled.shutdown.enable': 'false',
  };
  useCluster({ kafka, brokers: 2, brokerProperties, taps: { clients: 'member' } });

  /** Starts a load on a new topic and a member with two streams, and waits for messages from each partition. */
  async function start({
    properties = {},
    replicas = 1,
    paddingBytes = 0,
    pauseMs = 20,
    workMs = 0,
  }: {
    properties?: Partial<ConnectorConfig>;
    replicas?: number;
    /** Added to each value of the load. */
    paddingBytes?: number;
    /** Between two sends of the load to one partition. */
    pauseMs?: number;
    /** How long the member processes each message. */
    workMs?: number;
  } = {}): Promise<Reader> {
    const topic = `faults-${(made += 1)}`;
    await cluster.createTopic(topic, { partitions: 4, replicas });
    const load = new SteadyLoad(cluster, topic, ALL.length, { paddingBytes, pauseMs });
    const member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: topic,
      topics: { [topic]: 2 },
      properties: { 'client.id': `member-${topic}`, ...properties },
      handle: () => (workMs > 0 ? delay(workMs) : undefined),
    });
    const reader = {
      member,
      load,
      [Symbol.asyncDispose]: async () => {
        await load[Symbol.asyncDispose]();
        await member.stop();
      },
    };
    await progress(reader, ALL);
    return reader;
  }

  /** Waits for new messages from each of the partitions. */
  async function progress({ member }: Reader, partitions: readonly number[]): Promise<void> {
    const before = member.messages.length;
    await waitFor(
      () => {
        const fresh = new Set(member.messages.slice(before).map(({ partition }) => partition));
        return partitions.every((partition) => fresh.has(partition));
      },
      {
        timeoutMs: LIMIT_MS,
        description: `new messages from partitions ${partitions.join(', ')}`,
        details: () => member.log,
      },
    );
  }

  /** Waits until more than `before` fetches have failed. */
  async function failed({ member }: Reader, before = 0): Promise<void> {
    await waitFor(() => member.eventsOf('fetch:failed').length > before, {
      timeoutMs: LIMIT_MS,
      description: 'a failed fetch',
    });
  }

  /** Checks that each message was delivered once and in order, without another rebalance. */
  async function check({ member, load }: Reader, rebalances: ReturnType<typeof rebalancesOf>): Promise<void> {
    const produced: readonly ProducedAt[] = await load.stop();
    // Count first: comparing large values at every poll would leave the member, which is in this process, little time.
    await member.untilReceived(produced.length);
    await waitFor(() => compareDeliveries(produced, [member]).missing.length === 0, {
      timeoutMs: LIMIT_MS,
      description: `all ${produced.length} messages`,
      details: () => compareDeliveries(produced, [member]).missing.slice(0, 20).join(' '),
    });
    expect(rebalancesOf(member)).toEqual(rebalances);
    await member.stop();
    expect(compareDeliveries(produced, [member])).toMatchObject({ missing: [], repeated: [] });
    expect(disorderOf(member.messages)).toEqual([]);
    expect(member.errors).toEqual([]);
    expect(member.eventsOf('offset:reset').filter(({ why }) => why !== 'none')).toEqual([]);
    expect(member.eventsOf('partition:failed')).toEqual([]);
  }

  /** Counts the rebalances that the interval did not trigger, and those that changed something. */
  function rebalancesOf(member: LocalMember): { readonly caused: number; readonly changed: number } {
    return {
      caused: member.eventsOf('rebalance:started').filter(({ trigger }) => trigger !== 'interval').length,
      changed: member.eventsOf('rebalance:finished').filter(({ changed }) => changed).length,
    };
  }

  describe('a broker that stops', () => {
    it.each(['the same', 'another'] as const)(
      'and starts again on %s port causes no message loss and no rebalance, and does not delay other partitions',
      async (which) => {
        await using reader = await start();
        const { member, load } = reader;
        const rebalances = rebalancesOf(member);
        const taken = load.countOf(OF_FIRST);
        const stoppedMs = performance.now();
        await cluster.stopBroker(1);
        try {
          await failed(reader);
          await progress(reader, OF_SECOND);
          await progress(reader, OF_SECOND);
        } finally {
          const [port = 0] = await freePorts(1);
          // It advertises its real address, which the member does not know yet, instead of the tap's.
          if (which === 'another') await cluster.startBrokerOn(port, 1);
          else await cluster.startBroker(1);
        }
        await progress(reader, ALL);
        const awayMs = performance.now() - stoppedMs;
        // At most one per leader lookup for each of its two partitions.
        const { length } = member.eventsOf('fetch:failed');
        expect(length).toBeGreaterThan(0);
        expect(length).toBeLessThanOrEqual(2 * (awayMs / BACKOFF_MS + 2));
        await check(reader, rebalances);
        expect(load.countOf(OF_FIRST)).toBeGreaterThan(taken);
        if (which === 'another') {
          await cluster.stopBroker(1);
          await cluster.startBrokerOn(
            cluster.brokers[0]?.port ?? 0,
            1,
            await cluster.taps.advertise(brokerOf(1)),
          );
        }
      },
    );

    it('is retried while the metadata still names it as the leader, and then replaced by the new leader', async () => {
      await using reader = await start({ replicas: 2 });
      const { member, load } = reader;
      const rebalances = rebalancesOf(member);
      const tap = cluster.taps.of(1);
      // Only the member cannot reach it, so the metadata still names it as the leader.
      const before = cluster.taps.metadataRequests.length;
      tap.isRefusing = true;
      tap.proxy.cut();
      try {
        await failed(reader, 4);
        expect(cluster.taps.metadataRequests.length - before).toBeGreaterThanOrEqual(4);
        await progress(reader, OF_SECOND);
        const taken = load.countOf(OF_FIRST);
        await cluster.stopBroker(1);
        await waitFor(() => load.countOf(OF_FIRST) > taken, {
          timeoutMs: LIMIT_MS,
          description: 'messages stored by the new leader',
        });
        await progress(reader, ALL);
        expect(rebalancesOf(member)).toEqual(rebalances);
      } finally {
        tap.isRefusing = false;
        await cluster.startBroker(1).catch(() => undefined);
      }
      await inSync(member.topics, 1);
      // Now the other way round: the second broker stops.
      const failures = member.eventsOf('fetch:failed').length;
      await cluster.stopBroker(2);
      try {
        await failed(reader, failures);
        await progress(reader, ALL);
      } finally {
        await cluster.startBroker(2);
      }
      await inSync(member.topics, 2);
      await progress(reader, ALL);
      await check(reader, rebalances);
    });

    it('may be the last one: consumption continues when the brokers return, with few failed fetches until then', async () => {
      await using reader = await start();
      const { member } = reader;
      const rebalances = rebalancesOf(member);
      const stoppedMs = performance.now();
      await cluster.stopBroker(1);
      await cluster.stopBroker(2);
      try {
        await waitFor(
          () => {
            const told = member.eventsOf('fetch:failed').map(({ broker }) => broker);
            // It is null when no broker is left to look up the leaders.
            return new Set(told.filter((broker) => broker !== null)).size === 2;
          },
          { timeoutMs: LIMIT_MS, description: 'failed fetches from both brokers' },
        );
      } finally {
        await cluster.startBroker(2);
        await progress(reader, OF_SECOND);
        await cluster.startBroker(1);
      }
      await progress(reader, ALL);
      const awayMs = performance.now() - stoppedMs;
      const { length } = member.eventsOf('fetch:failed');
      expect(length).toBeLessThanOrEqual(4 * (awayMs / BACKOFF_MS + 2));
      await check(reader, rebalances);
    });
  });

  describe('a network', () => {
    it('that breaks 40 times in the middle of a response causes no lost or repeated messages', async () => {
      // Small fetches, so that even a slow machine soon receives that many responses.
      const properties = { 'refresh.leader.backoff.ms': 20, 'fetch.message.max.bytes': 20_000 };
      // When a connection breaks, the slow member still has fetched messages waiting. They are not fetched again.
      await using reader = await start({ properties, paddingBytes: 5000, workMs: 4 });
      const { member } = reader;
      const rebalances = rebalancesOf(member);
      // Half of such a response contains at least one whole message, because each send has three.
      const cuts = cluster.taps.all.map((tap) => cutInside(tap, 20, 3 * 5000));
      await waitFor(() => cuts.every(({ count }) => count === 20), {
        timeoutMs: LIMIT_MS,
        description: '20 broken responses from each broker',
        details: () => cuts.map(({ count }) => count).join(' '),
      });
      for (const tap of cluster.taps.all) tap.tamper = (response) => response;
      await progress(reader, ALL);
      const failures = member.eventsOf('fetch:failed');
      expect(failures).toHaveLength(40);
      expect([...new Set(failures.map(({ error }) => error.code))]).toEqual(['BROKER_UNREACHABLE']);
      await check(reader, rebalances);
    });

    it('that goes silent for one broker makes its fetches fail after socket.timeout.ms, until it works again', async () => {
      const timeoutMs = 3000;
      await using reader = await start({ properties: { 'socket.timeout.ms': timeoutMs } });
      const { member } = reader;
      const rebalances = rebalancesOf(member);
      const tap = cluster.taps.of(1);
      const silentMs = performance.now();
      let firstFailureMs = 0;
      member.connector.on('fetch:failed', () => (firstFailureMs ||= performance.now()));
      tap.proxy.blackHole();
      const oldLinks = tap.fetchersOf(`member-${Object.keys(member.topics).join('')}`, 'all').length;
      try {
        await progress(reader, OF_SECOND);
        await failed(reader);
        // The last response may have arrived just before, and the next fetch has the full timeout.
        expect(firstFailureMs - silentMs).toBeGreaterThan(timeoutMs - 200);
        expect(firstFailureMs - silentMs).toBeLessThan(timeoutMs + BUSY_MS);
        await progress(reader, OF_SECOND);
        // Messages received before the silence have been delivered by now.
        const ofFirst = (): number =>
          member.messages.filter(({ partition }) => OF_FIRST.includes(partition)).length;
        const before = ofFirst();
        // New connections are silent, too, and each one fails after the timeout.
        await waitFor(() => member.eventsOf('fetch:failed').length >= 3, {
          timeoutMs: LIMIT_MS,
          description: 'three failed fetches',
        });
        const { length } = member.eventsOf('fetch:failed');
        const elapsedMs = performance.now() - silentMs;
        expect(length).toBeLessThanOrEqual(2 * (elapsedMs / timeoutMs + 1));
        expect(ofFirst()).toBe(before);
      } finally {
        tap.proxy.heal();
      }
      await progress(reader, ALL);
      const links = tap.fetchersOf(`member-${Object.keys(member.topics).join('')}`, 'all').length;
      expect(links).toBeGreaterThan(oldLinks);
      await check(reader, rebalances);
    });

    it('that is slow for one broker causes no failures and does not slow down the other broker', async () => {
      const delayMs = 250;
      await using reader = await start({ properties: { 'socket.timeout.ms': 20_000 } });
      const { member, load } = reader;
      const rebalances = rebalancesOf(member);
      const tap = cluster.taps.of(1);
      const clientId = `member-${Object.keys(member.topics).join('')}`;
      const [links, slowMs] = [tap.fetchersOf(clientId, 'all'), performance.now()];
      tap.proxy.delayMs = delayMs;
      try {
        for (let round = 0; round < 4; round += 1) await progress(reader, OF_FIRST);
        const tookMs = performance.now() - slowMs;
        const rounds = (partitions: readonly number[]): number => {
          const times = member.messages
            .filter(({ atMs, partition }) => atMs >= slowMs && partitions.includes(partition))
            .map(({ atMs }) => Math.round(atMs / 5));
          return new Set(times).size;
        };
        // At most one response per two delays, while the fast broker responds after every send.
        expect(rounds(OF_FIRST)).toBeLessThanOrEqual(4 * (tookMs / (2 * delayMs) + 2));
        expect(rounds(OF_SECOND)).toBeGreaterThan(rounds(OF_FIRST));
      } finally {
        tap.proxy.delayMs = 0;
      }
      expect(load.produced.length).toBeGreaterThan(0);
      await check(reader, rebalances);
      expect(member.eventsOf('fetch:failed')).toEqual([]);
      expect(tap.fetchersOf(clientId, 'all')).toEqual(links);
    });
  });

  function brokerOf(id: number): TestCluster['brokers'][number] {
    const broker = cluster.brokers.find((one) => one.id === id);
    if (broker === undefined) throw new Error(`there is no broker ${id}`);
    return broker;
  }

  /** Waits until the broker is in sync for all partitions of the topics. */
  async function inSync(topics: Readonly<Record<string, number>>, id: number): Promise<void> {
    const paths = Object.keys(topics).flatMap((topic) =>
      ALL.map((partition) => `/brokers/topics/${topic}/partitions/${partition}/state`),
    );
    await waitFor(
      async () => {
        const states = await Promise.all(paths.map((at) => zookeeper.get(at)));
        return states.every((state) => {
          const { isr } = JSON.parse(state?.data?.toString() ?? '{}') as { isr?: number[] };
          return isr?.includes(id);
        });
      },
      { timeoutMs: LIMIT_MS, description: `broker ${id} to be in sync` },
    );
  }
});
