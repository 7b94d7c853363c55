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
    protocol: 'classic',
    migrationPhase: null,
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

it('has the present trend from the second round after an outage', () => {
  const history = new LagHistory();
  history.ofGroup(round(0, 0), 0);
  expect(history.ofGroup(round(0, 6000), 600_000).trend).toBe(10);
  expect(history.ofGroup(round(500, 6000), 605_000).trend).toBe(-100);
});

it('does not take a total with missing partitions for a falling lag', () => {
  const history = new LagHistory();
  history.ofGroup(round(0, 500), 0);
  expect(history.ofGroup(round(0, 100, ['t/1 has no leader']), 1000).trend).toBeNull();
});

it('counts a standstill from when messages wait, until the next commit', () => {
  const history = new LagHistory();
  const rounds = [round(5, 5), round(5, 5), round(5, 9), round(5, 9), round(5, 12), round(6, 12)];
  const rows = rounds.flatMap((one, n) => history.ofGroup(one, n * 100_000).partitions);
  expect(rows.map(({ stillSeconds, marks }) => [stillSeconds, ...marks])).toEqual([
    [0],
    [0],
    [0],
    [100],
    [200, 'standing-still'],
    [0],
  ]);
});

/** The seconds of half an hour in which a busy group is marked. */
function markedSeconds(commitSeconds: number, givenMs?: number): number[] {
  const history = new LagHistory(givenMs);
  return Array.from({ length: 1800 }, (_, second) => second).filter((second) => {
    const { partitions } = history.ofGroup(
      round(second - (second % commitSeconds), second + 1),
      second * 1000,
    );
    return partitions[0]?.marks.includes('standing-still');
  });
}

it.each([5, 30, 60])('never marks a group that commits every %d s', (seconds) => {
  expect(markedSeconds(seconds)).toEqual([]);
});

it('learns a longer interval from the first commit, unless it is given', () => {
  expect(markedSeconds(300).at(-1)).toBe(299);
  expect(markedSeconds(300, 300_000)).toEqual([]);
});

it.each([
  [undefined, 121],
  [20_000, 41],
  [100, 31],
])('marks a group that never commits, with the interval %p, after %d s', (givenMs, second) => {
  expect(markedSeconds(Infinity, givenMs)[0]).toBe(second);
});

it('marks neither transaction markers nor offsets that the members do not use', () => {
  const group = round(5, 7);
  const partitions = group.partitions.flatMap((row): PartitionDescription[] => [
    { ...row, lagSeconds: 0 },
    { ...row, store: 'zookeeper' },
    { ...row, partition: 1, marks: ['stale-offset'] },
  ]);
  const history = new LagHistory();
  history.ofGroup({ ...group, partitions }, 0);
  const later = history.ofGroup({ ...group, partitions }, 600_000);
  expect(later.partitions.map(({ marks }) => marks)).toEqual([[], [], ['stale-offset']]);
});
