/** A topic with its partitions and all threads of the group that subscribe to it, both in any order. */
export interface TopicToAssign {
  readonly topic: string;
  readonly partitions: readonly number[];
  readonly threads: readonly string[];
}

export function byTopic(a: TopicToAssign, b: TopicToAssign): number {
  return a.topic < b.topic ? -1 : 1;
}

/** For each topic, the thread that each partition is assigned to. */
export type Assignment = Map<string, Map<number, string>>;

/**
 * Caches the results of a function by its list of threads. Most topics of a group share the same list, which may be
 * long.
 */
export function oncePerList<T>(make: (threads: readonly string[]) => T): (threads: readonly string[]) => T {
  const made = new Map<readonly string[], T>();
  return (threads) => {
    const known = made.get(threads);
    if (known !== undefined) return known;
    const result = make(threads);
    made.set(threads, result);
    return result;
  };
}
