import { setTimeout as delay } from 'node:timers/promises';

import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import {
  elapsedMs,
  MINUTE,
  muteServer,
  open,
  options,
  proxy,
  reached,
  runAlone,
  server,
  SESSION_TIMEOUT_MS,
  states,
  useSessions,
} from '../support/sessions';

useSessions();
useClocksWithoutStalls();

describe('opening a session', () => {
  it('returns the id and the timeout that the server has', async () => {
    const session = await open();
    const known = (await cluster.sessions()).find(({ id }) => id === session.id);
    expect(known?.timeoutMs).toBe(session.timeoutMs);
    expect(session.timeoutMs).toBe(SESSION_TIMEOUT_MS);
    expect(session.state).toBe('connected');
    expect(session.isValid).toBe(true);
    expect(session.validUntilMs).toBeLessThanOrEqual(performance.now() + SESSION_TIMEOUT_MS);
  });

  it('uses the timeout that the server grants, not the requested one', async () => {
    const session = await open({ sessionTimeoutMs: 10 });
    expect(session.timeoutMs).toBe(1_000);
    expect(session.validUntilMs).toBeLessThanOrEqual(performance.now() + 1_000);
  });

  it('reports how to create a missing chroot, and leaves no session', async () => {
    const before = (await cluster.sessions()).length;
    const opening = ZookeeperSession.open(options({ chroot: '/not/there' }));
    await expect(opening).rejects.toMatchObject({
      code: 'CHROOT_MISSING',
      message: expect.stringContaining('create /not/there') as string,
    });
    expect((await cluster.sessions()).length).toBe(before);
    await waitFor(() => proxy.openCount === 0, { description: 'no connection' });
  });

  it('fails after the connection timeout when nothing listens', async () => {
    await proxy.refuse();
    const tookMs = await elapsedMs(() =>
      expect(ZookeeperSession.open(options({ connectionTimeoutMs: 700 }))).rejects.toMatchObject({
        code: 'ZOOKEEPER_UNREACHABLE',
        retriable: true,
      }),
    );
    expect(tookMs).toBeGreaterThan(650);
    expect(tookMs).toBeLessThan(700 + BUSY_MS);
    await proxy.accept();
  });

  it('fails after the connection timeout when the server does not respond', async () => {
    proxy.blackHole();
    const tookMs = await elapsedMs(() =>
      expect(ZookeeperSession.open(options({ connectionTimeoutMs: 700 }))).rejects.toMatchObject({
        code: 'ZOOKEEPER_UNREACHABLE',
      }),
    );
    expect(tookMs).toBeLessThan(700 + BUSY_MS);
  });

  it('skips unavailable and silent servers', async () => {
    const mute = await muteServer();
    await using dead = await FaultProxy.to(server());
    await dead.refuse();
    // Servers are tried in random order. In four rounds the working one is unlikely to be first every time.
    for (let round = 0; round < 4; round += 1) {
      const servers = `${mute.address},${dead.address},${proxy.address}`;
      const session = await ZookeeperSession.open(options({ servers, connectionTimeoutMs: 1_200 }));
      expect(session.state).toBe('connected');
      await session.close();
    }
    mute.server.close();
  });

  it('stops when the signal is aborted, before or during connecting', async () => {
    proxy.blackHole();
    const early = ZookeeperSession.open(options({ signal: AbortSignal.abort() }));
    await expect(early).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
    const tookMs = await elapsedMs(() =>
      expect(
        ZookeeperSession.open(options({ ...MINUTE, signal: AbortSignal.timeout(150) })),
      ).rejects.toMatchObject({
        code: 'CONNECTOR_CLOSED',
      }),
    );
    expect(tookMs).toBeLessThan(BUSY_MS);
  });

  it('does not keep the process alive after a failure', async () => {
    const mute = await muteServer();
    const run = await runAlone(`
      for (const servers of ['127.0.0.1:1', '${mute.address}', '127.0.0.1:1,${mute.address}']) {
        await ZookeeperSession.open({ ...options, servers, connectionTimeoutMs: 300 }).catch((error) => console.log(error.code));
      }
      const opening = ZookeeperSession.open({ ...options, servers: '${mute.address}', signal: AbortSignal.timeout(50) });
      await opening.catch((error) => console.log(error.code));`);
    mute.server.close();
    const failed = 'ZOOKEEPER_UNREACHABLE';
    expect(run).toEqual({ code: 0, lines: [failed, failed, failed, 'CONNECTOR_CLOSED'] });
  });
});

describe('closing a session', () => {
  it('removes the ephemeral nodes at once and rejects later requests', async () => {
    const session = await open({ sessionTimeoutMs: 10_000 });
    await session.createWithParents('/test/e', null, 'ephemeral');
    await Promise.all([session.close(), session.close()]);
    expect(await zookeeper.exists('/test/e')).toBe(false);
    expect(session.state).toBe('closed');
    expect(session.isValid).toBe(false);
    await expect(session.read('/')).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
    expect(states.map(({ state }) => state)).toEqual(['closed']);
    await waitFor(() => proxy.openCount === 0, { description: 'no connection' });
  });

  it('waits for a server that is soon available again, and ends the session there', async () => {
    const session = await open({ sessionTimeoutMs: 10_000 });
    await session.createWithParents('/test/e', null, 'ephemeral');
    await proxy.refuse();
    await reached('suspended');
    const closing = session.close();
    await delay(300);
    await proxy.accept();
    await closing;
    expect(await zookeeper.exists('/test/e')).toBe(false);
  });

  it('is retried when the connection breaks before the response', async () => {
    const session = await open({ sessionTimeoutMs: 10_000 });
    await session.createWithParents('/test/e', null, 'ephemeral');
    proxy.blackHole('requests');
    const closing = session.close();
    await delay(50);
    proxy.cut();
    proxy.heal();
    await closing;
    expect(await zookeeper.exists('/test/e')).toBe(false);
  });

  it.each(['unavailable', 'silent'])(
    'takes a limited time when the server is %s, and leaves no socket',
    async (how) => {
      const session = await open(MINUTE);
      if (how === 'unavailable') await proxy.refuse();
      else proxy.blackHole();
      const tookMs = await elapsedMs(() => session.close());
      expect(tookMs).toBeGreaterThan(1_900);
      expect(tookMs).toBeLessThan(2_000 + BUSY_MS);
      if (how === 'unavailable') await proxy.accept();
      else proxy.heal();
      const { length } = proxy.acceptedAtMs;
      await delay(500);
      expect(proxy.acceptedAtMs).toHaveLength(length);
      expect(proxy.openCount).toBe(0);
    },
  );

  it('lets the process exit', async () => {
    const run = await runAlone(`
      const session = await ZookeeperSession.open(options);
      await session.exists('/x', { watch: true });
      await session.close();
      console.log(session.state);`);
    expect(run).toEqual({ code: 0, lines: ['closed'] });
  });
});
