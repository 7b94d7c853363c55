import { zookeeper } from '../../support/cluster/useCluster';
import { waitFor } from '../../support/waitFor';
import { MINUTE, open, proxy, states, useSessions, watched, watches } from '../support/sessions';

useSessions();

describe('nodes', () => {
  it('are not created if they are no longer wanted when their parents are there', async () => {
    const session = await open(MINUTE);
    const unwanted = new Error('unwanted');
    const check = async (): Promise<void> => {
      if ((await session.exists('/test/a')) !== null) throw unwanted;
    };
    await expect(session.createWithParents('/test/a/b', null, 'persistent', check)).rejects.toBe(unwanted);
    expect(await session.children('/test/a')).toEqual([]);
  });

  it('can be created, read, written, listed and removed', async () => {
    const session = await open(MINUTE);
    expect(await session.create('/test/a', null, 'persistent')).toBe('no-parent');
    expect(await session.createWithParents('/test/a/b', Buffer.from('1'), 'ephemeral')).toBe('created');
    expect(await session.createWithParents('/test/a/b', null, 'persistent')).toBe('exists');
    expect(await session.read('/test/a')).toMatchObject({
      data: Buffer.alloc(0),
      version: 0,
      ephemeralOwner: '0x0',
      createdBy: expect.any(BigInt) as bigint,
    });
    expect((await zookeeper.get('/test/a/b'))?.ephemeralOwner).toBe(session.id);
    expect(await session.write('/test/a/b', Buffer.from('2'))).toBe('written');
    expect(await session.write('/test/none', Buffer.from('2'))).toBe('absent');
    expect(await session.read('/test/a/b')).toMatchObject({
      data: Buffer.from('2'),
      version: 1,
      ephemeralOwner: session.id,
      createdBy: expect.any(BigInt) as bigint,
    });
    expect(await session.exists('/test/a/b')).toMatchObject({ version: 1, ephemeralOwner: session.id });
    expect(await session.children('/test/a')).toEqual(['b']);
    expect(await session.remove('/test/a/b', 0)).toBe('changed');
    expect(await session.remove('/test/a/b', 1)).toBe('removed');
    expect(await session.remove('/test/a/b')).toBe('absent');
    expect(await session.read('/test/a/b')).toBeNull();
    expect(await session.exists('/test/a/b')).toBeNull();
    expect(await session.children('/test/a/b')).toBeNull();
    expect(await session.children('/test/a')).toEqual([]);
  });

  it('show the order of their creation and how many children they have ever had', async () => {
    const session = await open(MINUTE);
    const names = ['first', 'second', 'third'];
    for (const name of names) {
      await session.createWithParents(`/test/parent/${name}`, null, 'ephemeral');
      if (name !== 'third') await session.remove(`/test/parent/${name}`);
    }
    const parent = await session.exists('/test/parent');
    const child = await session.exists('/test/parent/third');
    expect(parent?.childrenEver).toBe(3);
    expect(child && parent && child.createdBy > parent.createdBy).toBe(true);
  });

  it('can be created concurrently with the same parents', async () => {
    const session = await open(MINUTE);
    const other = await open(MINUTE);
    const results = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        (index % 2 ? session : other).createWithParents(`/test/p/q/r/${index % 10}`, null, 'persistent'),
      ),
    );
    expect(results.filter((result) => result === 'created')).toHaveLength(10);
    expect(results.filter((result) => result === 'exists')).toHaveLength(10);
  });

  it('reject invalid requests without losing the connection', async () => {
    const session = await open(MINUTE);
    const data = Buffer.alloc(1024 * 1024);
    await expect(session.create('/test//a', null, 'persistent')).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
    });
    await expect(session.read('no-slash')).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
    await expect(session.write('/test', data)).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
    await session.createWithParents('/test/a', null, 'persistent');
    await expect(session.remove('/test')).rejects.toMatchObject({ context: { path: '/test' } });
    expect(await session.createWithParents('/test/big', data.subarray(0, 1_047_000), 'persistent')).toBe(
      'created',
    );
    expect(states).toEqual([]);
  });
});

describe('watches', () => {
  it('fire once for children, data and removal', async () => {
    const session = await open(MINUTE);
    await session.createWithParents('/test/w', null, 'persistent');
    await session.children('/test/w', { watch: true });
    await session.read('/test', { watch: true });
    await zookeeper.create('/test/w/x');
    await watched('/test/w');
    await zookeeper.create('/test/w/y');
    await zookeeper.set('/test', 'new');
    await watched('/test');
    await session.exists('/test/w/x', { watch: true });
    await zookeeper.remove('/test/w/x');
    await watched('/test/w/x');
    expect(watches).toEqual(['/test/w', '/test', '/test/w/x']);
  });

  it('on an absent node fire when it is created', async () => {
    const session = await open(MINUTE);
    await session.createWithParents('/test', null, 'persistent');
    expect(await session.read('/test/r', { watch: true })).toBeNull();
    expect(await session.exists('/test/e', { watch: true })).toBeNull();
    expect(await session.children('/test/c', { watch: true })).toBeNull();
    for (const name of ['r', 'e', 'c']) await zookeeper.create(`/test/${name}`);
    for (const name of ['r', 'e', 'c']) await watched(`/test/${name}`);
  });

  it('fire after a reconnect for changes made in the meantime, once per path however often they were set', async () => {
    const session = await open(MINUTE);
    await session.createWithParents('/test', null, 'persistent');
    for (let round = 0; round < 15; round += 1) await session.children('/test', { watch: true });
    await session.exists('/test/later', { watch: true });
    await proxy.refuse();
    await zookeeper.create('/test/later');
    await proxy.accept();
    await watched('/test');
    await watched('/test/later');
    expect(watches.filter((path) => path === '/test')).toHaveLength(1);
    expect(states.map(({ state }) => state)).toEqual(['suspended', 'connected']);
  });

  it('survive an error thrown by the listener', async () => {
    const session = await open({
      ...MINUTE,
      onWatch: (path) => {
        watches.push(path);
        throw new Error('from the listener');
      },
    });
    await session.exists('/test', { watch: true });
    await zookeeper.create('/test');
    await watched('/test');
    expect(await session.exists('/test')).not.toBeNull();
  });

  it('that do not fit into one packet fire after a reconnect', async () => {
    const session = await open(MINUTE);
    // Together more than the 1 MB that a server accepts.
    const paths = Array.from({ length: 12_000 }, (_, index) => `/test-${'x'.repeat(100)}-${index}`);
    for (let at = 0; at < paths.length; at += 500) {
      await Promise.all(paths.slice(at, at + 500).map((path) => session.exists(path, { watch: true })));
    }
    const { length } = proxy.acceptedAtMs;
    proxy.cut();
    await waitFor(() => watches.length === paths.length, { description: 'all watches' });
    expect(session.state).toBe('connected');
    expect(proxy.acceptedAtMs).toHaveLength(length + 1);
  });
});
