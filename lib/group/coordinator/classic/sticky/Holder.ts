import type { MemberBits } from './pools';

/** A set of topics with the same subscribers, reduced to the numbers that the balancing needs. */
export interface Pool {
  readonly subscribers: MemberBits;
  readonly subscriberCount: number;
  /** The number of partitions without an owner. */
  readonly free: number;
  /** Identifies the last search in `Chains` that visited this pool. */
  lastSearch: symbol | undefined;
}

/** How many partitions a member has from one pool (a set of topics with the same subscribers). */
export interface Holding {
  readonly pool: Pool;
  readonly holder: Holder;
  /** How many of the pool's partitions the member owned before the balancing. */
  readonly owned: number;
  count: number;
}

/** A group member during balancing. It tracks only how many partitions the member has, not which ones. */
export class Holder {
  /** The member's partition counts, for each pool in which it has or previously owned partitions. */
  readonly holdings = new Map<Pool, Holding>();
  /** The member's total number of partitions. */
  load = 0;
  /**
   * A lower bound on the load of every member to which this member could pass a partition, directly or through others.
   * Used by `Chains`.
   */
  floor = 0;
  /**
   * The previous step on the search path in `Chains`: the member that would pass a partition to this one, and the pool
   * of topics that the partition would come from.
   */
  from: Holding | undefined = undefined;

  own(pool: Pool, owned: number): void {
    this.holdings.set(pool, { pool, holder: this, owned, count: owned });
    this.load += owned;
  }

  add(pool: Pool, count: number): void {
    const holding = this.holdings.get(pool) ?? { pool, holder: this, owned: 0, count: 0 };
    holding.count += count;
    this.load += count;
    // Move this pool (a set of topics with the same subscribers) to the end of the map. The balancing goes through the
    // map in order when it looks for a partition to take from this member. Moving the pool makes it take partitions
    // from all pools in rotation.
    this.holdings.delete(pool);
    if (holding.count > 0 || holding.owned > 0) this.holdings.set(pool, holding);
  }
}
