import type { Holder, Holding } from './Holder';
import type { MemberBits } from './pools';

/**
 * Moves partitions along chains of members, in which each takes one partition and gives one. Only the loads at the two
 * ends change. A member reaches itself, and those to which such a chain leads.
 *
 * The floors spare most of the searching. A move leaves them true: it opens new ways only for those who reached the
 * chain, and only to members that the giver reached. The former reached the taker already, and none of the latter is
 * lighter than the taker was.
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
   * Moves one partition from the giver to the nearest member whose load is the giver's floor, and which is therefore
   * the lightest that it reaches. If there is none, the floor rises.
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

  /** Breadth first. If it finds nobody, it raises the floors of all that it went through. */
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
            // The search need not go on behind a member with a higher floor.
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
