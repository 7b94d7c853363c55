import { clusterIdAt } from '../../cluster/ZookeeperRegistry';
import type { OffsetStore } from '../../offsets/OffsetStore';
import { GroupPaths } from '../../zookeeper/paths';
import type { DriverParts } from '../Driver';
import type { ZookeeperHooks } from '../zookeeper/ZKRebalanceListener';
import { OtherStoreCheck } from './OtherStoreCheck';

/**
 * Returns the hooks for a member with `group.membership=zookeeper`, whose group may be migrating or may have migrated
 * to the coordinator. The hooks check that the brokers belong to the cluster that the migration has recorded. They also
 * restore offsets from Kafka if the migration has deleted them from ZooKeeper.
 */
export function ordinaryHooks(parts: DriverParts): ZookeeperHooks {
  const { cluster } = parts;
  const { config, signal } = parts.runs.context;
  const guards = new WeakMap<OffsetStore, OffsetStore>();
  return {
    beforeRegistering: async (session) => {
      if (config['bootstrap.servers'] === undefined) return;
      // Check only the cluster id that a migration has stored. `Cluster` already checks the id that brokers store in
      // ZooKeeper.
      const path = new GroupPaths(config['group.id']).migrationCluster;
      const id = await clusterIdAt(session, path);
      if (id !== null) await cluster.choice.tieTo({ id, path }, signal);
    },
    storeAfterClaim: (session, { store }) => {
      const guard =
        guards.get(store) ?? new OtherStoreCheck(parts.runs.context, { ...parts, session }, store);
      guards.set(store, guard);
      return Promise.resolve(guard);
    },
  };
}
