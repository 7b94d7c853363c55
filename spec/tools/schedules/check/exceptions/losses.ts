/** Exceptions to "nothing is lost". Those for truncated logs and recreated topics are in rewrittenLogs.ts. */
import { exception } from '../Exception';
import type { Delivery, Seek } from '../PartitionHistory';

/**
 * Allows messages to stay unprocessed if no running member subscribed to their topic at the last survey. The members
 * that read it have left, or have removed it.
 * See docs/reference/streams.md#add-and-remove-topics.
 */
export const topicHasNoSubscriber = exception(
  (history, partition: string) => history.probeOf(partition) === undefined,
);

/**
 * Allows messages to stay unprocessed if they were written after the probe of the last survey.
 * Limit of the measurement: the run ends without waiting for them.
 */
export const writtenAfterLastSurvey = exception(
  (history, partition: string, offset: number) => offset > (history.probeOf(partition) ?? Infinity),
);

/**
 * Allows a seek to skip from the member's oldest message that was in progress at the call, even if that work is from
 * before a rebalance. After a seek, the loop ignores the results of such work.
 * See docs/reference/streams.md#concurrent-processing.
 */
export const seekPassesWorkInProgress = exception(
  (_history, { member, calledMs }: Seek, delivery: Delivery) =>
    delivery.processedMs >= calledMs && delivery.member === member,
);
