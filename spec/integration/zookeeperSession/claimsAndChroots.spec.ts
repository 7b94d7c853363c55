import { silentLogger } from '../../../lib/common/logger';
import { PartitionOwnership } from '../../../lib/group/zookeeper/PartitionOwnership';
import { GroupPaths } from '../../../lib/zookeeper/paths';
import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';

const CHROOT = '/kafka';
const MISSING_CHROOT = '/bad';
const DATA = Buffer.from('data');
const PARTITION = { topic: 't', partition: 0, threadId: 'group_consumer-0' };

let cluster: TestCluster;
/** A client inside the chroot. */
let admin: ZookeeperAdmin;
/** A client without a chroot. */
let root: ZookeeperAdmin;
const sessions: ZookeeperSession[] = [];

beforeAll(async () => {
  cluster = await startCluster({ on: 'both', kafka: '0.8.2.2', brokers: 0, chroot: CHROOT });
  admin = await cluster.zookeeper();
  root = await ZookeeperAdmin.connect(servers());
});

afterAll(async () => {
  await admin.close();
  await root.close();
  await cluster.stop();
});

afterEach(async () => {
  await Promise.all(sessions.splice(0).map((session) => session.close()));
  for (const name of await admin.children('/')) {
    if (name !== 'zookeeper') await admin.removeRecursive(`/${name}`);
  }
});

function servers(): string {
  return cluster.zookeeperServers.map(({ host, port }) => `${host}:${port}`).join();
}

async function open(chroot = CHROOT): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open({
    servers: servers(),
    chroot,
    logger: silentLogger,
    sessionTimeoutMs: 6000,
    connectionTimeoutMs: 10_000,
    onWatch: () => undefined,
    onState: () => undefined,
  });
  sessions.push(session);
  return session;
}

it.each(['/alone', '/parent/child', '/parent/of/grandchild'])(
  '%s is created with its parents, which stay when it is removed with its session',
  async (path) => {
    const session = await open();
    expect(await session.createWithParents(path, DATA, 'ephemeral')).toBe('created');
    expect(await admin.get(path)).toMatchObject({ data: DATA, ephemeralOwner: session.id });
    await session.close();
    expect(await admin.exists(path)).toBe(false);
    const parent = path.slice(0, path.lastIndexOf('/')) || '/';
    expect(await admin.get(parent)).toMatchObject({ ephemeralOwner: '0x0' });
  },
);

it('a node of another session does not count as a claim, even with the same data', async () => {
  const [first, second] = [await open(), await open()];
  const paths = new GroupPaths('group');
  const path = paths.owner(PARTITION.topic, PARTITION.partition);
  await new PartitionOwnership(first, paths, new Map(), jest.fn()).claim([PARTITION]);

  const data = Buffer.from(PARTITION.threadId);
  expect(await second.createWithParents(path, data, 'ephemeral')).toBe('exists');
  await expect(
    new PartitionOwnership(second, paths, new Map(), jest.fn()).claim([PARTITION]),
  ).rejects.toMatchObject({
    code: 'REBALANCE_FAILED',
    context: { path },
  });
  expect(await admin.get(path)).toMatchObject({ data, ephemeralOwner: first.id });
});

it('a node of the same session counts as a claim', async () => {
  const session = await open();
  const paths = new GroupPaths('group');
  const path = paths.owner(PARTITION.topic, PARTITION.partition);
  const data = Buffer.from(PARTITION.threadId);
  expect(await session.createWithParents(path, data, 'ephemeral')).toBe('created');
  const created = await admin.get(path);

  const ownership = new PartitionOwnership(session, paths, new Map(), jest.fn());
  await ownership.claim([PARTITION]);
  expect(await ownership.isIntact([PARTITION])).toBe(true);
  expect(await admin.get(path)).toEqual(created);
});

/** Three ways to create a node. */
const creates = {
  persistent: (session: ZookeeperSession) => session.create('/node', DATA, 'persistent'),
  withParents: (session: ZookeeperSession) => session.createWithParents('/node/x/y', DATA, 'persistent'),
  ephemeral: (session: ZookeeperSession) => session.createWithParents('/node', DATA, 'ephemeral'),
};

/** Returns the error of a create below a missing chroot, and checks that it leaves no node or session. */
async function failureWithoutChroot(
  create: (session: ZookeeperSession) => Promise<unknown>,
): Promise<unknown> {
  const before = await root.tree('/');
  const failure = await open(MISSING_CHROOT)
    .then(create)
    .catch((error: unknown) => error);
  expect(await root.tree('/')).toEqual(before);
  expect(await cluster.sessions()).toHaveLength(2); // the two clients of this spec
  return failure;
}

const CHROOT_MISSING = { code: 'CHROOT_MISSING', context: { path: MISSING_CHROOT } };

it('creating a persistent node without the chroot fails with CHROOT_MISSING', async () => {
  expect(await failureWithoutChroot(creates.persistent)).toMatchObject(CHROOT_MISSING);
});

it('a persistent node is created below the chroot', async () => {
  expect(await creates.persistent(await open())).toBe('created');
  expect(await root.get(`${CHROOT}/node`)).toMatchObject({ data: DATA, ephemeralOwner: '0x0' });
});

it('creating a node with its parents without the chroot fails with CHROOT_MISSING', async () => {
  expect(await failureWithoutChroot(creates.withParents)).toMatchObject(CHROOT_MISSING);
});

it('a node and its parents are created below the chroot, and may already exist', async () => {
  const session = await open();
  expect(await creates.withParents(session)).toBe('created');
  expect(await creates.withParents(session)).toBe('exists');
  expect(await root.get(`${CHROOT}/node/x/y`)).toMatchObject({ data: DATA, ephemeralOwner: '0x0' });
});

it('creating an ephemeral node without the chroot fails with CHROOT_MISSING', async () => {
  expect(await failureWithoutChroot(creates.ephemeral)).toMatchObject(CHROOT_MISSING);
});

it('an ephemeral node is created below the chroot', async () => {
  const session = await open();
  expect(await creates.ephemeral(session)).toBe('created');
  expect(await root.get(`${CHROOT}/node`)).toMatchObject({ data: DATA, ephemeralOwner: session.id });
});
