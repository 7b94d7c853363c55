/** Exceptions to "in order", "pauses hold" and "until holds". */
import { exception } from '../Exception';
import { topicOf, TRANSIT_MS, type EntryOf, type Period } from '../History';
import { positionOf, type Delivery, type Ownership, type PartitionHistory } from '../PartitionHistory';

/**
 * With `order: 'none'`, allows a message to start while an earlier one of its partition is in progress.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const unorderedLoopOverlapsCalls = exception(
  (history, member: string) => history.traitsOf(member)?.order === 'none',
);

/**
 * With `order: 'none'`, allows a message to start before an earlier one that waits for its decoder, or that
 * `markProcessed` has left for another call. That order promises nothing.
 * See docs/guide/processing.md#process-several-messages-at-once.
 */
export const unorderedLoopStartsOutOfOrder = exception((history, member: string) => {
  const { order, marks = false, decodeMs = 0 } = history.traitsOf(member) ?? {};
  return order === 'none' && (marks || decodeMs > 0);
});

/**
 * In a scene, allows a lower offset to follow a higher one once a topic was deleted, because the new topic starts again
 * at 0. `Progress` still checks each delivered offset.
 * See docs/reference/delivery.md#recreated-topic.
 */
export const sceneRecreatesTopic = exception((scene, { atMs }: Delivery) =>
  scene.all('topic deleted').some((one) => one.atMs < atMs),
);

/**
 * In a loop over batches, allows messages to overlap if they were delivered at the same moment.
 * Limit of the measurement: the history does not show batches, so two that start at the same moment look like one.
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
 * Allows a paused partition to deliver once its topic was removed and added again. The earlier pause then no longer
 * applies.
 * See docs/reference/streams.md#add-and-remove-topics.
 */
export const pauseEndsWithItsStreams = exception(
  (_history, { topic }: EntryOf<'streams ending'>, { partition }: Ownership) => topic === topicOf(partition),
);

/**
 * Does not judge a loop with `until` if its topic was being removed while it ran. The removal ends the loop early, and
 * if the topic is added again, the new stream has the same name.
 * See docs/reference/streams.md#add-and-remove-topics.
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
 * Allows a loop to deliver messages beyond its listed offset, if they were fetched before a truncation or recreation
 * that moves the partition back. The brokers may no longer have them.
 * See docs/reference/offsets.md#stop-at-given-offsets.
 */
export const untilDeliversRemovedMessages = exception(
  (history, { member, partition, offset, value, atMs }: Delivery) => {
    const rewrite = history.rewriteOf(partition);
    if (rewrite === undefined || rewrite.atMs > atMs) return false;
    const isOld = history.all('produced').some((one) => one.value === value && one.atMs < rewrite.atMs);
    const resets = history
      .of(member, 'reset')
      .filter((one) => one.partition === partition && one.atMs >= rewrite.atMs && one.atMs <= atMs);
    return isOld && offset >= Math.min(rewrite.endOffset, ...resets.map(({ to }) => to));
  },
);

/**
 * Allows a loop with `until` to end early in a log that was truncated or recreated before the loop ended. The log then
 * ends earlier, or the partition has moved back.
 * See "or earlier if its log ends" in docs/reference/offsets.md#stop-at-given-offsets.
 */
export const rewriteMovesEnd = exception(
  (history, { atMs }: EntryOf<'end reached'>, partition: string) =>
    (history.rewriteOf(partition)?.atMs ?? Infinity) <= atMs,
);

/**
 * Accepts a loop with `until` that had reached its end, although a seek has moved the position back within 1 ms after
 * that.
 * Limit of the measurement: the rule reads the position 1 ms after the loop's end, to include its last message.
 */
export const seekAtMomentOfLoopEnd = exception(
  (_history, partition: PartitionHistory, owner: Ownership, endedMs: number, endOffset: number) => {
    const seeks = partition.seeks.filter(({ atMs }) => atMs < endedMs);
    return positionOf({ ...partition, seeks }, owner, endedMs + TRANSIT_MS) >= endOffset;
  },
);
