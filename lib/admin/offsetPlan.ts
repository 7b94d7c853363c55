import { counted } from '../common/counted';
import { excerpt } from '../common/excerpt';
import { groupBy } from '../common/groupBy';
import { orNull } from '../common/orError';
import { keyOf, namesOf } from '../common/partitionNames';
import { wrongArguments } from '../common/wrongArguments';
import { blocked } from '../group/migration/phases';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { messageTimes } from './cluster/messageTimes';
import { isUnderWay, phaseOf } from './groups/migrationState';
import { positionsOf } from './groups/positions';
import type { GroupRecord } from './groups/readGroups';
import { assertClearStore } from './groups/unclearStore';
import { firstUnread, type LogRange } from './resetTargets';
import type { OffsetChange } from './types';

/**
 * Returns what a reset or import would change in each partition. Throws if the group is in the middle of a migration,
 * or if its store is unclear.
 *
 * The skipped messages are counted by their offsets, because fetching from every partition could exceed the time limit.
 */
export function planChanges(
  access: ClusterAccess,
  record: GroupRecord,
  logs: readonly LogRange[],
  requestedFor: (log: LogRange) => number,
): OffsetChange[] {
  const { group } = record;
  const phase = phaseOf(record);
  if (isUnderWay(phase)) {
    throw blocked(
      `group ${excerpt(group)} has stopped in the phase "${phase}" of its migration. When the migration continues, it could ` +
        'overwrite the new offsets. First run "migrate back", or run the members until the group has finished moving',
    );
  }
  assertClearStore(access, record);
  const current = positionsOf(record, access.storage);
  // Both stores are overwritten, so the other store's offset counts where the one in `offsets.storage` has none.
  const overwritten = new Map([...positionsOf(record, null), ...current]);
  const topicsWithOffsets = new Set(Array.from(overwritten.values(), ([{ topic }]) => topic));
  return logs.map((log) => {
    const { topic, partition, start, end } = log;
    const requestedOffset = requestedFor(log);
    // Clamp the offset to the log. An out-of-range offset would trigger auto.offset.reset, which may skip all messages.
    const newOffset = Math.min(Math.max(requestedOffset, start), end);
    return {
      group,
      topic,
      partition,
      currentOffset: orNull(current.get(keyOf(log))?.[0].offset),
      newOffset,
      requestedOffset,
      newLag: end - newOffset,
      // A group's first offsets in a topic only choose where it starts.
      skipped: topicsWithOffsets.has(topic) ? Math.max(0, newOffset - firstUnread(log, overwritten)) : 0,
      marks: overwritten.get(keyOf(log))?.[0].isOutdated ? ['recreated'] : [],
    };
  });
}

/**
 * Fetches from the ranges that the changes skip, and sets `skipped` to 0 where a range has no message: only transaction
 * markers, aborted messages, or the gaps of compaction. A range that cannot be read keeps its count.
 */
export async function confirmSkips(
  access: ClusterAccess,
  changes: readonly OffsetChange[],
): Promise<OffsetChange[]> {
  const rangeOf = ({ topic, partition, newOffset, skipped }: OffsetChange) => ({
    topic,
    partition,
    nextOffset: newOffset - skipped,
    to: newOffset,
  });
  const timeAt = await messageTimes(access, changes.filter(skips).map(rangeOf));
  return changes.map((change) =>
    timeAt(rangeOf(change)) === 'no message' ? { ...change, skipped: 0 } : change,
  );
}

/** Throws if a reset by time skips unread messages. It is usually meant to rewind, but a stuck group has not got that far. */
export function assertTimeSkipsNothing(changes: readonly OffsetChange[]): void {
  const skipping = changes.filter(skips);
  if (skipping.length === 0) return;
  const total = skipping.reduce((sum, { skipped }) => sum + skipped, 0);
  // The selection includes partitions that have no offset yet, because a member might otherwise start at their end.
  const others = changes.filter((change) => !skips(change));
  const selection = Array.from(
    groupBy(others, ({ topic }) => topic),
    ([topic, ofTopic]) => `--topic ${topic}:${ofTopic.map(({ partition }) => partition).join()}`,
  );
  throw wrongArguments([
    `this time would skip ${counted(total, 'unread message')} in ${namesOf(skipping)}, where the group ` +
      'has not read that far. To skip unread messages, set skipUnread (--skip-unread)' +
      (others.length === 0
        ? ''
        : `. To move only the other partitions, select instead ${selection.join(' ')}`),
  ]);
}

/** Throws if an import skips messages of a recreated topic. Its offsets are probably those of the deleted topic. */
export function assertSkipsNoRecreatedTopic(changes: readonly OffsetChange[]): void {
  const skipping = changes.filter((change) => skips(change) && change.marks.includes('recreated'));
  if (skipping.length === 0) return;
  throw wrongArguments([
    `these offsets would skip unread messages in ${namesOf(skipping)}, whose topic seems to have been created again. ` +
      'If it was, reset that topic to earliest (reset-offsets --topic TOPIC --to-earliest --execute), and export and ' +
      'import again. If it is still the same log, set skipUnread (--skip-unread)',
  ]);
}

function skips({ skipped }: OffsetChange): boolean {
  return skipped > 0;
}
