import { performance } from 'node:perf_hooks';

import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { flapping, type Flap } from '../../support/proxy/flapping';
import { randomOf } from '../../support/randomOf';
import { report } from '../../support/report';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import {
  homeOf,
  LIMIT,
  nodeOf,
  open,
  options,
  renewed,
  states,
  taps,
  useEnsemble,
} from '../support/ensembleSessions';

/** Bytes of the response to a connect request. */
const CONNECT_RESPONSE_BYTES = 40;

describe.each(['0.8.2.2', '3.9.1'])('a session on the ZooKeeper of Kafka %s', (kafka) => {
  useEnsemble(kafka);

  describe('when a server flaps', () => {
    const FLAPS = 50;
    /** For a single server: after the first attempt, pauses are 50 to 150 ms with the session timeout of 2 s. */
    const MAX_PER_SECOND = 1000 / 50 + 3;
    /** On average over many rounds: the mean pause is 100 ms, and each round tries each of the three servers once. */
    const MEAN_PER_SECOND = 3 * (1000 / 100 + 2);

    /** The largest number of timestamps within any second. */
    function maxPerSecond(atMs: readonly number[]): number {
      const counts = atMs.map((fromMs) => atMs.filter((ms) => ms >= fromMs && ms < fromMs + 1000).length);
      return Math.max(...counts);
    }

    function flapsOf(seed: number, flaps: readonly Flap[]): () => Flap {
      const random = randomOf(seed);
      return () => flaps[Math.floor(random() * flaps.length)] ?? { afterMs: 0 };
    }

    /** Cuts the connection before the response to the connect request is complete. */
    const MUTE: readonly Flap[] = [
      { afterBytes: 0 },
      { afterBytes: 3 },
      { afterBytes: 20 },
      { afterBytes: CONNECT_RESPONSE_BYTES - 1 },
    ];
    /** Cuts the connection after that, also in the middle of a response. */
    const LATER: readonly Flap[] = [
      { afterBytes: CONNECT_RESPONSE_BYTES },
      { afterBytes: CONNECT_RESPONSE_BYTES + 10 },
      { afterBytes: CONNECT_RESPONSE_BYTES + 100 },
      { afterMs: 1 },
      { afterMs: 20 },
      { afterMs: 60 },
    ];

    const target = (): { readonly host: string; readonly port: number } => {
      const [server] = cluster.zookeeperServers;
      if (server === undefined) throw new Error('there is no server');
      return server;
    };

    it('survives with two healthy servers, respects the back-off, and leaves no connection open', async () => {
      await using proxy = await FaultProxy.to(target(), flapping(flapsOf(20_250_500, [...MUTE, ...LATER])));
      const sockets = socketCount();
      const healthy = taps.slice(1).map((tap) => tap.proxy);
      const acceptedBefore = healthy.map(({ acceptedAtMs }) => acceptedAtMs.length);
      const servers = [proxy, ...healthy].map(({ address }) => address).join(',');
      const session = await open(servers);
      const { id } = session;
      await session.create('/test/mine', Buffer.from('mine'), 'ephemeral');
      const node = await nodeOf(session);
      const startMs = performance.now();
      // The session would stay on a healthy server. Cutting that connection makes it try the next server, so it also
      // reaches the flapping one.
      await waitFor(
        () => {
          if (session.state === 'connected') for (const other of healthy) other.cut();
          return proxy.acceptedAtMs.length >= FLAPS;
        },
        { ...LIMIT, description: `${FLAPS} flaps`, intervalMs: 5 },
      );
      const tookMs = performance.now() - startMs;
      await homeOf(session);
      await renewed(session);
      expect(session.id).toBe(id);
      expect(states).not.toContain('lost');
      expect(await zookeeper.get('/test/mine')).toEqual(node);
      expect(await session.remove('/test/mine')).toBe('removed');
      expect(maxPerSecond(proxy.acceptedAtMs)).toBeLessThan(MAX_PER_SECOND);
      const made = healthy.map(
        ({ acceptedAtMs }, index) => acceptedAtMs.length - (acceptedBefore[index] ?? 0),
      );
      const perSecond = (made.reduce((sum, count) => sum + count, FLAPS) / tookMs) * 1000;
      expect(perSecond).toBeLessThan(MEAN_PER_SECOND);
      await session.close();
      await waitFor(() => proxy.openCount === 0, { ...LIMIT, description: 'the end of all connections' });
      await noSocketsMoreThan(sockets);
      report(`${FLAPS} flaps and ${made.join('+')} healthy connections in ${Math.round(tookMs)} ms`);
    });

    it('survives on that server alone if it can sometimes reconnect, and no request hangs', async () => {
      await using proxy = await FaultProxy.to(target(), flapping(flapsOf(20_250_600, LATER)));
      const sockets = socketCount();
      const session = await open(proxy.address);
      const { id } = session;
      const startMs = performance.now();
      let succeeded = 0;
      const failures: unknown[] = [];
      let longestMs = 0;
      while (proxy.acceptedAtMs.length < FLAPS) {
        const askedMs = performance.now();
        try {
          await session.read('/test');
          succeeded += 1;
        } catch (error) {
          failures.push(error);
        }
        longestMs = Math.max(longestMs, performance.now() - askedMs);
        expect(states).not.toContain('lost');
      }
      for (const error of failures) {
        expect(error).toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE', context: { path: '/test' } });
      }
      expect(session.id).toBe(id);
      expect(longestMs).toBeLessThan(session.timeoutMs + BUSY_MS);
      expect(succeeded).toBeGreaterThan(0);
      expect(maxPerSecond(proxy.acceptedAtMs)).toBeLessThan(MAX_PER_SECOND);
      await session.close();
      expect(session.state).toBe('closed');
      await waitFor(() => proxy.openCount === 0, { ...LIMIT, description: 'the end of all connections' });
      await noSocketsMoreThan(sockets);
      const tookMs = Math.round(performance.now() - startMs);
      report(
        `${FLAPS} flaps in ${tookMs} ms, at most ${maxPerSecond(proxy.acceptedAtMs)} a second; ` +
          `${succeeded} reads succeeded, ${failures.length} failed, the longest took ${Math.round(longestMs)} ms`,
      );
    });

    it('is lost in time if it cannot reconnect, and closes in time without leaving a socket open', async () => {
      let flaps: () => Flap = () => ({ afterMs: 3_600_000 });
      await using proxy = await FaultProxy.to(
        target(),
        flapping(() => flaps()),
      );
      const sockets = socketCount();
      let lostMs = 0;
      const session = await open(proxy.address, {
        onState: (state) => {
          states.push(state);
          if (state === 'lost') lostMs = performance.now();
        },
      });
      await renewed(session);
      const { validUntilMs } = session;
      flaps = flapsOf(20_250_700, MUTE);
      const accepted = proxy.acceptedAtMs.length;
      proxy.cut();
      await waitFor(() => lostMs > 0, { ...LIMIT, description: 'the loss of the session' });
      expect(lostMs).toBeGreaterThanOrEqual(validUntilMs);
      expect(lostMs).toBeLessThan(validUntilMs + BUSY_MS);
      await expect(session.read('/test')).rejects.toMatchObject({ code: 'SESSION_LOST' });
      await session.close();
      expect(performance.now() - lostMs).toBeLessThan(session.timeoutMs + BUSY_MS);
      const tried = proxy.acceptedAtMs.slice(accepted);
      expect(tried.length).toBeGreaterThan(10);
      report(
        `${tried.length} attempts, lost ${Math.round(lostMs - validUntilMs)} ms after the lease expired`,
      );
      expect(maxPerSecond(tried)).toBeLessThan(MAX_PER_SECOND);
      await waitFor(() => proxy.openCount === 0, { ...LIMIT, description: 'the end of all connections' });
      await noSocketsMoreThan(sockets);
      // One connection may have been on its way when the session was closed.
      expect(proxy.acceptedAtMs.length - accepted - tried.length).toBeLessThanOrEqual(1);
    });

    it('fails with ZOOKEEPER_UNREACHABLE in time if it cannot connect, and limits its attempts', async () => {
      await using proxy = await FaultProxy.to(target(), flapping(flapsOf(20_250_800, MUTE)));
      const sockets = socketCount();
      const startMs = performance.now();
      await expect(
        ZookeeperSession.open(options(proxy.address, { connectionTimeoutMs: 3000 })),
      ).rejects.toMatchObject({
        code: 'ZOOKEEPER_UNREACHABLE',
        retriable: true,
        message: expect.stringContaining(proxy.address) as string,
      });
      expect(performance.now() - startMs).toBeLessThan(3000 + BUSY_MS);
      expect(proxy.acceptedAtMs.length).toBeGreaterThan(10);
      expect(maxPerSecond(proxy.acceptedAtMs)).toBeLessThan(MAX_PER_SECOND);
      await waitFor(() => proxy.openCount === 0, { ...LIMIT, description: 'the end of all connections' });
      await noSocketsMoreThan(sockets);
    });
  });
});

/** TCP sockets of this process: the clients' and both sides of the taps'. */
function socketCount(): number {
  return process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length;
}

async function noSocketsMoreThan(count: number): Promise<void> {
  await waitFor(() => socketCount() <= count, { ...LIMIT, description: `no more than ${count} sockets` });
}
