import { excerpt } from '../../common/excerpt';
import { javaHashCode } from '../../common/javaString';
import type { ResolvedConfig } from '../../config/configTable';
import { byTopic, oncePerList, type Assignor, type TopicToAssign } from '../Assignor';
import { compareThreadIds } from '../consumerId';
import { THREAD_RANGE } from '../rangeAssignor';
import { roundRobinAssignor } from '../roundRobinAssignor';

/**
 * Selects the partition order for `roundrobin`: that of JVM consumers 0.8.2 to 0.11 (`0.8`), or 1.0 and later (`1.0`).
 */
export type RoundRobinTextOrder = '0.8' | '1.0';

/**
 * The `roundrobin` assignors that produce the same assignment as the Scala consumer. That consumer orders partitions by
 * the hash of TopicAndPartition.toString.
 *
 * If two partitions have the same hash, the results may differ. The Scala consumer's order then depends on its internal
 * hash map, which varies with the release and with the order in which the partitions were read. Even two Scala
 * consumers can disagree in that case.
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
 * Returns the reason why JVM members from 0.8.2 to 0.10.1 would refuse to assign these topics with `roundrobin`, or
 * null if there is none. Those releases require that the same consumer threads subscribe to every topic. Release 0.8.2
 * also requires at least one topic.
 */
export function refusedByOldMembers(topics: readonly TopicToAssign[]): string | null {
  // Sort the topics, so that the message stays the same while members come and go, and is logged only once.
  const [first, ...others] = topics.filter(({ subscribers }) => subscribers.length > 0).sort(byTopic);
  if (first === undefined) return 'no member subscribes to any topic';
  const textOf = oncePerList(threadsText);
  const other = others.find(({ subscribers }) => textOf(subscribers) !== textOf(first.subscribers));
  if (other === undefined) return null;
  return `the topics ${excerpt(first.topic)} and ${excerpt(other.topic)} do not have the same threads`;
}

/**
 * Returns a string that identifies a set of threads. The slash is a safe separator, because no thread id contains a
 * slash: an id consists of the consumer's znode name, a hyphen and a number.
 */
function threadsText(subscribers: readonly string[]): string {
  return [...new Set(subscribers)].sort(compareThreadIds).join('/');
}
