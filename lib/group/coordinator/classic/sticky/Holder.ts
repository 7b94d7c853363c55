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
  /**
   * How many partitions the member has from each pool (a set of topics with the same subscribers). A pool is included
   * if the member has partitions from it now, or had some before the balancing.
   */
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

  /**
   * Makes the member pass on what it has just been given before what it owns. Otherwise it could trade one partition
   * for another in every round, and its rejoins would keep a slower member from ever receiving its assignment.
   */
  giveOwnedLast(): void {
    const owned = [...this.holdings.values()].filter(({ count, owned }) => count <= owned);
    for (const holding of owned) {
      this.holdings.delete(holding.pool);
      this.holdings.set(holding.pool, holding);
    }
  }

  add(pool: Pool, count: number): void {
    const holding = this.holdings.get(pool) ?? { pool, holder: this, owned: 0, count: 0 };
    holding.count += count;
    this.load += count;
    // Move this pool (a set of topics with the same subscribers) to the end of the map. Partitions are taken from this
    // member in the order of the map, so its pools then take turns in giving up a partition.
    this.holdings.delete(pool);
    if (holding.count > 0 || holding.owned > 0) this.holdings.set(pool, holding);
  }
}
