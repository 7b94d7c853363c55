import type { CommitCall } from './calls';
import { TRANSIT_MS, type History } from './History';
import {
  lastOwnership,
  type Commit,
  type Ownership,
  type PartitionHistory,
  type Seek,
} from './PartitionHistory';

/**
 * Describes a successful `commitOffsets` call for one partition: the position that the call asked to store, and the
 * commit requests that the test proxies had recorded by the end of the call. That includes every response which the member
 * has seen, also on real servers: a proxy records a response before it forwards it, and all processes share one clock.
 */
export interface RequestedCommit {
  readonly partition: PartitionHistory;
  readonly call: CommitCall;
  readonly position: number;
  /** The calling member's latest ownership of the partition at the time of the call. */
  readonly owner: Ownership | undefined;
  /** That owner's last seek before the call. A seek that resolves during the call has not moved `position`. */
  readonly seek: Seek | undefined;
  /** The partition's commit requests from all members up to the end of the call, except refused ones and backups. */
  readonly sent: readonly Commit[];
  /** The successful commit requests of the calling member since it became the partition's owner. */
  readonly storedByCaller: readonly Commit[];
  /** The offsets that the calling member committed successfully during the call. */
  readonly storedDuringCall: readonly number[];
  /** The offset of the last successful commit in `sent`. */
  readonly current: number | undefined;
}

export function requestedCommit(
  history: History,
  partition: PartitionHistory,
  call: CommitCall,
  position: number,
): RequestedCommit {
  const { member, atMs, endMs } = call;
  const owner = lastOwnership(partition.ownerships, member, atMs);
  const seek = partition.seeks.findLast(
    (one) => one.ownership === owner && history.precedes(one.end, call.entry),
  );
  // While a migrating group uses the coordinator, the copies in ZooKeeper are only a backup, and lag behind.
  const isBackup = (one: Commit): boolean =>
    one.isCopy && one.store === 'zookeeper' && owner?.side === 'coordinator';
  const sent = partition.commits.filter(
    (one) => one.outcome !== 'refused' && one.sentMs <= endMs && !isBackup(one),
  );
  const storedByCaller = sent.filter(
    (one) =>
      one.member === member &&
      one.outcome === 'stored' &&
      one.sentMs >= (owner?.fromMs ?? 0) &&
      one.atMs <= endMs,
  );
  // A response that passes the proxy just before the call begins reaches the member during the call. Add the transit
  // time so that such a commit counts, too.
  const storedDuringCall = storedByCaller
    .filter((one) => one.atMs + TRANSIT_MS >= atMs)
    .map(({ offset }) => offset);
  const current = sent.findLast(({ outcome }) => outcome === 'stored')?.offset;
  return {
    partition,
    call,
    position,
    owner,
    seek,
    sent,
    storedByCaller,
    storedDuringCall,
    current,
  };
}
