import { excerpt } from '../../common/excerpt';
import { shortList } from '../../common/partitionNames';
import type { CoordinatedGroup, CoordinatedMember } from './KafkaGroup';
import type { RegisteredMember } from './MigrationNodes';
import type { Store } from './phases';

/**
 * Finds the problems that block a switch to the coordinator until an operator fixes them. Commands refuse to start the
 * switch for these reasons, and members cancel it.
 */

/**
 * Returns a message for each problem with the members that are registered in ZooKeeper.
 *
 * @param home - the offset store that all members must be configured to use
 */
export function obstaclesAmong(members: readonly RegisteredMember[], home: Store): string[] {
  const unready = members.filter(({ readiness }) => readiness === null);
  const names = shortList(unready.map(({ consumerId }) => excerpt(consumerId)));
  return [
    ...(unready.length === 0 ? [] : [`these members do not have group.membership=migrating: ${names}`]),
    ...members.flatMap(({ consumerId, readiness }) => {
      const member = `member ${excerpt(consumerId)}`;
      if (readiness?.isPermanent === true)
        return `${member} cannot use the coordinator: ${readiness.problem ?? ''}`;
      if (readiness === null || readiness.store === home) return [];
      return `${member} stores its offsets in ${STORE_NAMES[readiness.store]}, and others in ${STORE_NAMES[home]}: all need the same offsets.storage and dual.commit.enabled`;
    }),
  ];
}

export function obstaclesAtCoordinator({ members, isConverted }: CoordinatedGroup): string[] {
  const unknown = members?.filter(({ consumerId }) => consumerId === null) ?? [];
  if (unknown.length === 0) return [];
  if (!isConverted)
    return [`the coordinator's group has clients without group.membership=migrating: ${clientsIn(unknown)}`];
  const foreign = unknown.filter(({ protocol }) => protocol !== 'classic');
  return [
    foreign.length > 0
      ? `the coordinator's group has a consumer with group.protocol=consumer, among these clients: ${clientsIn(foreign)}`
      : "the coordinator's group still uses group.protocol=consumer, which hides who its members are: stop all of them",
  ];
}

function clientsIn(members: readonly CoordinatedMember[]): string {
  return shortList(members.map(({ clientId, host }) => `${excerpt(clientId)} at ${host.replace(/^\//, '')}`));
}

const STORE_NAMES: Readonly<Record<Store, string>> = {
  zookeeper: 'ZooKeeper',
  kafka: 'Kafka',
  both: 'both ZooKeeper and Kafka',
};
