import { groupBy } from '../../../../common/groupBy';
import type { TopicPartition } from '../../../../common/types';
import type { WorkSlice } from '../../../../common/WorkSlice';

/** A partition, and the id of the member that has it so far. */
export interface Placement extends TopicPartition {
  owner: string | undefined;
}

interface Taker {
  readonly memberId: string;
  /** How many more it gets. */
  room: number;
  /** How many it has of the topic that is being dealt. */
  ofTopic: number;
}

/**
 * Changes as few owners as possible so that each member has its number of a pool's partitions.
 *
 * @param placements - the pool's partitions, sorted by topic and number
 * @param counts - by member id; they add up to the number of partitions, and every owner has one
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
 * Takes the same fraction from each topic, the highest numbers first. The member's streams got them in turn, so they
 * stay balanced. In a tie, the topic of which the others have released least goes first, so that takers get a mix.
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
 * The one with room whose `(ofTopic + 1/2) / (ofTopic + room)` is lower, or the first. Choosing so divides a topic in
 * proportion to the room that each has.
 */
function preferredTaker(a: Taker, b: Taker): Taker {
  if (a.room === 0 || b.room === 0) return a.room === 0 ? b : a;
  return (2 * b.ofTopic + 1) * (a.ofTopic + a.room) < (2 * a.ofTopic + 1) * (b.ofTopic + b.room) ? b : a;
}
