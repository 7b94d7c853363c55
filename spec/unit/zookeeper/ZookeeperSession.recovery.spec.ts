import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

import type { SessionState } from '../../../lib/common/lease';
import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { FakeZookeeper, OP } from './support/FakeZookeeper';

/** Nothing in this spec may wait this long. */
const LONG_MS = 60_000;

let zookeeper: FakeZookeeper;
let states: SessionState[];
const sessions: ZookeeperSession[] = [];

useClocksWithoutStalls();

beforeEach(async () => {
  zookeeper = await FakeZookeeper.start();
  zookeeper.timeoutMs = LONG_MS;
  states = [];
});

afterEach(async () => {
  jest.restoreAllMocks();
  zookeeper.onConnect = () => 'let in';
  await Promise.all(sessions.splice(0).map((session) => session.close()));
  await zookeeper[Symbol.asyncDispose]();
});

function options(changes: Partial<SessionOptions> = {}): SessionOptions {
  return {
    servers: zookeeper.address,
    chroot: '',
    sessionTimeoutMs: LONG_MS,
    connectionTimeoutMs: LONG_MS,
    logger: silentLogger,
    onWatch: () => undefined,
    onState: (state) => states.push(state),
    ...changes,
  };
}

async function open(
  changes: Partial<SessionOptions> = {},
  last?: ZookeeperSession,
): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open(options(changes), last);
  sessions.push(session);
  return session;
}

function until(description: string, condition: () => boolean): Promise<unknown> {
  return waitFor(condition, { timeoutMs: 15_000, intervalMs: 2, description });
}

/** A session that is lost here, while its server is unavailable and keeps it. */
async function lostSessions(): Promise<ZookeeperSession> {
  zookeeper.timeoutMs = 300;
  const session = await open();
  zookeeper.onConnect = () => 'hang up';
  zookeeper.cut();
  await until('the loss', () => states.includes('lost'));
  return session;
}

describe('a server that was silent', () => {
  it('is reconnected to once it is back, without waiting for the pending attempt to time out', async () => {
    const session = await open();
    const before = zookeeper.connectionCount;
    // Requests from the time of its outage never get a response.
    zookeeper.onConnect = (connection) => (connection <= before + 3 ? 'wait' : 'let in');
    zookeeper.cut();
    await until('the session to go on', () => states.at(-1) === 'connected');
    expect(await session.exists('/a')).not.toBeNull();
  });

  it('does not prevent a session with another server', async () => {
    await using silent = await FakeZookeeper.start();
    silent.onConnect = () => 'wait';
    // The order of servers is random, so try often enough for the silent one to be first.
    for (let round = 0; round < 4; round += 1) {
      const session = await open({ servers: `${silent.address},${zookeeper.address}` });
      expect(session.state).toBe('connected');
    }
  });

  it('gets enough time if it is only slow', async () => {
    // The attempt, the check whether it serves clients, and the attempt after that.
    zookeeper.onConnect = (connection) => (connection === 2 ? 'let in' : 'wait');
    const opening = open();
    await until('the second attempt', () => zookeeper.connectionCount === 3);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    expect(zookeeper.connectionCount).toBe(3);
    zookeeper.letIn();
    expect((await opening).state).toBe('connected');
  });
});

describe('a session that is lost while no server is available', () => {
  it('is closed on the first server that comes back, however long that takes', async () => {
    const session = await lostSessions();
    await new Promise((resolve) => setTimeout(resolve, 3 * session.timeoutMs));
    expect(zookeeper.countOf(OP.close)).toBe(0);
    zookeeper.onConnect = () => 'let in';
    await until('its end', () => zookeeper.countOf(OP.close) === 1);
  });

  it('is closed on the first available server, even if that server has lost its data', async () => {
    zookeeper.timeoutMs = 300;
    const session = await open();
    await session.exists('/a', { watch: true });
    zookeeper.zxid = 0n;
    zookeeper.cut();
    await until('its end', () => zookeeper.countOf(OP.close) === 1);
    expect(states).toEqual(['suspended', 'lost']);
  });

  it('is closed before the next session can be used', async () => {
    const opening = open({}, await lostSessions());
    zookeeper.onConnect = () => 'let in';
    await opening;
    expect(zookeeper.countOf(OP.close)).toBe(1);
  });

  it('has only the time of a shutdown for its last work, even while the next session is waiting for it', async () => {
    const lost = await lostSessions();
    const ends: string[] = [];
    let hasStarted = false;
    lost.beforeClosing(async ({ signal }) => {
      hasStarted = true;
      await once(signal, 'abort');
      ends.push('the work');
    });
    const shutdown = new AbortController();
    const ending = jest.spyOn(lost, 'end');
    zookeeper.timeoutMs = LONG_MS;
    zookeeper.onConnect = () => 'let in';
    const opening = open({ signal: shutdown.signal }, lost);
    await until('the work and the next session', () => hasStarted && ending.mock.calls.length > 0);
    shutdown.abort();
    // Timers fire in order, however busy the machine is.
    await Promise.all([opening, delay(2_000).then(() => ends.push('the limit'))]);
    expect(ends).toEqual(['the work', 'the limit']);
  });

  it('keeps trying to reach a server until close is called, even if the next session cannot be opened', async () => {
    const session = await lostSessions();
    await expect(open({ connectionTimeoutMs: 50 }, session)).rejects.toMatchObject({
      code: 'ZOOKEEPER_UNREACHABLE',
    });
    const before = zookeeper.connectionCount;
    await until('more attempts', () => zookeeper.connectionCount > before + 2);
    await session.close();
    const connectionCount = await zookeeper.countAll();
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(zookeeper.connectionCount).toBe(connectionCount);
  });
});

describe('when the wall clock changes', () => {
  /** As on Linux after the machine was suspended, or when the clock is changed. */
  function setClockBy(byMs: number): void {
    const now = Date.now.bind(Date);
    jest.spyOn(Date, 'now').mockImplementation(() => now() + byMs);
  }

  it('forwards, the lease is invalid until a server has accepted the session again', async () => {
    const session = await open();
    zookeeper.onConnect = () => 'wait';
    setClockBy(LONG_MS);
    expect([session.isValid, session.state]).toEqual([false, 'suspended']);
    let hasResponse = false;
    const pending = session.exists('/a').then(() => (hasResponse = true));
    await until('the new connection', () => zookeeper.connectionCount === 2);
    expect([session.isValid, hasResponse]).toEqual([false, false]);
    let isTold = false;
    session.lease.whenValid(() => (isTold = true));
    zookeeper.letIn();
    await pending;
    expect([session.isValid, session.state, isTold]).toEqual([true, 'connected', true]);
    expect(states).toEqual(['suspended', 'connected']);
  });

  it('forwards, a session that has ended in the meantime is lost', async () => {
    const session = await open();
    zookeeper.timeoutMs = 0;
    setClockBy(LONG_MS);
    await expect(session.exists('/a')).rejects.toMatchObject({ code: 'SESSION_LOST' });
    expect(states).toEqual(['suspended', 'lost']);
  });

  it('forwards by less than the lease lasts, the lease ends earlier by that time', async () => {
    const session = await open();
    setClockBy(LONG_MS / 2);
    expect(session.isValid).toBe(true);
    expect(session.lease.endsAtMs - Date.now()).toBeLessThanOrEqual(LONG_MS / 2);
  });

  it('backwards, the session is not prolonged', async () => {
    zookeeper.timeoutMs = 300;
    const session = await open();
    setClockBy(-LONG_MS);
    zookeeper.onConnect = () => 'hang up';
    zookeeper.cut();
    await until('the loss', () => states.includes('lost'));
    expect(session.isValid).toBe(false);
  });
});
