import type { MemberBits } from './pools';

/** A pool of topics, as the balancing sees it. */
export interface Pool {
  readonly subscribers: MemberBits;
  readonly subscriberCount: number;
  /** The number of partitions without an owner. */
  readonly free: number;
  /** For `Chains`: the last search that came here. */
  lastSearch: symbol | undefined;
}

/** How many partitions of a pool a member has. */
export interface Holding {
  readonly pool: Pool;
  readonly holder: Holder;
  /** Before the balancing. */
  readonly owned: number;
  count: number;
}

/** A member, as the balancing sees it: numbers of partitions. */
export class Holder {
  /** Of the pools in which it has or owned partitions. */
  readonly holdings = new Map<Pool, Holding>();
  /** The sum of its holdings. */
  load = 0;
  /** For `Chains`: nobody that this member reaches has a smaller load. */
  floor = 0;
  /** For `Chains`: the holding through which the search came here. */
  from: Holding | undefined = undefined;

  own(pool: Pool, owned: number): void {
    this.holdings.set(pool, { pool, holder: this, owned, count: owned });
    this.load += owned;
  }

  add(pool: Pool, count: number): void {
    const holding = this.holdings.get(pool) ?? { pool, holder: this, owned: 0, count: 0 };
    holding.count += count;
    this.load += count;
    // A search tries the holdings in their order. This one goes last, so that a member gives from its pools in turn.
    this.holdings.delete(pool);
    if (holding.count > 0 || holding.owned > 0) this.holdings.set(pool, holding);
  }
}
