import type { Holder, Holding } from './Holder';
import type { MemberBits } from './pools';

/**
 * Balances the members' loads (their numbers of partitions) by moving partitions along chains. Suppose that A has too
 * many partitions and C too few, but C subscribes to none of A's topics. Then A can pass a partition to B, and B
 * another one to C. Only the loads of the first member (the giver) and the last (the taker) change.
 *
 * A member "reaches" itself, and every member to which it could pass a partition in this way. Its `floor` is a lower
 * bound on the loads of the members that it reaches. A floor of 5 shows without a search that the member reaches nobody
 * with a load of 4. Most searches are skipped for that reason.
 *
 * Floors stay valid when a move creates new chains. Proof, for a move that lets X reach Y for the first time:
 *
 * 1. Before the move, X reached the taker, so the taker's load was at least X's floor.
 * 2. Before the move, the giver reached Y, and chose the least loaded taker. So Y's load was at least the taker's.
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
   * Tries to move one partition from `giver` to the least loaded member that can receive it, directly or through the
   * shortest chain of other members.
   *
   * `giver.floor` is the fewest partitions that such a receiver could have. If it is 3, the method looks for a receiver
   * with exactly 3. If there is none, it moves nothing, and raises `giver.floor` for the next call.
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
   * Searches breadth-first for a member that can take a partition from `giver`, directly or through other members. The
   * member must have exactly `giver.floor` partitions. That number is a lower bound: no possible receiver has fewer.
   *
   * Returns undefined if there is no such member. The search has then shown that this lower bound was too low. So it
   * raises the `floor` of `giver`, and of every member that it has searched through.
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
            // We are looking for a member with `goal` partitions. Every member that `next` can pass a partition to has
            // at least `next.floor`. So if `next.floor` is above `goal`, do not search beyond `next`.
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
