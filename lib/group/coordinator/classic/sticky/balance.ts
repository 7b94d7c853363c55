import type { WorkSlice } from '../../../../common/WorkSlice';
import { Chains } from './Chains';
import { Holder, type Pool } from './Holder';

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
export async function balance(
  holders: readonly Holder[],
  pools: readonly Pool[],
  slice: WorkSlice,
): Promise<void> {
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
