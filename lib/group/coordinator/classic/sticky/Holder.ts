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
export interface Share {
  readonly pool: Pool;
  readonly holder: Holder;
  /** Before the balancing. */
  readonly owned: number;
  count: number;
}

/** A member, as the balancing sees it: numbers of partitions. */
export class Holder {
  /** Of the pools in which it has or owned partitions. */
  readonly shares = new Map<Pool, Share>();
  /** The sum of its shares. */
  load = 0;
  /** For `Chains`: nobody that this member reaches has a smaller load. */
  floor = 0;
  /** For `Chains`: the share through which the search came here. */
  from: Share | undefined = undefined;

  own(pool: Pool, owned: number): void {
    this.shares.set(pool, { pool, holder: this, owned, count: owned });
    this.load += owned;
  }

  add(pool: Pool, count: number): void {
    const share = this.shares.get(pool) ?? { pool, holder: this, owned: 0, count: 0 };
    share.count += count;
    this.load += count;
    // A search tries the shares in their order. This one goes last, so that a member gives from its pools in turn.
    this.shares.delete(pool);
    if (share.count > 0 || share.owned > 0) this.shares.set(pool, share);
  }
}
