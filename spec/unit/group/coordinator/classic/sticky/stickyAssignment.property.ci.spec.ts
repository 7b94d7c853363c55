import { keyOf } from '../../../../../../lib/common/partitionNames';
import type { ClaimingMember } from '../../../../../../lib/group/coordinator/classic/sticky/claims';
import { stickyAssignment } from '../../../../../../lib/group/coordinator/classic/sticky/stickyAssignment';
import { Draw } from '../../../../../support/Draw';
import {
  checkedRebalance,
  loadsOf,
  memberOf,
  movedBy,
  owning,
  type Partitions,
  partitionsOf,
  round,
} from '../../../../../support/stickyRounds';

const SEEDS = Array.from({ length: 1000 }, (_, seed) => seed);

interface Group {
  readonly members: readonly ClaimingMember[];
  readonly partitions: Partitions;
}

/** Claims may be double, repeated, stale, of topics that the member has left, and of partitions that do not exist. */
function groupOf(draw: Draw, subscriptions: 'equal' | 'random' | 'chain'): Group {
  const topics = Array.from({ length: draw.between(1, 8) }, (_, index) => `t${index}`);
  const partitions = partitionsOf(Object.fromEntries(topics.map((topic) => [topic, draw.number(10)])));
  const [density, claimed] = [draw.one([0.2, 0.5, 0.8]), draw.one([0, 0.5, 0.9, 1])];
  const members = Array.from({ length: draw.between(1, draw.chance(0.03) ? 70 : 9) }, (_, index) => {
    const chosen = {
      equal: topics,
      random: topics.filter(() => draw.chance(density)),
      chain: topics.slice(index, index + 2),
    }[subscriptions];
    const member = memberOf(
      `${draw.number(100)}-${index}`,
      [...chosen, 'deleted'],
      {},
      draw.one([-1, 4, 5, 5]),
    );
    return { ...member, owned: [...member.owned] };
  });
  const earlier = members.slice(draw.number(members.length));
  for (const topic of [...topics, 'deleted']) {
    const subscribers = earlier.filter((member) => member.topics.has(topic));
    for (let partition = -1; partition <= 10; partition++) {
      if (subscribers.length > 0 && draw.chance(claimed))
        draw.one(subscribers).owned.push({ topic, partition });
      if (subscriptions !== 'equal' && draw.chance(0.1)) draw.one(members).owned.push({ topic, partition });
    }
  }
  return { members, partitions };
}

function shuffled<T>(items: Iterable<T>, draw: Draw): T[] {
  const keyed = Array.from(items, (item) => ({ item, key: draw.number(2 ** 30) }));
  return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item);
}

describe('the sticky assignor, in random groups', () => {
  it.each(['equal', 'random', 'chain'] as const)(
    'reaches the best balance in two safe rounds, and then moves nothing, with %s subscriptions',
    async (subscriptions) => {
      for (const seed of SEEDS) {
        const { members, partitions } = groupOf(new Draw(seed), subscriptions);

        const { last, faults } = await checkedRebalance(members, partitions);
        const again = await round(owning(members, last), partitions);

        expect({ seed, faults, plan: [...again] }).toEqual({ seed, faults: [], plan: [...last] });
      }
    },
  );

  // A member that gives up a partition rejoins at once, which makes the coordinator refuse a slower member's SyncGroup.
  it.each(['equal', 'random', 'chain'] as const)(
    'stops taking partitions from the others while slow members miss their assignments, with %s subscriptions',
    async (subscriptions) => {
      const endless: number[] = [];
      for (const seed of SEEDS) {
        const draw = new Draw(seed);
        const group = groupOf(draw, subscriptions);
        // The group had settled before its first members came.
        const earlier = group.members.slice(draw.between(1, 2));
        let members = owning(group.members, await stickyAssignment(earlier, group.partitions));
        const slow = new Set(members.flatMap(({ memberId }) => (draw.chance(0.3) ? memberId : [])));

        let isRevoking = true;
        for (let rounds = 0; isRevoking && rounds < 50; rounds++) {
          const plan = await round(members, group.partitions);
          const next = members.map((one) => (slow.has(one.memberId) ? one : (owning([one], plan)[0] ?? one)));
          isRevoking = members.some(({ owned }, index) => {
            const kept = new Set(next[index]?.owned.map(keyOf));
            return owned.some((at) => !kept.has(keyOf(at)));
          });
          members = next;
        }
        if (isRevoking) endless.push(seed);
      }
      expect(endless).toEqual([]);
    },
  );

  it('moves as few partitions as possible with equal subscriptions', async () => {
    for (const seed of SEEDS) {
      const { members, partitions } = groupOf(new Draw(seed), 'equal');

      const plan = await stickyAssignment(members, partitions);

      // At best, those who own most get the larger shares.
      const shares = loadsOf(plan).sort((a, b) => b - a);
      const fewest = members
        .map(({ owned }) => owned.filter((at) => partitions.get(at.topic)?.includes(at.partition)).length)
        .sort((a, b) => b - a)
        .reduce((sum, owned, index) => sum + Math.max(0, owned - (shares[index] ?? 0)), 0);
      expect({ seed, moved: movedBy(plan, members).length }).toEqual({ seed, moved: fewest });
    }
  });

  it('spreads every topic evenly over a new group with equal subscriptions', async () => {
    for (const seed of SEEDS) {
      const { members, partitions } = groupOf(new Draw(seed), 'equal');

      const plan = await stickyAssignment(owning(members, new Map()), partitions);

      const uneven = [...partitions.keys()].filter((topic) => {
        const counts = Array.from(plan.values(), (all) => all.filter((at) => at.topic === topic).length);
        return Math.max(...counts) - Math.min(...counts) > 1;
      });
      expect({ seed, uneven }).toEqual({ seed, uneven: [] });
    }
  });

  it('makes the same plan for any order of members, topics, partitions and claims', async () => {
    for (const seed of SEEDS) {
      const draw = new Draw(seed);
      const { members, partitions } = groupOf(draw, draw.one(['equal', 'random', 'chain']));

      const plan = await stickyAssignment(members, partitions);
      const other = await stickyAssignment(
        shuffled(members, draw).map((member) => ({
          ...member,
          topics: new Set(shuffled(member.topics, draw)),
          owned: shuffled(member.owned, draw),
        })),
        new Map(shuffled(partitions, draw).map(([topic, ids]) => [topic, shuffled(ids, draw)])),
      );

      expect({ seed, plan: [...other] }).toEqual({ seed, plan: [...plan] });
    }
  });
});
