import type { Verdict } from '../../../lib/admin';
import { judge, type Judgement } from '../../../lib/admin/judge';
import { report } from '../../support/report';

/* Verdicts around gaps in the monitor's readings. One partition gets 10 messages a second, and time is simulated. */

interface Story {
  readonly seconds: number;
  /** The seconds between two commits, and the second of the first one. */
  readonly commitEvery?: number;
  readonly firstCommit?: number;
  readonly pollEvery?: number;
  readonly canCommit?: (second: number) => boolean;
  readonly canPoll?: (second: number) => boolean;
  /** True if a failed poll still finds the group, but not its offsets. Otherwise it finds nothing. */
  readonly isPartlyRead?: boolean;
  /** How many messages the group has read at a given second. By default it has read all. */
  readonly readAt?: (second: number) => number;
  readonly givenIntervalMs?: number;
}

interface Poll {
  readonly second: number;
  readonly verdict: Verdict;
}

/** Returns the verdict of each poll that could read the partition. */
function play(story: Story): Poll[] {
  const { seconds, commitEvery = 5, firstCommit = 1, pollEvery = 5, givenIntervalMs } = story;
  const { canCommit = () => true, canPoll = () => true, readAt = (second) => 10 * second } = story;
  const polls: Poll[] = [];
  let judgement: Judgement | undefined;
  let [offset, commitAt] = [0, firstCommit];
  for (let second = 0; second <= seconds; second += 1) {
    if (second >= commitAt && canCommit(second)) [offset, commitAt] = [readAt(second), second + commitEvery];
    if (second % pollEvery !== 0 || !(canPoll(second) || story.isPartlyRead)) continue;
    const offsets = canPoll(second) ? { offset, end: 10 * second + 5, isDone: false, isEmpty: false } : null;
    const partitions = new Map([['t/0', { topic: 't', isSubscribed: true, offsets }]]);
    judgement = judge(judgement, { atMs: 1000 * second, hasMembers: true, partitions, givenIntervalMs });
    if (offsets !== null) polls.push({ second, verdict: judgement.verdict });
  }
  return polls;
}

function outside(from: number, to: number): (second: number) => boolean {
  return (second) => second <= from || second >= to;
}

function hangingAt(hang: number): (second: number) => number {
  return (second) => 10 * Math.min(second, hang);
}

/** Returns the second from which all polls have this verdict, or Infinity if the last one does not. */
function since(polls: readonly Poll[], verdict: Verdict): number {
  return polls[polls.findLastIndex((poll) => poll.verdict !== verdict) + 1]?.second ?? Infinity;
}

const START = 300;

/** Outages that begin at `START`, for groups and monitors with various intervals. */
const OUTAGES = [5, 30, 60].flatMap((commitEvery) =>
  [2, 5, 15].flatMap((pollEvery) =>
    [45, 240, 600].flatMap((length) =>
      [1, commitEvery - 1].flatMap((firstCommit) =>
        [false, true].map((isPartlyRead) => {
          const end = START + length;
          const canPoll = outside(START, end);
          return { commitEvery, firstCommit, pollEvery, isPartlyRead, end, seconds: end + 600, canPoll };
        }),
      ),
    ),
  ),
);

it('raises no alarm for a healthy group, whether it commits in the outage or rejoins up to a minute later', () => {
  const stories = OUTAGES.flatMap((outage) =>
    [null, 0, 20, 55].map((delay) => ({
      ...outage,
      delay,
      canCommit: outside(START, delay === null ? START : outage.end + delay),
    })),
  );
  const isWrong = (story: Story): boolean => {
    const polls = play(story);
    const isQuiet = polls.every(({ verdict }) => verdict === 'keeping-up' || verdict === 'unknown');
    return !isQuiet || since(polls, 'keeping-up') > story.seconds - 400;
  };
  const wrong = stories.filter(isWrong);
  report(`${wrong.length} of ${stories.length} healthy groups are misjudged around an outage`);
  expect(wrong.slice(0, 3)).toEqual([]);
});

it.each([
  ['in', { readAt: hangingAt(START + 2) }],
  ['just after', { readAt: hangingAt(START + 10), isLate: true }],
])('soon calls a group stalled that hangs in an outage, with its last commit %s it', (_, hang) => {
  const isWrong = (outage: (typeof OUTAGES)[number]): boolean => {
    const canCommit = outside(START, 'isLate' in hang ? outage.end + 2 : START);
    const polls = play({ ...outage, ...hang, canCommit }).filter(({ second }) => second >= outage.end);
    const limit = outage.end + 120 + outage.commitEvery + 3 * outage.pollEvery;
    return polls.some(({ verdict }) => verdict === 'keeping-up') || since(polls, 'stalled') > limit;
  };
  expect(OUTAGES.filter(isWrong).slice(0, 3)).toEqual([]);
});

it('keeps a group stalled across an outage', () => {
  const polls = play({ seconds: 900, canPoll: outside(START, 545), readAt: hangingAt(200) });
  expect(since(polls, 'stalled')).toBeLessThan(START);
});

it('does not take rare polls for outages', () => {
  expect(since(play({ seconds: 1500, pollEvery: 60 }), 'keeping-up')).toBe(60);
  expect(since(play({ seconds: 1500, pollEvery: 60, readAt: hangingAt(300) }), 'stalled')).toBe(540);
});

it('keeps the given interval of an hourly group after an outage', () => {
  const hourly = { seconds: 30_000, commitEvery: 3600, givenIntervalMs: 3_600_000 };
  const works = outside(7000, 12_000);
  const story = { ...hourly, canPoll: works, canCommit: works };
  expect(play(story).filter(({ verdict }) => verdict === 'stalled')).toEqual([]);
  expect(since(play({ ...story, readAt: hangingAt(7000) }), 'stalled')).toBeLessThanOrEqual(12_000 + 7205);
});

describe.each([
  ['5 s of every 40', (second: number) => second % 40 <= 5],
  ['20 s of every minute', (second: number) => second % 60 <= 20],
])('a cluster that can be read for %s', (_, isUp) => {
  const flaky = { seconds: 4200, canPoll: (second: number) => second <= 600 || isUp(second) };

  it('does not hide a stall', () => {
    expect(since(play({ ...flaky, readAt: hangingAt(600) }), 'stalled')).toBeLessThanOrEqual(600 + 300);
  });

  it('does not hide a growing lag', () => {
    const polls = play({ ...flaky, readAt: (second) => 5 * (second + Math.min(second, 600)) });
    expect(polls.find(({ verdict }) => verdict === 'falling-behind')?.second).toBeLessThanOrEqual(600 + 600);
  });
});
