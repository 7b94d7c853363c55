import { keyOf } from '../../lib/common/partitionNames';
import type { ClaimingMember, Plan } from '../../lib/group/coordinator/classic/sticky/claims';
import { stickyAssignment } from '../../lib/group/coordinator/classic/sticky/stickyAssignment';
import { withhold } from '../../lib/group/coordinator/classic/sticky/withhold';

export type Partitions = ReadonlyMap<string, readonly number[]>;

/** Builds the partition lists of topics from their partition counts. */
export function partitionsOf(counts: Readonly<Record<string, number>>): Partitions {
  return new Map(
    Object.entries(counts).map(([topic, length]) => [topic, Array.from({ length }, (_, n) => n)]),
  );
}

export function memberOf(
  memberId: string,
  topics: Iterable<string>,
  owned: Readonly<Record<string, readonly number[] | undefined>> = {},
  generation = 1,
): ClaimingMember {
  const claims = Object.entries(owned).flatMap(([topic, ids = []]) =>
    ids.map((partition) => ({ topic, partition })),
  );
  return { memberId, topics: new Set(topics), owned: claims, generation };
}

/** Copies the members. Each copy owns the partitions that `plan` assigns to it, as it would when it next rejoins. */
export function owning(members: readonly ClaimingMember[], plan: Plan): ClaimingMember[] {
  return members.map((member) => ({ ...member, owned: plan.get(member.memberId) ?? [], generation: 100 }));
}

/** Returns the assignment that the leader hands out in one round of a cooperative rebalance. */
export async function round(members: readonly ClaimingMember[], partitions: Partitions): Promise<Plan> {
  return withhold(await stickyAssignment(members, partitions), members);
}

export function loadsOf(plan: Plan): number[] {
  return Array.from(plan.values(), ({ length }) => length);
}

function claimantsOf(members: readonly ClaimingMember[], key: string): ClaimingMember[] {
  return members.filter(({ owned }) => owned.some((at) => keyOf(at) === key));
}

function entriesOf(plan: Plan): { memberId: string; topic: string; key: string }[] {
  return [...plan].flatMap(([memberId, all]) =>
    all.map((at) => ({ memberId, topic: at.topic, key: keyOf(at) })),
  );
}

/**
 * Returns the partitions that the plan moves away from their previous owner. If several members claim a partition, any
 * claimant with the highest generation counts as its previous owner.
 */
export function movedBy(plan: Plan, members: readonly ClaimingMember[]): string[] {
  return entriesOf(plan).flatMap(({ memberId, key }) => {
    const claimants = claimantsOf(members, key);
    const own = claimants.find((claimant) => claimant.memberId === memberId)?.generation ?? -Infinity;
    return claimants.some(({ generation }) => generation > own) ? [key] : [];
  });
}

/**
 * Runs both rounds of a cooperative rebalance, and returns their assignments as `first` and `last`. `faults` lists any
 * violations, such as a partition that is assigned twice. The checks share no logic with the assignor.
 */
export async function checkedRebalance(
  members: readonly ClaimingMember[],
  partitions: Partitions,
): Promise<{ first: Plan; last: Plan; faults: string[] }> {
  const eager = await stickyAssignment(members, partitions);
  const first = withhold(eager, members);
  const last = await round(owning(members, first), partitions);
  const early = entriesOf(first).filter(({ memberId, key }) => {
    const claimants = claimantsOf(members, key);
    const own = claimants.find((claimant) => claimant.memberId === memberId)?.generation ?? -Infinity;
    return claimants.some((other) => other.memberId !== memberId && other.generation >= own);
  });
  const faults = [
    ...faultsOf(eager, members, partitions).map((fault) => `the plan: ${fault}`),
    ...early.map(({ key }) => `the first round hands over ${key}`),
    ...faultsOf(last, members, partitions).map((fault) => `the second round: ${fault}`),
    ...movedBy(last, owning(members, first)).map((key) => `the second round moves ${key}`),
  ];
  return { first, last, faults };
}

function faultsOf(plan: Plan, members: readonly ClaimingMember[], partitions: Partitions): string[] {
  const faults: string[] = [];
  const due = [...partitions]
    .filter(([topic]) => members.some(({ topics }) => topics.has(topic)))
    .flatMap(([topic, ids]) => ids.map((partition) => keyOf({ topic, partition })));
  const given = entriesOf(plan).map(({ key }) => key);
  if (given.sort().join() !== due.sort().join()) faults.push('not every partition is given out once');

  const heldBy = ({ memberId }: ClaimingMember) => plan.get(memberId) ?? [];
  for (const member of members) {
    if (!plan.has(member.memberId)) faults.push(`${member.memberId} is missing`);
    if (heldBy(member).some(({ topic }) => !member.topics.has(topic))) {
      faults.push(`${member.memberId} gets a topic that it does not subscribe to`);
    }
    const reached = new Set([member]);
    for (const giver of reached) {
      for (const taker of members)
        if (heldBy(giver).some(({ topic }) => taker.topics.has(topic))) reached.add(taker);
    }
    if ([...reached].some((taker) => heldBy(taker).length <= heldBy(member).length - 2)) {
      faults.push(`${member.memberId} could pass a partition on to a member with two fewer`);
    }
  }
  return faults;
}
