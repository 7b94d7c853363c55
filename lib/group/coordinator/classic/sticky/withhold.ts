import { keyOf } from '../../../../common/partitionNames';
import { type ClaimingMember, type Plan, rightfulOwners } from './claims';

/**
 * Returns the plan without the partitions that a different member may still be consuming. That member sees them missing
 * from its assignment, releases them and rejoins, and the next rebalance round assigns them.
 */
export function withhold(plan: Plan, members: readonly ClaimingMember[]): Plan {
  const owners = rightfulOwners(members);
  return new Map(
    Array.from(plan, ([memberId, partitions]) => [
      memberId,
      partitions.filter((at) => {
        const owner = owners.get(keyOf(at));
        return owner === undefined || owner === memberId;
      }),
    ]),
  );
}
