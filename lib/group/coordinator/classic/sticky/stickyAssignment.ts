import { groupBy } from '../../../../common/groupBy';
import { keyOf } from '../../../../common/partitionNames';
import type { TopicPartition } from '../../../../common/types';
import { WorkSlice } from '../../../../common/WorkSlice';
import { Chains } from './Chains';
import { rightfulOwners, type ClaimingMember, type Plan } from './claims';
import { deal, type Placement } from './deal';
import { Holder, type Pool } from './Holder';
import { poolsOf, sizeOf } from './pools';

export type { ClaimingMember };

/**
 * Divides the partitions as evenly as the subscriptions allow, while moving few partitions from their owners (the
 * minimum, if all subscriptions are equal). The result includes every member, and does not depend on the order of the
 * input. The function yields to the event loop regularly, so that heartbeats continue.
 */
export async function stickyAssignment(
  members: readonly ClaimingMember[],
  partitions: ReadonlyMap<string, readonly number[]>,
): Promise<Plan> {
  const slice = new WorkSlice();
  const sorted = members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
  const placements = await placementsOf(members, partitions, slice);
  const holders = new Map(sorted.map(({ memberId }) => [memberId, new Holder()]));

  const pools = new Map<Pool, { placements: Placement[]; counts: Map<string, number> }>();
  for (const { topics, subscribers } of await poolsOf(sorted, [...placements.keys()], slice)) {
    const ofPool = topics.flatMap((topic) => placements.get(topic) ?? []);
    const byOwner = groupBy(ofPool, ({ owner }) => owner);
    const pool = {
      subscribers,
      subscriberCount: sizeOf(subscribers),
      free: byOwner.get(undefined)?.length ?? 0,
      lastSearch: undefined,
    };
    for (const [owner, owned] of byOwner)
      if (owner !== undefined) holders.get(owner)?.own(pool, owned.length);
    pools.set(pool, { placements: ofPool, counts: new Map() });
    if (slice.isOver) await slice.next();
  }

  await balance([...holders.values()], [...pools.keys()], slice);
  for (const [memberId, { holdings }] of holders) {
    for (const [pool, { count }] of holdings) pools.get(pool)?.counts.set(memberId, count);
    if (slice.isOver) await slice.next();
  }
  for (const pool of pools.values()) await deal(pool.placements, pool.counts, slice);

  if (slice.isOver) await slice.next();
  const plan = new Map(sorted.map(({ memberId }): [string, TopicPartition[]] => [memberId, []]));
  for (const { topic, partition, owner } of [...placements.values()].flat()) {
    if (owner !== undefined) plan.get(owner)?.push({ topic, partition });
  }
  return plan;
}

/**
 * Returns the sorted partitions of each topic, together with their current owners. A partition counts as unowned if its
 * owner no longer subscribes to the topic.
 */
async function placementsOf(
  members: readonly ClaimingMember[],
  partitions: ReadonlyMap<string, readonly number[]>,
  slice: WorkSlice,
): Promise<Map<string, Placement[]>> {
  const owners = rightfulOwners(members);
  const byId = new Map<string | null | undefined, ClaimingMember>(members.map((one) => [one.memberId, one]));
  const placements = new Map<string, Placement[]>();
  for (const topic of [...partitions.keys()].sort()) {
    if (slice.isOver) await slice.next();
    const ids = (partitions.get(topic) ?? []).toSorted((a, b) => a - b);
    const ofTopic = ids.map((partition) => {
      const owner = byId.get(owners.get(keyOf({ topic, partition })));
      return { topic, partition, owner: owner?.topics.has(topic) ? owner.memberId : undefined };
    });
    placements.set(topic, ofTopic);
  }
  return placements;
}

/**
 * Decides how many partitions each member gets from each pool (a set of topics with the same subscribers). The result
 * is as even as possible: it minimises the sum of the squares of the members' partition counts.
 *
 * `placeFree` first distributes the unowned partitions. If that is enough for an optimal result, no partition changes
 * its owner. So nothing moves in an unchanged group, or in the second round of a cooperative rebalance.
 *
 * `takeFromHeaviest` then moves partitions to members that have at least two fewer, directly or along a chain of
 * members (see `Chains`). Once no such move is left, the result is optimal, because the way to any better result would
 * include such a move.
 */
async function balance(holders: readonly Holder[], pools: readonly Pool[], slice: WorkSlice): Promise<void> {
  await placeFree(holders, pools, slice);
  await takeFromHeaviest(holders, slice);
}

/**
 * Gives each unowned partition to the least loaded member that can receive it. To make room, partitions that this
 * function has already placed may be passed on to other members, but previously owned partitions never move.
 *
 * This is the min-cost flow algorithm with cheapest augmenting paths. The result is therefore the most even plan that
 * takes no partition from its owner.
 */
async function placeFree(
  holders: readonly Holder[],
  pools: readonly Pool[],
  slice: WorkSlice,
): Promise<void> {
  const chains = new Chains(holders, ({ count, owned }) => count > owned);
  // Place the pools with the fewest subscribers first, so that fewer partitions have to be moved again later.
  for (const pool of pools.toSorted((a, b) => a.subscriberCount - b.subscriberCount)) {
    const nobody = new Holder();
    nobody.add(pool, pool.free);
    while (nobody.load > 0) {
      if (slice.isOver) await slice.next();
      chains.giveOrRaiseFloor(nobody);
    }
  }
}

/**
 * Evens out the members' loads (their numbers of partitions), starting with the most loaded member. Each member passes
 * partitions to its least loaded possible receiver, directly or through other members (see `Chains`). It stops when no
 * receiver has at least two partitions fewer. Every move lowers the sum of the squared loads.
 *
 * One pass is enough, because the lowest load among a member's possible receivers never falls. So a member that cannot
 * pass on a partition now cannot do so later.
 */
async function takeFromHeaviest(holders: readonly Holder[], slice: WorkSlice): Promise<void> {
  const chains = new Chains(holders, ({ count }) => count > 0);
  for (const holder of holders) holder.giveOwnedLast();
  for (let load = holders.reduce((most, holder) => Math.max(most, holder.load), 0); load >= 2; load--) {
    if (slice.isOver) await slice.next();
    for (const giver of holders.filter((holder) => holder.load === load)) {
      while (giver.load === load && giver.floor <= load - 2) {
        if (slice.isOver) await slice.next();
        chains.giveOrRaiseFloor(giver);
      }
    }
  }
}
