/** `group.membership`. Without a group, it also matters how the connector reaches its cluster. */
export type MemberKind = 'zookeeper' | 'migrating' | 'coordinator' | 'none with ZooKeeper' | 'none';

/** The kinds that have a session in ZooKeeper. They get the rules and defaults of the Scala connector. */
export const WITH_ZOOKEEPER: readonly MemberKind[] = ['zookeeper', 'migrating', 'none with ZooKeeper'];
/** The kinds that work without one, at least for a time. */
export const WITHOUT_ZOOKEEPER: readonly MemberKind[] = ['migrating', 'coordinator', 'none'];
export const IN_ZOOKEEPER_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating'];
export const IN_COORDINATOR_GROUP: readonly MemberKind[] = ['migrating', 'coordinator'];
export const IN_ANY_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating', 'coordinator'];
/** A static member would stay in the coordinator's group when it goes back to ZooKeeper. A migration relies on `classic`. */
export const ONLY_COORDINATOR: readonly MemberKind[] = ['coordinator'];

/** Whether this kind gets the rules and defaults of the Java consumer. Undefined stands for a wrong `group.membership`. */
export function hasJavaRules(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !WITH_ZOOKEEPER.includes(kind);
}

export function hasNoGroup(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !IN_ANY_GROUP.includes(kind);
}
