import { setTimeout as delay } from 'node:timers/promises';

import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import {
  open,
  proxy,
  reached,
  server,
  SESSION_TIMEOUT_MS,
  states,
  untilRenewed,
  useSessions,
} from '../support/sessions';

useSessions();
useClocksWithoutStalls();

describe('a broken connection', () => {
  it('suspends the session, which continues with the same id and nodes', async () => {
    const session = await open();
    const { id } = session;
    await session.createWithParents('/test/e', null, 'ephemeral');
    proxy.cut();
    await reached('suspended');
    await reached('connected');
    expect(session.id).toBe(id);
    expect((await session.exists('/test/e'))?.ephemeralOwner).toBe(id);
    expect(states.map(({ state }) => state)).toEqual(['suspended', 'connected']);
    expect(proxy.openCount).toBe(1);
  });

  it('makes requests wait for the next connection', async () => {
    const session = await open();
    await proxy.refuse();
    await reached('suspended');
    const asked = [
      session.createWithParents('/test/e', Buffer.from('1'), 'ephemeral'),
      session.children('/'),
      session.write('/test', Buffer.from('1')),
    ];
    await delay(100);
    await proxy.accept();
    await expect(Promise.all(asked)).resolves.toMatchObject([
      'created',
      expect.any(Array),
      expect.any(String),
    ]);
  });

  it('between a change and its response is resolved by checking the node', async () => {
    const session = await open();
    await session.createWithParents('/test/w', null, 'persistent');
    await session.create('/test/d', null, 'persistent');
    await session.create('/test/mine', null, 'ephemeral');
    proxy.blackHole('responses');
    const asked = [
      session.create('/test/e', Buffer.from('1'), 'ephemeral'),
      session.create('/test/p', Buffer.from('1'), 'persistent'),
      session.write('/test/w', Buffer.from('2')),
      session.remove('/test/d'),
      session.remove('/test/mine'),
    ];
    await waitFor(async () => !(await zookeeper.exists('/test/mine')), {
      description: 'the changes on the server',
    });
    proxy.cut();
    proxy.heal();
    expect(await Promise.all(asked)).toEqual(['created', 'exists', 'written', 'removed', 'removed']);
    expect((await zookeeper.get('/test/e'))?.ephemeralOwner).toBe(session.id);
  });

  it('before a change reaches the server causes the request to be sent again', async () => {
    const session = await open();
    await session.createWithParents('/test/d', null, 'persistent');
    proxy.blackHole('requests');
    const asked = [session.create('/test/e', Buffer.from('1'), 'ephemeral'), session.remove('/test/d')];
    await delay(50);
    proxy.cut();
    proxy.heal();
    expect(await Promise.all(asked)).toEqual(['created', 'removed']);
    expect(await zookeeper.children('/test')).toEqual(['e']);
  });

  it('during a removal does not remove the node that another session has since created at that path', async () => {
    const session = await open();
    await session.createWithParents('/test/owner', null, 'ephemeral');
    proxy.blackHole('responses');
    const asked = session.remove('/test/owner').catch((error: unknown) => error);
    await waitFor(async () => !(await zookeeper.exists('/test/owner')), { description: 'removal' });
    await zookeeper.create('/test/owner', 'theirs', { ephemeral: true });
    proxy.cut();
    proxy.heal();
    expect(await asked).toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE', context: { path: '/test/owner' } });
    expect((await zookeeper.get('/test/owner'))?.data?.toString()).toBe('theirs');
  });

  it('that still looks open is replaced by a connection to another server', async () => {
    const second = await FaultProxy.to(server());
    const session = await open({ servers: `${proxy.address},${second.address}` });
    await session.createWithParents('/test/e', null, 'ephemeral');
    const silent = proxy.openCount === 1 ? proxy : second;
    silent.blackHole();
    await reached('connected');
    expect((await session.exists('/test/e'))?.ephemeralOwner).toBe(session.id);
    expect(states.map(({ state }) => state)).toEqual(['suspended', 'connected']);
    await session.close();
    await second[Symbol.asyncDispose]();
  });

  it('is replaced by only one connection at a time through ten server restarts', async () => {
    const session = await open({ sessionTimeoutMs: 6_000 });
    for (let round = 0; round < 10; round += 1) {
      states.length = 0;
      await proxy.refuse();
      await reached('suspended');
      await proxy.accept();
      await reached('connected');
      expect(proxy.openCount).toBe(1);
    }
    expect((await cluster.sessions()).filter(({ id }) => id === session.id)).toHaveLength(1);
  });
});

describe('the session lease', () => {
  it('is extended by heartbeats, even if the checked node is missing', async () => {
    const session = await open();
    await untilRenewed(session);
    session.setHeartbeatPath('/test/not/there');
    for (let beat = 0; beat < 4; beat += 1) await untilRenewed(session);
    expect(session.isValid).toBe(true);
    expect(states).toEqual([]);
  });

  it('ends by the local clock in a silent network, one timeout after the last renewal, and pending requests are rejected', async () => {
    const session = await open();
    await session.createWithParents('/test/e', null, 'ephemeral');
    await untilRenewed(session);
    const lastMomentMs = performance.now();
    proxy.blackHole();
    await delay(100);
    const { validUntilMs } = session;
    const pending = session.read('/test/e').catch((error: unknown) => error);
    const lostMs = await reached('lost');
    expect(validUntilMs).toBeLessThanOrEqual(lastMomentMs + SESSION_TIMEOUT_MS);
    expect(lostMs).toBeGreaterThanOrEqual(validUntilMs);
    expect(lostMs).toBeLessThan(validUntilMs + BUSY_MS);
    expect(await pending).toMatchObject({ code: 'SESSION_LOST', context: { path: '/test/e' } });
    await expect(session.write('/test/e', Buffer.from('2'))).rejects.toMatchObject({ code: 'SESSION_LOST' });
    expect(session.isValid).toBe(false);
    expect(session.validUntilMs).toBe(0);
    // The client gives up the session before the server removes the node, not the other way round.
    expect(await zookeeper.exists('/test/e')).toBe(true);
  });

  it('that has ended also ends on the server as soon as it can be reached, so that a successor can claim', async () => {
    const session = await open({ sessionTimeoutMs: 4_000 });
    await session.createWithParents('/test/e', null, 'ephemeral');
    await untilRenewed(session);
    proxy.blackHole();
    await reached('lost');
    proxy.heal();
    await waitFor(async () => !(await zookeeper.exists('/test/e')), {
      description: 'end of the old session',
    });
    const successor = await open();
    expect(await successor.create('/test/e', null, 'ephemeral')).toBe('created');
    await session.close();
    expect(states.map(({ state }) => state)).toEqual(['suspended', 'lost']);
    expect(session.state).toBe('lost');
  });

  it('ends even while the event loop is blocked', async () => {
    const session = await open({ sessionTimeoutMs: 1_000 });
    await untilRenewed(session);
    proxy.blackHole();
    const until = performance.now() + 1_100;
    while (performance.now() < until);
    expect(session.isValid).toBe(false);
    expect(session.state).toBe('lost');
    expect(states).toEqual([]);
    await expect(session.read('/')).rejects.toMatchObject({ code: 'SESSION_LOST' });
    expect(states.map(({ state }) => state)).toContain('lost');
  });

  it('ends immediately when the server expires the session', async () => {
    const session = await open({ sessionTimeoutMs: 10_000 });
    await session.createWithParents('/test/e', null, 'ephemeral');
    await cluster.expireSession(session.id);
    await reached('lost');
    expect(session.state).toBe('lost');
    await expect(session.read('/')).rejects.toMatchObject({ code: 'SESSION_LOST', retriable: true });
    expect(await zookeeper.exists('/test/e')).toBe(false);
    await waitFor(() => proxy.openCount === 0, { description: 'no connection' });
    await session.close();
    expect(states.at(-1)?.state).toBe('lost');
  });
});
