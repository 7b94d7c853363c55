/** Cases in which the checker relaxes its rules for windows. */
import { exception, tolerance } from '../Exception';
import type { History } from '../History';
import type { LateCommit } from '../lateCommits';
import { stoppedMs, type Ownership } from '../PartitionHistory';
import type { Window } from '../Window';

/**
 * Allows a window to end 2 ms before or after its time.
 * Limit of the measurement: the clock and the timers have whole milliseconds, while the history has fractions.
 */
export const windowTimerMs = tolerance(() => 2);

/**
 * Allows a window to end late, if its process was suspended from the end at `dueMs` until `lateMs`.
 * Limit of the measurement: the history's clock runs on while the timers of a suspended process cannot fire.
 */
export const stalledProcessEndsWindowLate = exception(
  (history, { member }: Window, dueMs: number, lateMs: number) =>
    history
      .faultsOf(member, { fromMs: dueMs, toMs: lateMs })
      .some(({ kind, toMs }) => kind === 'stall' && lateMs <= toMs + windowTimerMs(history)),
);

/**
 * Allows a window to end early if a partition of its stream has had an offset reset or a rewritten log before, or if an
 * error has ended its loop as soon as the call was over. A loop ends its window before it passes on a reset or an
 * error, so that the function can finish its file first.
 * Limit of the measurement: the history does not show when a loop reaches a reset or an error that is queued behind messages.
 */
export const windowEndsBeforeResetOrError = exception(
  (history, window: Window, ownerships: readonly Ownership[]) => {
    const { member, opened, readMs, closedMs } = window;
    const wasReset = ({ partition, fromMs }: Ownership): boolean =>
      (history.rewriteOf(partition)?.atMs ?? Infinity) <= readMs ||
      history
        .of(member, 'reset')
        .some(
          (one) =>
            one.partition === partition && one.from !== null && fromMs <= one.atMs && one.atMs <= readMs,
        );
    return (
      ownerships.some(
        (one) =>
          one.thread === opened.thread && one.fromMs <= readMs && one.toMs >= opened.atMs && wasReset(one),
      ) || history.of(member, 'loop rejected').some(({ atMs }) => atMs === closedMs)
    );
  },
);

/**
 * Allows a window to end early if its member was rebalancing then, and was killed or lost partitions before the drain was over.
 * Limit of the measurement: the history shows that a rebalance has stopped partitions only when its drain is over.
 */
export const drainIsNotRecorded = exception((history, { member, readMs }: Window) =>
  isInUnfinishedDrain(history, member, readMs),
);

function isInUnfinishedDrain(history: History, member: string, atMs: number): boolean {
  const before = history.of(member, 'attempt', 'rebalanced').findLast((one) => one.atMs <= atMs);
  const after = history.of(member, 'drained', 'lost', 'killed').find((one) => one.atMs > atMs);
  return before?.type === 'attempt' && after !== undefined && after.type !== 'drained';
}

/**
 * Allows a window that is done during a rebalance or shutdown to wait for the last commit of its partition, unless the
 * application has asked for a commit. That commit never comes if the member is killed or loses its session during the drain.
 */
export const windowWaitsForLastCommit = exception(
  (history, owner: Ownership, { isAskedFor, fromMs }: LateCommit) =>
    !isAskedFor && (stoppedMs(owner) <= fromMs || isInUnfinishedDrain(history, owner.member, fromMs)),
);
