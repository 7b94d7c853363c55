// Ordinary members of a coordinator group join a group that has switched, and the group then goes back.
import { LATEST, LONG_SESSION } from '../../real/support/coordinators';
import { cluster, KRAFT, SERVERS, useServers } from '../../real/support/migrationServers';
import { joinJava } from '../../support/clients/joinJava';
import type { Member } from '../../support/group/Member';
import { MigratingGroup, STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS, NO_AUTO_COMMIT } from '../../support/group/TestGroup';
import { memberScriptOf } from '../../support/members/memberScriptOf';
import { containing, LONG_TIMEOUT } from '../../support/zkconsumer';
import { BEFORE_COORDINATORS, BEFORE_MIGRATIONS, joinOldNode } from '../support/oldMembers';

const CLIENTS = {
  java: (group: MigratingGroup): Promise<Member> => joinJava(group, cluster.kafka, { 'client.id': 'java' }),
  old: async (group: MigratingGroup): Promise<Member> =>
    group.joinProcess({
      name: 'old',
      script: await memberScriptOf(BEFORE_MIGRATIONS),
      properties: { 'group.membership': 'coordinator', ...LONG_SESSION, ...NO_AUTO_COMMIT },
    }),
};

async function expectNoWayBack(group: MigratingGroup, clientId: string): Promise<void> {
  await expect(group.admin.switchToZookeeper(group.name)).rejects.toMatchObject({
    code: 'MIGRATION_BLOCKED',
    message: containing(`without group.membership=migrating: "${clientId}" at`),
  });
  expect(await group.admin.migrationStatus(group.name)).toMatchObject({
    phase: 'coordinator',
    goal: 'coordinator',
  });
}

describe.each(SERVERS)('on $kind servers of $kafka', (servers) => {
  useServers(servers);

  it('Java and an earlier release lead in turn with migrating members, and back waits until they have left', async () => {
    // With LATEST, the subscriptions also carry the report that earlier releases read.
    await using group = await MigratingGroup.on(cluster, { properties: LATEST });
    let ours = await group.join();
    await group.settle();
    await group.countFromNow();
    await group.switch();
    await group.settle();

    // The only member of a group leads it until it leaves.
    for (const [clientId, join] of Object.entries(CLIENTS)) {
      const other = await join(group);
      await group.settle();
      await expectNoWayBack(group, clientId);
      await group.leave(ours);
      await group.settle();
      ours = await group.join();
      await group.settle();
      await expectNoWayBack(group, clientId);
      await group.leave(other);
      await group.settle();
    }

    await group.back();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it.each([
    { clientId: 'java', store: 'zookeeper' },
    { clientId: 'old', store: 'kafka' },
  ] as const)(
    'the command takes the group back itself when $clientId has replaced all members, and left (offsets in $store)',
    async ({ clientId, store }) => {
      const properties = STORES[store];
      await using group = await MigratingGroup.on(cluster, { properties });
      const ours = await group.join();
      await group.settle();
      await group.switch();
      const other = await CLIENTS[clientId](group);
      await group.settle();
      await group.leave(ours);
      // From here on, ZooKeeper's copy falls behind, and the commits carry no phase metadata.
      await group.settle();
      await expectNoWayBack(group, clientId);
      await group.leave(other);

      const status = await group.admin.switchToZookeeper(group.name, { waitMs: LONG_TIMEOUT.timeoutMs });
      expect(status).toMatchObject({ phase: 'zookeeper', validStore: store, calledOff: null });
      await group.untilPhase('zookeeper');
      await joinOldNode(group, BEFORE_COORDINATORS, { name: 'first', properties });
      await group.settle();
      await group.join();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});

describe('on real servers of Kafka 4', () => {
  useServers(KRAFT);

  it('a Java consumer with group.protocol=consumer converts the group, and back waits until it has left', async () => {
    await using group = await MigratingGroup.on(cluster);
    await group.join();
    await group.settle();
    await group.switch();
    await group.settle();
    const java = await joinJava(group, cluster.kafka, { 'group.protocol': 'consumer' });
    await group.settle();
    await group.join();
    await group.settle();
    await expect(group.admin.switchToZookeeper(group.name)).rejects.toMatchObject({
      code: 'MIGRATION_BLOCKED',
      message: containing('has a consumer with group.protocol=consumer'),
    });

    await group.leave(java);
    await group.settle();
    await group.back();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
