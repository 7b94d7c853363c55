import { keyOf } from '../../../../common/partitionNames';
import type { TopicPartition } from '../../../../common/types';

/** A member of the group, with the partitions that it says it owns. */
export interface ClaimingMember {
  readonly memberId: string;
  readonly topics: ReadonlySet<string>;
  readonly owned: readonly TopicPartition[];
  /** The generation in which the member received `owned`, or -1 if it is unknown. */
  readonly generation: number;
}

/** The partitions of each member, by member id. */
export type Plan = ReadonlyMap<string, readonly TopicPartition[]>;

/**
 * Returns the owner of each partition that at least one member says it owns. The result maps partition keys to member
 * ids.
 *
 * If several members list a partition, the member with the highest generation wins, and a tie maps to null. If only one
 * member lists it, that member wins even with an old generation, because it may merely have missed a SyncGroup.
 */
export function rightfulOwners(members: readonly ClaimingMember[]): ReadonlyMap<string, string | null> {
  const owners = new Map<string, string | null>();
  const generations = new Map<string, number>();
  for (const { memberId, owned, generation } of members) {
    for (const key of owned.map(keyOf)) {
      const highest = generations.get(key) ?? -Infinity;
      if (generation > highest) {
        owners.set(key, memberId);
        generations.set(key, generation);
      } else if (generation === highest && owners.get(key) !== memberId) {
        owners.set(key, null);
      }
    }
  }
  return owners;
}
