import type { OffsetsStorage } from '../types';
import { hasMoved, phaseOf } from './migrationState';
import { kindOf } from './committedOffsets';
import { membersOf, type GroupRecord } from './readGroups';

/* Decides which of a group's figures are unknown because ZooKeeper or the coordinator could not be read. */

/** What earlier polls know about the groups. */
export interface EarlierPolls {
  /** True if the group was a ZooKeeper group when both stores could last be read. */
  wasInZookeeper(group: string): boolean;
}

/**
 * The coordinator remembers for days that a group had members there, as after `migrate back`. Without ZooKeeper, such a
 * ZooKeeper group would look like a stopped coordinator group. So this drops that memory from its record.
 */
export function withoutFormerMembership(record: GroupRecord, earlier: EarlierPolls | undefined): GroupRecord {
  const { group, kafka, unread } = record;
  if (!unread.includes('zookeeper') || kafka?.members.length !== 0) return record;
  return earlier?.wasInZookeeper(group) === true
    ? { ...record, kafka: { ...kafka, isManaged: false } }
    : record;
}

/** Returns the stores that could not be read, and that may hold members or offsets of the group. */
export function gapsOf(record: GroupRecord): readonly OffsetsStorage[] {
  return needsNoZookeeper(record) ? [] : record.unread;
}

/** True if a partition that shows no offset may still have one. */
export function isPartial(record: GroupRecord): boolean {
  return record.errors.length > 0 && !needsNoZookeeper(record);
}

/** False if no member was found where the group's members belong, but a store that may list some is unread. */
export function areMembersKnown(record: GroupRecord): boolean {
  const members = hasMoved(phaseOf(record)) ? (record.kafka?.members ?? []) : membersOf(record);
  return members.length > 0 || gapsOf(record).length === 0;
}

/** False if only ZooKeeper could tell the group's kind: ZooKeeper groups can store their offsets in Kafka, too. */
export function isKindKnown(record: GroupRecord): boolean {
  return record.hasNodes === true || !gapsOf(record).includes('zookeeper');
}

/**
 * True if ZooKeeper is unreachable, but the coordinator knows the group's members and offsets. A migrating member
 * joins the coordinator early, and reads through ZooKeeper until the switch.
 */
function needsNoZookeeper(record: GroupRecord): boolean {
  const { hasNodes, kafka } = record;
  if (hasNodes !== null || kafka === null) return false;
  if (hasMoved(phaseOf(record))) return true;
  return (
    kafka.isManaged &&
    kindOf(record) === 'coordinator' &&
    kafka.members.every(({ consumerId }) => consumerId === null)
  );
}
