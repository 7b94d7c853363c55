import type { GroupDescription, PartitionDescription } from '../../../lib/admin';
import { LagHistory } from '../../../lib/admin/LagHistory';

function round(currentOffset: number, logEndOffset: number, errors: string[] = []): GroupDescription {
  const lag = { group: 'g', lag: logEndOffset - currentOffset, lagSeconds: null, trend: null };
  const row: PartitionDescription = {
    ...lag,
    topic: 't',
    partition: 0,
    currentOffset,
    logEndOffset,
    owner: 'a',
    store: 'kafka',
    stillSeconds: null,
    marks: [],
    error: null,
  };
  return {
    ...lag,
    kind: 'coordinator',
    state: 'Stable',
    members: 1,
    countedPartitions: 2 - errors.length,
    isLagComplete: errors.length === 0,
    storesDiffer: false,
    consumers: [],
    partitions: [row],
    errors,
  };
}

it('has the trend of the last two minutes', () => {
  const history = new LagHistory();
  const trends = [0, 600, 1200, 600, 0].map(
    (end, minute) => history.ofGroup(round(0, end), minute * 60_000).trend,
  );
  expect(trends).toEqual([null, 10, 10, 0, -10]);
});

it('does not take a total with missing partitions for a falling lag', () => {
  const history = new LagHistory();
  history.ofGroup(round(0, 500), 0);
  expect(history.ofGroup(round(0, 100, ['t/1 has no leader']), 1000).trend).toBeNull();
});

it('counts a standstill from when messages wait, until the next commit', () => {
  const history = new LagHistory();
  const rounds = [round(5, 5), round(5, 5), round(5, 9), round(5, 9), round(5, 12), round(6, 12)];
  const rows = rounds.flatMap((one, n) => history.ofGroup(one, n * 2000).partitions);
  expect(rows.map(({ stillSeconds, marks }) => [stillSeconds, ...marks])).toEqual([
    [0],
    [0],
    [0],
    [2, 'standing-still'],
    [4, 'standing-still'],
    [0],
  ]);
});
