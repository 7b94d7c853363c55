import type { TopicPartition } from '../common/types';
import type { Claim } from '../consumption/Claim';
import { threadId } from './consumerId';
import type { Subscription } from './subscription';

/** The streams of this member that can be given partitions, identified by their thread ids. */
export interface AvailableStreams {
  readonly threadsOf: (topic: string) => readonly string[];
  /** True if all topics share the same streams, which is the case with a topic filter. */
  readonly areShared: boolean;
}

export function streamsOf(consumerId: string, { pattern, subscription }: Subscription): AvailableStreams {
  const threads = new Map(
    Array.from(subscription, ([key, length]) => [
      key,
      Array.from({ length }, (_, n) => threadId(consumerId, n)),
    ]),
  );
  const [shared = []] = threads.values();
  const areShared = pattern !== 'static';
  return { threadsOf: (topic) => (areShared ? shared : (threads.get(topic) ?? [])), areShared };
}

/**
 * Assigns each partition in `added` to the stream with the fewest partitions. The partitions in `kept` count towards
 * the load, but do not move.
 */
export function spreadOverStreams(
  added: readonly TopicPartition[],
  kept: Claim['partitions'],
  { threadsOf, areShared }: AvailableStreams,
): Claim['partitions'] {
  const loads = new Map<string, number>();
  const keyFor = (topic: string, thread: string): string => (areShared ? thread : `${topic}/${thread}`);
  const loadOf = (topic: string, thread: string): number => loads.get(keyFor(topic, thread)) ?? 0;
  const count = (topic: string, thread: string): void =>
    void loads.set(keyFor(topic, thread), loadOf(topic, thread) + 1);
  for (const at of kept) count(at.topic, at.threadId);
  return added.flatMap(({ topic, partition }) => {
    const threads = threadsOf(topic);
    if (threads.length === 0) return [];
    const thread = threads.reduce((least, one) => (loadOf(topic, one) < loadOf(topic, least) ? one : least));
    count(topic, thread);
    return { topic, partition, threadId: thread };
  });
}
