import { waitFor } from '../../../support/waitFor';
import { create, EPHEMERAL, OP, OPEN_ACL, part, parts, set, statAt } from './support/operations';
import { pack } from './support/pack';
import type { RawClient } from './support/RawClient';
import { TestEnsemble } from './support/TestEnsemble';

/** Transactions of the first and of the second leader. */
const FIRST_EPOCH = 1n << 32n;
const SECOND_EPOCH = 2n << 32n;

describe('an ensemble of three servers', () => {
  let zookeeper: TestEnsemble;

  beforeEach(async () => {
    zookeeper = await TestEnsemble.start({ servers: 3, tickTimeMs: 50 });
  });

  afterEach(() => zookeeper[Symbol.asyncDispose]());

  /** True if a server accepts new sessions. */
  async function isServed(number: number): Promise<boolean> {
    const connection = await zookeeper.connection(number);
    connection.sendFrame(pack(0, 0n, 1_000, 0n, Buffer.alloc(16), false));
    await waitFor(() => connection.isClosed || connection.isIntroduced, {
      description: 'a response, or the end of the connection',
    });
    return connection.isIntroduced;
  }

  async function isGone(client: RawClient): Promise<boolean> {
    await client.ended();
    return client.isClosed;
  }

  it('shares one tree and one order of transactions', async () => {
    const [first, third] = [await zookeeper.client(1), await zookeeper.client(3)];
    await create(first, '/a');
    await third.request(OP.getData, '/a', true);
    expect(await statAt(third, '/a')).toMatchObject({ czxid: FIRST_EPOCH + 3n });
    await set(first, '/a', 'x');
    await third.request(OP.sync, '/');
    expect(third.timeline).toContain('changed /a');
  });

  it('creates session ids that contain the number of the server', async () => {
    for (const number of [1, 2, 3]) {
      const { connected } = await zookeeper.connect(number);
      expect(connected.sessionId >> 56n).toBe(BigInt(number));
    }
  });

  it('keeps a session on another server when its server is stopped', async () => {
    const { client, connected } = await zookeeper.connect(1);
    await create(client, '/e', { flags: EPHEMERAL });
    await zookeeper.ensemble.stopServer(1);
    expect(await isGone(client)).toBe(true);
    const { sessionId, password } = connected;
    const again = await zookeeper.connect(2, { sessionId, password });
    expect(again.connected.sessionId).toBe(sessionId);
    expect(await statAt(again.client, '/e')).toMatchObject({ ephemeralOwner: sessionId });
  });

  it('keeps the clients of other servers when a follower is stopped', async () => {
    const client = await zookeeper.client(2);
    await zookeeper.ensemble.stopServer(1);
    expect((await client.request(OP.sync, '/')).error).toBe(0);
    expect(await isServed(3)).toBe(true);
  });

  it('disconnects all clients when the leader is stopped, and starts a new epoch', async () => {
    const clients = [await zookeeper.client(1), await zookeeper.client(2)];
    await zookeeper.ensemble.stopServer(3);
    expect(await Promise.all(clients.map(isGone))).toEqual([true, true]);
    const again = await zookeeper.client(1);
    expect((await again.request(OP.sync, '/')).zxid).toBe(SECOND_EPOCH + 1n);
  });

  it('without a majority, serves no client until there is one', async () => {
    const client = await zookeeper.client(1);
    await zookeeper.ensemble.stopServer(2);
    await zookeeper.ensemble.stopServer(3);
    expect(await isGone(client)).toBe(true);
    expect(await isServed(1)).toBe(false);
    await zookeeper.ensemble.startServer(2);
    expect(await isServed(1)).toBe(true);
    expect(await isServed(2)).toBe(true);
  });

  it('expires no session without a majority, and restarts all timeouts afterwards', async () => {
    await zookeeper.connect(1, { timeoutMs: 300 });
    await zookeeper.ensemble.stopServer(2);
    await zookeeper.ensemble.stopServer(3);
    const stoppedMs = performance.now();
    await waitFor(() => performance.now() > stoppedMs + 900, {
      description: 'three time-outs',
    });
    expect(zookeeper.ensemble.sessions()).toHaveLength(1);
    const restartedMs = performance.now();
    await zookeeper.ensemble.startServer(3);
    await waitFor(() => zookeeper.ensemble.sessions().length === 0, {
      description: 'the expiry',
      intervalMs: 5,
    });
    expect(performance.now() - restartedMs).toBeGreaterThanOrEqual(300);
  });

  it('keeps the ports of its servers, and checks their numbers', async () => {
    const before = zookeeper.ensemble.servers;
    await zookeeper.ensemble.stopServer(1);
    await zookeeper.ensemble.startServer(1);
    expect(zookeeper.ensemble.servers).toEqual(before);
    await expect(zookeeper.ensemble.stopServer(4)).rejects.toThrow(
      'Unknown ZooKeeper server 4. Servers: 1 to 3',
    );
  });

  it('accepts that a server is started twice, or stopped twice', async () => {
    await zookeeper.ensemble.startServer(1);
    await zookeeper.ensemble.stopServer(1);
    await zookeeper.ensemble.stopServer(1);
    await zookeeper.ensemble.start();
    expect(await isServed(1)).toBe(true);
  });

  describe('when a client has moved to another server', () => {
    let old: RawClient;
    let moved: RawClient;
    let sessionId: bigint;
    let password: Buffer;

    beforeEach(async () => {
      const first = await zookeeper.connect(1);
      old = first.client;
      ({ sessionId, password } = first.connected);
      moved = await zookeeper.client(2, { sessionId, password });
      await create(moved, '/a');
    });

    it('its old connection can read, but a write ends it, and is a refused transaction', async () => {
      expect((await old.request(OP.exists, '/a', false)).error).toBe(0);
      expect((await old.requestWithXid(-2, OP.ping)).error).toBe(0);
      const { zxid } = await moved.request(OP.sync, '/');
      old.send(OP.create, '/never', '', OPEN_ACL, 0);
      expect(await isGone(old)).toBe(true);
      expect(old.timeline).toEqual(['response 1', 'response -2']);
      expect((await moved.request(OP.exists, '/never', false)).zxid).toBe(zxid + 1n);
    });

    it('its old connection can send a sync, and watch', async () => {
      expect((await old.request(OP.sync, '/')).error).toBe(0);
      await old.request(OP.getData, '/a', true);
      await set(moved, '/a', 'x');
      await old.request(OP.sync, '/');
      expect(old.timeline).toEqual(['response 1', 'response 2', 'changed /a', 'response 3']);
    });

    it('its old connection ends with a multi, unless it has no parts', async () => {
      expect((await old.request(OP.multi, parts())).error).toBe(0);
      old.send(OP.multi, parts(part(OP.check, '/', -1), part(OP.check, '/a', -1)));
      expect(await isGone(old)).toBe(true);
      expect(zookeeper.ensemble.operations.at(-1)).toMatchObject({ type: 'multi', result: 'SESSION_MOVED' });
    });

    it('its old connection can end the session', async () => {
      expect((await old.request(OP.closeSession)).error).toBe(0);
      expect(await Promise.all([isGone(old), isGone(moved)])).toEqual([true, true]);
      expect(zookeeper.ensemble.sessions()).toEqual([]);
    });

    it('both connections end with the session', async () => {
      zookeeper.ensemble.expireSession(`0x${sessionId.toString(16)}`);
      expect(await Promise.all([isGone(old), isGone(moved)])).toEqual([true, true]);
    });

    it('the client may return', async () => {
      const again = await zookeeper.client(1, { sessionId, password });
      expect(await isGone(old)).toBe(true);
      expect((await again.request(OP.create, '/b', '', OPEN_ACL, 0)).error).toBe(0);
      moved.send(OP.create, '/c', '', OPEN_ACL, 0);
      expect(await isGone(moved)).toBe(true);
    });
  });

  it('3.4 reports the moved session in the result of a multi', async () => {
    await using older = await TestEnsemble.start({ servers: 3, release: '3.4' });
    const { client, connected } = await older.connect(1);
    await older.connect(2, { sessionId: connected.sessionId, password: connected.password });
    const { error, body } = await client.request(
      OP.multi,
      parts(part(OP.check, '/', -1), part(OP.check, '/', -1)),
    );
    expect(error).toBe(0);
    expect(body.partErrors()).toEqual([-118, -2]);
  });

  it('an old connection to the leader cannot even read', async () => {
    const first = await zookeeper.connect(3);
    const { sessionId, password } = first.connected;
    await zookeeper.connect(1, { sessionId, password });
    first.client.send(OP.exists, '/', false);
    expect(await isGone(first.client)).toBe(true);
    expect(first.client.timeline).toEqual([]);
  });
});

describe('one server', () => {
  it('keeps tree and sessions while it is stopped', async () => {
    await using zookeeper = await TestEnsemble.start({ release: '3.4' });
    const { client, connected } = await zookeeper.connect();
    await create(client, '/e', { flags: EPHEMERAL });
    await zookeeper.ensemble.stopServer(1);
    await client.ended();
    expect(zookeeper.ensemble.sessions()).toMatchObject([{ ephemerals: ['/e'], isConnected: false }]);
    await zookeeper.ensemble.startServer(1);
    const { sessionId, password } = connected;
    const again = await zookeeper.client(1, { sessionId, password });
    expect(await again.request(OP.exists, '/e', false)).toMatchObject({ error: 0, zxid: 2n });
  });

  it('leaves nothing running when it is stopped', async () => {
    await using zookeeper = await TestEnsemble.start();
    const client = await zookeeper.client();
    await zookeeper.ensemble.stop();
    await client.ended();
    expect(zookeeper.network.connections()).toEqual([]);
    await zookeeper.ensemble.stop();
  });
});
