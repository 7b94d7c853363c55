import { groupBy } from '../../../../common/groupBy';
import type { TopicPartition } from '../../../../common/types';
import type { WorkSlice } from '../../../../common/WorkSlice';

/** A partition, with the id of the member that it is currently assigned to, if any. */
export interface Placement extends TopicPartition {
  owner: string | undefined;
}

interface Taker {
  readonly memberId: string;
  /** How many more partitions the member should get. */
  room: number;
  /** How many partitions the member has of the topic that is currently being distributed. */
  ofTopic: number;
}

/**
 * Sets the owners in `placements` so that each member gets its target number of partitions, changing as few owners as
 * possible.
 *
 * @param placements - the partitions of topics with the same subscribers, sorted by topic and partition id
 * @param counts - the target numbers, by member id. They add up to the number of partitions, and include every current
 *   owner.
 */
export async function deal(
  placements: readonly Placement[],
  counts: ReadonlyMap<string, number>,
  slice: WorkSlice,
): Promise<void> {
  const byOwner = groupBy(placements, ({ owner }) => owner);
  const released = new Map<string, number>();
  const takers = new Map<string | undefined, Taker>();
  for (const [memberId, count] of counts) {
    const owned = byOwner.get(memberId) ?? [];
    if (count > owned.length) takers.set(memberId, { memberId, room: count - owned.length, ofTopic: 0 });
    if (count < owned.length) release(owned, owned.length - count, released);
    if (slice.isOver) await slice.next();
  }

  const candidates = [...takers.values()];
  for (const ofTopic of groupBy(placements, ({ topic }) => topic).values()) {
    if (slice.isOver) await slice.next();
    for (const taker of ofTopic.map(({ owner }) => takers.get(owner))) if (taker) taker.ofTopic += 1;
    for (const placement of ofTopic.filter(({ owner }) => owner === undefined)) {
      const taker = candidates.reduce(preferredTaker);
      placement.owner = taker.memberId;
      taker.room -= 1;
      taker.ofTopic += 1;
      if (slice.isOver) await slice.next();
    }
    for (const taker of ofTopic.map(({ owner }) => takers.get(owner))) if (taker) taker.ofTopic = 0;
  }
}

/**
 * Takes `count` partitions away from one member. The member loses about the same fraction of each topic.
 *
 * Within a topic, the highest partition ids go first. This spreads the loss evenly over a cooperative member's streams,
 * because the member has dealt its partitions to them round-robin.
 *
 * If two topics tie, the partition comes from the topic that has lost fewer so far. The receiving members then get a
 * mix of topics.
 *
 * @param released - how many partitions of each topic have been taken from all members so far
 */
function release(owned: readonly Placement[], count: number, released: Map<string, number>): void {
  const ranked = [...groupBy(owned, ({ topic }) => topic)].flatMap(([topic, ofTopic]) =>
    ofTopic.map((placement, index) => ({
      placement,
      height: (index + 0.5) / ofTopic.length,
      released: released.get(topic) ?? 0,
    })),
  );
  ranked.sort((a, b) => b.height - a.height || a.released - b.released);
  for (const { placement } of ranked.slice(0, count)) {
    placement.owner = undefined;
    released.set(placement.topic, (released.get(placement.topic) ?? 0) + 1);
  }
}

/**
 * Returns which of two members should get the next partition of a topic. Each member has yet to receive `room`
 * partitions in total, and already has `ofTopic` partitions of this topic.
 *
 * The aim is to divide each topic in proportion to `room`: a member with room for 6 should get about twice as many as a
 * member with room for 3. So the member with the lower `(ofTopic + 1/2) / (ofTopic + room)` wins, and `a` wins a tie. A
 * member with no room always loses.
 */
function preferredTaker(a: Taker, b: Taker): Taker {
  if (a.room === 0 || b.room === 0) return a.room === 0 ? b : a;
  return (2 * b.ofTopic + 1) * (a.ofTopic + a.room) < (2 * a.ofTopic + 1) * (b.ofTopic + b.room) ? b : a;
}
