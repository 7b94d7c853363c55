import type { Group } from './classic/Group';
import { subscriptionIn } from './consumer/classicBytes';
import type { ConsumerGroup } from './consumer/ConsumerGroup';
import type { StoredOffset } from './OffsetStore';

/**
 * Returns the time at which a committed offset will expire if the group does not change, in milliseconds since 1970. In
 * newer Kafka releases, the result is Infinity while a member may be subscribed to the offset's topic (KIP-211).
 *
 * @param group - the group, or undefined if it no longer exists. Old Kafka releases delete a group when its last member
 *   leaves, but keep its offsets.
 * @param retentionMs - the brokers' offsets.retention.minutes setting, in milliseconds
 */
export function expiryOf(
  group: Group | ConsumerGroup | undefined,
  topic: string,
  stored: StoredOffset,
  retentionMs: number,
): number {
  const byCommit = stored.commitTimestamp + (stored.retentionMs ?? retentionMs);
  if (group?.type === 'consumer') return mayRead(group, topic) ? Infinity : byCommit;
  if (group?.traits.keepsOffsetsInUse !== true || group.protocolType === null) return byCommit;
  if (group.state !== 'Empty') return mayRead(group, topic) ? Infinity : byCommit;
  // For an empty group, the retention period starts when the last member left. That time is the timestamp of the
  // group's stored snapshot. Commits made after that time do not extend the retention.
  const emptySince = stored.retentionMs === undefined ? group.stored?.timestamp : undefined;
  return emptySince === undefined ? byCommit : emptySince + retentionMs;
}

/**
 * Returns true if a member of the group may be subscribed to the topic. The coordinator knows the subscriptions of a
 * classic group only if the group is stable and has the protocol type "consumer". For any other classic group with
 * members, the result is true.
 */
export function mayRead(group: Group | ConsumerGroup, topic: string): boolean {
  if (group.type === 'consumer') return group.members.some(({ topics }) => topics.has(topic));
  const { state, protocolType, protocolName, roster } = group;
  if (state === 'Empty') return false;
  if (state !== 'Stable' || protocolType !== 'consumer' || protocolName === null) return true;
  return roster.all.some(
    (member) => subscriptionIn(member.metadata(protocolName))?.topics.includes(topic) ?? true,
  );
}
