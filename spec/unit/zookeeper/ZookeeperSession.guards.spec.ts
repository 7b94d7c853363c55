import { EventEmitter } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

import { inParallel } from '../../../lib/common/inParallel';
import type { SessionState } from '../../../lib/common/lease';
import { silentLogger } from '../../../lib/common/logger';
import { guardSocketData, type ConnectionManager } from '../../../lib/zookeeper/sessionGuards';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { WAIT_LIMIT_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { FakeZookeeper, NO_AUTH, NO_NODE, NODE_EXISTS, OP } from './support/FakeZookeeper';

/* Defects of node-zookeeper-client that no other spec covers. docs/internals/dependencies.md lists all of them. */

const CREDENTIALS = { scheme: 'digest', auth: Buffer.from('user:password') } as const;

let zookeeper: FakeZookeeper;
let states: SessionState[];
const sessions: ZookeeperSession[] = [];

useClocksWithoutStalls();

beforeEach(async () => {
  zookeeper = await FakeZookeeper.start();
  states = [];
});

afterEach(async () => {
  await Promise.all(sessions.splice(0).map((session) => session.close()));
  await zookeeper[Symbol.asyncDispose]();
});

function options(changes: Partial<SessionOptions> = {}): SessionOptions {
  return {
    servers: zookeeper.address,
    chroot: '',
    sessionTimeoutMs: 1_000,
    connectionTimeoutMs: 2_000,
    logger: silentLogger,
    onWatch: () => undefined,
    onState: (state) => states.push(state),
    ...changes,
  };
}

async function open(changes: Partial<SessionOptions> = {}): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open(options(changes));
  sessions.push(session);
  return session;
}

function until(description: string, condition: () => boolean): Promise<unknown> {
  return waitFor(condition, { intervalMs: 2, description });
}

describe('credentials', () => {
  it('are sent first on each connection, even before requests that were waiting for the connection', async () => {
    const session = await open({ credentials: CREDENTIALS });
    await session.exists('/a', { watch: true });
    expect(zookeeper.sentOn(1).slice(0, 2)).toEqual([OP.connect, OP.auth]);
    zookeeper.onConnect = () => 'wait';
    zookeeper.cut();
    await until('the next connection', () => zookeeper.sentOn(2).length > 0);
    const pending = [session.exists('/b'), session.createWithParents('/c', null, 'ephemeral')];
    await delay(20);
    zookeeper.letIn();
    await Promise.all(pending);
    const sent = zookeeper.sentOn(2);
    expect(sent.slice(0, 3)).toEqual([OP.connect, OP.auth, OP.setWatches]);
    expect(sent).toEqual(expect.arrayContaining([OP.exists, OP.create]));
  });

  it('and watches are sent once per connection, however many attempts failed before', async () => {
    const session = await open({ credentials: CREDENTIALS });
    await session.exists('/a', { watch: true });
    zookeeper.onConnect = (connection) => (connection <= 6 ? 'hang up' : 'let in');
    zookeeper.cut();
    await session.exists('/b');
    const sent = zookeeper.sentOn(7);
    expect(sent.filter((op) => op === OP.auth)).toHaveLength(1);
    expect(sent.filter((op) => op === OP.setWatches)).toHaveLength(1);
  });
});

it('watches that the server refuses to restore on a new connection are reported as fired', async () => {
  const THROTTLED = -127;
  const fired: string[] = [];
  const session = await open({ onWatch: (path) => fired.push(path) });
  await Promise.all(['/a', '/b'].map((path) => session.exists(path, { watch: true })));
  zookeeper.respond = ({ op }) => (op === OP.setWatches ? THROTTLED : 0);
  zookeeper.cut();
  await until('both watches', () => fired.length >= 2);
  expect(fired).toEqual(['/a', '/b']);
});

describe('closing a session', () => {
  it('before it has a socket opens no connection', async () => {
    const abort = new AbortController();
    const opening = ZookeeperSession.open(options({ signal: abort.signal }));
    abort.abort();
    await expect(opening).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
    await delay(50);
    expect(zookeeper.connectionCount).toBe(0);
  });

  it('during a reconnect sends the close request as soon as the server accepts the session', async () => {
    const session = await open();
    zookeeper.onConnect = () => 'wait';
    zookeeper.cut();
    await until('the next connection', () => zookeeper.sentOn(2).length > 0);
    const closing = session.close();
    await delay(20);
    expect(zookeeper.sentOn(2)).toEqual([OP.connect]);
    zookeeper.letIn();
    await closing;
    expect(zookeeper.sentOn(2)).toEqual([OP.connect, OP.close]);
    expect(zookeeper.connectionCount).toBe(2);
    await until('no connection', () => zookeeper.openCount === 0);
  });

  it('whose server no longer accepts sessions stops all attempts to reconnect', async () => {
    const session = await open();
    zookeeper.onConnect = () => 'wait';
    zookeeper.cut();
    await until('the loss', () => states.includes('lost'));
    await session.close();
    await until('no connection', () => zookeeper.openCount === 0);
    const { connectionCount } = zookeeper;
    zookeeper.onConnect = () => 'let in';
    await delay(300);
    expect(zookeeper.connectionCount).toBe(connectionCount);
  });
});

describe('a server', () => {
  it.each(['hang up', 'let in and cut'] as const)(
    'that drops every connection (%s) is retried with pauses',
    async (how) => {
      zookeeper.timeoutMs = WAIT_LIMIT_MS;
      const session = await open();
      zookeeper.onConnect = () => how;
      const before = zookeeper.connectionCount;
      zookeeper.cut();
      await until('22 attempts', () => zookeeper.connectionCount >= before + 22);
      const times = zookeeper.frames.filter(({ op }) => op === OP.connect).map(({ atMs }) => atMs);
      const hasty = times.filter((atMs, index) => atMs - (times[index - 1] ?? 0) < 25);
      // After the first attempt there are pauses of about a twentieth of the requested timeout.
      expect(hasty.length).toBeLessThan(5);
      zookeeper.onConnect = () => 'let in';
      expect(await session.exists('/a')).not.toBeNull();
    },
  );
});

describe('missing parent nodes', () => {
  it('are created without trying to create existing ones, for which permission may be missing', async () => {
    const session = await open();
    const nodes = new Set(['', '/consumers']);
    zookeeper.respond = ({ op, path }) => {
      if (op !== OP.create) return 0;
      // As on a server, the right to create the node is checked before its existence.
      if (path === '/consumers') return NO_AUTH;
      if (nodes.has(path)) return NODE_EXISTS;
      if (!nodes.has(path.slice(0, path.lastIndexOf('/')))) return NO_NODE;
      nodes.add(path);
      return 0;
    };
    expect(await session.createWithParents('/consumers/g/ids/a', null, 'ephemeral')).toBe('created');
    expect(nodes.has('/consumers/g/ids/a')).toBe(true);
    expect(zookeeper.pathsOf(OP.create)).not.toContain('/consumers');
  });
});

describe('many responses', () => {
  it('in one chunk are read one after the other, without recursion', () => {
    // The xid and transaction id of a ping, without an error.
    const response = Buffer.concat([Buffer.from([0, 0, 0, 16]), Buffer.alloc(16)]);
    response.writeInt32BE(-2, 4);
    let [read, depth, deepest] = [0, 0, 0];
    const connections = Object.assign(new EventEmitter(), {
      state: 2,
      socket: { destroyed: false },
      pendingQueue: [],
      // The package reads one response, then calls itself for the rest.
      onSocketData(chunk: Buffer): void {
        depth += 1;
        deepest = Math.max(deepest, depth);
        read += 1;
        if (chunk.length > response.length) this.onSocketData(chunk.subarray(response.length));
        depth -= 1;
      },
    }) as unknown as ConnectionManager;
    let told = 0;
    guardSocketData(connections, {
      requestedTimeoutMs: 1_000,
      accepted: () => undefined,
      frameRead: () => (told += 1),
      watchesRefused: () => undefined,
      invalidResponse: (error) => {
        throw error;
      },
      suspiciousTimeout: () => undefined,
    });
    connections.onSocketData(Buffer.concat(Array.from({ length: 1_000 }, () => response)));
    expect({ read, told, deepest }).toEqual({ read: 1_000, told: 1_000, deepest: 1 });
  });

  it('are not requested at once: at most 200 requests run at the same time', async () => {
    let [inFlight, max] = [0, 0];
    const items = Array.from({ length: 1_000 }, (_, index) => index);
    const results = await inParallel(items, async (item) => {
      inFlight += 1;
      max = Math.max(max, inFlight);
      await delay(1);
      inFlight -= 1;
      return item;
    });
    expect(results).toEqual(items);
    expect(max).toBe(200);
  });
});
