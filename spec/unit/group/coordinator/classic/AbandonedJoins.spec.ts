import { AbandonedJoins } from '../../../../../lib/group/coordinator/classic/AbandonedJoins';

/** Only the last of these joins gets a response. */
function join(joins: AbandonedJoins, times: number): AbandonedJoins {
  for (let n = 0; n < times; n += 1) joins.sent();
  joins.responded();
  return joins;
}

describe('joins without a response', () => {
  beforeEach(() => jest.useFakeTimers());
  afterEach(() => jest.useRealTimers());

  it('each account for one fencing error', () => {
    const joins = join(new AbandonedJoins(), 3);
    expect([joins.takeOne(), joins.takeOne(), joins.takeOne()]).toEqual([true, true, false]);
  });

  it('no longer account for a fencing error after two minutes, even if the member joins again', () => {
    const joins = join(new AbandonedJoins(), 2);
    jest.advanceTimersByTime(120_000);
    expect(joins.takeOne()).toBe(false);
    expect(join(joins, 1).takeOne()).toBe(false);
  });
});
