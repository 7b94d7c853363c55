import { excerpt } from '../../common/excerpt';
import { shortList } from '../../common/partitionNames';
import type { CoordinatedGroup, CoordinatedMember } from './KafkaGroup';
import type { RegisteredMember } from './MigrationNodes';
import type { Store } from './phases';

/* What keeps a group from switching, until a person changes it. Commands refuse for these reasons, and members call off. */

/** @param home - the store that all of them must use */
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
