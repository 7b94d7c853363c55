import { createServer, type AddressInfo } from 'node:net';

import type { SessionState } from '../../../lib/common/lease';
import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { freePorts } from '../../support/cluster/freePorts';
import { StandInResolver } from '../../support/names/StandInResolver';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import {
  TYPE,
  NO_NODE,
  SESSION_EXPIRED,
  SESSION_MOVED,
  THROTTLED,
  UnusualServer,
  framed,
  ints,
  connectResponse,
  responseFrame,
  stat,
  CHECKED,
  watchEvent,
} from './support/UnusualServer';

/** Short, because several tests wait for eight heartbeats. */
const SESSION_MS = 2_000;

let server: UnusualServer;
let states: SessionState[];
let watches: string[];
const cleanups: (() => Promise<unknown>)[] = [];

useClocksWithoutStalls();

beforeEach(async () => {
  server = new UnusualServer();
  server.timeoutMs = SESSION_MS;
  states = [];
  watches = [];
  await server.listen();
  cleanups.push(() => server.stop());
});

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

function options(changes: Partial<SessionOptions> = {}): SessionOptions {
  return {
    servers: server.address,
    chroot: '',
    sessionTimeoutMs: SESSION_MS,
    connectionTimeoutMs: 1_000,
    logger: silentLogger,
    onWatch: (path) => watches.push(path),
    onState: (state) => states.push(state),
    ...changes,
  };
}

async function open(changes: Partial<SessionOptions> = {}): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open(options(changes));
  cleanups.push(() => session.close());
  return session;
}

async function until(condition: () => boolean): Promise<void> {
  await waitFor(condition, { intervalMs: 10, description: String(condition) });
}

describe('the renewal of the lease', () => {
  it('fails on a server that answers only reads, so the client reconnects and loses its session', async () => {
    // The client has a quarter of this time between the timeout of a heartbeat and the end of the lease.
    const sessionTimeoutMs = 6_000;
    server.timeoutMs = sessionTimeoutMs;
    const session = await open({ sessionTimeoutMs });
    await until(() => server.of(TYPE.multi).length >= 3);
    const { respond } = server;
    server.respond = (request) => (request.type === TYPE.multi ? null : respond(request));
    const lastRenewalMs = server.of(TYPE.multi).at(-1)?.atMs ?? 0;
    const { connectionCount } = server;
    expect(await session.exists('/a')).not.toBeNull();
    // To continue the session, a server must ask the leader, which a follower that is cut off cannot do.
    server.timeoutMs = 0;
    let validUntilMs = 0;
    await until(() => {
      validUntilMs = Math.max(validUntilMs, session.validUntilMs);
      return states.includes('lost');
    });
    expect(validUntilMs).toBeLessThan(lastRenewalMs + sessionTimeoutMs);
    expect(server.connectionCount).toBeGreaterThan(connectionCount);
    await expect(session.exists('/a')).rejects.toMatchObject({ code: 'SESSION_LOST' });
  });

  it('is counted from the heartbeat before the last acknowledged one', async () => {
    const session = await open();
    let checked = 0;
    for (let beat = 2; beat <= 6; beat += 1) {
      await until(() => server.of(TYPE.multi).length >= beat);
      const { validUntilMs } = session;
      const beats = server.of(TYPE.multi);
      const [previous, last] = [beats.at(-2), beats.at(-1)];
      if (!previous || !last) continue;
      expect(validUntilMs).toBeLessThan(last.atMs + session.timeoutMs * 0.8);
      expect(validUntilMs).toBeLessThanOrEqual(previous.atMs + session.timeoutMs);
      expect(session.isValid).toBe(true);
      checked += 1;
    }
    expect(checked).toBe(5);
  });

  it.each([NO_NODE, -102])('also happens on error code %i, which only the leader can send', async (code) => {
    server.respond = ({ type }) => (type === TYPE.multi ? code : stat());
    const session = await open();
    await until(() => server.of(TYPE.multi).length >= 8);
    expect(session.state).toBe('connected');
    expect(states).toEqual([]);
  });

  it('does not happen on an error that a server can send without the leader', async () => {
    const session = await open();
    server.respond = ({ type }) => (type === TYPE.multi ? SESSION_MOVED : stat());
    await until(() => states.includes('suspended'));
    expect(session.isValid).toBe(true);
  });

  it('uses a failing write if the server drops transactions, as before ZooKeeper 3.4', async () => {
    server.respond = ({ type }) => (type === TYPE.multi ? null : type === TYPE.write ? NO_NODE : stat());
    const session = await open();
    await until(() => server.of(TYPE.write).length >= 6);
    expect(session.isValid).toBe(true);
    expect(server.of(TYPE.multi)).toHaveLength(1);
  });
});

describe('an unusual server response', () => {
  it.each([THROTTLED, -13, -12345])('such as the error code %i fails one request', async (code) => {
    const session = await open();
    server.respond = ({ type }) => (type === TYPE.multi ? CHECKED : code);
    const pending = session.exists('/a');
    await expect(pending).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE', context: { path: '/a' } });
    expect(session.state).toBe('connected');
    expect(server.connectionCount).toBe(1);
  });

  it('such as "session moved" is retried on a new connection, which takes the session back', async () => {
    const session = await open();
    let moved = 0;
    server.respond = ({ type }) => {
      if (type === TYPE.multi) return CHECKED;
      return (moved += 1) <= 2 ? SESSION_MOVED : stat();
    };
    expect(await session.exists('/a')).not.toBeNull();
    expect(moved).toBe(3);
    expect(server.connectionCount).toBe(3);
    expect(states).toEqual(['suspended', 'connected', 'suspended', 'connected']);
  });

  it('such as an unknown watch event is reported as a change', async () => {
    const session = await open();
    await session.exists('/a', { watch: true });
    server.requests.at(-1)?.socket.write(watchEvent(7, '/a'));
    await until(() => watches.length > 0);
    expect(watches).toEqual(['/a']);
    expect(session.state).toBe('connected');
  });

  it('such as "session expired" to a request ends the session', async () => {
    const session = await open();
    server.respond = () => SESSION_EXPIRED;
    await expect(session.exists('/a')).rejects.toMatchObject({ code: 'SESSION_LOST' });
    expect(states).toEqual(['lost']);
  });

  it('such as a partial one before a disconnect is discarded, and the request succeeds after the reconnect', async () => {
    const session = await open();
    let isCut = false;
    server.respond = ({ type, socket }) => {
      if (type === TYPE.multi) return CHECKED;
      if (isCut) return stat();
      isCut = true;
      socket.end(responseFrame(1, stat()).subarray(0, 30));
      return null;
    };
    const pending = session.exists('/a');
    await until(() => states.includes('suspended'));
    expect(await pending).toMatchObject({ version: 0, ephemeralOwner: '0x0' });
    expect(server.connectionCount).toBe(2);
  });

  it('such as random bytes causes a reconnect, and does not crash the process', async () => {
    const session = await open();
    for (const garbage of [
      framed(Buffer.alloc(3)),
      ints(-5, 0, 0),
      ints(8, 77, 77, 0),
      Buffer.from('HTTP/1.1 400'),
    ]) {
      states.length = 0;
      server.requests.at(-1)?.socket.write(garbage);
      await until(() => states.at(-1) === 'connected');
      expect(await session.exists('/a')).not.toBeNull();
    }
  });

  it('such as thousands of responses in one chunk is read completely', async () => {
    server.timeoutMs = 30_000;
    const session = await open();
    const multi = server.respond;
    let held: Buffer[] = [];
    let xid = 0;
    server.respond = (request) => multi(request);
    await until(() => server.of(TYPE.multi).length === 1);
    xid = server.requests.length;
    server.respond = ({ type }) => {
      held.push(responseFrame(xid, type === TYPE.multi ? CHECKED : stat()));
      xid += 1;
      return null;
    };
    const pending = Array.from({ length: 3_000 }, () => session.exists('/a'));
    await until(() => held.length >= 3_000);
    server.requests.at(-1)?.socket.write(Buffer.concat(held));
    held = [];
    server.respond = multi;
    expect((await Promise.all(pending)).every((found) => found !== null)).toBe(true);
    expect(server.connectionCount).toBe(1);
  });
});

describe('unusual numbers in the protocol', () => {
  it.each([
    ['a password of 2 GiB', ints(0, 1_000, 0, 0x5e55, 0x7fff_ffff)],
    ['a password of a negative size', ints(0, 1_000, 0, 0x5e55, -2)],
  ])('such as %s make open fail', async (_name, respond) => {
    server.connectResponse = () => respond;
    await expect(open()).rejects.toMatchObject({
      code: 'ZOOKEEPER_UNREACHABLE',
      message: expect.stringContaining("its response does not follow ZooKeeper's protocol") as string,
    });
  });

  it('such as a session timeout of 1 ms leave the server enough time to respond', async () => {
    server.connectResponse = () => {
      const untilMs = performance.now() + 20;
      while (performance.now() < untilMs);
      return connectResponse(1_000);
    };
    expect((await open({ sessionTimeoutMs: 1 })).timeoutMs).toBe(1_000);
  });

  it('such as the minimum timeout of a server, which is longer than the requested one, are accepted', async () => {
    server.connectResponse = () => connectResponse(3_600_000);
    expect((await open({ sessionTimeoutMs: 6_000 })).timeoutMs).toBe(3_600_000);
  });

  it('such as a long timeout are not accepted unless the server repeats them', async () => {
    const granted = [3_600_000, 300_000];
    server.connectResponse = () => connectResponse(granted.shift() ?? 6_000);
    const session = await open({ sessionTimeoutMs: 6_000, connectionTimeoutMs: BUSY_MS });
    expect(session.timeoutMs).toBe(6_000);
  });

  it('such as a timeout of 24 days are never accepted', async () => {
    server.connectResponse = () => connectResponse(0x7fff_ffff);
    await expect(open()).rejects.toMatchObject({
      code: 'ZOOKEEPER_UNREACHABLE',
      message: expect.stringContaining('it grants a session timeout of 2147483647 ms') as string,
    });
  });

  it.each([
    ['children whose names have the length -4', ints(0x7fff_ffff, -4)],
    ['children without names', Buffer.concat([ints(2, -1, -1), Buffer.alloc(68)])],
    ['more children than fit', Buffer.concat([ints(30, 1), Buffer.alloc(80)])],
  ])('such as %s cause a reconnect', async (_name, body) => {
    const session = await open();
    server.respond = ({ type }) => (type === TYPE.multi ? CHECKED : body);
    await expect(session.children('/a')).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
    expect(server.connectionCount).toBeGreaterThan(1);
  });

  it('such as those of an endless transaction result cause a reconnect', async () => {
    const session = await open();
    server.respond = ({ type }) =>
      type === TYPE.multi ? Buffer.concat([ints(1), Buffer.alloc(1), ints(0, -13)]) : stat();
    await until(() => server.connectionCount > 1);
    server.respond = ({ type }) => (type === TYPE.multi ? CHECKED : stat());
    expect(await session.exists('/a')).not.toBeNull();
  });

  it('such as the error "connection lost" do not cause retries without a pause', async () => {
    const session = await open();
    server.respond = ({ type }) => (type === TYPE.multi ? CHECKED : -4);
    await expect(session.exists('/a')).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
    expect(server.of(TYPE.exists).length).toBeLessThan(40);
  });
});

describe('a port of another program', () => {
  it.each([
    ['an HTTP server', 'HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n'],
    ['a server that only hangs up', ''],
    ['a server that sends zeros', '\0'.repeat(100)],
  ])('makes open fail in time: %s', async (_name, text) => {
    const other = createServer((socket) => {
      socket.on('error', () => undefined).resume();
      socket.end(text);
    });
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    const { port } = other.address() as AddressInfo;
    const start = performance.now();
    const opening = ZookeeperSession.open(
      options({ servers: `127.0.0.1:${port}`, connectionTimeoutMs: 400 }),
    );
    await expect(opening).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
    // Without that limit it would try forever.
    expect(performance.now() - start).toBeLessThan(20_000);
    await new Promise((resolve) => other.close(resolve));
  });
});

describe('a session that cannot be opened', () => {
  it('reports what happened at each server', async () => {
    using resolver = new StandInResolver();
    resolver.add('no-such-host.invalid', 'ENOTFOUND');
    const silent = createServer((socket) => socket.on('error', () => undefined).resume());
    const http = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .resume()
        .end('HTTP/1.1 400 Bad Request'),
    );
    const hangsUp = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .resume()
        .end(),
    );
    const addresses: string[] = [];
    for (const other of [silent, http, hangsUp]) {
      await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
      cleanups.push(() => new Promise((resolve) => other.close(resolve)));
      addresses.push(`127.0.0.1:${(other.address() as AddressInfo).port}`);
    }
    const [closedPort = 0] = await freePorts(1);
    const servers = [...addresses, `127.0.0.1:${closedPort}`, 'no-such-host.invalid:2181'].join(',');
    const error: unknown = await ZookeeperSession.open(
      options({ servers, connectionTimeoutMs: 1_500 }),
    ).catch((failure: unknown) => failure);
    expect(error).toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
    const { message } = error as Error;
    const [silentAt = '', httpAt = '', hangsUpAt = ''] = addresses;
    expect(message).toMatch(new RegExp(`${silentAt}: no response within \\d+ ms`));
    expect(message).toContain(`${httpAt}: its response does not follow ZooKeeper's protocol`);
    expect(message).toContain(`${hangsUpAt}: it closed the connection without a response`);
    expect(message).toContain(`127.0.0.1:${closedPort}: connect ECONNREFUSED`);
    expect(message).toContain('no-such-host.invalid:2181: getaddrinfo ENOTFOUND');
  });
});

describe('a server that has too many connections from this host', () => {
  it.each(['destroy', 'resetAndDestroy'] as const)(
    'causes errors that mention maxClientCnxns when a session is lost or cannot be opened (%s)',
    async (hangUp) => {
      const session = await open();
      server.hangUp = hangUp;
      server.cut();
      await Promise.all([
        expect(session.exists('/a')).rejects.toThrow('maxClientCnxns'),
        expect(open()).rejects.toThrow('maxClientCnxns'),
      ]);
      await until(() => session.state === 'lost');
      expect(session.error?.message).toContain('maxClientCnxns');
    },
  );
});

describe('callbacks that throw', () => {
  it('are logged and have no effect', async () => {
    const errors: string[] = [];
    const session = await open({
      logger: { ...silentLogger, error: (message) => errors.push(message) },
      onState: (state) => {
        states.push(state);
        throw new Error('from the listener');
      },
    });
    server.cut();
    await until(() => states.includes('connected'));
    expect(states).toEqual(['suspended', 'connected']);
    expect(errors).toHaveLength(2);
    expect(session.state).toBe('connected');
  });
});
