import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAcls } from '../../support/cluster/ZookeeperAcls';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';

const CREDENTIALS = 'billing:secret:with colon';
const AUTH = { 'zookeeper.auth': `digest:${CREDENTIALS}` } as const;
const OPEN_ACL = ['world anyone: 31'];

describe.each(['0.8.2.2', '3.9.1'])('digest credentials with the ZooKeeper of Kafka %s', (kafka) => {
  let cluster: RealCluster;
  let zookeeper: ZookeeperAdmin;
  let acls: ZookeeperAcls;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka });
    zookeeper = await cluster.zookeeper();
    acls = await ZookeeperAcls.connect(cluster.zookeeperConnect, CREDENTIALS);
  });

  afterAll(async () => {
    await acls[Symbol.asyncDispose]();
    await zookeeper.close();
    await cluster.stop();
  });

  it('leave the group open unless zookeeper.set.acl is set: a JVM member without credentials can share it', async () => {
    await using group = await TestGroup.on(cluster, { load: true, properties: AUTH });
    // The first member creates the group's nodes.
    const node = await group.joinProcess();
    await joinScala(group);
    await group.settle();
    const paths = [...(await zookeeper.tree(`/consumers/${group.name}`)).keys()];
    const found = await Promise.all(paths.map((each) => acls.get(each)));
    expect(found).toEqual(paths.map(() => OPEN_ACL));

    await group.leave(node);
    await group.settle();
    await group.joinProcess();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
