import { excerpt } from '../../common/excerpt';
import { javaHashCode } from '../../common/javaString';
import type { ResolvedConfig } from '../../config/configTable';
import { byTopic, oncePerList, type Assignor, type TopicToAssign } from '../Assignor';
import { compareThreadIds } from '../consumerId';
import { THREAD_RANGE } from '../rangeAssignor';
import { roundRobinAssignor } from '../roundRobinAssignor';

/** Which JVM members use this order: those from 0.8.2 to 0.11, or those from 1.0 on. */
export type RoundRobinTextOrder = '0.8' | '1.0';

/**
 * The Scala connector orders partitions by the hash of TopicAndPartition.toString. If two hashes are equal, its order
 * depends on its own hash map, and so on its release and on the order in which it has read things. Not even two JVM
 * members agree there.
 */
export const THREAD_ROUND_ROBIN: Readonly<Record<RoundRobinTextOrder, Assignor>> = {
  '0.8': roundRobinAssignor(compareThreadIds, (at) => javaHashCode(`[${at.topic},${at.partition}]`)),
  '1.0': roundRobinAssignor(compareThreadIds, (at) => javaHashCode(`${at.topic}-${at.partition}`)),
};

export function assignorOf(config: ResolvedConfig): Assignor {
  const isRange = config['partition.assignment.strategy'].includes('range');
  return isRange ? THREAD_RANGE : THREAD_ROUND_ROBIN[config['roundrobin.text.order']];
}

/**
 * Why JVM members from 0.8.2 to 0.10.1 fail on these topics of a group; null if they do not. They accept only groups in
 * which all topics have the same threads. Members of 0.8.2 also require at least one topic.
 */
export function refusedByOldMembers(topics: readonly TopicToAssign[]): string | null {
  // Sorted, so that the text stays the same while members come and go, and is logged only once.
  const [first, ...others] = topics.filter(({ subscribers }) => subscribers.length > 0).sort(byTopic);
  if (first === undefined) return 'no member subscribes to any topic';
  const textOf = oncePerList(threadsText);
  const other = others.find(({ subscribers }) => textOf(subscribers) !== textOf(first.subscribers));
  if (other === undefined) return null;
  return `the topics ${excerpt(first.topic)} and ${excerpt(other.topic)} do not have the same threads`;
}

/** Different for different sets, because a thread id contains no slash: it begins with a node name. */
function threadsText(subscribers: readonly string[]): string {
  return [...new Set(subscribers)].sort(compareThreadIds).join('/');
}
