/** Computes which partitions each member should own after a rebalance, without using the code under test. */
import { LocalMember } from '../members/LocalMember';
import { asText, rangeOf, roundRobinOf } from '../ownership';
import { ownedBy, streamsOf, type Member, type Reading } from './Member';

/** The assignment strategy of all members: `range`, or `roundrobin` with a value for `roundrobin.text.order`. */
export type Strategy = 'range' | { readonly textOrder: '0.8' | '1.0' };

export interface GroupState {
  /** The number of partitions of each topic. */
  readonly topics: ReadonlyMap<string, number>;
  readonly members: readonly (readonly [Member, Reading])[];
  readonly strategy: Strategy;
}

/** Returns the thread id that should own each subscribed "topic/partition" in a ZooKeeper group. */
export function expectedOwners({ topics, members, strategy }: GroupState): Map<string, string> {
  const read = Array.from(topics, ([topic, partitions]) => {
    const threads = members.flatMap(([{ consumerId }, reading]) =>
      Array.from({ length: streamsOf(reading, topic) }, (_, n) => `${consumerId}-${n}`),
    );
    return { topic, partitions, threads };
  }).filter(({ threads }) => threads.length > 0);
  if (strategy !== 'range') return roundRobinOf(read, strategy.textOrder);
  return new Map(read.flatMap(({ topic, partitions, threads }) => [...rangeOf(topic, partitions, threads)]));
}

/** Whether each member of a ZooKeeper group reports exactly the partitions that `owners` assigns to that member. */
export function agreeWith(owners: ReadonlyMap<string, string>, { members, strategy }: GroupState): boolean {
  const part = (isIn: (at: string, thread: string) => boolean): Map<string, string> =>
    new Map([...owners].filter(([at, thread]) => isIn(at, thread)));
  return members.every(([member, reading]) => {
    const own = part((_, thread) => thread.startsWith(`${member.consumerId}-`));
    const threads = member instanceof LocalMember ? member.threads : member.owned;
    if (!('get' in threads)) return threads.toSorted().join() === [...own.keys()].sort().join();
    // With `range`, a member computes the assignment only for the topics that it subscribes to.
    const known = part((at) => strategy !== 'range' || streamsOf(reading, at.replace(/\/\d+$/, '')) > 0);
    return asText(threads) === asText(own) && asText(member.assigned ?? known) === asText(known);
  });
}

/**
 * Whether the members of a coordinator group have divided all partitions among themselves. The exact assignment depends
 * on which Kafka client the group leader runs, so only these rules are checked:
 * - Each partition has exactly one owner.
 * - With one topic, each member owns at least the average number of partitions, rounded down.
 * - With several topics, each member owns at least one partition.
 */
export function isShared(state: GroupState): boolean {
  const all = [...expectedOwners(state).keys()];
  const shares = state.members.map(([member]) => ownedBy(member));
  const isOneTopic = new Set(all.map((at) => at.replace(/\/\d+$/, ''))).size === 1;
  const min = isOneTopic ? Math.floor(all.length / shares.length) : 1;
  return shares.every(({ length }) => length >= min) && shares.flat().sort().join() === all.sort().join();
}
