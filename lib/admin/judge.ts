import type { Verdict } from './types';

/** The worst first. A group gets the worst verdict of its partitions. */
export const VERDICTS: readonly Verdict[] = [
  'stalled',
  'falling-behind',
  'behind',
  'catching-up',
  'unknown',
  'keeping-up',
  'stopped',
];

/**
 * The longest of the usual defaults: of ZooKeeper groups and Kafka Connect. ZooKeeper and brokers do not know it, and a
 * late verdict is better than a false one.
 */
const DEFAULT_INTERVAL_MS = 60_000;
/** A rebalance or a large batch delays a commit, however short the interval is. */
const MIN_PATIENCE_MS = 30_000;
/** How far a reader that keeps up may be behind when it commits. */
const SLACK_MS = 10_000;
/** How much one commit can change the estimated interval. It may be an extra one at a rebalance, or end a long hang. */
const SHRINK = 0.8;
const GROW = 5;
/** A change of the lag by less than this share of what was read is chance. */
const NOISE = 0.05;

/** What a round shows of a partition. It has no timestamps, since producers can set them to anything. */
export interface Look {
  readonly topic: string;
  readonly isSubscribed: boolean;
  /** Null if it cannot be read. */
  readonly position: Position | null;
}

interface Position {
  /** Null before the first commit. */
  readonly offset: number | null;
  readonly end: number;
  /** At most aborted messages and markers follow the offset. */
  readonly isDone: boolean;
}

/** A commit lies between two rounds, so the lag that it has left is known only within bounds. */
interface Commit {
  readonly atMs: number;
  readonly offset: number;
  readonly minLag: number;
  readonly maxLag: number;
}

interface Track {
  /** Null if it does not count: it has no offset, and no messages or no reader. */
  readonly verdict: Verdict | null;
  readonly offset: number | null;
  readonly wasSubscribed: boolean;
  /** The ends of the log, from the last one that is older than the slack. */
  readonly ends: readonly { readonly atMs: number; readonly end: number }[];
  /** Since when messages have been waiting at this offset. */
  readonly waitingSinceMs: number | null;
  /** -Infinity if no commit was seen. */
  readonly committedAtMs: number;
  readonly intervalMs: number;
  /** The latest commits in a row that have not reached the end. */
  readonly commits: readonly Commit[];
}

/** The verdict on a group, and all that the next one needs to know of the past. */
export interface Judgement {
  readonly verdict: Verdict;
  readonly tracks: ReadonlyMap<string, Track>;
}

interface Round {
  readonly atMs: number;
  readonly hasMembers: boolean;
  readonly looks: ReadonlyMap<string, Look>;
  /** `auto.commit.interval.ms`, if the settings have it. */
  readonly givenIntervalMs: number | undefined;
}

/**
 * Judges a group by how its commits and the ends of its logs move. The lag grows between two commits however fast the
 * reader is, so only the lag that a commit leaves counts, and how long the next commit takes to come.
 */
export function judge(before: Judgement | undefined, round: Round): Judgement {
  const tracks = new Map<string, Track>();
  const committedTopics = new Set<string>();
  let lastCommitMs = -Infinity;
  for (const [key, { topic, isSubscribed, position }] of round.looks) {
    const earlier = before?.tracks.get(key);
    const track = position === null ? earlier : advance(earlier, position, isSubscribed, round);
    if (track === undefined) continue;
    tracks.set(key, track);
    if (track.committedAtMs > -Infinity) committedTopics.add(topic);
    lastCommitMs = Math.max(lastCommitMs, track.committedAtMs);
  }
  const found = new Set<Verdict | null>();
  for (const [key, { topic, isSubscribed, position }] of round.looks) {
    const track = tracks.get(key);
    const isStalled =
      track !== undefined &&
      (track.verdict === 'stalled' || (position !== null && isOverdue(track, lastCommitMs, round)));
    if (isStalled) tracks.set(key, { ...track, verdict: 'stalled', commits: [] });
    if (!isSubscribed && !committedTopics.has(topic)) continue;
    if (isStalled) found.add('stalled');
    else found.add(position === null || track === undefined ? 'unknown' : track.verdict);
  }
  const verdict = VERDICTS.find((one) => found.has(one)) ?? (round.hasMembers ? 'unknown' : 'stopped');
  return { verdict, tracks };
}

function advance(
  earlier: Track | undefined,
  { offset, end, isDone }: Position,
  isSubscribed: boolean,
  round: Round,
): Track {
  const { atMs, givenIntervalMs } = round;
  // A stopped group that is started gets time for its first commit. Only once, or a crash loop would never be stalled.
  const isStarted = isSubscribed && earlier?.wasSubscribed === false;
  const before = (isStarted ? undefined : earlier) ?? {
    wasSubscribed: isSubscribed,
    verdict: 'unknown',
    offset,
    ends: [],
    waitingSinceMs: null,
    committedAtMs: -Infinity,
    intervalMs: givenIntervalMs ?? DEFAULT_INTERVAL_MS,
    commits: [],
  };
  const track = {
    ...(offset === null || offset === before.offset ? before : afterCommit(before, offset, end, round)),
    offset,
    ends: since(atMs - SLACK_MS, [...before.ends, { atMs, end }]),
  };
  if (isDone) return { ...track, verdict: 'keeping-up', waitingSinceMs: null, commits: [] };
  const hasArrivals = before.waitingSinceMs !== null || end > (before.ends.at(-1)?.end ?? end);
  // A job without members may read only some partitions of a topic.
  if (offset === null && (end === 0 || !before.wasSubscribed))
    return { ...track, verdict: null, waitingSinceMs: null };
  // A reader that has started at the end looks like one that hangs on its first message.
  if (offset === null && !hasArrivals) return { ...track, verdict: 'unknown' };
  return { ...track, waitingSinceMs: track.waitingSinceMs ?? atMs };
}

function afterCommit(before: Track, offset: number, end: number, round: Round): Track {
  const { atMs } = round;
  const track = {
    ...before,
    waitingSinceMs: null,
    committedAtMs: atMs,
    intervalMs: intervalOf(before, round),
  };
  const [goal = { atMs, end }] = before.ends;
  if (offset >= goal.end) return { ...track, verdict: 'keeping-up', commits: [] };
  if (atMs - goal.atMs < SLACK_MS) return track;
  const patienceMs = patienceOf(track.intervalMs);
  const isRewound = offset < (before.offset ?? 0);
  const commit = { atMs, offset, minLag: (before.ends.at(-1)?.end ?? end) - offset, maxLag: end - offset };
  const commits = since(atMs - 2 * patienceMs, [...(isRewound ? [] : before.commits), commit]);
  // It gets some time to work off a burst.
  const isBrief =
    before.verdict === 'keeping-up' && !isRewound && atMs - (commits[0] ?? commit).atMs < patienceMs;
  return { ...track, commits, verdict: isBrief ? 'keeping-up' : directionOf(commits, before.verdict) };
}

/** The interval is at least as long as messages have waited for a commit, and at most the time between two commits. */
function intervalOf(
  { intervalMs, waitingSinceMs, committedAtMs }: Track,
  { atMs, givenIntervalMs }: Round,
): number {
  return Math.max(
    Math.min(atMs - (waitingSinceMs ?? atMs), GROW * Math.max(intervalMs, DEFAULT_INTERVAL_MS)),
    Math.min(intervalMs, atMs - committedAtMs),
    givenIntervalMs ?? SHRINK * Math.min(intervalMs, DEFAULT_INTERVAL_MS),
  );
}

/** Compares the lowest lags of the earlier and the later commits, which a single burst does not raise. */
function directionOf(commits: readonly Commit[], before: Verdict | null): Verdict {
  if (commits.length < 2) return 'behind';
  const lowestOf = (some: readonly Commit[]): Commit => some.reduce((a, b) => (b.maxLag < a.maxLag ? b : a));
  const half = Math.floor(commits.length / 2);
  const [early, late] = [lowestOf(commits.slice(0, half)), lowestOf(commits.slice(half))];
  const noise = NOISE * (late.offset - early.offset);
  if (late.minLag > early.maxLag + noise) return 'falling-behind';
  if (late.maxLag < early.minLag - noise) return 'catching-up';
  // Within the bounds, a direction can last, but not begin.
  const leaning = late.maxLag > early.maxLag ? 'falling-behind' : 'catching-up';
  return leaning === before && Math.abs(late.maxLag - early.maxLag) > noise ? before : 'behind';
}

function isOverdue({ waitingSinceMs, intervalMs }: Track, lastCommitMs: number, round: Round): boolean {
  const { atMs, givenIntervalMs = DEFAULT_INTERVAL_MS } = round;
  // While the group commits elsewhere, the partition may only be waiting for its turn.
  const isBusy = atMs - lastCommitMs <= patienceOf(intervalMs);
  return atMs - (waitingSinceMs ?? atMs) > patienceOf(Math.max(intervalMs, isBusy ? givenIntervalMs : 0));
}

function patienceOf(intervalMs: number): number {
  return Math.max(MIN_PATIENCE_MS, 2 * intervalMs);
}

/** From the last entry that is at least this old. */
function since<T extends { readonly atMs: number }>(startMs: number, entries: readonly T[]): T[] {
  return entries.slice(
    Math.max(
      0,
      entries.findLastIndex(({ atMs }) => atMs <= startMs),
    ),
  );
}
