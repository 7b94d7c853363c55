/** The history of one partition, and the positions that follow from it. A time that never came is Infinity. */
import type { Side } from '../plan/Schedule';
import type { EntryOf, Owned, SeekGoal } from './History';

/** The time in which one member owns a partition without a break. `position` is where the member starts. */
export interface Ownership extends Owned {
  readonly member: string;
  readonly side: Side;
  /** When the member called its listener for the partition, or started to fetch it. The claim itself is earlier. */
  readonly fromMs: number;
  /** When a rebalance or shutdown began to stop the partition. */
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
  /** Undefined if the member did not own the partition at any time of the call. */
  readonly ownership: Ownership | undefined;
  readonly goal: SeekGoal;
  readonly position: number;
  readonly calledMs: number;
  readonly atMs: number;
}

/** From `atMs` on, the offsets from `from` to before `to` need not be processed. */
export interface Skip {
  readonly cause: 'reset' | 'seek' | 'early commit';
  readonly member: string;
  readonly from: number;
  readonly to: number;
  readonly atMs: number;
}

export interface Delivery extends EntryOf<'delivered'> {
  /** Undefined if the member did not own the partition. */
  readonly ownership: Ownership | undefined;
  /** The owner's last seek before this delivery. */
  readonly seek: Seek | undefined;
  processedMs: number;
  /**
   * Whether the work ended before the ownership. Times cannot show this, because both can end in the same simulated
   * moment.
   */
  isProcessedWhileOwned: boolean;
}

export interface Commit extends EntryOf<'commit'> {
  /** A migration has copied the offset from the other store, or has erased its mark. */
  readonly isCopy: boolean;
}

export interface PartitionHistory {
  readonly name: string;
  readonly ownerships: Ownership[];
  readonly deliveries: Delivery[];
  readonly commits: Commit[];
  readonly seeks: Seek[];
  readonly skips: Skip[];
  /** The value of the message at each offset. */
  readonly produced: Map<number, string>;
}

/** The member's last ownership that had begun by that time. It may have ended. */
export function lastOwnership(
  ownerships: readonly Ownership[],
  member: string,
  byMs: number,
): Ownership | undefined {
  return ownerships.findLast((one) => one.member === member && one.fromMs <= byMs);
}

/** When this owner stopped delivering: at the start of its release, or when it lost the partition. */
export function stoppedMs({ stopMs, toMs }: Ownership): number {
  return Math.min(stopMs, toMs);
}

/** The first offset at or after `from` that was neither processed nor skipped before that time. */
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

/** The last seek of this owner by that time. */
export function seekOf({ seeks }: PartitionHistory, owner: Ownership, byMs: number): Seek | undefined {
  return seeks.findLast(({ ownership, atMs }) => ownership === owner && atMs <= byMs);
}

/** The offset up to which this owner had processed the partition by that time, counted from its start or from `seek`. */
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

/** The furthest position that delivery had reached by that time, between this seek and the next. */
export function furthestPosition({ deliveries }: PartitionHistory, seek: Seek, byMs: number): number {
  const own = deliveries.filter((one) => one.seek === seek && one.atMs <= byMs);
  return Math.max(seek.position, ...own.map(({ offset }) => offset + 1));
}
