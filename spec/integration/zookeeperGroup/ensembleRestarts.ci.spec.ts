import { disorderOf } from '../../support/checker/deliveries';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { rolesOf, serversWith } from '../../support/ensemble';
import { MORE_WORDS } from '../../support/fourLetterWord';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { rebalancesOf, sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { report } from '../../support/report';

const SESSION = { 'zookeeper.session.timeout.ms': 20_000 };

describe.each(['0.8.2.2', '3.9.1'])('a ZooKeeper ensemble of Kafka %s under load', (kafka) => {
  /** One proxy for each server, in the same order, so that a spec can choose the servers of the members. */
  let doors: FaultProxy[];
  let connect: string;

  useCluster({
    kafka,
    zookeepers: 3,
    zookeeperProperties: MORE_WORDS,
    // The brokers are not under test, so their sessions should not expire.
    brokerProperties: { 'zookeeper.session.timeout.ms': '30000' },
  });

  beforeAll(async () => {
    doors = await Promise.all(cluster.zookeeperServers.map((server) => FaultProxy.to(server)));
    connect = `${doors.map(({ address }) => address).join(',')}/kafka`;
  });

  afterAll(async () => {
    await Promise.all(doors.map((door) => door[Symbol.asyncDispose]()));
  });

  const openCounts = (): number[] => doors.map(({ openCount }) => openCount);

  async function joinTwo(group: TestGroup): Promise<LocalMember[]> {
    const members: LocalMember[] = [];
    while (members.length < 2) {
      members.push(await group.join({ properties: SESSION, zookeeperConnect: connect }));
      await group.settle();
    }
    return members;
  }

  async function homeOf(member: LocalMember): Promise<number> {
    const [home = 0] = await serversWith(cluster, sessionOf(member));
    return home;
  }

  /** Waits until all members are connected to these servers. */
  async function untilAt(
    group: TestGroup,
    members: readonly LocalMember[],
    servers: readonly number[],
  ): Promise<void> {
    await group.until(`members connected to servers ${servers.join(' ')}`, async () => {
      const homes = await Promise.all(members.map(homeOf));
      if (homes.every((home) => servers.includes(home))) return true;
      // A member that loses its connection tries another server.
      for (const home of homes) if (!servers.includes(home)) doors[home - 1]?.cut();
      return false;
    });
  }

  /** What must stay the same: sessions, rebalances and owned partitions. */
  function standOf(members: readonly LocalMember[]): unknown[] {
    return members.map((member) => ({
      session: sessionOf(member),
      rebalances: rebalancesOf(member),
      lost: member.eventsOf('session:lost').length,
      owned: member.owned,
    }));
  }

  /** Checks that each member has one connection, still reads and commits, and that no message is lost or repeated. */
  async function wellEnded(
    group: TestGroup,
    members: readonly LocalMember[],
    stand: readonly unknown[],
  ): Promise<void> {
    await group.until('a connection for each member', () =>
      members.every(({ connector }) => connector.state === 'running'),
    );
    await group.progress();
    for (const member of members) {
      await expect(member.connector.commitOffsets()).resolves.toBeUndefined();
      expect(await serversWith(cluster, sessionOf(member))).toHaveLength(1);
    }
    expect(standOf(members)).toEqual(stand);
    expect(openCounts().reduce((sum, count) => sum + count, 0)).toBe(members.length);
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
    // Partitions moved only from the first member to the second, so their concatenated messages are in order.
    expect(disorderOf(members.flatMap(({ messages }) => messages))).toEqual([]);
    await group.untilStored();
    await group.until('the end of all connections', () => openCounts().every((count) => count === 0));
  }

  it('keeps the sessions while its servers restart one by one: no rebalance, nothing lost or repeated', async () => {
    await using group = await TestGroup.on(cluster, { load: true });
    const members = await joinTwo(group);
    const stand = standOf(members);
    const homes: (readonly number[])[] = [];
    for (const server of [1, 2, 3, 1, 2, 3]) {
      await cluster.stopZookeeper(server);
      await group.progress();
      await cluster.startZookeeper(server);
      await rolesOf(cluster);
      homes.push(
        await group.until('a connection for each member', async () => {
          const found = await Promise.all(members.map(homeOf));
          return !found.includes(0) && found;
        }),
      );
      await group.progress();
    }
    // Each member has lost its server at least once, so it has connected more than once.
    for (const member of members) {
      expect(member.eventsOf('session:connected').length).toBeGreaterThan(1);
    }
    await wellEnded(group, members, stand);
    report(`servers of the members after each restart: ${homes.map((two) => two.join('+')).join(', ')}`);
  });

  it('keeps the sessions when its leader stops and all members use followers: no rebalance, nothing lost or repeated', async () => {
    const roles = await rolesOf(cluster);
    await using group = await TestGroup.on(cluster, { load: true });
    const members = await joinTwo(group);
    await untilAt(group, members, roles.followers);
    await group.progress();
    const stand = standOf(members);
    const before = members.map((member) => member.eventsOf('session:connected').length);
    await cluster.stopZookeeper(roles.leader);
    try {
      // Followers do not serve clients without a leader.
      await group.until('a new connection for each member', () =>
        members.every((member, index) => member.eventsOf('session:connected').length > (before[index] ?? 0)),
      );
      await group.progress();
      for (const member of members) {
        await expect(member.connector.commitOffsets()).resolves.toBeUndefined();
      }
      expect(standOf(members)).toEqual(stand);
    } finally {
      await cluster.startZookeeper(roles.leader);
    }
    expect((await rolesOf(cluster)).leader).not.toBe(roles.leader);
    await wellEnded(group, members, stand);
  });
});
