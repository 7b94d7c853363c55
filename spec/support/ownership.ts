import type { ZookeeperAdmin } from './cluster/ZookeeperAdmin';
import { waitFor } from './waitFor';

/**
 * The expected `range` assignment of one topic ("topic/partition" to thread id), computed without the code under test.
 */
export function rangeOf(topic: string, partitions: number, threads: readonly string[]): Map<string, string> {
  const sorted = [...threads].sort();
  const share = Math.floor(partitions / sorted.length);
  const extras = partitions % sorted.length;
  const owners = sorted.flatMap((thread, index) =>
    Array.from({ length: share + (index < extras ? 1 : 0) }, () => thread),
  );
  return new Map(owners.map((thread, partition) => [`${topic}/${partition}`, thread]));
}

/** A topic with the ids of all threads that subscribe to it. */
export interface WantedTopic {
  readonly topic: string;
  readonly partitions: number;
  readonly threads: readonly string[];
}

/**
 * The expected `roundrobin` assignment of a group, computed without the code under test. The partitions of all topics
 * are ordered by the Java hash codes of their names. `textOrder` selects the format of those names:
 * "[topic,partition]" as in Kafka 0.8 to 0.11, or "topic-partition" as in Kafka 1.0 and later.
 */
export function roundRobinOf(topics: readonly WantedTopic[], textOrder: '0.8' | '1.0'): Map<string, string> {
  const all = topics.flatMap(({ topic, partitions, threads }) =>
    Array.from({ length: partitions }, (_, partition) => ({
      at: `${topic}/${partition}`,
      threads,
      hash: javaHash(textOrder === '0.8' ? `[${topic},${partition}]` : `${topic}-${partition}`),
    })),
  );
  let circle = [...new Set(topics.flatMap(({ threads }) => threads))].sort();
  const owners = new Map<string, string>();
  for (const { at, threads } of all.sort((a, b) => a.hash - b.hash)) {
    const index = circle.findIndex((thread) => threads.includes(thread));
    owners.set(at, circle[index] ?? '');
    circle = [...circle.slice(index + 1), ...circle.slice(0, index + 1)];
  }
  return owners;
}

function javaHash(text: string): number {
  return Buffer.from(text, 'ascii').reduce((hash, code) => (Math.imul(31, hash) + code) | 0, 0);
}

/**
 * Reads from ZooKeeper which thread owns each partition of `topics` (default: all topics of the group). Returns the
 * thread ids by "topic/partition".
 */
export async function ownersOf(
  zookeeper: ZookeeperAdmin,
  group: string,
  topics?: readonly string[],
): Promise<Map<string, string>> {
  const owners = new Map<string, string>();
  for (const topic of topics ?? (await zookeeper.children(`/consumers/${group}/owners`))) {
    const path = `/consumers/${group}/owners/${topic}`;
    for (const partition of await zookeeper.children(path)) {
      const node = await zookeeper.get(`${path}/${partition}`);
      if (node !== null) owners.set(`${topic}/${partition}`, node.data?.toString() ?? '');
    }
  }
  return owners;
}

/** The offset that a group has stored in ZooKeeper, as text; null if there is none. */
export async function storedOffset(
  zookeeper: ZookeeperAdmin,
  group: string,
  topic: string,
  partition = 0,
): Promise<string | null> {
  const node = await zookeeper.get(`/consumers/${group}/offsets/${topic}/${partition}`);
  return node?.data?.toString() ?? null;
}

/** A group member, running any client, that reports which partitions it owns. */
export interface OwningMember {
  readonly consumerId: string;
  /** Thread ids by "topic/partition", as reported by the member. */
  readonly owned: ReadonlyMap<string, string>;
  readonly log: string;
}

/**
 * Resolves when both the owner nodes in ZooKeeper and the members' own reports match the expected `range` assignment.
 * Each member must have exactly one stream.
 */
export async function untilRanges(
  zookeeper: ZookeeperAdmin,
  { group, topic, partitions }: { group: string; topic: string; partitions: number },
  members: readonly OwningMember[],
  timeoutMs = 60_000,
): Promise<void> {
  const threads = members.map(({ consumerId }) => `${consumerId}-0`);
  const wanted = rangeOf(topic, partitions, threads);
  await waitFor(
    async () =>
      asText(await ownersOf(zookeeper, group, [topic])) === asText(wanted) &&
      members.every((member) => knowsItsOwn(member, wanted)),
    {
      timeoutMs,
      description: `owners ${asText(wanted)}`,
      details: () => members.map(({ log }) => log).join('\n'),
    },
  );
}

/**
 * Whether the partitions and threads that a member reports are exactly its share of `owners`, which maps each
 * "topic/partition" of the group to a thread id.
 */
export function knowsItsOwn(
  { consumerId, owned }: OwningMember,
  owners: ReadonlyMap<string, string>,
): boolean {
  const own = [...owners].filter(([, thread]) => thread.startsWith(`${consumerId}-`));
  return asText(owned) === asText(new Map(own));
}

export function asText(owners: ReadonlyMap<string, string>): string {
  return JSON.stringify([...owners].sort());
}
