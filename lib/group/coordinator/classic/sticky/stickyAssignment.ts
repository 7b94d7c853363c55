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
 * Divides the partitions as evenly as the subscriptions allow, and takes few from their owners: with equal
 * subscriptions, as few as possible. The plan includes every member, and does not depend on the order of the input. The
 * event loop keeps turning meanwhile, so that heartbeats go on.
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

/** The partitions that exist, sorted, each with its rightful owner if that still subscribes to the topic. */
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
 * Decides how many partitions of each pool each member gets.
 *
 * The best plans are those with the smallest sum of squared loads. A plan is one of them exactly if no member reaches
 * another that has at least two partitions fewer: the difference to a better plan consists of chains, and one of them
 * must lower the sum. The second step below ends in that state.
 *
 * If a best plan exists that takes nothing from an owner, the first step finds one, and the second does nothing. So an
 * unchanged group moves nothing. Nor does the second round of a cooperative rebalance, because the plan of the first
 * round is such a plan.
 */
async function balance(holders: readonly Holder[], pools: readonly Pool[], slice: WorkSlice): Promise<void> {
  await placeFree(holders, pools, slice);
  await takeFromHeaviest(holders, slice);
}

/**
 * Gives each free partition to the lightest member that it reaches while all owned partitions stay. These are the
 * cheapest augmenting paths of a flow, so the result is the most even one that takes nothing from an owner.
 */
async function placeFree(
  holders: readonly Holder[],
  pools: readonly Pool[],
  slice: WorkSlice,
): Promise<void> {
  const chains = new Chains(holders, ({ count, owned }) => count > owned);
  // Those with little choice come first, so that few have to make room later.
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
 * Lets each member, from the heaviest down, give to the lightest that it reaches, if that has at least two fewer. Each
 * move lowers the sum of squares. Floors only rise, so a member that cannot give never can later: one pass is enough.
 */
async function takeFromHeaviest(holders: readonly Holder[], slice: WorkSlice): Promise<void> {
  const chains = new Chains(holders, ({ count }) => count > 0);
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
