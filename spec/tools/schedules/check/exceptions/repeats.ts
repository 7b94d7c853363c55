/**
 * Cases in which the checker relaxes its rule "nothing is repeated". The cases in which an owner makes no final commit
 * are in lostPartitions.ts.
 */
import { LONGEST_RETRY_MS } from '../../plan/Schedule';
import { callsOf } from '../calls';
import { exception, tolerance } from '../Exception';
import type { Entry, EntryOf, History } from '../History';
import type { CommitEntry } from '../LoopItem';
import {
  positionOf,
  seekOf,
  stoppedMs,
  type Commit,
  type Delivery,
  type Ownership,
  type PartitionHistory,
} from '../PartitionHistory';
import { timesWithoutDelivery, type TimeWithoutDelivery } from '../timesWithoutDelivery';

/**
 * Whether the message at `offset` may stay uncommitted when `owner` gives up the partition, although `owner` has
 * delivered it. The next owner may then repeat the message.
 */
export function mayRepeatAfterRelease(
  history: History,
  partition: PartitionHistory,
  owner: Ownership,
  offset: number,
): boolean {
  const needNotDrain =
    lossDoesNotWaitForWork(history, owner) ||
    releaseWithoutLoop(history, owner) ||
    releaseDuringPause(history, owner) ||
    partlyMarkedBatchIsOvertaken(history, partition, owner);
  return (
    (needNotDrain && offset >= positionOf(partition, owner, stoppedMs(owner))) ||
    workOutlastsDrainTimeout(history, partition, owner, offset) ||
    unfinishedFailures(history, partition, owner).some(
      (failed) =>
        failed.delivery.offset <= offset &&
        (releaseCancelsRetry(history, partition, failed) || retriesEndInDrain(history, owner, failed)),
    ) ||
    earlierLoopFinishedAhead(history, partition, owner, offset)
  );
}

/**
 * Allows repeats from the first message that was unfinished when the member lost the partition. A member does not wait
 * for work in progress on a lost partition. See docs/guide/guarantees.md#after-a-lost-session.
 */
export const lossDoesNotWaitForWork = exception((_history, { end }: Ownership) => end === 'lost');

/**
 * Allows repeats if the owner waited for its work in progress until the drain timeout, and then released the partition.
 * The repeats may start at the first message that was unfinished at the timeout. See
 * docs/guide/guarantees.md#in-a-rebalance-or-shutdown.
 */
export const workOutlastsDrainTimeout = exception(
  (history, partition: PartitionHistory, owner: Ownership, offset: number) => {
    const timeoutMs = owner.stopMs + history.rules.drainMs - earlyTimerMs(history);
    // Compare in whole microseconds, the resolution of the recorded times, because their sums have rounding errors.
    return (
      Math.round((owner.toMs - timeoutMs) * 1000) >= 0 && offset >= positionOf(partition, owner, timeoutMs)
    );
  },
);

/**
 * On real servers, allows the drain timeout to end 5 ms early.
 * Limit of the measurement: a real timer can fire slightly early, as measured by the history's monotonic clock.
 */
export const earlyTimerMs = tolerance(({ rules }) => (rules.slackMs > 0 ? 5 : 0));

/** A delivery whose work has failed and never succeeded, with the times of its failures. */
interface Failed {
  readonly delivery: Delivery;
  readonly failuresMs: readonly number[];
}

function unfinishedFailures(history: History, partition: PartitionHistory, owner: Ownership): Failed[] {
  const seek = seekOf(partition, owner, owner.toMs);
  const failures = history.of(owner.member, 'work failed').filter((one) => one.partition === partition.name);
  return partition.deliveries
    .filter((one) => one.ownership === owner && one.seek === seek && !one.isProcessedWhileOwned)
    .flatMap((delivery) => {
      const own = failures.filter(
        (one) => one.offset === delivery.offset && one.deliveredMs === delivery.atMs,
      );
      return own.length === 0 ? [] : { delivery, failuresMs: own.map(({ atMs }) => atMs) };
    });
}

/**
 * Allows a failed message to be repeated after a release, if no later message had overtaken it. A drain cancels the
 * retries of such a message, because that repeats no other work.
 */
export const releaseCancelsRetry = exception(
  (history, { deliveries }: PartitionHistory, { delivery }: Failed) => {
    const { member, ownership, seek, offset, atMs } = delivery;
    const hasBatches = history.traitsOf(member)?.loop === 'forEachBatch';
    const mayShareBatch = (one: Delivery): boolean =>
      hasBatches && one.atMs === atMs && !one.isProcessedWhileOwned;
    return deliveries.every(
      (one) => one.ownership !== ownership || one.seek !== seek || one.offset <= offset || mayShareBatch(one),
    );
  },
);

/** For how long a drain still starts the retries of a message that others have overtaken. */
const DRAIN_RETRIES_MS = 2_000;

/**
 * Allows repeats from an overtaken message on, if it has used up its retries during the drain, or its next retry may
 * have been due after the drain's first 2 s. A drain starts retries only for that long, and the messages that have
 * overtaken the failed one cannot be committed without it.
 */
export const retriesEndInDrain = exception(
  (history, { member, stopMs }: Ownership, { failuresMs }: Failed) => {
    const { retries = Infinity } = history.traitsOf(member) ?? {};
    const lastMs = Math.max(...failuresMs);
    return (
      (failuresMs.length > retries && lastMs >= stopMs) ||
      lastMs + LONGEST_RETRY_MS > stopMs + DRAIN_RETRIES_MS
    );
  },
);

/**
 * With `order: 'key'` or `'none'`, allows repeats after a release if the application had ended the stream's loop.
 * Without a loop, a queued message that later messages have overtaken stays unprocessed. The repeats may start at the
 * first message that was unfinished when the release began.
 */
export const releaseWithoutLoop = exception(
  (history, owner: Ownership) =>
    history.traitsOf(owner.member)?.order !== 'partition' && isDuringRelease(history, owner, 'no loop'),
);

/**
 * With `order: 'key'` or `'none'`, allows repeats after the release of a paused partition. If later messages have
 * overtaken a waiting message, that message cannot start during the pause, so the later messages cannot be committed.
 * The repeats may start at the first message that was unfinished when the release began.
 */
export const releaseDuringPause = exception(
  (history, owner: Ownership) =>
    history.traitsOf(owner.member)?.order !== 'partition' && isDuringRelease(history, owner, 'pause'),
);

function isDuringRelease(history: History, owner: Ownership, cause: TimeWithoutDelivery['cause']): boolean {
  return timesWithoutDelivery(history, owner).some(
    (one) => one.cause === cause && one.fromMs <= owner.toMs && one.toMs >= stoppedMs(owner),
  );
}

/**
 * With `order: 'none'` and `markProcessed`, allows repeats after a release if the owner had finished a message that
 * comes after an unfinished message. When a handler marks only part of a batch, later batches can overtake the unmarked
 * messages, and those messages are not delivered again during a release. The repeats may start at the first message
 * that was unfinished when the release began.
 */
export const partlyMarkedBatchIsOvertaken = exception(
  (history, partition: PartitionHistory, owner: Ownership) => {
    const { order, marks = false } = history.traitsOf(owner.member) ?? {};
    if (order !== 'none' || !marks) return false;
    const position = positionOf(partition, owner, owner.toMs);
    return partition.deliveries.some(
      (one) => one.ownership === owner && one.offset > position && one.isProcessedWhileOwned,
    );
  },
);

/**
 * Applies when a stream's loop finished a message while earlier messages were unfinished, and the loop was then aborted
 * or rejected. The member cannot commit the finished message until the stream's next loop has got past it. If the
 * partition is released before then, that message and later ones may be repeated.
 */
export const earlierLoopFinishedAhead = exception(
  (history, partition: PartitionHistory, owner: Ownership, offset: number) => {
    const own = partition.deliveries.filter(({ ownership }) => ownership === owner);
    const restarts = [
      ...timesWithoutDelivery(history, owner).flatMap(({ cause, toMs }) => (cause === 'no loop' ? toMs : [])),
      ...history.of(owner.member, 'loop rejected').map(({ atMs }) => atMs),
    ];
    return restarts
      .filter((restartMs) => restartMs > owner.fromMs && restartMs < owner.toMs)
      .some((restartMs) => {
        const seek = seekOf(partition, owner, restartMs);
        const furthest = Math.max(
          positionOf(partition, owner, restartMs),
          ...own.filter(({ atMs }) => atMs >= restartMs).map((one) => one.offset),
        );
        return own.some((one) => one.seek === seek && one.offset > furthest && one.offset <= offset);
      });
  },
);

/**
 * Allows a former owner to deliver a message that a newer owner has delivered already. The rule "one reader at a time"
 * checks separately whether the former owner may still deliver at all. That happens while a member does not know yet
 * that it has lost the partition, as when its session was ended on the server.
 */
export const formerOwnerStillDelivers = exception(
  (_history, owner: Ownership, newer: Ownership) => newer.fromMs > owner.fromMs,
);

/**
 * Applies if there was a seek, and the previous owner did not have to make a final commit. Allows the next owner to
 * start below `confirmed`, the last commit that is known to be stored. After a seek back, a later commit can have a
 * lower offset, so repeats may start at the offset of any later commit that was not refused.
 * Limit of the measurement: an unconfirmed commit may have been stored without a response, or after the partition was
 * lost.
 */
export const commitAfterSeekMayBeLower = exception(
  (_history, { seeks, commits }: PartitionHistory, confirmed: Commit, next: Ownership, offset: number) =>
    seeks.some(({ atMs }) => atMs <= next.fromMs) &&
    commits.some(
      (one) =>
        one.offset <= offset &&
        one.outcome !== 'refused' &&
        one.sentMs >= confirmed.sentMs &&
        one.sentMs <= next.fromMs,
    ),
);

/**
 * Applies when a member seeks back, releases the partition without committing the new position, and gets the partition
 * straight back. The member then continues at its own position, which may be below the stored offset. So it may repeat
 * the messages that were unfinished at the release, even those below the stored offset.
 */
export const sameMemberResumesAfterSeek = exception(
  (_history, { seeks }: PartitionHistory, before: Ownership, next: Ownership) =>
    next.member === before.member && seeks.some(({ atMs }) => atMs <= next.fromMs),
);

/**
 * Applies when a member releases a partition and gets it straight back, and a seek was rejected with `NOT_OWNED` in
 * between. The member may then repeat messages from that seek's offset on, because the application may have wanted to
 * retry the message at that offset. If further rebalances come before the member has reached `offset` again, the repeat
 * may follow them, as long as the member keeps getting the partition back. `before` has last delivered that offset.
 * Limit of the measurement: a refused seek to `'earliest'` has no effect, but counts here, because it is recorded as a
 * seek to offset 0.
 */
export const sameMemberReturnsToRefusedSeek = exception(
  (history, partition: PartitionHistory, before: Ownership, next: Ownership, offset: number) => {
    const { ownerships } = partition;
    const between = ownerships.slice(ownerships.indexOf(before) + 1, ownerships.indexOf(next));
    const interruption = between.findLastIndex((one) => one.member !== next.member || one.position > offset);
    return [...between.slice(interruption + 1), next].some(
      (owner) => offset >= refusedSeekBefore(history, partition, owner),
    );
  },
);

/**
 * Applies when the member of `owner` released the partition and got it straight back. Looks at the member's seeks that
 * were rejected with `NOT_OWNED` in between, and returns their lowest target offset. Returns Infinity if there was no
 * such seek, or if the previous owner was not this member. A seek to `'earliest'` counts as offset 0, because the
 * history records it that way.
 */
export function refusedSeekBefore(
  history: History,
  { name, ownerships }: PartitionHistory,
  owner: Ownership,
): number {
  const before = ownerships[ownerships.indexOf(owner) - 1];
  if (before?.member !== owner.member) return Infinity;
  const offsets = callsOf(history).flatMap(({ member, request, error, endMs }) => {
    if (member !== owner.member || request.kind !== 'seek' || request.partition !== name) return [];
    if (error?.startsWith('NOT_OWNED') !== true || endMs < before.toMs || endMs > owner.fromMs) return [];
    return request.goal !== 'latest' && 'offset' in request.goal ? request.goal.offset : [];
  });
  return Math.min(...offsets);
}

/**
 * Skips the check that an owner's final commit has reached its position, if the owner has called a seek.
 * Limit of the measurement: that check uses the highest committed offset, which after a seek back need not be the final
 * one. The rule "seeks take effect" checks the final commit instead.
 */
export const ownerHasSought = exception((_history, { seeks }: PartitionHistory, owner: Ownership) =>
  seeks.some(({ ownership }) => ownership === owner),
);

/**
 * Allows the message at which a loop was left to come again, although the application has listed a later offset in a
 * commit. That commit must not have resolved when the loop was left, because only a stored offset spares the message.
 * If the message comes again only after a seek, the commit has spared it, even if that commit resolved later.
 * See docs/guide/guarantees.md#leaving-the-loop.
 */
export const leftMessageComesDespiteCommit = exception(
  (history, { member, partition, offset, atMs }: EntryOf<'left at'>, covering: readonly CommitEntry[]) => {
    const next = history
      .all('delivered')
      .find((one) => one.partition === partition && one.atMs > atMs && one.offset >= offset);
    if (next?.offset !== offset) return false;
    const followsSeek = callsOf(history).some(
      ({ request, hasResolved, endMs }) =>
        request.kind === 'seek' &&
        request.partition === partition &&
        hasResolved &&
        atMs <= endMs &&
        endMs < next.atMs,
    );
    return !covering.some(
      ({ id, request }) =>
        request.form === 'stream' ||
        history
          .of(member, 'call ended')
          .some((end) => end.id === id && end.error === null && (end.atMs < atMs || followsSeek)),
    );
  },
);

/**
 * Allows a stream's next loop to deliver a failed message again, if the previous loop rejected while that message was
 * waiting for a retry. The checker counts the two deliveries as one. The message is still unprocessed, so it must come
 * again.
 */
export const rejectedLoopCancelsRetry = exception((history, earlier: readonly Delivery[], next: Delivery) => {
  const { member, partition, offset, value, ownership, seek, atMs } = next;
  const rejection = history.of(member, 'loop rejected').findLast((one) => one.atMs <= atMs);
  if (rejection === undefined) return false;
  const first = earlier.findLast(
    (one) => one.value === value && one.ownership === ownership && one.seek === seek,
  );
  if (first?.processedMs !== Infinity) return false;
  return history
    .of(member, 'work failed')
    .some(
      (one) =>
        one.partition === partition &&
        one.offset === offset &&
        one.deliveredMs === first.atMs &&
        one.atMs <= rejection.atMs,
    );
});

/**
 * In a scene (a scripted scenario without random faults), allows the next owner to go back to the stored offset if the
 * previous owner lost the partition or was killed, and so could not commit. See
 * docs/guide/guarantees.md#when-messages-are-repeated.
 */
export const ownerLostPartitionInScene = exception(
  (_history, { type }: Entry) => type === 'lost' || type === 'killed',
);
