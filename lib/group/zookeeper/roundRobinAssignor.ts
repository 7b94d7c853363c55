import { excerpt } from '../../common/excerpt';
import { javaHashCode } from '../../common/javaString';
import type { TopicPartition } from '../../common/types';
import { type Assignment, type TopicToAssign, byTopic, oncePerList } from '../assignment';
import { compareThreadIds } from '../consumerId';

/** Which JVM members use this order: those from 0.8.2 to 0.11, or those from 1.0 on. */
export type RoundRobinTextOrder = '0.8' | '1.0';

/** The strings whose hashes order the partitions: Kafka's TopicAndPartition.toString. */
const TEXT_OF: Readonly<Record<RoundRobinTextOrder, (topic: string, partition: number) => string>> = {
  '0.8': (topic, partition) => `[${topic},${partition}]`,
  '1.0': (topic, partition) => `${topic}-${partition}`,
};

/** A partition with subscribers. */
interface WantedPartition extends TopicPartition {
  readonly hash: number;
  readonly threads: ReadonlySet<string>;
}

/**
 * Kafka's `roundrobin` strategy: the partitions of all topics, ordered by a hash, are assigned to the threads in turn.
 * A thread that does not subscribe to the topic is skipped, and the turn continues after the thread that got the
 * partition. Every member computes this independently, so each needs all topics of the group, including those it does
 * not subscribe to, each of them once.
 *
 * If two hashes are equal, the order in a JVM member depends on its own hash map, and so on its release and on the
 * order in which it has read things. Not even two JVM members agree there. Here the topic and the partition number
 * decide.
 */
export function roundRobinAssign(
  topics: readonly TopicToAssign[],
  textOrder: RoundRobinTextOrder,
): Assignment {
  const assignment: Assignment = new Map(topics.map(({ topic }) => [topic, new Map<number, string>()]));
  const lists = new Set(topics.map(({ threads }) => threads));
  const circle = [...new Set([...lists].flat())].sort(compareThreadIds);
  let turn = 0;
  for (const { topic, partition, threads } of inHashOrder(topics, textOrder)) {
    const taker = nextThread(circle, turn, threads);
    assignment.get(topic)?.set(partition, taker.thread);
    turn = taker.index + 1;
  }
  return assignment;
}

/**
 * Why JVM members from 0.8.2 to 0.10.1 fail on these topics of a group; null if they do not. They accept only groups in
 * which all topics have the same threads. Members of 0.8.2 also require at least one topic.
 */
export function refusedByOldMembers(topics: readonly TopicToAssign[]): string | null {
  // Sorted, so that the text stays the same while members come and go, and is logged only once.
  const [first, ...others] = topics.filter(({ threads }) => threads.length > 0).sort(byTopic);
  if (first === undefined) return 'no member subscribes to any topic';
  const textOf = oncePerList(threadsText);
  const other = others.find(({ threads }) => textOf(threads) !== textOf(first.threads));
  if (other === undefined) return null;
  return `the topics ${excerpt(first.topic)} and ${excerpt(other.topic)} do not have the same threads`;
}

function inHashOrder(topics: readonly TopicToAssign[], textOrder: RoundRobinTextOrder): WantedPartition[] {
  const wanted = topics.filter(({ threads }) => threads.length > 0);
  const setOf = oncePerList((ids) => new Set(ids));
  const all = wanted.flatMap(({ topic, partitions, threads: ids }) => {
    const threads = setOf(ids);
    return Array.from(new Set(partitions), (partition) => ({
      topic,
      partition,
      threads,
      hash: javaHashCode(TEXT_OF[textOrder](topic, partition)),
    }));
  });
  return all.sort((a, b) => a.hash - b.hash || compareByName(a, b));
}

function compareByName(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** The first thread in the circle, starting at `turn`, that is one of `threads`. */
function nextThread(
  circle: readonly string[],
  turn: number,
  threads: ReadonlySet<string>,
): { readonly thread: string; readonly index: number } {
  for (let step = 0; step < circle.length; step++) {
    const index = (turn + step) % circle.length;
    const thread = circle[index];
    if (thread !== undefined && threads.has(thread)) return { thread, index };
  }
  throw new RangeError('None of the threads is in the circle');
}

/** Different for different sets, because a thread id contains no slash: it begins with a node name. */
function threadsText(threads: readonly string[]): string {
  return [...new Set(threads)].sort(compareThreadIds).join('/');
}
