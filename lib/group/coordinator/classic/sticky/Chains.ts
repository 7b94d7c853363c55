import type { Holder, Holding } from './Holder';
import type { MemberBits } from './pools';

/**
 * Balances load by moving partitions along chains of members. Each member in the middle of a chain takes one partition
 * and gives one, so only the loads at the two ends change. A member "reaches" itself, and every member to which such a
 * chain leads.
 *
 * Each member has a floor: a lower bound on the loads of the members that it reaches. Floors avoid most of the
 * searching, and stay valid after a move. A move creates new chains only from members that already reached the moved
 * chain, and so its taker, and only to members that the giver reached, none of which has a smaller load than the taker
 * had.
 */
export class Chains {
  readonly #holders: readonly Holder[];
  readonly #mayGive: (holding: Holding) => boolean;
  readonly #seen: MemberBits;

  constructor(holders: readonly Holder[], mayGive: (holding: Holding) => boolean) {
    this.#holders = holders;
    this.#mayGive = mayGive;
    this.#seen = new Int32Array(Math.ceil(holders.length / 32));
    for (const holder of holders) holder.floor = 0;
  }

  /**
   * Moves one partition from `giver` along the shortest chain to a member whose load equals `giver.floor`, the lowest
   * load that it could reach. If there is no such member, raises the floor instead.
   */
  giveOrRaiseFloor(giver: Holder): void {
    let taker = this.#search(giver);
    while (taker !== giver && taker?.from !== undefined) {
      const { pool, holder } = taker.from;
      taker.add(pool, 1);
      holder.add(pool, -1);
      taker = holder;
    }
  }

  /**
   * Searches breadth-first for a reachable member whose load equals `giver.floor`. If there is none, raises the floors
   * of all visited members and returns undefined.
   */
  #search(giver: Holder): Holder | undefined {
    const seen = this.#seen.fill(0);
    const search = Symbol();
    const goal = giver.floor;
    const reached = [giver];
    let floor = Infinity;
    for (const holder of reached) {
      for (const holding of holder.holdings.values()) {
        if (holding.pool.lastSearch === search || !this.#mayGive(holding)) continue;
        holding.pool.lastSearch = search;
        const { subscribers } = holding.pool;
        for (let word = 0; word < seen.length; word++) {
          let unseen = (subscribers[word] ?? 0) & ~(seen[word] ?? 0);
          for (; unseen !== 0; unseen &= unseen - 1) {
            const bit = unseen & -unseen;
            seen[word] = (seen[word] ?? 0) | bit;
            const next = this.#holders[word * 32 + 31 - Math.clz32(bit)];
            if (next === undefined) continue;
            next.from = holding;
            if (next.load === goal) return next;
            // Do not search beyond a member whose floor is above the goal, because it reaches no member with a load
            // that low.
            if (next.floor <= goal && next !== giver) reached.push(next);
            floor = Math.min(floor, next.floor <= goal ? next.load : next.floor);
          }
        }
      }
    }
    for (const holder of reached) holder.floor = floor;
    return undefined;
  }
}
