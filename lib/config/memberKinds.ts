/** The value of `group.membership`, with `none` split in two according to whether `zookeeper.connect` is set. */
export type MemberKind = 'zookeeper' | 'migrating' | 'coordinator' | 'none with ZooKeeper' | 'none';

/** The kinds of member that have a ZooKeeper session. They use the rules and defaults of the Scala connector. */
export const WITH_ZOOKEEPER: readonly MemberKind[] = ['zookeeper', 'migrating', 'none with ZooKeeper'];
/** The kinds of member that can run without a ZooKeeper session, at least part of the time. */
export const WITHOUT_ZOOKEEPER: readonly MemberKind[] = ['migrating', 'coordinator', 'none'];
export const IN_ZOOKEEPER_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating'];
export const IN_COORDINATOR_GROUP: readonly MemberKind[] = ['migrating', 'coordinator'];
export const IN_ANY_GROUP: readonly MemberKind[] = ['zookeeper', 'migrating', 'coordinator'];
/**
 * Marks settings that do not apply to migrating members. A migration needs the classic protocol, and a static member
 * would stay in the coordinator's group after a switch back to ZooKeeper.
 */
export const ONLY_COORDINATOR: readonly MemberKind[] = ['coordinator'];

/**
 * True if this kind of member uses the rules and defaults of the Java consumer. `kind` is undefined if
 * `group.membership` is invalid.
 */
export function hasJavaRules(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !WITH_ZOOKEEPER.includes(kind);
}

export function hasNoGroup(kind: MemberKind | undefined): boolean {
  return kind !== undefined && !IN_ANY_GROUP.includes(kind);
}
