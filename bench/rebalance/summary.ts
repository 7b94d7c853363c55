import { spreadOf, type Spread } from '../figures';
import type { Change, Subscription } from './plan';
import type { ChangeFigures, GroupFigures } from './results';

/** Statistics over the rounds of one kind of change (join or leave) in one group. */
type Summary = Readonly<
  Record<'stayMs' | 'calmMs' | 'longerMs' | 'moveMs' | 'moved' | 'repeated' | 'writes', Spread>
> & {
  /**
   * The mean pause of the partitions that move. The rounds start at evenly spread points of the heartbeat interval, so
   * this is the expected pause for a join or leave at a random time.
   */
  readonly meanMoveMs: number;
  readonly writesPerMove: number;
};

export function summaryOf(
  run: GroupFigures,
  change: Change,
  subscription: Subscription = 'all topics',
): Summary {
  const rounds = run.changes.filter((one) => one.change === change && one.subscription === subscription);
  const spread = (figure: (round: ChangeFigures) => number): Spread => spreadOf(rounds.map(figure));
  const [moved, writes] = [spread((round) => round.moved), spread((round) => round.writes)];
  return {
    stayMs: spread((round) => round.stayMs),
    calmMs: spread((round) => round.calmMs),
    longerMs: spread((round) => round.stayMs - round.calmMs),
    moveMs: spread((round) => round.moveMs),
    moved,
    repeated: spread((round) => round.repeated),
    writes,
    meanMoveMs: rounds.reduce((sum, round) => sum + round.moveMs, 0) / rounds.length,
    writesPerMove: writes.median / moved.median,
  };
}
