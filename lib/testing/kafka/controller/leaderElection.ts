import type { Leadership, Partition } from '../cluster/Partition';

const NO_LEADER = -1;

export interface ElectionRules {
  /** Brokers that are alive. */
  readonly live: ReadonlySet<number>;
  /** As in unclean.leader.election.enable: without a live in-sync replica, any live replica may lead. */
  readonly isUncleanAllowed: boolean;
  /** True if the leader epoch stays the same when only a follower is lost. */
  readonly keepsEpoch: boolean;
}

/** The first live replica leads a new partition. Null if all replicas are dead. */
export function firstLeadership({ replicas }: Partition, live: ReadonlySet<number>): Leadership | null {
  const isr = replicas.filter((id) => live.has(id));
  const [leader] = isr;
  return leader === undefined ? null : { leader, leaderEpoch: 0, isr };
}

/** Removes dead brokers, and elects a new leader if necessary. Returns the same object if nothing changes. */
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
  // If only an in-sync replica may lead, the last ones are remembered until one of them is available again.
  return { leader: NO_LEADER, leaderEpoch, isr: isUncleanAllowed ? [] : isr };
}

/**
 * Adds all live replicas to the in-sync replicas: here, a replica is in sync as soon as its broker runs. Returns the same
 * object if nothing changes.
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
