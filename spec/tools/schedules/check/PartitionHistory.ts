/**
 * Types for the history of one partition, and functions that compute consumer positions from that history. If an event
 * never happened, its time is Infinity.
 */
import type { Side } from '../plan/Schedule';
import type { EntryOf, Owned, SeekGoal } from './History';

/** An unbroken period in which one member owns a partition. `position` is the offset at which the member starts. */
export interface Ownership extends Owned {
  readonly member: string;
  readonly side: Side;
  /**
   * When the member called `beforeStartingFetchers` of its rebalance listener. For a member without a listener, it is
   * when the fetchers started. In both cases, the member has claimed the partition some time before.
   */
  readonly fromMs: number;
  /** When a rebalance or shutdown began to stop delivery from the partition. */
  stopMs: number;
  toMs: number;
  end: 'released' | 'lost' | 'killed' | null;
  /** Whether the member has logged that the last commit before the release has failed. */
  hasFailedCommit: boolean;
}

export type MemberPartition = Pick<Ownership, 'member' | 'partition'>;

/** A seek that has resolved. */
export interface Seek {
  readonly member: string;
  /** The ownership in which the seek was made; undefined if the member did not own the partition during the call. */
  readonly ownership: Ownership | undefined;
  readonly goal: SeekGoal;
  readonly position: number;
  readonly calledMs: number;
  readonly atMs: number;
  /** The entry that records the seek's end, for comparing its order with other entries of the same instant. */
  readonly end: EntryOf<'call ended'>;
}

/** A range of offsets that the group no longer has to process after `atMs`. `from` is inclusive, and `to` exclusive. */
export interface Skip {
  readonly cause: 'reset' | 'seek' | 'early commit';
  readonly member: string;
  readonly from: number;
  readonly to: number;
  readonly atMs: number;
}

export interface Delivery extends EntryOf<'delivered'> {
  /** The ownership in which the message was delivered; undefined if the member did not own the partition. */
  readonly ownership: Ownership | undefined;
  /** The owner's last seek before this delivery. */
  readonly seek: Seek | undefined;
  processedMs: number;
  /**
   * Whether processing finished while the member still owned the partition. Comparing timestamps cannot tell, because
   * processing and ownership can end in the same simulated instant.
   */
  isProcessedWhileOwned: boolean;
}

export interface Commit extends EntryOf<'commit'> {
  /**
   * Whether this commit is part of a migration between ZooKeeper and the group coordinator. Such a commit either copies
   * the offset between ZooKeeper and Kafka, or removes the migration phase from the offset's metadata.
   */
  readonly isCopy: boolean;
}

export interface PartitionHistory {
  readonly name: string;
  readonly ownerships: Ownership[];
  readonly deliveries: Delivery[];
  /** The deliveries of the windows that have failed or were interrupted. Their messages must be delivered again. */
  readonly discarded: Delivery[];
  readonly commits: Commit[];
  readonly seeks: Seek[];
  readonly skips: Skip[];
  /** The value of the message at each offset. */
  readonly produced: Map<number, string>;
}

/** The member's latest ownership that began at or before `byMs`, even if that ownership has already ended. */
export function lastOwnership(
  ownerships: readonly Ownership[],
  member: string,
  byMs: number,
): Ownership | undefined {
  return ownerships.findLast((one) => one.member === member && one.fromMs <= byMs);
}

/** All deliveries in chronological order, including the discarded ones. */
export function allDeliveries({ deliveries, discarded }: PartitionHistory): readonly Delivery[] {
  return discarded.length === 0 ? deliveries : [...deliveries, ...discarded].sort((a, b) => a.atMs - b.atMs);
}

/** When this owner stopped delivering: at the start of its release, or when it lost the partition. */
export function stoppedMs({ stopMs, toMs }: Ownership): number {
  return Math.min(stopMs, toMs);
}

/** The first offset at or after `from` that was neither processed nor skipped before `byMs`. */
export function firstUnprocessed(
  { deliveries, skips }: { readonly deliveries: readonly Delivery[]; readonly skips: readonly Skip[] },
  byMs: number,
  from = 0,
): number {
  const done = new Set<number>();
  for (const { offset, processedMs } of deliveries)
    if (offset >= from && processedMs < byMs) done.add(offset);
  const skipped = skips.filter(({ atMs }) => atMs < byMs);
  let offset = from;
  while (done.has(offset) || isSkipped(skipped, offset)) offset += 1;
  return offset;
}

export function isSkipped(skips: readonly Skip[], offset: number): boolean {
  return skips.some(({ from, to }) => from <= offset && offset < to);
}

/** The last seek that resolved during the ownership `owner`, up to `byMs`. */
export function seekOf({ seeks }: PartitionHistory, owner: Ownership, byMs: number): Seek | undefined {
  return seeks.findLast(({ ownership, atMs }) => ownership === owner && atMs <= byMs);
}

/**
 * The first offset that `owner` had not processed by `byMs`. The search begins at the position of `seek`, or at the
 * owner's start position if there was no seek.
 */
export function positionOf(
  partition: PartitionHistory,
  owner: Ownership,
  byMs: number,
  seek = seekOf(partition, owner, byMs),
): number {
  const deliveries = partition.deliveries.filter((one) => one.ownership === owner && one.seek === seek);
  const sinceMs = seek?.atMs ?? owner.fromMs;
  const skips = partition.skips.filter(
    ({ cause, member, atMs }) =>
      cause === 'reset' && member === owner.member && atMs >= sinceMs && atMs <= owner.toMs,
  );
  return firstUnprocessed({ deliveries, skips }, byMs, Math.max(0, (seek ?? owner).position));
}

/**
 * Returns the offset after the highest one that the owner delivered following `seek`. Deliveries after the next seek or
 * after `byMs` are ignored. If there were no deliveries, returns the position of `seek`. A message at which a loop was
 * left may be missing from `deliveries`, but counts if the application has committed it.
 */
export function furthestPosition(
  { deliveries, seeks, skips }: PartitionHistory,
  seek: Seek,
  byMs: number,
): number {
  const own = deliveries.filter((one) => one.seek === seek && one.atMs <= byMs);
  // A commit in the instant of a seek is for an earlier message, because the next one has yet to be fetched.
  const committed = skips.filter(
    ({ cause, member, atMs }) =>
      cause === 'early commit' &&
      atMs <= Math.min(byMs, seek.ownership?.toMs ?? Infinity) &&
      seeks.findLast((one) => one.member === member && one.atMs < atMs) === seek,
  );
  return Math.max(seek.position, ...own.map(({ offset }) => offset + 1), ...committed.map(({ to }) => to));
}
