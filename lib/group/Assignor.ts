import type { TopicPartition } from '../common/types';
import type { Claim } from '../consumption/Claim';

export type AssignorName = 'range' | 'roundrobin';

/**
 * A strategy that divides partitions among subscribers. The subscribers are consumer threads in a ZooKeeper group, and
 * members in a coordinator group. Each member may run the assignor independently, so the result must not depend on the
 * order of the input. Topics without subscribers are not assigned.
 */
export interface Assignor {
  readonly name: AssignorName;
  assign(topics: readonly TopicToAssign[]): Assignment;
}

/** A topic with its partitions and the ids of its subscribers, both in any order. */
export interface TopicToAssign {
  readonly topic: string;
  readonly partitions: readonly number[];
  readonly subscribers: readonly string[];
}

/** For each topic, the subscriber that each partition is assigned to. */
export type Assignment = Map<string, Map<number, string>>;

/** A comparator that sorts subscriber ids into the order in which they receive partitions. */
export type SubscriberOrder = (a: string, b: string) => number;

export function ownersOf(partitions: Claim['partitions']): Assignment {
  const owners: Assignment = new Map();
  for (const at of partitions) {
    const ofTopic = owners.get(at.topic) ?? new Map<number, string>();
    owners.set(at.topic, ofTopic.set(at.partition, at.threadId));
  }
  return owners;
}

export function entriesOf(assignment: Assignment): (TopicPartition & { readonly owner: string })[] {
  return [...assignment].flatMap(([topic, owners]) =>
    Array.from(owners, ([partition, owner]) => ({ topic, partition, owner })),
  );
}

export function byTopic(a: TopicToAssign, b: TopicToAssign): number {
  return a.topic < b.topic ? -1 : 1;
}

/**
 * Memoizes a function by the identity of its subscriber list. Most topics of a group share one list, which may be long.
 */
export function oncePerList<T>(make: (ids: readonly string[]) => T): (ids: readonly string[]) => T {
  const made = new Map<readonly string[], T>();
  return (ids) => {
    const known = made.get(ids);
    if (known !== undefined) return known;
    const result = make(ids);
    made.set(ids, result);
    return result;
  };
}
