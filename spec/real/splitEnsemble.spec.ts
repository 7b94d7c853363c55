import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';

import type { SessionState } from '../../lib/common/lease';
import { silentLogger } from '../../lib/common/logger';
import { ZookeeperSession } from '../../lib/zookeeper/ZookeeperSession';
import { lostSessions } from '../support/checker/excuses';
import type { RealCluster } from '../support/cluster/RealCluster';
import { startCluster } from '../support/cluster/startCluster';
import { ZookeeperAdmin } from '../support/cluster/ZookeeperAdmin';
import { addressOf, rolesOf, serversWith, type Roles } from '../support/ensemble';
import { MORE_WORDS } from '../support/fourLetterWord';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';
import { sessionOf } from '../support/members/LocalMember';
import { NodeSights } from '../support/NodeSights';
import { FaultProxy } from '../support/proxy/FaultProxy';
import type { Direction } from '../support/proxy/Link';
import { randomOf } from '../support/randomOf';
import { report } from '../support/report';
import { waitFor } from '../support/waitFor';
import { QuorumNetwork } from './support/QuorumNetwork';

// Real servers: the specs cut the connections between their quorum ports, which embedded servers do not have.

const CHROOT = '/kafka';
const TICK_MS = 1000;
const LIMIT = { timeoutMs: 90_000 };

/** A session at the follower with an ephemeral node, and the state changes and expiry time that the spec observed. */
interface Watched {
  readonly session: ZookeeperSession;
  readonly path: string;
  readonly states: { readonly state: SessionState; readonly atMs: number }[];
  /** The last `validUntilMs` before the session was lost. */
  validUntilMs: number;
}

describe.each(['0.8.2.2', '3.9.1'])(
  'a ZooKeeper follower that is cut off from its leader, on Kafka %s',
  (kafka) => {
    let quorum: QuorumNetwork;
    let cluster: RealCluster;
    let roles: Roles;
    /** The follower that is cut off. */
    let follower: number;
    /** Connected to the leader. */
    let admin: ZookeeperAdmin;
    const watched: Watched[] = [];

    beforeAll(async () => {
      quorum = new QuorumNetwork();
      cluster = await startCluster({
        on: 'real',
        kafka,
        zookeepers: 3,
        chroot: CHROOT,
        quorumRoute: quorum.route,
        // The specs compare the sessions' expiry times with the leader's clock.
        zookeeperProperties: { ...MORE_WORDS, tickTime: String(TICK_MS) },
        brokerProperties: { 'zookeeper.session.timeout.ms': '30000' },
      });
      roles = await rolesOf(cluster);
      follower = roles.followers[0] ?? 0;
      admin = await ZookeeperAdmin.connect(`${addressOf(cluster, roles.leader)}${CHROOT}`);
      await admin.mkdirp('/cut');
    });

    afterAll(async () => {
      quorum.heal();
      await admin.close();
      await cluster.stop();
      await quorum[Symbol.asyncDispose]();
    });

    afterEach(async () => {
      quorum.heal();
      await Promise.all(watched.splice(0).map(({ session }) => session.close()));
      // No election has taken place: the cuts were too short for the servers to notice.
      expect(await rolesOf(cluster)).toEqual(roles);
    });

    async function open(servers: string, sessionTimeoutMs: number): Promise<Watched> {
      const states: Watched['states'] = [];
      const session = await ZookeeperSession.open({
        servers,
        chroot: CHROOT,
        sessionTimeoutMs,
        connectionTimeoutMs: 10_000,
        logger: silentLogger,
        onWatch: () => undefined,
        onState: (state) => states.push({ state, atMs: performance.now() }),
      });
      const path = `/cut/${session.id}`;
      const one = { session, path, states, validUntilMs: session.validUntilMs };
      watched.push(one);
      await session.create(path, null, 'ephemeral');
      session.setHeartbeatPath(path);
      return one;
    }

    /** Resolves right after the response to the session's next heartbeat. */
    async function beat({ session }: Watched): Promise<void> {
      const before = session.validUntilMs;
      await waitFor(() => session.validUntilMs > before, {
        ...LIMIT,
        description: 'a heartbeat response',
        intervalMs: 1,
      });
    }

    function lostAtMs({ states }: Watched): number {
      return states.find(({ state }) => state === 'lost')?.atMs ?? 0;
    }

    it.each<{ trial: number; direction: Direction | 'both'; how: string }>([
      { trial: 1, direction: 'both', how: 'with both directions cut' },
      { trial: 2, direction: 'requests', how: 'with only the requests to the leader cut' },
      { trial: 3, direction: 'responses', how: 'with only the responses to the follower cut' },
      { trial: 4, direction: 'both', how: 'with both directions cut, again' },
    ])('makes each session expire locally before the leader expires it, $how ($trial)', async (what) => {
      const random = randomOf(20_250_300 + what.trial);
      const all: Watched[] = [];
      // Spread the heartbeats over the interval between two reports of the follower. The shortest timeout is the
      // hardest case.
      for (const timeoutMs of [2, 2, 2, 2, 3, 3].map((ticks) => ticks * TICK_MS)) {
        all.push(await open(addressOf(cluster, follower), timeoutMs));
        await delay(random() * 400);
      }
      const [first] = all;
      if (first === undefined) throw new Error('no session was opened');
      await beat(first);
      await beat(first);
      quorum.silence(follower, roles.leader, what.direction);
      const cutMs = performance.now();
      const seen = all.map((one) => {
        const look = (): void => {
          if (one.session.validUntilMs > 0) one.validUntilMs = one.session.validUntilMs;
        };
        return { one, sight: new NodeSights(admin, one.path, look) };
      });
      try {
        await waitFor(() => seen.every(({ sight }) => sight.absentAtMs > 0), {
          ...LIMIT,
          description: 'the removal of all nodes at the leader',
        });
      } finally {
        await Promise.all(seen.map(({ sight }) => sight[Symbol.asyncDispose]()));
      }
      for (const { one, sight } of seen) {
        // The leader still had the node when the session's local time had run out.
        expect(one.validUntilMs).toBeLessThan(sight.presentAtMs);
        expect(lostAtMs(one)).toBeGreaterThanOrEqual(one.validUntilMs);
        expect(lostAtMs(one)).toBeLessThan(sight.absentAtMs);
        expect(one.session.state).toBe('lost');
      }
      report(
        `${what.direction}: local expiry ${seen.map(({ one }) => Math.round(one.validUntilMs - cutMs)).join(' ')} ms, ` +
          `nodes removed ${seen.map(({ sight }) => Math.round(sight.absentAtMs - cutMs)).join(' ')} ms after the cut`,
      );
    });

    it('does not end sessions that know another server: they move there in time', async () => {
      const random = randomOf(20_250_400);
      const timeoutMs = 2 * TICK_MS;
      const [, second = 0] = roles.followers;
      await using near = await proxyTo(addressOf(cluster, follower));
      await using far = await proxyTo(addressOf(cluster, second));
      const all: Watched[] = [];
      for (let count = 0; count < 4; count += 1) {
        all.push(await open(`${near.address},${far.address}`, timeoutMs));
        await delay(random() * 400);
      }
      const areAll = (state: SessionState): boolean => all.every(({ session }) => session.state === state);
      // Sessions try the servers in random order. Those that lose this connection try the other server first.
      far.cut();
      await waitFor(() => near.openCount === all.length && areAll('connected'), {
        ...LIMIT,
        description: 'connections to the follower',
      });
      const [first] = all;
      if (first === undefined) throw new Error('no session was opened');
      await beat(first);
      await beat(first);
      const before = await Promise.all(
        all.map(async ({ session, path }) => ({ id: session.id, node: await admin.get(path) })),
      );
      for (const { states } of all) states.length = 0;
      quorum.silence(follower, roles.leader, 'both');
      const cutMs = performance.now();
      // By then the leader would have expired any session that had not moved.
      await waitFor(() => performance.now() > cutMs + timeoutMs + 2 * TICK_MS, {
        ...LIMIT,
        description: 'the time after which an abandoned session expires',
      });
      expect(all.map(({ states }) => states.map(({ state }) => state))).toEqual(
        all.map(() => ['suspended', 'connected']),
      );
      expect(all.map(({ session }) => session.isValid)).toEqual(all.map(() => true));
      const after = await Promise.all(
        all.map(async ({ session, path }) => ({ id: session.id, node: await admin.get(path) })),
      );
      expect(after).toEqual(before);
      for (const { id } of after) expect(await serversWith(cluster, id)).toEqual([second]);
      expect([near.openCount, far.openCount]).toEqual([0, all.length]);
      const moved = all.map(({ states }) => Math.round((states.at(-1)?.atMs ?? 0) - cutMs));
      report(`moved ${moved.join(' ')} ms after the cut`);
    });

    it('delivers no message to its member once another session could claim the partitions; the member returns when the connection is restored', async () => {
      const leader = `${addressOf(cluster, roles.leader)}${CHROOT}`;
      await using group = await TestGroup.on(cluster, { load: true, zookeeperConnect: leader });
      const properties = {
        'zookeeper.session.timeout.ms': 3 * TICK_MS,
        'auto.commit.interval.ms': 300,
      };
      const member = await group.join({
        properties,
        zookeeperConnect: `${addressOf(cluster, follower)}${CHROOT}`,
      });
      await group.settle();
      const other = await group.join({ properties });
      await group.settle();
      const sessions = [member, other].map(sessionOf);
      expect(await serversWith(cluster, sessions[0] ?? '')).toEqual([follower]);
      await group.until('a commit', () => member.eventsOf('offsets:committed').length > 0);
      const held = new Set(member.connector.ownedPartitions().map(({ partition }) => partition));
      quorum.silence(follower, roles.leader, 'both');
      const cutMs = performance.now();
      await using sight = new NodeSights(admin, `/consumers/${group.name}/ids/${member.consumerId}`);
      await group.settle(other);
      // More messages than it would take to notice a wrong delivery.
      const produced = group.produced.length;
      await group.until('more messages', () => group.produced.length > produced + 200);
      const lastMs = member.messages.at(-1)?.atMs ?? 0;
      const taken = other.messages.find(({ partition, atMs }) => atMs > cutMs && held.has(partition));
      const takenMs = taken?.atMs ?? 0;
      // The leader still had the member's node after the last message.
      expect(lastMs).toBeGreaterThan(cutMs);
      expect(lastMs).toBeLessThan(sight.presentAtMs);
      expect(takenMs).toBeGreaterThan(sight.presentAtMs);
      expect(member.owned).toEqual([]);
      expect(member.eventsOf('session:lost')).toHaveLength(1);
      report(
        `last message ${Math.round(lastMs - cutMs)} ms, node removed ${Math.round(sight.absentAtMs - cutMs)} ms, ` +
          `first message of the other member ${Math.round(takenMs - cutMs)} ms after the cut`,
      );

      quorum.heal();
      const healedMs = performance.now();
      await group.settle();
      expect(member.messages.filter(({ atMs }) => atMs > lastMs && atMs < healedMs)).toEqual([]);
      expect(sessionOf(member)).not.toBe(sessions[0]);
      expect(sessionOf(other)).toBe(sessions[1]);
      expect(other.eventsOf('session:lost')).toEqual([]);
      group.excuse(lostSessions(member));
      expect(await group.end()).toEqual(FLAWLESS);
      await group.untilStored();
    });
  },
);

function proxyTo(address = ''): Promise<FaultProxy> {
  const [host = '', port = ''] = address.split(':');
  return FaultProxy.to({ host, port: Number(port) });
}
