// Migrating members in a ZooKeeper group with Scala members and earlier releases of this package.
import path from 'node:path';

import { cluster, SERVERS, useServers } from '../../real/support/migrationServers';
import { messageOf } from '../../support/checker/deliveries';
import { runCommand } from '../../support/clients/runCommand';
import { MigratingGroup, phasesOf, STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import { sourcesOf } from '../../support/members/memberScriptOf';
import { columnsOf, containing, LONG_TIMEOUT, withoutProgress, type Printed } from '../../support/zkconsumer';
import { duringJoining, duringSwitching, LONG_DRAIN, untilCalledOff } from '../../real/support/heldPhases';
import {
  BEFORE_COORDINATORS,
  BEFORE_MIGRATIONS,
  joinOldNode,
  joinOldScala,
  type OldMemberOptions,
} from '../support/oldMembers';

const JOIN = {
  Scala: joinOldScala,
  Node: (group: MigratingGroup, options: OldMemberOptions) => joinOldNode(group, BEFORE_MIGRATIONS, options),
};
const DURING = { joining: duringJoining, switching: duringSwitching };

const APPEARANCES = [
  { client: 'Scala', phase: 'joining', store: 'zookeeper' },
  { client: 'Node', phase: 'switching', store: 'zookeeper' },
  { client: 'Node', phase: 'joining', store: 'kafka' },
  { client: 'Scala', phase: 'switching', store: 'both' },
] as const;

async function describeWithOldCommand({ name, zookeeperConnect }: MigratingGroup): Promise<Printed> {
  const main = path.join(await sourcesOf(BEFORE_MIGRATIONS), 'lib/cli/main.ts');
  const { timeoutMs } = LONG_TIMEOUT;
  const args = ['describe', '--group', name, '--zookeeper', zookeeperConnect, '--timeout', String(timeoutMs)];
  return runCommand(process.execPath, ['--import', 'tsx', main, ...args], { timeoutMs });
}

describe.each(SERVERS)('on $kind servers of $kafka', (servers) => {
  useServers(servers);

  it('migrating members share a group with old ones, and can switch only when the last has left', async () => {
    await using group = await MigratingGroup.on(cluster, { partitions: 5 });
    await group.join({ name: 'a' });
    const old = await Promise.all([
      joinOldScala(group, { name: 'b' }),
      joinOldNode(group, BEFORE_COORDINATORS, { name: 'c' }),
      joinOldNode(group, BEFORE_MIGRATIONS, { name: 'd' }),
    ]);
    const cooperative = await group.join({ name: 'e', properties: { 'rebalance.protocol': 'cooperative' } });
    await group.settle();

    const described = await describeWithOldCommand(group);
    expect(columnsOf(described, 'PARTITION', 'OWNER')).toEqual(
      ['a', 'b', 'c', 'd', 'e'].map((name, partition) => `${partition} ${group.name}_${name}-0`),
    );
    expect(withoutProgress(described.stderr).trim()).toMatch(/^ZooKeeper group, Stable, 5 members[^\n]*$/);

    for (const [at, member] of old.entries()) {
      const names = old.slice(at).map(({ consumerId }) => `"${consumerId}"`);
      await expect(group.admin.switchToCoordinator(group.name)).rejects.toMatchObject({
        code: 'MIGRATION_BLOCKED',
        message: containing(`do not have group.membership=migrating: ${names.join(', ')}`),
      });
      await group.leave(member);
      await group.settle();
    }
    expect(phasesOf(cooperative)).toEqual(['zookeeper']);

    await group.switch();
    await group.settle();
    // The old command also reads the locks.
    const after = await describeWithOldCommand(group);
    expect(columnsOf(after, 'PARTITION')).toEqual(group.partitions.map(String));
    expect(after.stderr).toContain('Coordinator group, Stable, 2 members');
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it.each(APPEARANCES)(
    'an old $client member that appears during $phase calls off the switch (offsets in $store)',
    async ({ client, phase, store }) => {
      const properties = STORES[store];
      await using group = await MigratingGroup.on(cluster, {
        partitions: 6,
        properties: { ...properties, ...LONG_DRAIN },
      });
      const first = await group.join({ name: 'a' });
      await group.join({ name: 'c' });
      await group.settle();
      const receivedBefore = new Set(group.members.flatMap(({ messages }) => messages.map(messageOf)));

      const { joining } = await DURING[phase](group, async () => {
        const started = JOIN[client](group, { name: 'b', properties });
        expect(await untilCalledOff(group, first)).toBe(
          `these members do not have group.membership=migrating: "${group.name}_b"`,
        );
        return { joining: started };
      });
      const old = await joining;
      // While the switch is under way, the others commit to ZooKeeper, where this member does not look.
      if (store === 'kafka')
        group.excuse((one) => Number(one.by.includes(old.consumerId) && !receivedBefore.has(messageOf(one))));
      await group.untilPhase('zookeeper');
      await group.settle();
      expect(await group.admin.migrationStatus(group.name)).toMatchObject({
        phase: 'zookeeper',
        goal: 'zookeeper',
        validStore: store,
        calledOff: containing(old.consumerId),
      });
      expect(phasesOf(first)).not.toContain('coordinator');
      expect(phasesOf(first).includes('leaving')).toBe(store !== 'zookeeper');

      await group.leave(old);
      await group.settle();
      await group.switch();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});
