import type { Group } from './classic/Group';
import { subscriptionIn } from './consumer/classicBytes';
import type { ConsumerGroup } from './consumer/ConsumerGroup';
import type { StoredOffset } from './OffsetStore';

/**
 * When an offset expires if its group stays as it is, in milliseconds since 1970. Infinity while the group keeps it.
 *
 * @param group - undefined in releases that forget a group without members
 * @param retentionMs - the brokers' setting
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
  // An empty group was stored when its last member left. Commits since then do not count.
  const emptySince = stored.retentionMs === undefined ? group.stored?.timestamp : undefined;
  return emptySince === undefined ? byCommit : emptySince + retentionMs;
}

/** The coordinator knows the subscriptions of a classic group only if it is a stable group of consumers. */
export function mayRead(group: Group | ConsumerGroup, topic: string): boolean {
  if (group.type === 'consumer') return group.members.some(({ topics }) => topics.has(topic));
  const { state, protocolType, protocolName, roster } = group;
  if (state === 'Empty') return false;
  if (state !== 'Stable' || protocolType !== 'consumer' || protocolName === null) return true;
  return roster.all.some(
    (member) => subscriptionIn(member.metadata(protocolName))?.topics.includes(topic) ?? true,
  );
}
