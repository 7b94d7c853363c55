import type { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { aclOf } from '../../support/cluster/useSessions';
import { ZookeeperAcls } from '../../support/cluster/ZookeeperAcls';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { withLength } from '../../support/proxy/frames';
import { decodeRequest } from '../../support/proxy/zookeeperFrames';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { MINUTE, open, server, useSessions, watched, watches } from '../support/sessions';

const PARENT = '/test/ids';
const PATH = `${PARENT}/a`;
const OLD = Buffer.from('old');
const NEW = Buffer.from('new');

useSessions();

async function withNode(changes: Parameters<typeof open>[0] = {}): Promise<ZookeeperSession> {
  const session = await open({ ...MINUTE, ...changes });
  await session.createWithParents(PATH, OLD, 'ephemeral');
  return session;
}

/** Each replacement counts twice, after the first creation. */
async function replacements(): Promise<number> {
  return (((await zookeeper.get(PARENT))?.childrenVersion ?? NaN) - 1) / 2;
}

it('a recreated node has the new data, fires the watch on its parent, and ends with its session', async () => {
  const session = await withNode();
  await (await open()).children(PARENT, { watch: true });

  expect(await session.recreate(PATH, NEW)).toBe('recreated');
  await watched(PARENT);
  expect(await zookeeper.get(PATH)).toMatchObject({ data: NEW, ephemeralOwner: session.id, version: 0 });
  await session.close();
  expect(await zookeeper.exists(PATH)).toBe(false);
});

it('other sessions never see a node missing while it is recreated', async () => {
  const [session, other] = [await withNode(), await open(MINUTE)];
  const seen = new Set<string>();
  for (let round = 0; round < 20; round += 1) {
    const state = { isDone: false };
    const replaced = session.recreate(PATH, NEW).finally(() => (state.isDone = true));
    while (!state.isDone) seen.add(String(await other.children(PARENT)));
    await replaced;
  }
  expect([...seen]).toEqual(['a']);
  expect(await replacements()).toBe(20);
});

it('recreate() returns "absent" and changes nothing if the node is missing, persistent or owned by another session', async () => {
  await withNode();
  const session = await open();
  await session.create(`${PARENT}/persistent`, OLD, 'persistent');
  await session.children(PARENT, { watch: true });
  const before = await zookeeper.tree('/test');

  for (const path of [PATH, `${PARENT}/persistent`, `${PARENT}/missing`, '/test/no/parent'])
    expect(await session.recreate(path, NEW)).toBe('absent');
  expect(await zookeeper.tree('/test')).toEqual(before);
  expect(watches).toEqual([]);
});

it('recreate() returns "absent" if the node is deleted just before the transaction', async () => {
  await using tap = await ZookeeperTap.start(cluster);
  const session = await withNode({ servers: tap.proxy.address });
  const hold = tap.hold(({ op }) => op === 'exists');
  const result = session.recreate(PATH, NEW);
  await hold.held;
  await zookeeper.remove(PATH);
  hold.release();

  expect(await result).toBe('absent');
  expect(await zookeeper.exists(PATH)).toBe(false);
  await session.close();
});

it('a recreated node gets the same ACL as a newly created one', async () => {
  const credentials = { scheme: 'digest', auth: Buffer.from('user:password') } as const;
  const session = await withNode({ credentials, accessOf: (path) => (path === PATH ? 'creator' : 'open') });
  const created = await aclOf(cluster, PATH);

  expect(await session.recreate(PATH, NEW)).toBe('recreated');
  expect(created).toHaveLength(2);
  expect(await aclOf(cluster, PATH)).toEqual(created);
});

it('recreate() keeps the old node if the new one is refused', async () => {
  let access: 'open' | 'creator' = 'open';
  const session = await withNode({ accessOf: () => access });
  const refused = { code: 'NO_AUTH', context: { path: PATH } };
  await expect(session.recreate(PATH, Buffer.alloc(1024 * 1024))).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
  });

  await using acls = await ZookeeperAcls.connect(cluster.zookeeperConnect, 'some:one');
  await acls.close(PARENT, 'some:one');
  await expect(session.recreate(PATH, NEW)).rejects.toMatchObject(refused);
  await acls.open(PARENT);

  // The deletion is allowed, but the session has no identity for the new ACL.
  access = 'creator';
  await expect(session.recreate(PATH, NEW)).rejects.toMatchObject(refused);
  expect(await zookeeper.get(PATH)).toMatchObject({ data: OLD, ephemeralOwner: session.id });
  // After a refused transaction, ZooKeeper 3.4.6 cannot delete the parent of a node that has ended with its session.
  await session.remove(PATH);
});

describe('if the connection breaks', () => {
  it.each(['exists', 'recreate'])('before the response to %s, the node is replaced once', async (lost) => {
    await using tap = await ZookeeperTap.start(cluster);
    const session = await withNode({ servers: tap.proxy.address });
    const hold = tap.hold(({ op }) => op === lost);
    // With the same data, only the node's age shows that the transaction was made.
    const result = session.recreate(PATH, OLD);
    await hold.held;
    tap.proxy.cut();
    hold.release();

    expect(await result).toBe('recreated');
    expect(await replacements()).toBe(1);
    await session.close();
  });

  it('and another session creates a node at the path, that node is kept', async () => {
    await using tap = await ZookeeperTap.start(cluster);
    const session = await withNode({ servers: tap.proxy.address });
    const hold = tap.hold(({ op }) => op === 'recreate');
    const result = session.recreate(PATH, NEW);
    await hold.held;
    await zookeeper.remove(PATH);
    await zookeeper.create(PATH, NEW, { ephemeral: true });
    tap.proxy.cut();
    hold.release();

    expect(await result).toBe('absent');
    expect(await zookeeper.get(PATH)).toMatchObject({ ephemeralOwner: zookeeper.sessionId });
    await session.close();
  });
});

/** A response of a transaction without an error, and with only the marker that ends the results. */
function withoutResults(xid: number): Buffer {
  const frame = Buffer.concat([Buffer.alloc(16), Buffer.from('ffffffff01ffffffff', 'hex')]);
  frame.writeInt32BE(xid);
  return withLength(frame);
}

it.each(['the connection breaks', 'a response without results arrives'])(
  'a transaction that has not reached the server is repeated when %s',
  async (fault) => {
    let faults = 0;
    await using proxy = await FaultProxy.to(server(), (link) => {
      let isFirst = true;
      link.onFrames('requests', (frame) => {
        const request = isFirst ? null : decodeRequest(frame);
        isFirst = false;
        if (request?.op !== 'recreate' || (faults += 1) > 1) link.server.write(withLength(frame));
        else if (fault === 'the connection breaks') link.reset();
        else link.client.write(withoutResults(request.xid ?? 0));
      });
      link.server.on('data', (chunk: Buffer) => link.client.write(chunk));
      link.passEnds();
    });
    const session = await withNode({ servers: proxy.address });

    expect(await session.recreate(PATH, NEW)).toBe('recreated');
    expect(await zookeeper.get(PATH)).toMatchObject({ data: NEW, ephemeralOwner: session.id });
    expect([session.connection, await replacements()]).toEqual([2, 1]);
    await session.close();
  },
);
