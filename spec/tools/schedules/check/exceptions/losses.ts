/**
 * Cases in which the checker relaxes its rules "nothing is lost" and "left messages come again". The cases for
 * truncated logs and recreated topics are in rewrittenLogs.ts.
 */
import { exception } from '../Exception';
import { commitsCovering, loopItemsOf, type LoopItem } from '../LoopItem';
import type { Delivery, Seek } from '../PartitionHistory';

/**
 * Allows messages to stay unprocessed if no running member was subscribed to their topic at the run's final check of
 * the group. The members that read the topic earlier have left the group, or have removed their streams for the topic.
 */
export const topicHasNoSubscriber = exception(
  (history, partition: string) => history.probeOf(partition) === undefined,
);

/**
 * Allows messages to stay unprocessed if they come after the last probe in their partition. A probe is a test message
 * that is written to each partition during the run's final check of the group.
 * Limit of the measurement: the run ends without waiting for messages after the probe.
 */
export const writtenAfterLastSurvey = exception(
  (history, partition: string, offset: number) => offset > (history.probeOf(partition) ?? Infinity),
);

/**
 * Allows a forward seek to also skip the earlier messages that the member was still processing, even if that work began
 * before a rebalance. After a seek, the member ignores the results of such work. So the checker counts every message
 * from the oldest unfinished one up to the seek's target as skipped rather than lost. This does not apply to windows.
 */
export const seekPassesWorkInProgress = exception(
  (_history, { member, calledMs }: Seek, delivery: Delivery) =>
    delivery.processedMs >= calledMs && delivery.member === member && delivery.window === undefined,
);

/**
 * Allows a loop to continue at `next`, after the messages at which the last loop was left, if the application had listed
 * that offset in a commit when it left them the time before. They came again only because the commit was still in
 * flight. It must have resolved before `next` is delivered. See docs/guide/guarantees.md#committing-too-early.
 */
export const leftAgainAfterListedCommit = exception((history, left: LoopItem, next: LoopItem) => {
  const earlier = loopItemsOf(history).find((one) => one.next === left);
  if (earlier === undefined) return false;
  return commitsCovering(earlier, next.from - 1).some(
    ({ id, request }) =>
      request.form === 'listed' &&
      history
        .of(left.member, 'call ended')
        .some((end) => end.id === id && end.error === null && end.atMs <= next.deliveredMs),
  );
});
