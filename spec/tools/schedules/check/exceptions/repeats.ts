/** Exceptions to "nothing is repeated". Those for an owner that makes no last commit are in lostPartitions.ts. */
import { callsOf } from '../calls';
import { exception, tolerance } from '../Exception';
import type { Entry, EntryOf, History } from '../History';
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

/** Whether the last commit of this owner need not include this offset, although the owner has delivered it. */
export function mayRepeatAfterRelease(
  history: History,
  partition: PartitionHistory,
  owner: Ownership,
  offset: number,
): boolean {
  const needNotDrain =
    lossDoesNotWaitForWork(history, owner) ||
    releaseCancelsRetry(history, partition, owner) ||
    releaseWithoutLoop(history, owner) ||
    releaseDuringPause(history, owner) ||
    partlyMarkedBatchIsOvertaken(history, partition, owner);
  return (
    (needNotDrain && offset >= positionOf(partition, owner, stoppedMs(owner))) ||
    workOutlastsDrainTimeout(history, partition, owner, offset) ||
    earlierLoopFinishedAhead(history, partition, owner, offset)
  );
}

/**
 * Allows repeats from the first message that was unfinished when its partition was lost. After a loss, the member does
 * not wait for its work.
 * See docs/reference/delivery.md#lost-session.
 */
export const lossDoesNotWaitForWork = exception((_history, { end }: Ownership) => end === 'lost');

/**
 * Allows repeats from the first message that was unfinished at the drain timeout, if the release has waited that long.
 * See "Your code is still busy" in docs/reference/delivery.md#rebalance-and-shutdown.
 */
export const workOutlastsDrainTimeout = exception(
  (history, partition: PartitionHistory, owner: Ownership, offset: number) => {
    const timeoutMs = owner.stopMs + history.rules.drainMs - earlyTimerMs(history);
    // Times have a resolution of a microsecond, but their sums have rounding errors.
    return (
      Math.round((owner.toMs - timeoutMs) * 1000) >= 0 && offset >= positionOf(partition, owner, timeoutMs)
    );
  },
);

/**
 * On real servers, allows the drain timeout to end 5 ms early.
 * Limit of the measurement: real timers may fire a little before the monotonic clock of the history says so.
 */
export const earlyTimerMs = tolerance(({ rules }) => (rules.slackMs > 0 ? 5 : 0));

/**
 * Allows repeats from the first message that was unfinished when a release began, if a failed message of that owner was
 * never processed. A release starts no more retries.
 * See "A call of `forEach` fails" in docs/reference/delivery.md#rebalance-and-shutdown.
 */
export const releaseCancelsRetry = exception(
  (history, { name, deliveries }: PartitionHistory, owner: Ownership) => {
    const failures = history.of(owner.member, 'work failed').filter(({ partition }) => partition === name);
    return deliveries.some(
      ({ ownership, offset, atMs, processedMs }) =>
        ownership === owner &&
        processedMs === Infinity &&
        failures.some((one) => one.offset === offset && one.deliveredMs === atMs),
    );
  },
);

/**
 * Allows repeats from the first message that was unfinished when a release began, if the application had ended the
 * stream's loop. The message at which a loop was left does not count as processed, and no loop finishes the messages
 * that were overtaken.
 * See docs/reference/delivery.md#leaving-the-loop and docs/reference/streams.md#rebalance-and-shutdown.
 */
export const releaseWithoutLoop = exception((history, owner: Ownership) =>
  isDuringRelease(history, owner, 'no loop'),
);

/**
 * With `order: 'key'` or `'none'`, allows repeats from the first message that was unfinished when a release began, if
 * the partition was paused. The messages that were overtaken cannot start then, so those after them stay uncommitted.
 * See docs/reference/streams.md#rebalance-and-shutdown.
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
 * With `order: 'none'` and `markProcessed`, allows repeats from the first message that was unfinished when a release
 * began, if the owner has left an unfinished message behind a finished one. Later batches may have overtaken the
 * unmarked part of a batch, which a release does not start again.
 * See docs/reference/streams.md#rebalance-and-shutdown.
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
 * Allows repeats from a message that a loop had finished out of order when it was aborted or rejected, if the next
 * loop has not reached a later one. The position passes such a message only once the next loop has got past it.
 * See "an aborted loop" in docs/reference/streams.md#rebalance-and-shutdown.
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
 * Allows a former owner to deliver a message that a newer owner has delivered already. Whether it may still deliver at
 * all is up to "one reader at a time".
 * See "Both can deliver" in docs/reference/delivery.md#lost-session.
 */
export const formerOwnerStillDelivers = exception(
  (_history, owner: Ownership, newer: Ownership) => newer.fromMs > owner.fromMs,
);

/**
 * If an owner need not make a last commit, allows repeats from the offset of any commit since the last confirmed one.
 * After a seek, that offset may be lower.
 * Limit of the measurement: such a commit may have been stored without a response, or after the loss.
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
 * Allows a member that gets a partition straight back to repeat interrupted work below the stored offset, after a seek
 * back that was not committed. It continues at its own position.
 * See "gets the same partition back" in docs/reference/delivery.md#rebalance-and-shutdown.
 */
export const sameMemberResumesAfterSeek = exception(
  (_history, { seeks }: PartitionHistory, before: Ownership, next: Ownership) =>
    next.member === before.member && seeks.some(({ atMs }) => atMs <= next.fromMs),
);

/**
 * Allows a member that gets a partition straight back to repeat messages from the offset of a seek that was refused in
 * between. The application may have wanted to retry that message.
 * See "the refused seek" in docs/reference/offsets.md#start-at-another-position.
 * Limit of the measurement: a refused seek to `'earliest'` has no effect, but counts here, because it is recorded as a
 * seek to offset 0.
 */
export const sameMemberReturnsToRefusedSeek = exception(
  (history, partition: PartitionHistory, next: Ownership, offset: number) =>
    offset >= refusedSeekBefore(history, partition, next),
);

/**
 * The lowest offset of the seeks that were refused since this member's directly preceding ownership, or Infinity. A seek
 * to `'earliest'` counts as offset 0, because the history does not tell them apart.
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
 * Allows an owner's last commit to be below its position, as far as this rule goes, if the owner has sought.
 * Limit of the measurement: after a seek, earlier commits say nothing about the last one. "Seeks take effect" checks
 * that instead.
 */
export const ownerHasSought = exception((_history, { seeks }: PartitionHistory, owner: Ownership) =>
  seeks.some(({ ownership }) => ownership === owner),
);

/**
 * Allows a message to be delivered again after its last attempt has failed and its loop has rejected. It does not count
 * as processed, so the next loop or owner gets it.
 * See docs/reference/streams.md#failures.
 */
export const failedMessageComesAgain = exception((_history, { type }: Entry) => type === 'failed for good');

/**
 * Allows the next loop to deliver a failed message again, if the previous loop rejected while that message was waiting
 * for a retry. The rules see both as one delivery.
 * See docs/reference/streams.md#failures.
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
 * In a scene, allows the next owner to go back to the stored offset if the previous one has lost the partition, and so
 * could not commit.
 * See docs/reference/delivery.md#lost-session.
 */
export const ownerLostPartitionInScene = exception(
  (_history, { type }: EntryOf<'released' | 'lost'>) => type === 'lost',
);
