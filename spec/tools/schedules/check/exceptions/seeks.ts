/** Exceptions to "seeks take effect". */
import { exception } from '../Exception';
import type { Commit, Seek } from '../PartitionHistory';

/**
 * With `order: 'key'` or `'none'`, allows the messages from a seek's offset on to start in any order, because they may
 * overtake each other.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const keysOvertakeAfterSeek = exception(
  (history, { member, position }: Seek, offset: number) =>
    offset >= position && (history.traitsOf(member)?.order ?? 'partition') !== 'partition',
);

/**
 * If a seek was called before its ownership began, takes the stored offset as that owner's start, and lets the seek
 * skip from there.
 * Limit of the measurement: a seek that has waited for the rebalance moves the position before the start is recorded.
 */
export const seekBeforeOwnershipIsRecorded = exception(
  (_history, { ownership, calledMs }: Seek) => ownership !== undefined && calledMs < ownership.fromMs,
);

/**
 * Takes a commit to ZooKeeper for refused if it got no response, and its session had reconnected before it arrived.
 * Limit of the measurement: ZooKeeper refuses a write on a connection that the session has left, and may close that
 * connection instead of responding.
 */
export const commitOnFormerConnection = exception((history, commit: Commit) => {
  const { member, store, outcome, sentMs, arrivedMs } = commit;
  if (store !== 'zookeeper' || outcome !== 'unknown') return false;
  const sessions = history.of(member, 'session');
  const id = sessions.findLast(({ atMs }) => atMs <= sentMs)?.id;
  return sessions.some((one) => one.id === id && one.atMs > sentMs && one.atMs < arrivedMs);
});
