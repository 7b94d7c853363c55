import { keyOf } from '../../../../../../lib/common/partitionNames';
import type { ClaimingMember, Plan } from '../../../../../../lib/group/coordinator/classic/sticky/claims';
import { stickyAssignment } from '../../../../../../lib/group/coordinator/classic/sticky/stickyAssignment';
import {
  checkedRebalance,
  loadsOf,
  memberOf,
  movedBy,
  owning,
  partitionsOf,
} from '../../../../../support/stickyRounds';

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);

function shown(plan: Plan): Record<string, string> {
  return Object.fromEntries(Array.from(plan, ([memberId, all]) => [memberId, all.map(keyOf).join(' ')]));
}

async function planOf(members: readonly ClaimingMember[], counts: Record<string, number>) {
  return shown(await stickyAssignment(members, partitionsOf(counts)));
}

describe('stickyAssignment', () => {
  it('includes members that get nothing, and leaves out topics that nobody reads', async () => {
    const members = [memberOf('x', ['a']), memberOf('y', ['a', 'missing']), memberOf('z', [])];

    expect(await planOf(members, { a: 1, b: 2 })).toEqual({ x: 'a/0', y: '', z: '' });
    expect(await planOf(members, {})).toEqual({ x: '', y: '', z: '' });
    expect(await planOf([], { a: 1 })).toEqual({});
  });

  it('moves only what a newcomer gets, and only what a leaver had', async () => {
    const partitions = partitionsOf({ a: 10 });
    let plan: Plan = new Map();
    const moves: number[] = [];
    for (const ids of ['x', 'xy', 'xyz', 'yz']) {
      const members = owning(
        Array.from(ids, (id) => memberOf(id, ['a'])),
        plan,
      );
      plan = await stickyAssignment(members, partitions);
      moves.push(movedBy(plan, members).length);
    }

    expect(moves).toEqual([0, 5, 3, 0]);
    expect(loadsOf(plan)).toEqual([5, 5]);
  });

  it('ignores claims of partitions that do not exist, and counts a repeated claim once', async () => {
    const members = [
      memberOf('x', ['a', 'deleted'], { a: [-1, 2, 2, 2, 3, 4, 2 ** 31 - 1], deleted: [0, 1] }),
      memberOf('y', ['a', 'deleted']),
    ];

    expect(await planOf(members, { a: 4 })).toEqual({ x: 'a/2 a/3', y: 'a/0 a/1' });
  });

  it('respects a claim of any age that no newer one contradicts', async () => {
    const members = [
      memberOf('x', ['a'], { a: [2] }, -1),
      memberOf('y', ['a'], { a: [0, 1] }, 3),
      memberOf('z', ['a'], { a: [0] }, 7),
    ];

    expect(await planOf(members, { a: 3 })).toEqual({ x: 'a/2', y: 'a/1', z: 'a/0' });
  });

  it('gives a member with outdated claims its share only in the second round', async () => {
    const members = [memberOf('x', ['a'], { a: upTo(6) }, 6), memberOf('y', ['a'], { a: [3, 4, 5] }, 5)];

    const { first, last } = await checkedRebalance(members, partitionsOf({ a: 6 }));

    expect(shown(first)).toEqual({ x: 'a/0 a/1 a/2', y: '' });
    expect(shown(last)).toEqual({ x: 'a/0 a/1 a/2', y: 'a/3 a/4 a/5' });
  });

  it('takes the highest partitions from a member, the same fraction of each topic', async () => {
    const members = [memberOf('x', ['a', 'b'], { a: upTo(6), b: upTo(2) }), memberOf('y', ['a', 'b'])];

    expect(await planOf(members, { a: 6, b: 2 })).toEqual({ x: 'a/0 a/1 a/2 b/0', y: 'a/3 a/4 a/5 b/1' });
  });

  it('takes from the topics in turn when their subscribers differ', async () => {
    const members = [
      memberOf('x', ['a', 'b'], { a: upTo(4), b: upTo(4) }),
      memberOf('y', ['a', 'b']),
      memberOf('z', ['b', 'c'], { c: upTo(4) }),
    ];

    expect(await planOf(members, { a: 4, b: 4, c: 4 })).toMatchObject({ y: 'a/2 a/3 b/2 b/3' });
  });

  it('gives a newcomer a mix of topics when each member gives up one partition', async () => {
    const topics = ['a', 'b', 'c', 'd'];
    const members = upTo(3).map((n) => memberOf(`m${n}`, topics, { a: [n], b: [n], c: [n], d: [n] }));

    const plan = await planOf([...members, memberOf('new', topics)], { a: 3, b: 3, c: 3, d: 3 });

    expect(plan).toMatchObject({ new: 'a/0 b/1 c/2' });
  });

  it('gives a free partition to the member that has least of its topic', async () => {
    const members = [memberOf('x', ['a', 'b'], { a: [0] }), memberOf('y', ['a', 'b'], { b: [0] })];

    expect(await planOf(members, { a: 2, b: 2 })).toEqual({ x: 'a/0 b/1', y: 'a/1 b/0' });
  });

  it('passes partitions along a chain in which neighbours differ by only one', async () => {
    const members = [
      memberOf('x', ['a'], { a: upTo(3) }),
      memberOf('y', ['a', 'b'], { b: upTo(2) }),
      memberOf('z', ['b', 'c'], { c: [0] }),
    ];

    expect(await planOf(members, { a: 3, b: 2, c: 1 })).toEqual({ x: 'a/0 a/1', y: 'a/2 b/0', z: 'b/1 c/0' });
  });

  it('balances 10,000 partitions on 1,000 members with overlapping topics, while timers fire', async () => {
    const topics = upTo(1000).map((n) => `t${n}`);
    const partitions = partitionsOf(Object.fromEntries(topics.map((topic) => [topic, 10])));
    const everything = Object.fromEntries(partitions);
    const members = upTo(1000).map((n) => memberOf(`m${n}`, topics.slice(n), n === 0 ? everything : {}));
    let fired = 0;
    const timer = setInterval(() => (fired += 1), 1);

    const plan = await stickyAssignment(members, partitions).finally(() => clearInterval(timer));

    expect(new Set(loadsOf(plan))).toEqual(new Set([10]));
    expect(fired).toBeGreaterThan(1);
  });
});
