import type { Verdict } from '../../../lib/admin';
import { judge, type Judgement } from '../../../lib/admin/judge';

/*
 * Verdicts on a group that commits a window only after it has uploaded it. One partition gets a message each second, so
 * an offset is also the second in which its message arrived. Time is simulated.
 */

type Commit = readonly [second: number, offset: number];

interface Poll {
  readonly second: number;
  readonly verdict: Verdict;
}

/** Polls every 5 s, from second `from` until the last commit has been seen. */
function play(commits: readonly Commit[], givenSeconds?: number, from = 0): Poll[] {
  const givenIntervalMs = givenSeconds === undefined ? undefined : 1000 * givenSeconds;
  const polls: Poll[] = [];
  let judgement: Judgement | undefined;
  for (let second = from; second < (commits.at(-1)?.[0] ?? 0) + 5; second += 5) {
    const offset = commits.findLast(([at]) => at <= second)?.[1] ?? 0;
    const offsets = { offset, end: second + 1, isDone: false, isEmpty: false };
    const partitions = new Map([['t/0', { topic: 't', isSubscribed: true, offsets }]]);
    judgement = judge(judgement, { atMs: 1000 * second, hasMembers: true, partitions, givenIntervalMs });
    polls.push({ second, verdict: judgement.verdict });
  }
  return polls;
}

/** Returns the commits of twenty windows. Their uploads take the given seconds in turn. */
function windows(period: number, uploads: readonly number[]): Commit[] {
  return Array.from({ length: 20 }, (_, n) => {
    const end = (n + 1) * period;
    return [end + (uploads[n % uploads.length] ?? 0), end];
  });
}

function verdictsFrom(start: number, polls: readonly Poll[]): Verdict[] {
  return [...new Set(polls.filter(({ second }) => second >= start).map(({ verdict }) => verdict))];
}

it.each([
  { period: 60, uploads: [20], given: undefined },
  { period: 120, uploads: [20], given: 120 },
  { period: 120, uploads: [30, 100, 5], given: 120 },
  { period: 3600, uploads: [600, 30], given: 3600 },
])('windows of $period s keep up with uploads of $uploads s', ({ period, uploads, given }) => {
  const commits = windows(period, uploads);
  // The monitor starts during the first upload, so only the second commit can show that the group keeps up.
  const polls = play(commits, given, period + 5);
  expect(verdictsFrom(0, polls)).toEqual(['unknown', 'keeping-up']);
  expect(verdictsFrom(commits[1]?.[0] ?? 0, polls)).toEqual(['keeping-up']);
});

it('a group that commits on time is behind if it trails by more than a window', () => {
  expect(verdictsFrom(0, play(windows(120, [200]), 120, 600))).toEqual(['unknown', 'behind']);
});

it('a sink that is too slow falls behind, although each commit has all that the previous one left', () => {
  // Each window takes what has arrived so far, and its upload takes 20% longer than those messages took to arrive.
  const commits: Commit[] = [];
  for (let [offset, second] = [0, 60]; second < 6000;) {
    [offset, second] = [second + 10, Math.round(second + 10 + 1.2 * (second + 10 - offset))];
    commits.push([second, offset]);
  }
  const verdicts = verdictsFrom(1500, play(commits, 60));
  expect(verdicts).toContain('falling-behind');
  expect(verdicts).not.toContain('keeping-up');
});

it('a group that stalled does not keep up just because it commits what it had read before', () => {
  const frequent = Array.from({ length: 60 }, (_, n): Commit => [5 * n, 5 * n]);
  expect(verdictsFrom(350, play([...frequent, [380, 310]]))).toEqual(['stalled', 'unknown']);
});
