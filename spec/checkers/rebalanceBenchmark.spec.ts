import { CHANGES, type Change, type Subscription } from '../../bench/rebalance/plan';
import type { ChangeFigures, GroupRun, RebalanceFigures } from '../../bench/rebalance/results';
import { groupSilencesOf, hasMovesSince, silencesOf, type Reading } from '../../bench/rebalance/silences';
import { rebalanceVerdictsOf } from '../../bench/rebalance/verdicts';

describe('the silences of a change', () => {
  const PERIODS = { fromMs: 1000, calmMs: 2000, toMs: 3000 };

  /** A message every 500 ms from time 0, with these waits. The letters name the members that read them. */
  function readingsOf(partition: string, members: string, waitsMs: readonly number[]): Reading[] {
    return waitsMs.map((waitMs, offset) => {
      const sentMs = offset * 500;
      return { member: members.charAt(offset), partition, offset, sentMs, readMs: sentMs + waitMs };
    });
  }

  const STAYS = readingsOf('t/0', 'aaaaaaa', [90, 5, 20, 30, 7, 5, 80]);
  const MOVES = readingsOf('t/1', 'aaabbbb', [5, 5, 5, 300, 40, 5, 5]);

  it('tells partitions that stay from those that move, and the change from the calm', () => {
    expect(silencesOf([...MOVES, ...STAYS], PERIODS)).toEqual({
      stayMs: 30,
      calmMs: 7,
      moveMs: 300,
      moved: 1,
      repeated: 0,
    });
  });

  it.each([
    ['begins before it', [5, 600, 101, 5, 5, 5], 600],
    ['ends after it', [5, 5, 5, 505, 6, 5], 505],
  ])('counts a wait for the change if it %s', (_, waitsMs, stayMs) => {
    const silences = silencesOf(readingsOf('t/0', 'aaaaaa', waitsMs), PERIODS);
    expect(silences.stayMs).toBe(stayMs);
    expect(silences.calmMs).toBeLessThan(10);
  });

  it('counts a repeated message, but not its wait', () => {
    const again = { member: 'b', partition: 't/1', offset: 2, sentMs: 1000, readMs: 1799 };
    expect(silencesOf([...MOVES, again], PERIODS)).toMatchObject({ moveMs: 300, repeated: 1 });
    expect(groupSilencesOf([...MOVES, again], PERIODS)).toMatchObject({ silenceMs: 300, repeated: 1 });
  });

  it('fails if a message was skipped', () => {
    const readings = MOVES.filter(({ offset }) => offset !== 3);
    expect(() => silencesOf(readings, PERIODS)).toThrow('skipped offsets 3 to 3 of t/1');
    expect(() => groupSilencesOf(readings, PERIODS)).toThrow('skipped offsets 3 to 3 of t/1');
  });

  it('takes both kinds of partitions together for a whole group', () => {
    expect(groupSilencesOf(STAYS, PERIODS)).toEqual({ silenceMs: 30, calmMs: 7, repeated: 0 });
    expect(groupSilencesOf([...STAYS, ...MOVES], PERIODS)).toEqual({
      silenceMs: 300,
      calmMs: 40,
      repeated: 0,
    });
  });

  it('notices a move whose new owner delivers only after a time', () => {
    expect([1800, 1801].map((timeMs) => hasMovesSince([...STAYS, ...MOVES], timeMs))).toEqual([true, false]);
  });
});

describe('the verdicts on rebalances', () => {
  type Edit = (figures: ChangeFigures, round: number) => Partial<ChangeFigures>;

  function figuresOf(change: Change, subscription: Subscription): ChangeFigures {
    const moved = subscription === 'all topics' ? 500 : 50;
    return {
      change,
      subscription,
      stayMs: 70,
      calmMs: 20,
      moveMs: 200,
      moved,
      repeated: 0,
      writes: 3 * moved + 20,
    };
  }

  function runOf(edit: Edit = () => ({})): GroupRun {
    const kinds = CHANGES.flatMap((change) => [
      figuresOf(change, 'all topics'),
      figuresOf(change, 'one topic'),
    ]);
    return {
      busyCores: 1,
      changes: [0, 1, 2].flatMap((round) => kinds.map((one) => ({ ...one, ...edit(one, round) }))),
    };
  }

  function missedWith(changed: Partial<RebalanceFigures['groups']>, assignorMs = [999]): string[] {
    const assignor = assignorMs.map((ms) => ({ shape: 'any', ms, longestBlockMs: 1 }));
    const groups = {
      'zookeeper-eager': runOf(() => ({ stayMs: 900, writes: 3000 })),
      'zookeeper-cooperative': runOf(),
      coordinator: runOf(),
      java: runOf(() => ({ moveMs: 201 })),
      consumer: runOf(),
      'java-consumer': runOf(() => ({ moveMs: 201 })),
      ...changed,
    };
    return rebalanceVerdictsOf({ groups, assignor }).flatMap(({ target, isMet }) => (isMet ? [] : [target]));
  }

  const only = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)];

  it('are all met at their limits', () => {
    expect(missedWith({})).toEqual([]);
  });

  it.each([
    ['coordinator', 'join', /^Coordinator, join: partitions that stay/],
    ['consumer', 'join', /^Protocol consumer, join: partitions that stay/],
    ['zookeeper-cooperative', 'leave', /^ZooKeeper, leave: partitions that stay/],
  ])('miss a longer silence of partitions that stay (%s, %s)', (name, slow, target) => {
    const run = runOf(({ change }, round) => (change === slow && round > 0 ? { stayMs: 71 } : {}));
    expect(missedWith({ [name]: run })).toEqual(only(target));
  });

  it("miss moves whose mean is as long as Java's", () => {
    const coordinator = runOf(({ change }, round) =>
      change === 'leave' && round === 0 ? { moveMs: 203 } : {},
    );
    expect(missedWith({ coordinator })).toEqual(only(/^Coordinator, leave: partitions that move/));
  });

  it("compare moves with the protocol consumer with those of Java's consumer that uses it, too", () => {
    expect(missedWith({ 'java-consumer': runOf() })).toEqual(
      only(/^Protocol consumer, join: partitions that move/),
    );
  });

  it('miss writes that do not fall with the moves', () => {
    const run = runOf(({ change, moved }) => (change === 'join' ? { writes: 3 * moved + 1000 } : {}));
    expect(missedWith({ 'zookeeper-cooperative': run })).toEqual(only(/^ZooKeeper, join: writes/));
  });

  it("miss the comparisons with Java if Java's run has failed", () => {
    expect(missedWith({ java: { red: 'skipped' } })).toEqual([
      ...only(/^Coordinator, join: partitions that move/),
      ...only(/^Coordinator, leave: partitions that move/),
    ]);
  });

  it('miss an assignor that takes a second for one shape', () => {
    expect(missedWith({}, [5, 1000, 5])).toEqual(only(/^The sticky assignor/));
  });
});
