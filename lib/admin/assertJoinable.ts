import { withAdvice } from '../cluster/BrokerHints';
import { GROUP_AUTHORIZATION_FAILED } from '../kafka/protocol/errorCodes';
import { withCluster } from './cluster/ClusterAccess';
import { readGroup } from './groups/readGroups';
import { assertClearStore, assertReadsZookeeper, isKraftOnly, isStoreGiven } from './groups/unclearStore';
import { setUpAdmin } from './setUpAdmin';
import type { AdminOptions, AdminSettings } from './types';

const WITHOUT_COORDINATOR = {
  advice:
    'if the group commits to ZooKeeper, set offsets.storage (--offsets-storage) to zookeeper, which needs no coordinator',
};

/**
 * Rejects if the settings do not say where the group commits, and a member that goes by the address alone could start a
 * second group of the same name. The check joins no group and writes nothing, but needs the group's coordinator.
 */
export async function assertJoinable(
  settings: AdminSettings,
  group: string,
  options: AdminOptions,
): Promise<void> {
  const setup = setUpAdmin(settings, options);
  // A migrating member takes the store from the state of the migration.
  if (isStoreGiven(setup) || setup.isMigrating) return;
  await withCluster(setup, async (access) => {
    const record = await readGroup(access, group);
    // A ZooKeeper member needs no permission for the group at the brokers.
    const lacksOnlyPermission =
      access.usesZookeeper &&
      record.errors.every(({ context }) => context.brokerCode === GROUP_AUTHORIZATION_FAILED);
    const [error] = record.errors;
    // On KRaft brokers the record only decides on a warning, so the member may wait for its coordinator as usual.
    if (error !== undefined && !lacksOnlyPermission && !isKraftOnly(access)) {
      const hasReadZookeeper = access.usesZookeeper && !record.unread.includes('zookeeper');
      throw hasReadZookeeper ? withAdvice(error, WITHOUT_COORDINATOR) : error;
    }
    assertClearStore(access, record);
    if (access.usesZookeeper) assertReadsZookeeper(record);
  });
}
