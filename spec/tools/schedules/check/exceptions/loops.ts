/** Cases in which the checker relaxes its rules "in order", "pauses hold" and "until holds". */
import { exception } from '../Exception';
import { topicOf, TRANSIT_MS, type EntryOf, type Period } from '../History';
import { loopItemsOf } from '../LoopItem';
import {
  firstUnprocessed,
  positionOf,
  seekOf,
  type Delivery,
  type Ownership,
  type PartitionHistory,
  type Skip,
} from '../PartitionHistory';
import { leftAgainAfterListedCommit } from './losses';
import { hadFaultOrStall } from './measurement';

/**
 * With `order: 'none'`, allows a message to start while an earlier one of its partition is in progress.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const unorderedLoopOverlapsCalls = exception(
  (history, member: string) => history.traitsOf(member)?.order === 'none',
);

/**
 * With `order: 'none'`, which guarantees no order, allows a message to start before an earlier message in two cases.
 * Either the earlier message is still being decoded, or a handler that uses `markProcessed` has left the earlier
 * message unmarked, so that a later call gets it again.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const unorderedLoopStartsOutOfOrder = exception((history, member: string) => {
  const { order, marks = false, decodeMs = 0 } = history.traitsOf(member) ?? {};
  return order === 'none' && (marks || decodeMs > 0);
});

/**
 * In a scene (a scripted scenario without random faults), allows delivered offsets to go back after a topic was
 * deleted, because the recreated topic starts again at 0. Progress.ts still checks each delivered offset.
 */
export const sceneRecreatesTopic = exception((scene, { atMs }: Delivery) =>
  scene.all('topic deleted').some((one) => one.atMs < atMs),
);

/**
 * With `batches()` or `forEachBatch`, allows two messages to be in progress at once if they were delivered at the same
 * moment, because they count as one batch.
 * Limit of the measurement: the history does not record batches, so two batches that start at the same moment look like
 * a single batch.
 */
export const sameMomentCountsAsOneBatch = exception(
  (history, before: Delivery, { member, atMs }: Delivery) => {
    const loop = history.traitsOf(member)?.loop;
    return atMs === before.atMs && (loop === 'batches' || loop === 'forEachBatch');
  },
);

/**
 * Allows a delivery at the very moment at which a pause begins.
 * Limit of the measurement: the simulated clock stands still during a turn of the event loop, so times do not show
 * which came first.
 */
export const deliveryAtMomentOfPause = exception(
  (_history, { fromMs }: Period, atMs: number) => atMs === fromMs,
);

/**
 * Allows a paused partition to deliver messages after the application has removed the topic's streams and added them
 * again. The pause ends with the removed streams.
 */
export const pauseEndsWithItsStreams = exception(
  (_history, { topic }: EntryOf<'streams ending'>, { partition }: Ownership) => topic === topicOf(partition),
);

/**
 * Skips the rule "until holds" for a loop if the application removed the topic's streams while the loop ran. The
 * removal ends the loop early. Also, if the topic is added again, the checker cannot tell the new stream from the old
 * one, because they have the same name.
 */
export const removalEndsLoop = exception(
  (history, { member, scope, sinceMs, atMs }: EntryOf<'end reached'>) => {
    const count = (type: 'removing' | 'removed', beforeMs: number): number =>
      history
        .of(member, type)
        .filter((one) => 'topic' in scope && one.topic === scope.topic && one.atMs < beforeMs).length;
    return count('removing', atMs) > count('removed', sinceMs);
  },
);

/**
 * Allows a loop with `until` to deliver messages beyond its end offset, if the member fetched them before a truncation
 * or recreation moved the partition back. The brokers may no longer have those messages.
 */
export const untilDeliversRemovedMessages = exception(
  (history, { member, partition, offset, value, atMs }: Delivery) => {
    const rewrite = history.rewriteOf(partition);
    if (rewrite === undefined || rewrite.atMs > atMs) return false;
    const isOld = history.producedBefore(rewrite).some((one) => one.value === value);
    const resets = history
      .of(member, 'reset')
      .filter((one) => one.partition === partition && one.atMs >= rewrite.atMs && one.atMs <= atMs);
    return isOld && offset >= Math.min(rewrite.endOffset, ...resets.map(({ to }) => to));
  },
);

/**
 * Allows a loop with `until` to stop before its end offset, if the partition's log was truncated or recreated before
 * the loop stopped. The log may then no longer reach that offset, or the member's position may have moved back.
 */
export const rewriteMovesEnd = exception(
  (history, { atMs }: EntryOf<'end reached'>, partition: string) =>
    (history.rewriteOf(partition)?.atMs ?? Infinity) <= atMs,
);

/**
 * Accepts that a loop with `until` reached its end offset, even if a seek moved the position back within 1 ms after the
 * loop ended.
 * Limit of the measurement: the rule reads the position 1 ms after the loop's end, so as to include the loop's last
 * message, and therefore also sees such a seek.
 */
export const seekAtMomentOfLoopEnd = exception(
  (_history, partition: PartitionHistory, owner: Ownership, endedMs: number, endOffset: number) => {
    const seeks = partition.seeks.filter(({ atMs }) => atMs < endedMs);
    return positionOf({ ...partition, seeks }, owner, endedMs + TRANSIT_MS) >= endOffset;
  },
);

/**
 * Allows a loop with `until` to omit the messages that `leftAgainAfterListedCommit` lets a loop pass, because the
 * application has committed them. The owner must have processed all others before `endOffset` by `byMs`. See
 * docs/guide/guarantees.md#committing-too-early.
 */
export const untilOmitsCommittedMessages = exception(
  (history, partition: PartitionHistory, owner: Ownership, byMs: number, endOffset: number) => {
    const seek = seekOf(partition, owner, byMs);
    const deliveries = partition.deliveries.filter((one) => one.ownership === owner && one.seek === seek);
    const skips = loopItemsOf(history).flatMap((left): Skip[] => {
      const { member, from, to, end, next } = left;
      if (member !== owner.member || left.partition !== partition.name) return [];
      if (end?.type !== 'left at' || next === null) return [];
      const isContinued = deliveries.some(({ atMs }) => atMs === next.deliveredMs);
      if (!isContinued || !leftAgainAfterListedCommit(history, left, next)) return [];
      return [{ cause: 'early commit', member, from, to: Math.min(to, next.from), atMs: next.deliveredMs }];
    });
    return firstUnprocessed({ deliveries, skips }, byMs, positionOf(partition, owner, byMs)) >= endOffset;
  },
);

/**
 * Allows a loop with `until` to reject for a topic that exists, while a broker serves empty metadata or is isolated.
 * Such a broker may not list the topic, and a member believes that after a few seconds.
 */
export const brokerHidesTopic = exception((history, member: string, period: Period) =>
  history
    .faultsOf(member, period)
    .some(
      (fault) =>
        fault.kind === 'empty metadata' ||
        fault.kind === 'isolate broker' ||
        ('isolated' in fault && fault.isolated !== null),
    ),
);

/**
 * Allows a loop with `until` to end normally although its topic does not exist, if a fault may have kept the member
 * from asking for the topic. An outage does not keep a member without partitions from ending.
 */
export const outageHidesMissingTopic = exception(
  (history, { member, sinceMs, atMs }: EntryOf<'end reached'>) =>
    hadFaultOrStall(history, member, { fromMs: sinceMs, toMs: atMs }, 'kafka'),
);
