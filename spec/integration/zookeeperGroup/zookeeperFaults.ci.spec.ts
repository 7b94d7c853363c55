import { performance } from 'node:perf_hooks';

import { compareDeliveries, disorderOf } from '../../support/checker/deliveries';
import { committedBy, lostSessions } from '../../support/checker/excuses';
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { timeoutOf } from '../../support/ensemble';
import { connectionsOf, fourLetterWord, MORE_WORDS } from '../../support/fourLetterWord';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { joinTraced, type TracedMember } from '../../support/group/tracedMember';
import { rebalancesOf, sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { randomOf } from '../../support/randomOf';
import { BUSY_MS } from '../../support/waitFor';

const ALL = [0, 1, 2, 3];

function proxyTo(server: TestCluster['zookeeperServers'][number] | undefined): Promise<FaultProxy> {
  if (server === undefined) throw new Error('the ZooKeeper server does not exist');
  return FaultProxy.to(server);
}

describe.each(['0.8.2.2', '3.9.1'])('with Kafka %s', (kafka) => {
  let cluster: TestCluster;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'both', kafka, zookeeperProperties: MORE_WORDS });
  });

  afterAll(async () => {
    await cluster.stop();
  });

  it('a ZooKeeper restart within the session timeout has no effect: session, partitions, delivery and commits continue', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const member = await group.join({ properties: { 'zookeeper.session.timeout.ms': 20_000 } });
    await group.settle();
    const sessionId = sessionOf(member);
    const rebalances = rebalancesOf(member);
    await member.connector.commitOffsets();
    await cluster.stopZookeeper();
    let committing: Promise<void>;
    try {
      await group.until('the suspension', () => member.eventsOf('session:suspended').length === 1);
      expect(member.connector.state).toBe('suspended');
      // The member keeps its partitions as long as its lease is valid.
      await group.progress();
      committing = member.connector.commitOffsets();
      committing.catch(() => undefined); // checked below
    } finally {
      await cluster.startZookeeper();
    }
    await group.until('the reconnect', () => member.eventsOf('session:connected').length === 2);
    await expect(committing).resolves.toBeUndefined();
    await group.progress();
    await group.settle();
    expect(sessionOf(member)).toBe(sessionId);
    expect((await cluster.sessions()).filter(({ id }) => id === sessionId)).toHaveLength(1);
    expect(member.eventsOf('session:lost')).toEqual([]);
    await expect(member.connector.commitOffsets()).resolves.toBeUndefined();
    expect(rebalancesOf(member)).toEqual(rebalances);

    expect(await group.end()).toEqual(FLAWLESS);
    expect(disorderOf(group.members.flatMap(({ messages }) => messages))).toEqual([]);
    await group.untilStored();
  });

  it('a ZooKeeper outage longer than the session timeout stops delivery in time, and the member recovers afterwards', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const member = await group.join();
    await group.settle();
    const sessionId = sessionOf(member);
    const timeoutMs = await timeoutOf(cluster, sessionId);
    await member.connector.commitOffsets();
    let lostMs = 0;
    member.connector.on('session:lost', () => (lostMs = performance.now()));
    await cluster.stopZookeeper();
    const stoppedMs = performance.now();
    try {
      await group.until('the loss of the session', () => lostMs > 0);
      expect(member.eventsOf('session:suspended')).toHaveLength(1);
      expect(lostMs - stoppedMs).toBeLessThan(timeoutMs + BUSY_MS);
      // For a while, more messages are produced that could be delivered.
      const produced = group.produced.length;
      await group.until('more messages', () => group.produced.length > produced + 300);
      const after = (ms: number): number => member.messages.filter(({ atMs }) => atMs > ms).length;
      expect(after(lostMs)).toBe(0);
      expect(after(stoppedMs + timeoutMs)).toBe(0);
      expect(after(stoppedMs)).toBeGreaterThan(0);
      expect(member.connector.state).toBe('suspended');
      expect(member.owned).toEqual([]);
      expect(member.eventsOf('partitions:lost').map(({ partitions }) => partitions.length)).toEqual([4]);
    } finally {
      await cluster.startZookeeper();
    }
    await group.settle();
    expect(sessionOf(member)).not.toBe(sessionId);
    {
      await using zookeeper = await cluster.zookeeper();
      const owners = `/consumers/${group.name}/owners/${group.topic}`;
      const paths = [
        `/consumers/${group.name}/ids/${member.consumerId}`,
        ...ALL.map((partition) => `${owners}/${partition}`),
      ];
      const nodes = await Promise.all(paths.map((path) => zookeeper.get(path)));
      expect(nodes.map((node) => node?.ephemeralOwner)).toEqual(paths.map(() => sessionOf(member)));
    }
    // No other client has changed its committed offsets, so it continues where it was.
    expect(await group.end()).toEqual(FLAWLESS);
    expect(disorderOf(member.messages)).toEqual([]);
    await group.untilStored();
  });

  it('a ZooKeeper outage longer than the session timeout makes two members repeat only messages that they had not committed', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const properties = { 'zookeeper.session.timeout.ms': 1500, 'auto.commit.interval.ms': 300 };
    const a = await group.join({ properties });
    await group.settle();
    const b = await group.join({ properties });
    await group.settle();
    await group.until('commits of both', () =>
      [a, b].every((member) => member.eventsOf('offsets:committed').length > 0),
    );
    // On a busy machine, such a short session may have been lost before.
    const sessions = [a, b].map(sessionOf);
    await cluster.stopZookeeper();
    try {
      await group.until('the loss of both sessions', () =>
        [a, b].every((member) => member.eventsOf('session:lost').at(-1)?.sessionId === sessionOf(member)),
      );
    } finally {
      await cluster.startZookeeper();
    }
    await group.settle();
    expect([a, b].map(sessionOf).filter((id) => sessions.includes(id))).toEqual([]);
    for (const member of [a, b]) group.excuse(lostSessions(member));
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  });

  it('ten ZooKeeper restarts in a row leave each connector with one connection', async () => {
    const [server] = cluster.zookeeperServers;
    if (server === undefined) throw new Error('no ZooKeeper server');
    await using first = await proxyTo(server);
    await using second = await proxyTo(server);
    const proxies = [first, second];
    await using group = await TestGroup.on(cluster, { load: true });
    const members: LocalMember[] = [];
    for (const proxy of proxies) {
      const member = await group.join({
        properties: { 'zookeeper.session.timeout.ms': 30_000 },
        zookeeperConnect: `${proxy.address}/kafka`,
      });
      members.push(member);
      await group.settle();
    }
    const before = members.map((member) => ({ id: sessionOf(member), rebalances: rebalancesOf(member) }));
    for (let round = 1; round <= 10; round += 1) {
      await cluster.stopZookeeper();
      await group.until(`suspension ${round} of both`, () =>
        members.every((member) => member.eventsOf('session:suspended').length === round),
      );
      await cluster.startZookeeper();
      await group.until(`connection ${round} of both`, () =>
        members.every((member) => member.eventsOf('session:connected').length === round + 1),
      );
      expect(proxies.map(({ openCount }) => openCount)).toEqual([1, 1]);
    }
    await group.progress();
    for (const [index, member] of members.entries()) {
      const { id, rebalances } = before[index] ?? { id: '', rebalances: null };
      expect(sessionOf(member)).toBe(id);
      expect(await connectionsOf(server, id)).toHaveLength(1);
      expect(rebalancesOf(member)).toEqual(rebalances);
      expect(member.eventsOf('session:lost')).toEqual([]);
      await expect(member.connector.commitOffsets()).resolves.toBeUndefined();
    }
    expect(proxies.map(({ openCount }) => openCount)).toEqual([1, 1]);
    expect(await group.end()).toEqual(FLAWLESS);
    await group.until('no connection', () => proxies.every(({ openCount }) => openCount === 0));
  });

  it('a session that expires under load loses no message, and only messages that its member had not committed are repeated', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const properties = { 'zookeeper.session.timeout.ms': 6000, 'auto.commit.interval.ms': 300 };
    const a = await group.join({ properties });
    await group.settle();
    const b = await group.join({ properties });
    await group.settle();
    const sessions = [a, b].map(sessionOf);
    await group.until('a commit', () => a.eventsOf('offsets:committed').length > 0);
    await group.progress();
    await cluster.expireSession(sessions[0] ?? '');
    await group.until('the loss of the session', () => a.eventsOf('partitions:lost').length === 1);
    await group.until('the new session', () => a.eventsOf('session:connected').length > 1);
    await group.settle();
    expect(sessionOf(a)).not.toBe(sessions[0]);
    expect(sessionOf(b)).toBe(sessions[1]);
    expect(a.eventsOf('session:lost')).toHaveLength(1);
    expect(b.eventsOf('session:lost')).toEqual([]);
    group.excuse(lostSessions(a));
    expect(await group.end()).toEqual(FLAWLESS);
    // The member had committed offsets before the loss, or this check would show nothing.
    expect(committedBy(a, a.timedEventsOf('session:lost')[0]?.at ?? 0).size).toBeGreaterThan(0);
    await group.untilStored();
  });

  it('20 broken connections during rebalances never move stored offsets back or repeat messages below them', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 4 });
    group.addLoad(new SteadyLoad(cluster, group.topic, ALL.length, { pauseMs: 20 }));
    const a = await joinTraced(group, 'a');
    const b = await joinTraced(group, 'c');
    const members = [a, b];
    await group.untilOwned(a, [0, 1]);
    await group.untilOwned(b, [2, 3]);

    /** Resolves when the member has received a new message of the partition. */
    const untilRead = async (member: TracedMember, partition: number): Promise<void> => {
      const before = member.messages.length;
      await group.until(`a message of ${partition}`, () =>
        member.messages.slice(before).some((message) => message.partition === partition),
      );
    };

    const random = randomOf(20_240_607);
    let cuts = 0;
    /** Members whose connection is cut at a following step of their rebalance, or shortly after it. */
    const armed = new Set<TracedMember>();
    for (const member of members) {
      const strike = (): void => {
        if (!armed.delete(member)) return;
        setTimeout(() => {
          cuts += 1;
          member.zookeeper.proxy.cut();
        }, random() * 8);
      };
      member.connector.on('rebalance:started', () => random() < 0.3 && strike());
      member.connector.on('rebalance:step', () => random() < 0.4 && strike());
    }
    // A third member that only registers. Its id sorts first or last, so partitions 0 and 1, or 3, move to it and back;
    // when it sorts first, partition 2 moves between the other two.
    await using zookeeper = await cluster.zookeeper();
    const ids = ['0', 'z'].map((name) => `${group.paths.ids}/${group.name}_${name}`);
    let third: string | null = null;
    const registration = JSON.stringify({
      version: 1,
      subscription: { [group.topic]: 1 },
      pattern: 'static',
      timestamp: '1',
    });
    for (let round = 0; cuts < 20 && round < 200; round += 1) {
      const before = cuts;
      /** Most rounds start before the partitions of the previous one have settled. */
      const settles = round % 4 === 0;
      const runs = members.map((member) => member.eventsOf('rebalance:finished').length);
      armed.add(members[Math.floor(random() * 2)] ?? a);
      if (third === null) {
        third = ids[settles ? 0 : Math.floor(random() * 2)] ?? '';
        await zookeeper.create(third, registration, { ephemeral: true });
      } else {
        await zookeeper.remove(third);
        third = null;
      }
      await group.until(`rebalance ${round}`, () =>
        members.every(
          (member, index) =>
            cuts > before || member.eventsOf('rebalance:finished').length > (runs[index] ?? 0),
        ),
      );
      if (!settles) continue;
      await group.untilOwned(a, [2]);
      await group.untilOwned(b, [3]);
      await untilRead(a, 2);
    }
    expect(cuts).toBeGreaterThanOrEqual(20);
    armed.clear();
    if (third !== null) await zookeeper.remove(third);
    await group.untilOwned(a, [0, 1]);
    await group.untilOwned(b, [2, 3]);
    await untilRead(b, 2);
    // Both sessions survived, so every position was stored before its partition was released.
    expect(await group.end()).toEqual(FLAWLESS);
    expect(members.flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
    expect([...compareDeliveries([], members).takenOver]).toContain(`${group.topic}/2`);

    let writes = 0;
    for (const partition of ALL) {
      const path = group.offset(partition);
      const stored = members
        .flatMap(({ zookeeper: { records } }) => records)
        .filter(({ op, path: at }) => at === path && (op === 'setData' || op === 'create'))
        .sort((one, other) => one.sentAt - other.sentAt)
        .map(({ sentAt, respondedAt, error, data }) => ({
          sentAt,
          respondedAt,
          error,
          offset: Number(data),
        }));
      writes += stored.length;
      const offsets = stored.map(({ offset }) => offset);
      expect(offsets).toEqual([...offsets].sort((one, other) => one - other));
      const known = stored.filter(({ error }) => error === 0);
      const early = members
        .flatMap(({ messages }) => messages)
        .filter((message) => message.partition === partition)
        .filter(({ at, offset }) =>
          known.some(({ respondedAt, offset: next }) => respondedAt < at && offset < next),
        );
      expect(early).toEqual([]);
    }
    expect(writes).toBeGreaterThan(20);
  });
});

describe.each(['0.8.2.2', '3.9.1'])('an ensemble of three ZooKeeper servers with Kafka %s', (kafka) => {
  let cluster: TestCluster;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'both', kafka, zookeepers: 3, zookeeperProperties: MORE_WORDS });
  });

  afterAll(async () => {
    await cluster.stop();
  });

  it('keeps the session when a member’s server stops, follower or leader, without a rebalance or a repeated message', async () => {
    const servers = cluster.zookeeperServers;
    await using first = await proxyTo(servers[0]);
    await using second = await proxyTo(servers[1]);
    await using third = await proxyTo(servers[2]);
    const proxies = [first, second, third];
    await using group = await TestGroup.on(cluster, { load: true });
    const connect = `${proxies.map(({ address }) => address).join(',')}/kafka`;
    const member = await group.join({
      properties: { 'zookeeper.session.timeout.ms': 20_000 },
      zookeeperConnect: connect,
    });
    await group.settle();
    const sessionId = sessionOf(member);
    const rebalances = rebalancesOf(member);
    /** The number of the server that has the member's connection, and whether it is the leader. */
    const serverNow = async (): Promise<{ number: number; leads: boolean } | null> => {
      for (const [index, server] of servers.entries()) {
        if (proxies[index]?.openCount !== 1) continue;
        if ((await connectionsOf(server, sessionId)).length !== 1) continue;
        const leads = (await fourLetterWord(server, 'srvr')).includes('Mode: leader');
        return { number: index + 1, leads };
      }
      return null;
    };
    for (const leads of [false, true]) {
      const role = leads ? 'the leader' : 'a follower';
      const server = await group.until(`a connection to ${role}`, async () => {
        const found = await serverNow();
        if (found === null || found.leads === leads) return found;
        proxies[found.number - 1]?.cut(); // the member reconnects to another server
        return null;
      });
      const connections = member.eventsOf('session:connected').length;
      await cluster.stopZookeeper(server.number);
      try {
        await group.until(
          'a connection to another one',
          () => member.eventsOf('session:connected').length > connections,
        );
        await group.progress();
        const next = await group.until('its new server', serverNow);
        expect(next.number).not.toBe(server.number);
        await expect(member.connector.commitOffsets()).resolves.toBeUndefined();
      } finally {
        await cluster.startZookeeper(server.number);
      }
    }
    const sessions = member.eventsOf('session:connected').map((one) => one.sessionId);
    expect(sessions.length).toBeGreaterThanOrEqual(3);
    expect(new Set(sessions)).toEqual(new Set([sessionId]));
    expect(member.eventsOf('session:lost')).toEqual([]);
    expect(rebalancesOf(member)).toEqual(rebalances);
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  });
});
