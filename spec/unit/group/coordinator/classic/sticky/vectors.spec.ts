import fixture from '../../../../../fixtures/sticky-vectors.json';
import {
  checkedRebalance,
  loadsOf,
  memberOf,
  movedBy,
  partitionsOf,
} from '../../../../../support/stickyRounds';

interface Vector {
  readonly name: string;
  readonly topics: Readonly<Record<string, number | undefined>>;
  readonly members: readonly {
    readonly id: string;
    readonly topics: readonly string[];
    readonly generation: number;
    readonly owned: Readonly<Record<string, readonly number[] | undefined>>;
  }[];
  readonly java: Readonly<Record<'rounds' | 'fewest' | 'most' | 'moved', number>>;
}

const VECTORS: readonly Vector[] = fixture.vectors;

async function rebalance(vector: Vector) {
  const members = vector.members.map(({ id, topics, owned, generation }) =>
    memberOf(id, topics, owned, generation),
  );
  const counts = Object.entries(vector.topics).map(([topic, count = 0]) => [topic, count] as const);
  return { members, ...(await checkedRebalance(members, partitionsOf(Object.fromEntries(counts)))) };
}

describe("the sticky assignor, compared with Java's", () => {
  it.each(VECTORS)('follows the rules and balances at least as well in $name', async (vector) => {
    const { last, faults } = await rebalance(vector);

    expect(faults).toEqual([]);
    expect(Math.min(...loadsOf(last))).toBeGreaterThanOrEqual(vector.java.fewest);
    expect(Math.max(...loadsOf(last))).toBeLessThanOrEqual(vector.java.most);
  });

  it.each(VECTORS.filter(({ name }) => name.includes('/equal/')))(
    'needs no more moves or rounds in $name',
    async (vector) => {
      const { members, first, last } = await rebalance(vector);
      const rounds = loadsOf(first).join() === loadsOf(last).join() ? 1 : 2;

      expect(movedBy(last, members).length).toBeLessThanOrEqual(vector.java.moved);
      expect(rounds).toBeLessThanOrEqual(vector.java.rounds);
    },
  );
});
