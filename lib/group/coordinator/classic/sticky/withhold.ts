import { keyOf } from '../../../../common/partitionNames';
import { type ClaimingMember, type Plan, rightfulOwners } from './claims';

/**
 * Returns the planned assignment without the partitions that their previous owners may still be consuming. A previous
 * owner sees that such a partition is missing from its assignment, releases the partition, and rejoins. The next
 * rebalance round then gives the partition to its new owner.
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
