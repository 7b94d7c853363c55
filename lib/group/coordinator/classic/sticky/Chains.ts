import type { Holder, Holding } from './Holder';
import type { MemberBits } from './pools';

/**
 * Balances the members' loads (their numbers of partitions) by moving partitions along chains. In a chain, each member
 * passes one partition to the next. Only the first member (the giver) and the last (the taker) end up with a different
 * load. A member "reaches" itself, and every member to which a chain leads from it.
 *
 * Each member has a "floor": a lower bound on the loads of the members that it reaches. Floors let most searches be
 * skipped.
 *
 * Floors stay valid after a move. Any chain that the move creates starts at a member that already reached the taker. It
 * ends at a member that the giver reached, and none of those has a smaller load than the taker had.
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
   * Tries to move one partition from `giver` to the least loaded member that it can pass one to, directly or through
   * other members. `giver.floor` is a lower bound on that member's load. If a member with exactly that load is found,
   * the partition moves along the shortest chain. Otherwise nothing moves, and the bound is raised.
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
   * Searches breadth-first for a member to which `giver` can pass a partition, and whose load equals `giver.floor` (the
   * lower bound on the loads of such members). If there is none, raises the `floor` of all visited members, and returns
   * undefined.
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
            // `next.floor` is a lower bound on the loads of all members that `next` can pass a partition to. If it is
            // above the load that we are looking for, there is no need to search beyond `next`.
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
