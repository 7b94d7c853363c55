/**
 * How a connector takes part in a group. This is the value of `group.membership`, except that `none` becomes
 * `none with ZooKeeper` if `zookeeper.connect` is set.
 */
export type MemberKind = 'zookeeper' | 'migrating' | 'coordinator' | 'none with ZooKeeper' | 'none';

/**
 * The `group.membership` modes in which the connector has a ZooKeeper session. In these modes, settings have the
 * validation rules and defaults of Kafka's old Scala consumer.
 */
export const WITH_ZOOKEEPER: readonly MemberKind[] = ['zookeeper', 'migrating', 'none with ZooKeeper'];
/**
 * The `group.membership` modes in which the connector can run without a ZooKeeper session, at least part of the time.
 */
export const WITHOUT_ZOOKEEPER: readonly MemberKind[] = ['migrating', 'coordinator', 'none'];
export const IN_ZOOKEEPER_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating'];
export const IN_COORDINATOR_GROUP: readonly MemberKind[] = ['migrating', 'coordinator'];
export const IN_ANY_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating', 'coordinator'];
/**
 * Marks settings that apply with `group.membership=coordinator`, but not with `migrating`. Two examples:
 *
 * - The KIP-848 settings, because a migration works only with the classic protocol.
 * - Static membership, because a static member would remain in the coordinator group after a migration back to
 *   ZooKeeper.
 */
export const ONLY_COORDINATOR: readonly MemberKind[] = ['coordinator'];

/**
 * True if settings have the validation rules and defaults of the Java consumer, which is the case for connectors that
 * do not use ZooKeeper. `kind` is undefined if `group.membership` is invalid.
 */
export function hasJavaRules(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !WITH_ZOOKEEPER.includes(kind);
}

export function hasNoGroup(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !IN_ANY_GROUP.includes(kind);
}
