import type { TopicPartition } from '../../common/types';
import { rangeAssign } from '../rangeAssignor';

/** A member of the group, as the leader sees it. */
export interface SubscribedMember {
  readonly memberId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<string>;
}

export type AssignorName = 'range' | 'roundrobin';

/** Partition ids by topic, ascending. */
type Partitions = ReadonlyMap<string, readonly number[]>;

/** The partitions of each member, by member id. Members without partitions are included. */
export type GroupAssignment = ReadonlyMap<string, readonly TopicPartition[]>;

/** Java's RangeAssignor and RoundRobinAssignor: they count members, not threads. */
export function assignToMembers(
  assignor: AssignorName,
  members: readonly SubscribedMember[],
  partitions: Partitions,
): GroupAssignment {
  const assignment = new Map<string, TopicPartition[]>(members.map(({ memberId }) => [memberId, []]));
  const inOrder = [...members].sort((a, b) => Number(rankOf(a) > rankOf(b)) - Number(rankOf(a) < rankOf(b)));
  const assign = assignor === 'range' ? assignRange : assignRoundRobin;
  for (const [memberId, at] of assign(inOrder, partitions)) assignment.get(memberId)?.push(at);
  return assignment;
}

/** The partitions of this member, divided among its streams by range. */
export function assignToStreams(
  mine: readonly TopicPartition[],
  threadsOf: (topic: string) => readonly string[],
): (TopicPartition & { readonly threadId: string })[] {
  const topics = [...new Set(mine.map(({ topic }) => topic))].map((topic) => ({
    topic,
    partitions: mine.filter((at) => at.topic === topic).map(({ partition }) => partition),
    threads: threadsOf(topic),
  }));
  const assigned: (TopicPartition & { threadId: string })[] = [];
  for (const [topic, owners] of rangeAssign(topics)) {
    for (const [partition, threadId] of owners) assigned.push({ topic, partition, threadId });
  }
  return assigned;
}

/** Static members keep their place in the order, and so their partitions, when they return with another member id. */
function rankOf({ memberId, instanceId }: SubscribedMember): string {
  return instanceId === null ? `1${memberId}` : `0${instanceId}`;
}

function* assignRange(
  members: readonly SubscribedMember[],
  partitions: Partitions,
): Generator<readonly [string, TopicPartition]> {
  for (const [topic, ids] of partitions) {
    const subscribers = members.filter(({ topics }) => topics.has(topic));
    const share = Math.floor(ids.length / subscribers.length);
    const extras = ids.length % subscribers.length;
    for (const [index, { memberId }] of subscribers.entries()) {
      const start = share * index + Math.min(index, extras);
      for (const partition of ids.slice(start, start + share + (index < extras ? 1 : 0))) {
        yield [memberId, { topic, partition }];
      }
    }
  }
}

function* assignRoundRobin(
  members: readonly SubscribedMember[],
  partitions: Partitions,
): Generator<readonly [string, TopicPartition]> {
  let turn = 0;
  for (const [topic, ids] of [...partitions].sort(([a], [b]) => Number(a > b) - Number(a < b))) {
    if (!members.some(({ topics }) => topics.has(topic))) continue;
    for (const partition of ids) {
      while (members[turn % members.length]?.topics.has(topic) !== true) turn += 1;
      yield [members[turn % members.length]?.memberId ?? '', { topic, partition }];
      turn += 1;
    }
  }
}
