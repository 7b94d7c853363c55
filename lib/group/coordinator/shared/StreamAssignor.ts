import { groupBy } from '../../../common/groupBy';
import { keyOf } from '../../../common/partitionNames';
import type { TopicPartition } from '../../../common/types';
import type { Claim } from '../../../consumption/Claim';
import { entriesOf } from '../../Assignor';
import { THREAD_RANGE } from '../../rangeAssignor';
import { spreadOverStreams, type AvailableStreams } from '../../spreadOverStreams';
import type { WantedTopics } from './MemberSubscription';

type Divide = (partitions: readonly TopicPartition[], streams: AvailableStreams) => Claim['partitions'];

/**
 * Divides a member's partitions among its streams.
 *
 * If the application stops reading a stream, that stream's partitions are lent to the other streams until reading
 * resumes. Only these lent partitions move. All others stay on their streams, because the application may be waiting
 * for a stream to reach the end of its partitions.
 */
export class StreamAssignor {
  readonly #toAll: Divide;
  readonly #toActive: Divide;

  /** @param isCooperative - if true, a partition stays on its stream when other partitions are added or removed */
  constructor(isCooperative: boolean) {
    this.#toAll = isCooperative ? sticky() : byRange;
    this.#toActive = isCooperative ? sticky() : byRange;
  }

  assign(partitions: readonly TopicPartition[], { streams, isActive }: WantedTopics): Claim['partitions'] {
    const all = this.#toAll(partitions, streams);
    const unread = all.filter((at) => !isActive(at.topic, at.threadId));
    const threadsOf = (topic: string): string[] =>
      streams.threadsOf(topic).filter((thread) => isActive(topic, thread));
    return [
      ...all.filter((at) => isActive(at.topic, at.threadId)),
      ...this.#toActive(unread, { ...streams, threadsOf }),
    ];
  }
}

const byRange: Divide = (partitions, { threadsOf }) => {
  const topics = Array.from(
    groupBy(partitions, ({ topic }) => topic),
    ([topic, ofTopic]) => ({
      topic,
      partitions: ofTopic.map(({ partition }) => partition),
      subscribers: threadsOf(topic),
    }),
  );
  return entriesOf(THREAD_RANGE.assign(topics)).map(({ owner, ...at }) => ({ ...at, threadId: owner }));
};

/**
 * Returns an assignment function that keeps each partition on its previous stream, if that stream is still available.
 */
function sticky(): Divide {
  let last = new Map<string, string>();
  return (partitions, streams) => {
    const kept: Claim['partitions'][number][] = [];
    const added: TopicPartition[] = [];
    for (const { topic, partition } of partitions) {
      const threadId = last.get(keyOf({ topic, partition }));
      if (threadId !== undefined && streams.threadsOf(topic).includes(threadId))
        kept.push({ topic, partition, threadId });
      else added.push({ topic, partition });
    }
    const all = [...kept, ...spreadOverStreams(added, kept, streams)];
    last = new Map(all.map((at) => [keyOf(at), at.threadId]));
    return all;
  };
}
