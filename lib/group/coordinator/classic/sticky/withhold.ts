import { keyOf } from '../../../../common/partitionNames';
import { type ClaimingMember, type Plan, rightfulOwners } from './claims';

/**
 * The plan without the partitions that another member may still be reading. That member misses them in its own
 * assignment, releases them and joins again; the next round gives them out.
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
