import type { Holder, Holding } from './Holder';
import type { MemberBits } from './pools';

/**
 * Balances the members' loads (their numbers of partitions) by moving partitions along chains. In a chain, each member
 * passes one partition to the next. So only the first member (the giver) and the last (the taker) change their load.
 *
 * Member A "reaches" member B if a chain leads from A to B, or if A is B. Each member has a "floor", which is a lower
 * bound on the loads of all members that it reaches. Floors let most searches be skipped.
 *
 * A move can create new chains, but the floors stay valid. Suppose that a move lets A reach B for the first time. Then
 * A reached the taker before the move, and the giver reached B. The taker had the lowest load that the giver could
 * reach. So B's load is at least the taker's old load, which is at least A's floor.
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
   * Tries to move one partition from `giver` to the least loaded possible receiver, directly or through the shortest
   * chain of other members. `giver.floor` is a lower bound on the receiver's number of partitions. If every receiver
   * has more than that, the method moves nothing, and raises `giver.floor` instead.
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
   * Searches breadth-first for a member that can take a partition from `giver`, directly or through other members.
   * `giver.floor` is a lower bound on the partition counts of such members, and only a member with exactly that count
   * is accepted. If there is none, the method raises the `floor` of the members that it has searched from, and returns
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
            // Do not search beyond `next` if every member reachable from there has more than `goal` partitions.
            // `next.floor` is a lower bound on the partition counts of those members.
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
