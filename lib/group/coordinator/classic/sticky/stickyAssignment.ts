import { groupBy } from '../../../../common/groupBy';
import { keyOf } from '../../../../common/partitionNames';
import type { TopicPartition } from '../../../../common/types';
import { WorkSlice } from '../../../../common/WorkSlice';
import { balance } from './balance';
import { type ClaimingMember, type Plan, rightfulOwners } from './claims';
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
  for (const [memberId, { shares }] of holders) {
    for (const [pool, { count }] of shares) pools.get(pool)?.counts.set(memberId, count);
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
