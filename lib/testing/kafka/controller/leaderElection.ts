import type { Leadership, Partition } from '../cluster/Partition';

const NO_LEADER = -1;

export interface ElectionRules {
  /** Ids of the live brokers. */
  readonly live: ReadonlySet<number>;
  /** True if any live replica may become leader when no in-sync replica is alive (unclean.leader.election.enable). */
  readonly isUncleanAllowed: boolean;
  /** True if the leader epoch stays the same when a follower drops out of the in-sync replicas. */
  readonly keepsEpoch: boolean;
}

/** Elects the first live replica as the leader of a new partition. Returns null if no replica is alive. */
export function firstLeadership({ replicas }: Partition, live: ReadonlySet<number>): Leadership | null {
  const isr = replicas.filter((id) => live.has(id));
  const [leader] = isr;
  return leader === undefined ? null : { leader, leaderEpoch: 0, isr };
}

/**
 * Removes dead brokers from the in-sync replicas, and elects a new leader if the leader is dead. If nothing changes,
 * returns the `before` argument itself rather than a copy.
 */
export function withoutDead(
  { replicas }: Partition,
  before: Leadership,
  { live, isUncleanAllowed, keepsEpoch }: ElectionRules,
): Leadership {
  const { isr, leader } = before;
  const liveIsr = isr.filter((id) => live.has(id));
  const leaderEpoch = before.leaderEpoch + 1;
  if (live.has(leader)) {
    if (liveIsr.length === isr.length) return before;
    return { leader, leaderEpoch: keepsEpoch ? before.leaderEpoch : leaderEpoch, isr: liveIsr };
  }
  const liveReplicas = replicas.filter((id) => live.has(id));
  const clean = liveReplicas.find((id) => liveIsr.includes(id));
  if (clean !== undefined) return { leader: clean, leaderEpoch, isr: liveIsr };
  const [unclean] = liveReplicas;
  if (isUncleanAllowed && unclean !== undefined) return { leader: unclean, leaderEpoch, isr: [unclean] };
  if (leader === NO_LEADER) return before;
  // No replica can become the leader. If unclean elections are disabled, keep the list of in-sync replicas, so that one
  // of them can be elected when its broker comes back.
  return { leader: NO_LEADER, leaderEpoch, isr: isUncleanAllowed ? [] : isr };
}

/**
 * Adds all live replicas to the in-sync replicas, because an embedded replica is in sync as soon as its broker runs. If
 * there is nothing to add, returns the `now` argument itself rather than a copy.
 */
export function withReturned(
  { replicas }: Partition,
  now: Leadership,
  live: ReadonlySet<number>,
): Leadership {
  if (now.leader === NO_LEADER) return now;
  const returned = replicas.filter((id) => live.has(id) && !now.isr.includes(id));
  return returned.length === 0 ? now : { ...now, isr: [...now.isr, ...returned] };
}
