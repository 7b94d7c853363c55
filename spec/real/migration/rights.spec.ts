// A group in ZooKeeper needs no permission at the brokers, and a coordinator group does. Embedded brokers have no ACLs.
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup, phasesOf, STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import { containing, zkconsumer } from '../../support/zkconsumer';
import { duringJoining, untilCalledOff } from '../support/heldPhases';

const REASON = 'the client needs Read permission for the group';

describe.each([
  ['1.1.1', 'kafka.security.auth.SimpleAclAuthorizer'],
  ['3.9.1', 'kafka.security.authorizer.AclAuthorizer'],
])('brokers of Kafka %s with ACLs', (kafka, authorizer) => {
  let cluster: RealCluster;
  /** Sequence number for the nodes that notify brokers of changes. */
  let changes = 1000;

  beforeAll(async () => {
    const brokerProperties = {
      'authorizer.class.name': authorizer,
      'allow.everyone.if.no.acl.found': 'true',
    };
    cluster = await startCluster({ on: 'real', kafka, brokerProperties });
  });

  afterAll(() => cluster.stop());

  /** Makes this the only right on the group. Clients without a login are ANONYMOUS. */
  async function allow({ name }: MigratingGroup, user: string, operation: string): Promise<void> {
    await using zookeeper = await cluster.zookeeper();
    const acls = [{ principal: `User:${user}`, permissionType: 'Allow', operation, host: '*' }];
    const [path, data] = [`/kafka-acl/Group/${name}`, JSON.stringify({ version: 1, acls })];
    await zookeeper.mkdirp('/kafka-acl/Group');
    if (await zookeeper.exists(path)) await zookeeper.set(path, data);
    else await zookeeper.create(path, data);
    await zookeeper.create(`/kafka-acl-changes/acl_changes_000000${(changes += 1)}`, `Group:${name}`);
  }

  it.each([
    { rights: 'no permission', user: 'somebody', operation: 'All' },
    { rights: 'only Describe permission', user: 'ANONYMOUS', operation: 'Describe' },
  ])(
    'with $rights, members work in ZooKeeper and say why they cannot switch, until they get Read',
    async ({ user, operation }) => {
      await using group = await MigratingGroup.on(cluster);
      await allow(group, user, operation);
      const members = [await group.join(), await group.join()];
      await group.settle();

      const status = await group.until('two members that are refused', async () => {
        const found = await group.admin.migrationStatus(group.name);
        return found.members.every(({ problem }) => problem?.includes(REASON)) && found;
      });
      const obstacles = members.map(({ consumerId }) =>
        containing(`"${consumerId}" cannot use the coordinator`),
      );
      expect(status).toMatchObject({ ok: false, phase: 'zookeeper', obstacles });
      await expect(group.admin.switchToCoordinator(group.name)).rejects.toMatchObject({
        code: 'MIGRATION_BLOCKED',
        message: containing(REASON),
      });
      await group.progress();
      expect(members.map(phasesOf)).toEqual([['zookeeper'], ['zookeeper']]);
      expect(members[0]?.logged.warnings).toContain('this member is not ready to switch to the coordinator');

      await allow(group, 'ANONYMOUS', 'Read');
      await group.until(
        'members that are ready',
        async () => (await group.admin.migrationStatus(group.name)).ok,
      );
      await group.switch();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );

  it('without Delete permission, a group with offsets in Kafka goes back, and is told if they will expire', async () => {
    await using group = await MigratingGroup.on(cluster, { properties: STORES.kafka });
    await allow(group, 'ANONYMOUS', 'Read');
    await group.join();
    await group.switch();
    await group.settle();
    const where = `--group ${group.name} --zookeeper ${group.zookeeperConnect} -b ${group.bootstrapServers}`;
    const { code, stderr } = await zkconsumer(`migrate back --wait ${where}`);
    expect([code, stderr.includes('Delete permission')]).toEqual([0, kafka === '3.9.1']);
    await group.untilPhase('zookeeper');
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it('a permission that is taken away during joining calls off the switch', async () => {
    await using group = await MigratingGroup.on(cluster);
    const member = await group.join();
    await group.settle();
    await duringJoining(group, async () => {
      await allow(group, 'somebody', 'All');
      expect(await untilCalledOff(group, member)).toContain('permission for the group');
    });
    await group.untilPhase('zookeeper');
    await group.settle();

    await allow(group, 'ANONYMOUS', 'Read');
    await group.until(
      'a member that is ready',
      async () => (await group.admin.migrationStatus(group.name)).ok,
    );
    await group.switch();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
