/**
 * Cases in which the checker relaxes its rule "nothing is lost". The cases for truncated logs and recreated topics are
 * in rewrittenLogs.ts.
 */
import { exception } from '../Exception';
import type { Delivery, Seek } from '../PartitionHistory';

/**
 * Allows messages to stay unprocessed if no running member subscribed to their topic when the group was checked for the
 * last time. The topic's earlier readers have left the group, or have removed their streams for it.
 * See docs/reference/streams.md#add-and-remove-topics.
 */
export const topicHasNoSubscriber = exception(
  (history, partition: string) => history.probeOf(partition) === undefined,
);

/**
 * Allows messages to stay unprocessed if they come after the last probe, which is the test message that the final check
 * of the group writes to each partition.
 * Limit of the measurement: the run ends without waiting for messages after the probe.
 */
export const writtenAfterLastSurvey = exception(
  (history, partition: string, offset: number) => offset > (history.probeOf(partition) ?? Infinity),
);

/**
 * When a member seeks forward, counts every message from its oldest unfinished message up to the seek's goal as skipped
 * rather than lost. The unfinished work may even date from before a rebalance. After a seek, the loop ignores the
 * results of such work.
 * See docs/reference/streams.md#concurrent-processing.
 */
export const seekPassesWorkInProgress = exception(
  (_history, { member, calledMs }: Seek, delivery: Delivery) =>
    delivery.processedMs >= calledMs && delivery.member === member,
);
