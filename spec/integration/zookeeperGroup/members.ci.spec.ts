import { performance } from 'node:perf_hooks';

import { compareDeliveries } from '../../support/checker/deliveries';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { timeoutOf } from '../../support/ensemble';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { ownersOf } from '../../support/ownership';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const LIMIT_MS = 90_000;
/** The JVM connector's defaults. */
const BACKOFF_MS = 2000;
const RETRIES = 4;

useCluster({ kafka: '0.8.2.2' });

/** Resolves `ms` milliseconds after the call. */
async function untilPassed(ms: number): Promise<void> {
  const endMs = performance.now() + ms;
  await waitFor(() => performance.now() >= endMs, { timeoutMs: ms + LIMIT_MS, description: `${ms} ms` });
}

describe('an owner node held by another client', () => {
  /**
   * Four partitions and two members. The foreign node occupies partition 0. Partitions 0 and 1 are assigned to the first
   * member, which therefore gets neither; the second member gets 2 and 3.
   */
  async function heldFor(
    ms: number,
    minAttempts: number,
  ): Promise<{ attempts: number; more: number; heldMs: number; startedMs: number }> {
    const name = `held-${ms}`;
    await using group = await TestGroup.on(cluster, {
      name,
      topics: { [name]: 4 },
      properties: { 'client.id': name, 'rebalance.backoff.ms': BACKOFF_MS, 'rebalance.max.retries': RETRIES },
    });
    const foreign = await cluster.zookeeper();
    await zookeeper.mkdirp(group.paths.ownersOf(name));
    await foreign.create(group.owner(0), `${name}_foreign-0`, { ephemeral: true });
    const sinceMs = performance.now();
    const a = group.prepare({ name: 'a' });
    const b = group.prepare({ name: 'b' });
    const starts = Promise.all([a.start(), b.start()]);
    let startedMs = 0;
    void starts.then(() => (startedMs = performance.now() - sinceMs)).catch(() => undefined);
    try {
      await group.untilOwned(b, [2, 3]);
      for (const partition of [0, 1, 2, 3]) await producer.send(name, partition, [{ value: 'first' }]);
      await group.until('messages of the unaffected member', () => b.messages.length === 2);
      await untilPassed(sinceMs + ms - performance.now());
      await group.until(
        `${minAttempts} attempts`,
        () => a.eventsOf('rebalance:failed').length >= minAttempts,
      );
      // Claims are all or nothing: the first member does not own its other partition either, but keeps trying.
      expect(a.owned).toEqual([]);
      expect(a.messages).toEqual([]);
      expect(a.connector.state).toMatch(/connecting|rebalancing/);
      await expect(zookeeper.exists(group.paths.id(a.consumerId))).resolves.toBe(true);
      // Each attempt claims it for a few milliseconds, and attempts are seconds apart.
      await waitFor(async () => !(await zookeeper.exists(group.owner(1))), {
        description: `rollback of the claim on ${group.owner(1)}`,
      });
      const changes = b.eventsOf('rebalance:finished').filter(({ changed }) => changed).length;

      const attempts = a.eventsOf('rebalance:failed').length;
      const heldMs = performance.now() - sinceMs;
      await foreign.close();
      await group.untilOwned(a, [0, 1]);
      const more = a.eventsOf('rebalance:failed').length - attempts;
      await starts;
      await group.until('messages of the first member', () => a.messages.length === 2);
      await expect(ownersOf(zookeeper, name, [name])).resolves.toEqual(
        new Map(
          [0, 1, 2, 3].map((partition) => [
            `${name}/${partition}`,
            `${(partition < 2 ? a : b).consumerId}-0`,
          ]),
        ),
      );
      // The other member was not affected.
      expect(b.eventsOf('rebalance:finished').filter(({ changed }) => changed)).toHaveLength(changes);
      expect(b.messages).toHaveLength(2);
      expect([...a.errors, ...b.errors]).toEqual([]);
      for (const { error } of a.eventsOf('rebalance:failed')) {
        expect(error).toMatchObject({ code: 'REBALANCE_FAILED', context: { path: group.owner(0) } });
      }
      return { attempts, more, heldMs, startedMs };
    } finally {
      await foreign.close().catch(() => undefined);
      await starts.catch(() => undefined);
    }
  }

  it('for 7 s or 25 s delays only the member that needs the partition, which claims it within the backoff after the node is gone', async () => {
    const [short, long] = await Promise.all([heldFor(7000, RETRIES - 1), heldFor(25_000, RETRIES + 1)]);
    // An attempt that had already started may fail.
    for (const { more } of [short, long]) expect(more).toBeLessThanOrEqual(1);
    // One pause may be cut short by the other member's start.
    expect(short.attempts).toBeLessThanOrEqual(RETRIES + 2);
    // createMessageStreams resolves after rebalance.max.retries attempts, and further attempts follow.
    expect(long.attempts).toBeLessThanOrEqual(RETRIES + 5);
    expect(long.startedMs).toBeGreaterThan((RETRIES - 2) * BACKOFF_MS - 50);
    expect(long.startedMs).toBeLessThan(long.heldMs);
  });
});

describe('a registration that was deleted by hand', () => {
  it('is created again with the same id and subscription, and no message is lost or repeated', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const a = await group.join();
    await group.join();
    await group.settle();
    const path = group.paths.id(a.consumerId);
    const read = async (): Promise<{ subscription: string; owner: string }> => {
      const node = await zookeeper.get(path);
      const text = node?.data?.toString() ?? '';
      return { subscription: text.replace(/"timestamp":"\d+"/, ''), owner: node?.ephemeralOwner ?? '' };
    };
    const before = await read();
    expect(before.subscription).toContain(`"subscription":{"${group.topic}":1}`);
    for (let times = 1; times <= 3; times += 1) {
      await zookeeper.remove(path);
      await group.until('the registration', () => zookeeper.exists(path));
      await expect(read()).resolves.toEqual(before);
      await group.settle();
    }
    expect(await group.end()).toEqual(FLAWLESS);
    expect(a.eventsOf('session:lost')).toEqual([]);
  });
});

describe('a second member with the same consumer.id', () => {
  useClocksWithoutStalls();

  it('fails with CONSUMER_ID_IN_USE once a crashed session would have expired, while the first member keeps reading', async () => {
    await using group = await TestGroup.on(cluster, {
      name: 'same',
      topics: { same: 2 },
      properties: { 'client.id': 'same', 'zookeeper.session.timeout.ms': 3000 },
    });
    await using load = new SteadyLoad(cluster, group.topic, 2);
    const first = await group.join({ name: 'one' });
    const second = group.prepare({ name: 'one' });
    const path = group.paths.id('same_one');
    await group.until('messages', () => first.messages.length > 0);
    const registered = await zookeeper.get(path);
    const sessionMs = await timeoutOf(cluster, registered?.ephemeralOwner ?? '');
    const attempts = first.eventsOf('rebalance:started').length;
    const had = first.messages.length;

    const startedMs = performance.now();
    await expect(second.connector.createMessageStreams({ same: 1 })).rejects.toMatchObject({
      code: 'CONSUMER_ID_IN_USE',
      retriable: true,
      context: { path },
    });
    const tookMs = performance.now() - startedMs;
    // A session can outlive its timeout by one and a half ticks of 3 s each.
    expect(tookMs).toBeGreaterThan(sessionMs + 4500);
    expect(second.events.filter(({ event }) => event.startsWith('rebalance'))).toEqual([]);

    expect(first.eventsOf('rebalance:started')).toHaveLength(attempts);
    expect(first.messages.length).toBeGreaterThan(had + 20);
    const now = await zookeeper.get(path);
    expect([now?.ephemeralOwner, now?.version]).toEqual([registered?.ephemeralOwner, registered?.version]);
    const produced = await load.stop();
    await group.until(
      'all produced messages',
      () => compareDeliveries(produced, [first]).missing.length === 0,
    );
    expect(compareDeliveries(produced, [first]).repeated).toEqual([]);
  });
});
