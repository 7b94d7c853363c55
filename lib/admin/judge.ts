import type { Verdict } from './types';

/** All verdicts, from worst to best. A group gets the worst verdict of its partitions. */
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
 * The verdicts that report a problem. When its last member leaves, a group keeps such a verdict instead of becoming
 * `stopped`, so that a crash does not hide the problem.
 */
const PROBLEMS: readonly (Verdict | null)[] = ['stalled', 'falling-behind', 'behind'];

/**
 * The initial estimate of how often a group commits. Neither ZooKeeper nor the brokers know the real interval. This is
 * the longest default among common clients (ZooKeeper consumers, Kafka Connect), because reporting a stall late is
 * better than reporting a false one.
 */
const DEFAULT_INTERVAL_MS = 60_000;
/**
 * The minimum wait before a commit counts as overdue. A rebalance or a large batch can delay a commit, however short
 * the commit interval is.
 */
const MIN_GRACE_MS = 30_000;
/** A consumer still counts as keeping up if its commit reaches the end offset that the log had this long ago. */
const SLACK_MS = 10_000;
/**
 * A commit that is observed within this time after the last member has left is attributed to that member. Members and
 * offsets are not read at the same instant, so a final commit can show up in a later poll than the departure.
 */
const FINAL_COMMIT_MS = 10_000;
/**
 * Factors that limit how far one commit can shrink or grow the estimated commit interval. A single commit may be an
 * outlier, such as an extra commit at a rebalance, or the first commit after a long hang.
 */
const SHRINK = 0.8;
const GROW = 5;
/** A change in lag counts as noise if it is less than this fraction of the messages consumed in the same period. */
const NOISE = 0.05;

/**
 * The state of a partition at one moment, as input for judging whether the group keeps up. It includes no message
 * timestamps, because producers can set them to anything.
 */
export interface PartitionState {
  readonly topic: string;
  readonly isSubscribed: boolean;
  /** The committed offset and end offset, or null if they could not be read. */
  readonly position: Position | null;
}

interface Position {
  /** The committed offset, or null before the first commit. */
  readonly offset: number | null;
  readonly end: number;
  /** True if nothing is left to consume, apart from aborted messages and transaction markers. */
  readonly isDone: boolean;
  /** True if the log holds no messages, for example because retention has deleted them all. */
  readonly isEmpty: boolean;
}

/**
 * A commit, detected as a change of the committed offset between two readings. Its exact time is unknown, so the lag
 * right after it is only known to lie between `minLag` and `maxLag`.
 */
interface Commit {
  readonly atMs: number;
  readonly offset: number;
  readonly minLag: number;
  readonly maxLag: number;
}

interface Track {
  /**
   * Whether the group keeps up in this partition. Null if the partition has neither a committed offset nor a
   * subscriber. Such a partition does not affect the verdict on the group.
   */
  readonly verdict: Verdict | null;
  readonly offset: number | null;
  readonly wasSubscribed: boolean;
  /**
   * Recent samples of the end offset, oldest first. They start with the newest sample that is at least `SLACK_MS` old.
   */
  readonly ends: readonly { readonly atMs: number; readonly end: number }[];
  /** When unread messages were first seen at the current committed offset. Null if none are waiting. */
  readonly waitingSinceMs: number | null;
  /** When the last commit was observed, or -Infinity if none was. */
  readonly committedAtMs: number;
  readonly intervalMs: number;
  /** The most recent consecutive commits that did not catch up with the end of the log. */
  readonly commits: readonly Commit[];
}

/** The verdict on a group, and the per-partition history that is needed to compute the next verdict. */
export interface Judgement {
  readonly verdict: Verdict;
  readonly tracks: ReadonlyMap<string, Track>;
  readonly hasMembers: boolean;
  /** When the last member was seen to have left. Null if the group has members, or if none were ever seen. */
  readonly leftAtMs: number | null;
}

interface Round {
  readonly atMs: number;
  readonly hasMembers: boolean;
  readonly partitions: ReadonlyMap<string, PartitionState>;
  /** The `auto.commit.interval.ms` setting, or undefined if the user did not set it. */
  readonly givenIntervalMs: number | undefined;
}

/**
 * Judges whether a group keeps up, from how its committed offsets and the end offsets have moved. The lag grows between
 * commits no matter how fast the consumer is. So only two things count: the lag right after each commit, and how long
 * unread messages have waited for the next commit.
 */
export function judge(before: Judgement | undefined, round: Round): Judgement {
  const tracks = new Map<string, Track>();
  const committedTopics = new Set<string>();
  let lastCommitMs = -Infinity;
  for (const [key, { topic, isSubscribed, position }] of round.partitions) {
    const earlier = before?.tracks.get(key);
    const track = position === null ? earlier : advance(earlier, position, isSubscribed, round);
    if (track === undefined) continue;
    tracks.set(key, track);
    if (track.committedAtMs > -Infinity) committedTopics.add(topic);
    lastCommitMs = Math.max(lastCommitMs, track.committedAtMs);
  }
  const found = new Set<Verdict | null>();
  for (const [key, { topic, isSubscribed, position }] of round.partitions) {
    const track = tracks.get(key);
    const isStalled =
      track !== undefined &&
      (track.verdict === 'stalled' || (position !== null && isOverdue(track, lastCommitMs, round)));
    if (isStalled) tracks.set(key, { ...track, verdict: 'stalled', commits: [] });
    if (!isSubscribed && !committedTopics.has(topic)) continue;
    if (isStalled) found.add('stalled');
    else found.add(position === null || track === undefined ? 'unknown' : track.verdict);
  }
  const { atMs, hasMembers } = round;
  const worst = VERDICTS.find((one) => found.has(one)) ?? (hasMembers ? 'unknown' : 'stopped');
  const leftAtMs = hasMembers ? null : before?.hasMembers === true ? atMs : (before?.leftAtMs ?? null);
  // The group counts as stopped if its members have left and nothing has been committed since. A later commit comes
  // from a job that commits without joining the group, which means that the group is still consuming.
  const isStopped = leftAtMs !== null && lastCommitMs <= leftAtMs + FINAL_COMMIT_MS;
  return {
    verdict: isStopped && !PROBLEMS.includes(worst) ? 'stopped' : worst,
    tracks,
    hasMembers,
    leftAtMs,
  };
}

function advance(
  earlier: Track | undefined,
  { offset, end, isDone, isEmpty }: Position,
  isSubscribed: boolean,
  round: Round,
): Track {
  const { atMs, givenIntervalMs } = round;
  // Reset the partition's history when it first gets a subscriber, so that a group that has just started has time for
  // its first commit. Later restarts do not reset it, or a group in a crash loop would never be reported as stalled.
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
  // The group keeps up if it has read everything, or if the log is empty. An empty log does not count if unread
  // messages were seen in it before they were deleted, because a hanging consumer has not recovered just by losing its
  // backlog.
  if (isDone || (isEmpty && track.waitingSinceMs === null))
    return { ...track, verdict: 'keeping-up', waitingSinceMs: null, commits: [] };
  const hasArrivals = before.waitingSinceMs !== null || end > (before.ends.at(-1)?.end ?? end);
  // Give no verdict on a partition that has neither a committed offset nor a subscriber. The group may be a job that
  // commits without joining, and such a job may read only some partitions of a topic.
  if (offset === null && !before.wasSubscribed) return { ...track, verdict: null, waitingSinceMs: null };
  // Nothing has been committed, and no new messages have arrived. The consumer may have started at the end of the log
  // and be idle, or it may hang on its first message. There is no way to tell which.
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
  const graceMs = gracePeriodOf(track.intervalMs);
  const isRewound = offset < (before.offset ?? 0);
  const commit = { atMs, offset, minLag: (before.ends.at(-1)?.end ?? end) - offset, maxLag: end - offset };
  const commits = since(atMs - 2 * graceMs, [...(isRewound ? [] : before.commits), commit]);
  const isBrief = atMs - (commits[0] ?? commit).atMs < graceMs;
  return { ...track, commits, verdict: laggingVerdict(commits, isRewound ? null : before.verdict, isBrief) };
}

/**
 * Returns the verdict on a partition whose latest commits have not caught up with the end of the log.
 *
 * @param before - the previous verdict, or null if the offset has moved backwards since
 * @param isBrief - true if the commits span too little time to report a new problem (see `gracePeriodOf`)
 */
function laggingVerdict(commits: readonly Commit[], before: Verdict | null, isBrief: boolean): Verdict {
  // A consumer that was keeping up and has been behind only briefly keeps its verdict, so that it has time to work off
  // a burst of messages.
  if (isBrief && before === 'keeping-up') return before;
  if (commits.length < 2) return 'unknown';
  if (before === 'behind' || before === 'falling-behind') return directionOf(commits, before);
  // The offsets may have been read too rarely to prove that the lag is shrinking. If it only appears to shrink, report
  // `catching-up` anyway, because a late warning is better than a false one.
  if (!isBrief) return directionOf(commits, 'catching-up');
  return directionOf(commits, before) === 'catching-up' ? 'catching-up' : 'unknown';
}

/**
 * Returns a new estimate of the group's commit interval, after a commit was observed. The real interval is at least the
 * time that unread messages waited for this commit. It is at most the time since the previous commit.
 */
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

/**
 * Decides whether the lag is growing, shrinking or steady. It splits the commits into an earlier and a later half, and
 * compares the lowest lag of each half. Unlike an average, the lowest lag is not raised by a single burst of messages.
 * There must be at least two commits.
 */
function directionOf(commits: readonly Commit[], before: Verdict | null): Verdict {
  const lowestOf = (some: readonly Commit[]): Commit => some.reduce((a, b) => (b.maxLag < a.maxLag ? b : a));
  const half = Math.floor(commits.length / 2);
  const [early, late] = [lowestOf(commits.slice(0, half)), lowestOf(commits.slice(half))];
  const noise = NOISE * (late.offset - early.offset);
  if (late.minLag > early.maxLag + noise) return 'falling-behind';
  if (late.maxLag < early.minLag - noise) return 'catching-up';
  // The earlier and the later lag are each known only as a range, and the ranges are too close to prove a change. Keep
  // the previous verdict if their upper bounds have moved in the direction that it says. Otherwise, report a steady lag
  // (`behind`).
  const leaning = late.maxLag > early.maxLag ? 'falling-behind' : 'catching-up';
  return leaning === before && Math.abs(late.maxLag - early.maxLag) > noise ? before : 'behind';
}

function isOverdue({ waitingSinceMs, intervalMs }: Track, lastCommitMs: number, round: Round): boolean {
  const { atMs, givenIntervalMs = DEFAULT_INTERVAL_MS } = round;
  // If the group has committed recently in any partition, it may be busy with other partitions and reach this one
  // later. In that case, allow more time before this partition's commit counts as overdue.
  const isBusy = atMs - lastCommitMs <= gracePeriodOf(intervalMs);
  return atMs - (waitingSinceMs ?? atMs) > gracePeriodOf(Math.max(intervalMs, isBusy ? givenIntervalMs : 0));
}

function gracePeriodOf(intervalMs: number): number {
  return Math.max(MIN_GRACE_MS, 2 * intervalMs);
}

/** Drops old entries. The result starts with the last entry at or before `startMs`, if there is one. */
function since<T extends { readonly atMs: number }>(startMs: number, entries: readonly T[]): T[] {
  return entries.slice(
    Math.max(
      0,
      entries.findLastIndex(({ atMs }) => atMs <= startMs),
    ),
  );
}
