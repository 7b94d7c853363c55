import type { WorkSlice } from '../../../../common/WorkSlice';
import type { ClaimingMember } from './claims';

/**
 * A bit set of members: member `index` is bit `index % 32` of word `index / 32`. A large group has millions of
 * member-topic pairs, and a bit set processes 32 of them at once.
 */
export type MemberBits = Int32Array;

/** A set of topics with the same subscribers. For balancing, all their partitions are interchangeable. */
export interface TopicPool {
  readonly topics: string[];
  readonly subscribers: MemberBits;
}

/** Groups the topics by their subscribers. Keeps the order of the topics, and omits topics without subscribers. */
export async function poolsOf(
  members: readonly ClaimingMember[],
  topics: readonly string[],
  slice: WorkSlice,
): Promise<TopicPool[]> {
  const words = Math.ceil(members.length / 32);
  const table = new Int32Array(topics.length * words);
  const rows = new Map(topics.map((topic, index) => [topic, index * words]));
  const subscribe = (index: number, subscription: ReadonlySet<string>): void => {
    for (const topic of subscription) {
      const row = rows.get(topic);
      if (row === undefined) continue;
      const word = row + (index >> 5);
      table[word] = (table[word] ?? 0) | (1 << (index & 31));
    }
  };
  for (const [index, member] of members.entries()) {
    if (slice.isOver) await slice.next();
    subscribe(index, member.topics);
  }

  const pools = new Map<string, TopicPool>();
  for (const [topic, row] of rows) {
    if (slice.isOver) await slice.next();
    const subscribers = table.subarray(row, row + words);
    const key = Buffer.from(table.buffer, subscribers.byteOffset, subscribers.byteLength).toString('latin1');
    const pool = pools.get(key);
    if (pool !== undefined) pool.topics.push(topic);
    else if (subscribers.some((word) => word !== 0)) pools.set(key, { topics: [topic], subscribers });
  }
  return [...pools.values()];
}

export function sizeOf(members: MemberBits): number {
  let size = 0;
  for (const word of members) for (let bits = word; bits !== 0; bits &= bits - 1) size++;
  return size;
}
